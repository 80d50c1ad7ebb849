#include "core/mpi/grid_exchange.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <cstring>
#include <numeric>
#include <utility>
#include <vector>

#include "core/mpi/collectives.hpp"
#include "core/mpi/message_group.hpp"

namespace core {
namespace {

int least_grid_ranks = 32;

/// Ranks fill the grid row by row; the last row may be short.
class RankGrid {
 public:
  explicit RankGrid(std::size_t ranks)
      : ranks_(ranks), columns_(static_cast<std::size_t>(std::ceil(std::sqrt(static_cast<double>(ranks))))) {}

  [[nodiscard]] std::size_t columns() const noexcept { return columns_; }
  /// The ranks of a column are column, column + columns(), and so on.
  [[nodiscard]] std::size_t height(std::size_t column) const noexcept {
    return (ranks_ - column + columns_ - 1) / columns_;
  }
  /// The rank of `column` that passes on the blocks of `sender`. Senders of a short row borrow one of another row.
  [[nodiscard]] std::size_t relay(std::size_t sender, std::size_t column) const noexcept {
    const std::size_t in_row = sender / columns_ * columns_ + column;
    return in_row < ranks_ ? in_row : sender % columns_ % height(column) * columns_ + column;
  }
  /// The senders whose relay is `rank`, ascending.
  [[nodiscard]] std::vector<std::size_t> senders_to(std::size_t rank) const {
    std::vector<std::size_t> senders;
    const auto add_row = [&](std::size_t row) {
      for (std::size_t sender = row * columns_; sender < std::min(ranks_, (row + 1) * columns_); ++sender)
        if (relay(sender, rank % columns_) == rank) senders.push_back(sender);
    };
    add_row(rank / columns_);
    if (const std::size_t last = (ranks_ - 1) / columns_; last != rank / columns_) add_row(last);
    return senders;
  }

 private:
  std::size_t ranks_, columns_;
};

using GridBytes = std::vector<std::byte>;

constexpr int kGridHeadTag = 31'004, kGridRestTag = 31'005, kGridColumnTag = 31'006;

/// The sizes of the blocks for the ranks of `column`, and then the blocks.
GridBytes bundle_for(std::size_t column, const RankGrid& grid, std::span<const std::span<const std::byte>> outgoing) {
  std::vector<std::uint64_t> sizes(grid.height(column));
  for (std::size_t row = 0; row < sizes.size(); ++row) sizes[row] = outgoing[row * grid.columns() + column].size();
  GridBytes bundle(sizes.size() * sizeof(std::uint64_t) + std::reduce(sizes.begin(), sizes.end()));
  std::byte* next = std::ranges::copy(std::as_bytes(std::span(sizes)), bundle.data()).out;
  for (std::size_t peer = column; peer < outgoing.size(); peer += grid.columns())
    next = std::ranges::copy(outgoing[peer], next).out;
  return bundle;
}

/// The first hop. Returns what this rank passes on to each rank of its column: the blocks of senders_to(), in order. The
/// head of a bundle has a length that its receiver can provide for, and mostly is all of it.
std::vector<GridBytes> exchange_in_row(const Communicator& comm, const RankGrid& grid,
                                       std::span<const std::span<const std::byte>> outgoing) {
  const auto self = static_cast<std::size_t>(comm.rank());
  const std::size_t columns = grid.columns(), height = grid.height(self % columns);
  const std::size_t head = std::max(std::min<std::size_t>(4096, count_limit()), columns * sizeof(std::uint64_t));
  const std::vector<std::size_t> senders = grid.senders_to(self);
  std::vector<GridBytes> sent(columns), arrived(senders.size(), GridBytes(head));
  MessageGroup heads(comm, kGridHeadTag), rests(comm, kGridRestTag);
  for (std::size_t s = 0; s < senders.size(); ++s) heads.receive(arrived[s], senders[s]);
  for (std::size_t step = 0; step < columns; ++step) {
    const std::size_t column = (self + step) % columns;
    const std::span<const std::byte> bundle = sent[column] = bundle_for(column, grid, outgoing);
    heads.send(bundle.first(std::min(head, bundle.size())), grid.relay(self, column));
    if (bundle.size() > head) rests.send(bundle.subspan(head), grid.relay(self, column));
  }
  heads.wait();
  const std::size_t table = height * sizeof(std::uint64_t);
  std::vector<std::vector<std::uint64_t>> sizes_in(senders.size(), std::vector<std::uint64_t>(height));
  for (std::size_t s = 0; s < senders.size(); ++s) {
    std::memcpy(sizes_in[s].data(), arrived[s].data(), table);
    arrived[s].resize(table + std::reduce(sizes_in[s].begin(), sizes_in[s].end()));
    if (arrived[s].size() > head) rests.receive(std::span(arrived[s]).subspan(head), senders[s]);
  }
  rests.wait();

  std::vector<GridBytes> by_row(height);
  std::vector<std::size_t> taken(senders.size(), table);
  for (std::size_t row = 0; row < height; ++row) {
    std::size_t total = 0;
    for (const std::vector<std::uint64_t>& of_sender : sizes_in) total += of_sender[row];
    by_row[row].resize(total);
    std::byte* next = by_row[row].data();
    for (std::size_t s = 0; s < senders.size(); taken[s] += sizes_in[s][row], ++s)
      next = std::copy_n(arrived[s].data() + taken[s], sizes_in[s][row], next);
  }
  return by_row;
}

} // namespace

bool grid_pays(const Communicator& comm, double block_bytes) noexcept {
  constexpr double kBytesOfALatency = 8192; // 6 microseconds at 10 Gbit/s, 0.7 at 100
  return comm.size() >= least_grid_ranks && block_bytes <= kBytesOfALatency;
}

int set_least_grid_ranks(int ranks) noexcept {
  return std::exchange(least_grid_ranks, ranks);
}

void exchange_over_grid(const Communicator& comm, std::span<const std::span<const std::byte>> outgoing,
                        std::span<const std::span<std::byte>> incoming) {
  const auto self = static_cast<std::size_t>(comm.rank());
  const RankGrid grid(outgoing.size());
  const std::vector<GridBytes> relayed = exchange_in_row(comm, grid, outgoing);
  const auto rank_in = [&](std::size_t row) { return row * grid.columns() + self % grid.columns(); };
  std::vector<GridBytes> arrived(relayed.size());
  MessageGroup blocks(comm, kGridColumnTag);
  for (std::size_t row = 0; row < arrived.size(); ++row) {
    std::size_t total = 0;
    for (const std::size_t sender : grid.senders_to(rank_in(row))) total += incoming[sender].size();
    arrived[row].resize(total);
    blocks.receive(arrived[row], rank_in(row));
  }
  for (std::size_t step = 0; step < relayed.size(); ++step) {
    const std::size_t row = (self / grid.columns() + step) % relayed.size();
    blocks.send(relayed[row], rank_in(row));
  }
  blocks.wait();
  for (std::size_t row = 0; row < arrived.size(); ++row) {
    const std::byte* next = arrived[row].data();
    for (const std::size_t sender : grid.senders_to(rank_in(row))) {
      std::copy_n(next, incoming[sender].size(), incoming[sender].data());
      next += incoming[sender].size();
    }
  }
}

} // namespace core
