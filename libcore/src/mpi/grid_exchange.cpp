#include "core/mpi/grid_exchange.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <numeric>
#include <utility>
#include <vector>

#include "core/mpi/collectives.hpp"
#include "core/mpi/request.hpp"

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

/// Messages under way; declared after their buffers. Empty ones are not sent.
class GridMessages {
 public:
  GridMessages(const Communicator& comm, int tag) : comm_(comm), tag_(tag) {}

  void send(std::span<const std::byte> bytes, std::size_t peer) {
    for_each_piece(bytes.size(), [&](std::size_t first, int length) {
      requests_.push_back(
          start_send(comm_, bytes.subspan(first, static_cast<std::size_t>(length)), static_cast<int>(peer), tag_));
    });
  }
  void receive(std::span<std::byte> bytes, std::size_t peer) {
    for_each_piece(bytes.size(), [&](std::size_t first, int length) {
      requests_.push_back(
          start_receive(comm_, bytes.subspan(first, static_cast<std::size_t>(length)), static_cast<int>(peer), tag_));
    });
  }
  void wait() { wait_all(requests_); }

 private:
  const Communicator& comm_;
  int tag_;
  std::vector<Request> requests_;
};

constexpr int kGridSizesTag = 31'004, kGridRowTag = 31'005, kGridColumnTag = 31'006;

/// The first hop. Returns what this rank passes on to each rank of its column: the blocks of senders_to(), in order.
std::vector<GridBytes> exchange_in_row(const Communicator& comm, const RankGrid& grid,
                                       std::span<const std::span<const std::byte>> outgoing) {
  const auto self = static_cast<std::size_t>(comm.rank());
  const std::size_t columns = grid.columns(), height = grid.height(self % columns);
  const std::vector<std::size_t> senders = grid.senders_to(self);
  std::vector<std::vector<std::uint64_t>> sizes_out(columns), sizes_in(senders.size());
  std::vector<GridBytes> sent(columns), arrived(senders.size());
  GridMessages sizes(comm, kGridSizesTag), blocks(comm, kGridRowTag);
  for (std::size_t s = 0; s < senders.size(); ++s) {
    sizes_in[s].resize(height);
    sizes.receive(std::as_writable_bytes(std::span(sizes_in[s])), senders[s]);
  }
  for (std::size_t step = 0; step < columns; ++step) {
    const std::size_t column = (self + step) % columns;
    for (std::size_t peer = column; peer < outgoing.size(); peer += columns)
      sizes_out[column].push_back(outgoing[peer].size());
    sizes.send(std::as_bytes(std::span(sizes_out[column])), grid.relay(self, column));
    sent[column].reserve(std::reduce(sizes_out[column].begin(), sizes_out[column].end()));
    for (std::size_t peer = column; peer < outgoing.size(); peer += columns)
      sent[column].insert(sent[column].end(), outgoing[peer].begin(), outgoing[peer].end());
    blocks.send(sent[column], grid.relay(self, column));
  }
  sizes.wait();
  for (std::size_t s = 0; s < senders.size(); ++s) {
    arrived[s].resize(std::reduce(sizes_in[s].begin(), sizes_in[s].end()));
    blocks.receive(arrived[s], senders[s]);
  }
  blocks.wait();

  std::vector<GridBytes> by_row(height);
  std::vector<std::size_t> taken(senders.size());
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
  GridMessages blocks(comm, kGridColumnTag);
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
