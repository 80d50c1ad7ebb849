// Rank 0 lays a file out with the serial HDF5 library, leaving the rows unwritten, and takes back what HDF5 has written
// around them. Then all ranks write their pieces, behind a user block, which HDF5 skips.
#include <algorithm>
#include <array>
#include <filesystem>
#include <numeric>
#include <ranges>

#include <fmt/format.h>

#include "core/files/atomic_file.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/random.hpp"
#include "core/reading/input_file.hpp"
#include "ps/models/sparse_model.hpp"
#include "training/dense_tensors.hpp"
#include "training/model_parts.hpp"
#include "training/stored_columns.hpp"

namespace ps {
namespace {

constexpr std::size_t kNumbersAtATime = std::size_t{1} << 20;

/// Where the keys, the values and the dense weights begin, and the bytes before, between and behind them with their offsets.
struct Frame {
  std::array<std::uint64_t, 3> offsets{};
  std::map<std::uint64_t, std::string> gaps;
};

template <class T>
Frame lay_out(const std::string& path, const StoredModel& model, const std::map<std::string, std::string>& notes,
              std::uint64_t rows, std::span<const T> bias) {
  const std::size_t width = bias.size(), features = has_dense_tensors(model) ? model.options.shape.features : 0;
  Frame frame;
  core::hdf5::File file = core::hdf5::File::create(path);
  describe_model(file, model, notes);
  frame.offsets = {core::hdf5::create_contiguous_dataset<std::uint64_t>(file, "key", rows),
                   core::hdf5::create_contiguous_dataset<T>(file, "value", rows * width)};
  if (features != 0) {
    core::hdf5::write_dataset<T>(file, "bias", bias);
    frame.offsets[2] =
        core::hdf5::create_contiguous_array(file, "weight", core::hdf5::native_type<T>(), std::array{features, width});
  }
  file.close();
  const core::InputFile written(path);
  const std::map<std::uint64_t, std::uint64_t> unwritten{{frame.offsets[0], rows * sizeof(std::uint64_t)},
                                                         {frame.offsets[1], rows * width * sizeof(T)},
                                                         {frame.offsets[2], features * width * sizeof(T)},
                                                         {written.size(), 0}};
  std::uint64_t begin = 0;
  for (const auto& [offset, bytes] : unwritten) {
    if (offset > begin) {
      std::string& gap = frame.gaps[begin] = std::string(offset - begin, '\0');
      written.read_at(gap.data(), gap.size(), begin);
    }
    begin = offset + bytes;
  }
  std::filesystem::resize_file(path, 0);
  return frame;
}

} // namespace

template <class T>
void write_sparse_model(const core::Communicator& comm, const std::string& path, const ModelOptions& options,
                        const SparseTable<T>& table, const std::map<std::string, std::string>& notes,
                        const TableColumns& columns) {
  const std::size_t width = table.options().width, at_a_time = std::max<std::size_t>(1, kNumbersAtATime / width);
  const auto read = [&](std::span<const std::uint64_t> keys, std::span<T> values) {
    table.read(keys, values);
    for (std::size_t i = 0; i < keys.size(); ++i)
      unscale_row(options.scaling, keys[i], values.subspan(i * width, width));
  };
  std::vector<std::uint64_t> keys;
  core::agree(comm, [&] {
    keys.reserve(table.shard().keys);
    table.for_each_row([&](std::uint64_t key, std::span<const T> row) {
      if (std::ranges::any_of(row, [](T value) { return value != 0; })) keys.push_back(core::mix64(key));
    });
    if (!options.scaling.offsets.empty() && table.owner_of(kBiasKey) == comm.rank())
      keys.push_back(core::mix64(kBiasKey));
    std::ranges::sort(keys);
    keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
    std::ranges::transform(keys, keys.begin(), core::unmix64);
  });
  const auto before = core::exclusive_scan_sum<std::uint64_t>(comm, keys.size());
  const auto rows = core::all_reduce_value<std::uint64_t>(comm, keys.size(), core::Reduce::sum);
  const StoredModel model{options, sizeof(T) == sizeof(float), columns, true};
  std::vector<T> bias(width);
  if (std::ranges::count(keys, kBiasKey) != 0) read(std::span(&kBiasKey, 1), bias);
  core::all_reduce(comm, std::span(bias), core::Reduce::sum);
  core::SharedAtomicFile file(comm, path);
  Frame frame = core::agree(comm, [&] {
    try {
      return comm.rank() == 0 ? lay_out<T>(file.temporary_path(), model, notes, rows, bias) : Frame();
    } catch (const core::hdf5::Hdf5Error& error) { // it names the temporary file, which the user does not know
      throw core::Error(fmt::format("cannot write {}: {}", path, error.reason()));
    }
  });
  core::broadcast(comm, std::span<std::uint64_t>(frame.offsets), 0);
  std::vector<FilePiece> pieces{{kHeadBytes + frame.offsets[0] + before * sizeof(std::uint64_t)},
                                {kHeadBytes + frame.offsets[1] + before * width * sizeof(T)}};
  const auto append = [&](FilePiece& piece, std::span<const std::byte> bytes) {
    if (!bytes.empty()) file.write_at(bytes, piece.offset + piece.bytes);
    piece.add(bytes);
  };
  std::vector<T> values;
  for (std::span<const std::uint64_t> rest = keys; core::all_reduce_value(comm, rest.size(), core::Reduce::max) > 0;) {
    const std::span<const std::uint64_t> now = rest.first(std::min(rest.size(), at_a_time));
    rest = rest.subspan(now.size());
    core::agree(comm, [&] {
      values.resize(now.size() * width);
      read(now, values);
      append(pieces[0], std::as_bytes(now));
      append(pieces[1], std::as_bytes(std::span(values)));
    });
    file.flush();
  }
  if (has_dense_tensors(model)) {
    const std::vector<FilePiece> weights = write_dense_weights<T>(comm, file, kHeadBytes + frame.offsets[2], read,
                                                                  width, std::move(keys), options.shape.features);
    pieces.insert(pieces.end(), weights.begin(), weights.end());
  }
  core::agree(comm, [&] {
    for (const auto& [offset, gap] : frame.gaps)
      append(pieces.emplace_back(FilePiece{kHeadBytes + offset}), std::as_bytes(std::span(gap)));
  });
  const std::string head = head_of(core::all_gather_varying<FilePiece>(comm, pieces));
  core::agree(comm, [&] {
    if (comm.rank() == 0) file.write_at(std::as_bytes(std::span(head)), 0);
  });
  file.commit();
}

template <class T>
std::unique_ptr<SparseTable<T>> read_sparse_model(const core::Communicator& comm, const std::string& path,
                                                  std::size_t width) {
  std::vector<int> servers(static_cast<std::size_t>(comm.size()));
  std::iota(servers.begin(), servers.end(), 0);
  auto table = std::make_unique<SparseTable<T>>(comm, servers, SparseTableOptions{.width = width, .hashed = true});
  const std::string damaged = path + ": a damaged model: ";
  const std::size_t rows = core::agree(comm, [&] {
    try {
      const core::hdf5::File file = core::hdf5::File::open(path);
      const std::size_t all = core::hdf5::dataset_length(file, "key");
      if (all > std::filesystem::file_size(path) || core::hdf5::dataset_length(file, "value") != all * width)
        throw core::InputError(fmt::format("{}its keys have not {} values each", damaged, width));
      const auto first_of = [&](int rank) {
        return *std::ranges::partition_point(std::views::iota(std::size_t{0}, all), [&](std::size_t row) {
          return table->owner_of(core::hdf5::read_dataset<std::uint64_t>(file, "key", row, 1).front()) < rank;
        });
      };
      const std::size_t end = first_of(comm.rank() + 1), at_a_time = std::max<std::size_t>(1, kNumbersAtATime / width);
      for (std::size_t first = first_of(comm.rank()); first < end; first += at_a_time) {
        const std::size_t count = std::min(at_a_time, end - first);
        table->restore({core::hdf5::read_dataset<std::uint64_t>(file, "key", first, count),
                        core::hdf5::read_dataset<T>(file, "value", first * width, count * width),
                        std::vector<std::uint64_t>(count),
                        {}});
      }
      return all;
    } catch (const core::hdf5::Hdf5Error& error) {
      throw core::InputError(damaged + error.reason());
    }
  });
  if (core::all_reduce_value(comm, table->shard().keys, core::Reduce::sum) != rows)
    throw core::InputError(damaged + "its keys are not in order");
  return table;
}

// NOLINTBEGIN(bugprone-macro-parentheses): T is a type
#define SUPERSTEP_INSTANTIATE(T)                                                                       \
  template void write_sparse_model(const core::Communicator&, const std::string&, const ModelOptions&, \
                                   const SparseTable<T>&, const std::map<std::string, std::string>&,   \
                                   const TableColumns&);                                               \
  template std::unique_ptr<SparseTable<T>> read_sparse_model(const core::Communicator&, const std::string&, std::size_t)
SUPERSTEP_INSTANTIATE(float);
SUPERSTEP_INSTANTIATE(double);
#undef SUPERSTEP_INSTANTIATE
// NOLINTEND(bugprone-macro-parentheses)

} // namespace ps
