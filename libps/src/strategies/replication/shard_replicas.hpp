// Copies of each shard on R other ranks: primary-backup replication (Li et al., "Scaling distributed machine
// learning with the parameter server", OSDI 2014, section 4.4), direct instead of along a chain, so that an update
// waits for one round trip, however many replicas there are.
//
//   server:  applies a gradient;  puts its shard to all replicas;  flushes;  releases the worker's mailbox
//
// The release is the acknowledgement. So an acknowledged push is in the memory of R + 1 ranks. These are on
// different nodes (core/mpi/copy_placement.hpp): servers where their nodes allow it, else ranks of workers.
//
// A copy holds the values, the state of the update rule, and for each worker the rounds that are in it. Two slots are
// written in turn, because a server may die while it writes one, and because synchronous servers may be one update
// apart when they are interrupted. For that reason a server keeps two copies of its own shard too.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "core/detail/mpi/window.hpp"
#include "ps/detail/strategies/strategy.hpp"
#include "ps/detail/strategies/training/surviving_state.hpp"

namespace ps {

/// Construction and destruction are collective, all else is local.
template <class T>
class ShardReplicas {
 public:
  /// For this rank's shard with its `values` and `rule` (may be null), which must outlive this.
  /// `with_rule`: whether the servers have rules; equal on all ranks.
  ShardReplicas(const TrainingSite<T>& site, std::span<const T> values, UpdateRule<T>* rule, bool with_rule);

  /// On a server: the shard as it is becomes the first version. `rounds` of each worker are in it.
  void begin(std::span<const std::uint64_t> rounds);
  /// This round of a worker is in the shard.
  void note_round(std::size_t worker, std::uint64_t round) { rounds_[worker] = round + 1; }
  /// The shard as it is becomes the next version. Returns when all replicas have it.
  void commit();

  /// All whole copies that this rank holds. Does not communicate.
  [[nodiscard]] std::vector<SurvivingShard> copies() const;

 private:
  /// Where a copy lies: the rank, and the position among the shards that it holds.
  struct Place {
    int rank;
    std::size_t position;
  };
  struct Layout {
    std::vector<Place> places;     // of this rank's shard, its own copy first
    std::vector<std::size_t> held; // the shards that this rank holds
  };

  /// Collective.
  [[nodiscard]] static Layout layout_of(const TrainingSite<T>& site);

  TrainingSite<T> site_;
  ShardMap shards_;
  Layout layout_;
  std::span<const T> values_;
  UpdateRule<T>* rule_;
  std::vector<typename UpdateRule<T>::State> states_;
  std::vector<std::string> state_names_; // known to ranks without a rule too
  std::vector<std::uint64_t> rounds_;    // by worker
  std::uint64_t version_ = 0;
  std::size_t slot_bytes_;
  core::Window<std::uint8_t> window_; // two slots for each shard that this rank holds
};

extern template class ShardReplicas<float>;
extern template class ShardReplicas<double>;

} // namespace ps
