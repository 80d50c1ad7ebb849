// Pulls and pushes for workers that need the same keys in every round. The lists of keys travel once, and afterwards
// only values (the key cache of Li et al., "Communication efficient distributed machine learning with the parameter
// server", NIPS 2014).
//
// A hash deals the keys into shards, whose number depends on the workers alone, and each server holds whole shards.
// Sums are formed in the order of workers or shards, so no bit depends on the ranks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <vector>

#include "core/detail/mpi/request.hpp"
#include "ps/detail/strategies/training/roles.hpp"
#include "servers/messenger.hpp"

namespace ps::detail {

/// Where a worker keeps the values of its keys.
struct RowLayout {
  std::size_t width;
  std::size_t stride; ///< from those of one key to the next
};

/// `place` numbers the workers of this rank from 0. A key has `width` values.
class KeyRoutes {
 public:
  /// `keys`: those of each worker of this rank, without repeats. `roles` must outlive it. Collective, as is the destructor.
  KeyRoutes(const core::Communicator& comm, const Roles& roles, std::span<const std::span<const std::uint64_t>> keys);

  /// The keys of this server, shard after shard. Local, as the next two.
  [[nodiscard]] std::span<const std::uint64_t> keys() const noexcept { return keys_; }
  /// Where each of its shards begins in keys(); one more at the end.
  [[nodiscard]] std::span<const std::size_t> shard_bounds() const noexcept { return bounds_; }
  [[nodiscard]] int owner_of(std::uint64_t key) const noexcept { return roles_.servers()[server_of(key)]; }

  /// Of all servers. A key's is shard_of_hash().
  [[nodiscard]] std::size_t shards() const noexcept { return server_of_shard_.size(); }
  [[nodiscard]] bool holds(std::size_t shard) const noexcept {
    return roles_.servers()[server_of_shard_[shard]] == comm_.rank();
  }

  /// Servers send each worker the `values` of its keys. Collective.
  void send_values(std::span<const double> values, std::size_t width);
  /// Then each worker takes them, in the order of the places. Local.
  void pull(std::size_t place, std::span<double> values, RowLayout layout);
  /// Each worker pushes, in the order of the places. Local.
  void push(std::size_t place, std::span<const double> values, RowLayout layout);
  /// Then `sums` become those of all pushes, by keys(). Collective.
  void sum_pushes(std::span<double> sums, std::size_t width);

  /// The sums of `count` numbers that each worker has, one after the other in `mine`. Collective.
  [[nodiscard]] std::vector<double> sum_over_workers(std::span<const double> mine, std::size_t count);
  /// The same for the shards.
  [[nodiscard]] std::vector<double> sum_over_shards(std::span<const double> mine, std::size_t count);

 private:
  using Positions = core::UntouchedVector<std::uint32_t>;

  [[nodiscard]] std::size_t shard_of(std::uint64_t key) const noexcept;
  [[nodiscard]] std::size_t server_of(std::uint64_t key) const noexcept { return server_of_shard_[shard_of(key)]; }
  void send_keys(std::span<const std::uint64_t> keys);
  void number_keys();
  void order_by_shard(std::span<const std::uint64_t> distinct);
  void send_rows(int rank, std::span<const double> values, const Positions& positions, RowLayout layout);
  [[nodiscard]] std::vector<double> sum_over(std::span<const int> ranks, std::span<const double> mine,
                                             std::size_t count);
  [[nodiscard]] Message receive(int rank);
  template <class Done>
  void wait_until(const Done& is_done);
  void finish_sending();

  core::Communicator comm_;
  core::Request failure_watch_;
  const Roles& roles_;
  Messenger messenger_;
  std::vector<std::deque<Message>> arrived_; // by rank
  std::vector<std::size_t> server_of_shard_;
  std::vector<std::vector<Positions>> at_worker_; // by place and server: among the worker's keys
  std::vector<Positions> at_server_;              // by worker: in keys_; empty on other ranks
  core::UntouchedVector<std::uint64_t> keys_;
  std::vector<std::size_t> bounds_{0};
};

} // namespace ps::detail
