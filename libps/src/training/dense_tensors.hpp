// The file of a sparse linear model also has the datasets /weight and /bias of the dense one, for other programs to
// read. Servers hold rows by the hashes of their keys, so the rows first travel to the rank that writes their block.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "core/files/atomic_file.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "training/model_parts.hpp"

namespace ps {

/// Writes the rows 0 to `features` - 1 at `offset`; read(keys, values) gives them. `keys` are this server's whose rows are not zero. Blocks
/// of zeros stay holes in the file. Returns this rank's pieces. Collective.
template <class T>
[[nodiscard]] std::vector<FilePiece> write_dense_weights(const core::Communicator& comm, core::SharedAtomicFile& file,
                                                         std::uint64_t offset, const auto& read, std::size_t width,
                                                         std::vector<std::uint64_t> keys, std::uint64_t features) {
  constexpr std::size_t kNumbersInBlock = std::size_t{1} << 19;
  const auto ranks = static_cast<std::size_t>(comm.size());
  const std::size_t block_rows = std::max<std::size_t>(1, kNumbersInBlock / width);
  std::ranges::sort(keys);
  std::vector<FilePiece> pieces;
  std::vector<T> block;
  for (std::uint64_t round = 0; round < features; round += ranks * block_rows) {
    const auto first_row = [&](std::size_t rank) {
      return std::min<std::uint64_t>(round + rank * block_rows, features);
    };
    const auto first_key = [&](std::size_t rank) { return std::ranges::lower_bound(keys, first_row(rank)); };
    const auto exchange = [&]<class Number>(std::span<const Number> sent, std::size_t per_key) {
      std::vector<std::size_t> lengths(ranks);
      for (std::size_t rank = 0; rank < ranks; ++rank)
        lengths[rank] = per_key * static_cast<std::size_t>(first_key(rank + 1) - first_key(rank));
      core::ExchangeCounts counts;
      counts.update(comm, lengths);
      std::vector<Number> received(counts.receive_total);
      core::all_to_all_varying(comm, sent.data(), received.data(), counts);
      return received;
    };
    const std::span<const std::uint64_t> own_keys(first_key(0), first_key(ranks));
    std::vector<T> own_values(own_keys.size() * width);
    read(own_keys, own_values);
    const std::vector<std::uint64_t> rows = exchange(own_keys, 1);
    const std::vector<T> values = exchange(std::span<const T>(own_values), width);

    core::agree(comm, [&] {
      const auto rank = static_cast<std::size_t>(comm.rank());
      const std::uint64_t first = first_row(rank);
      block.assign((first_row(rank + 1) - first) * width, T{0});
      for (std::size_t i = 0; i < rows.size(); ++i)
        std::copy_n(&values[i * width], width, &block[(rows[i] - first) * width]);
      FilePiece& piece = pieces.emplace_back(FilePiece{offset + first * width * sizeof(T)});
      piece.add(std::as_bytes(std::span(block)));
      const bool is_last = !block.empty() && first_row(rank + 1) == features; // which may end the file
      if (!rows.empty() || is_last) file.write_at(std::as_bytes(std::span(block)), piece.offset);
    });
    file.flush();
  }
  return pieces;
}

} // namespace ps
