// What a vertex and the master see of the job.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/random.hpp"
#include "pregel/detail/engine/mutation/mutation.hpp"
#include "pregel/detail/graph/input/types.hpp"
#include "pregel/engine/aggregators.hpp"
#include "pregel/error.hpp"

namespace pregel {

/// The job as seen by one thread of one rank during a superstep.
class Context {
 public:
  /// Made by the engine, one a thread. `board` and `accumulators` must outlive it.
  Context(const AggregatorBoard& board, Accumulator* accumulators, std::uint64_t vertices, std::uint64_t seed)
      : board_(&board), accumulators_(accumulators), vertex_count_(vertices), seed_(seed) {}

  /// The superstep that is running, from 0.
  [[nodiscard]] std::uint64_t superstep() const noexcept { return superstep_; }
  /// The bucket that was opened last (Vertex::wait_for_bucket()); at first 0. Without barriers all are open: 2^64-1.
  [[nodiscard]] std::uint64_t bucket() const noexcept { return bucket_; }
  /// Vertices of the whole graph.
  [[nodiscard]] std::uint64_t vertex_count() const noexcept { return vertex_count_; }

  /// Feeds an aggregator; readable by all vertices in the next superstep.
  template <Aggregatable T, AggregateKind Kind>
  void aggregate(AggregatorHandle<T, Kind> handle, std::type_identity_t<T> x) noexcept {
    accumulators_[handle.index].template feed<T, Kind>(x);
  }
  /// Feeds the first elements of a vector.
  template <Aggregatable T, AggregateKind Kind>
  void aggregate(VectorAggregator<T, Kind> handle, std::span<const std::type_identity_t<T>> values) {
    for (std::size_t i = 0; i < values.size(); ++i) aggregate(handle[i], values[i]);
  }
  /// Feeds an aggregator of the program's own type.
  template <class T>
  void aggregate(CustomAggregator<T> handle, const std::type_identity_t<T>& x) {
    board_->feed_custom(accumulators_, handle.index, &x);
  }
  /// The value fed during the previous superstep; nothing if it was not fed.
  template <Aggregatable T, AggregateKind Kind>
  [[nodiscard]] std::optional<T> aggregated(AggregatorHandle<T, Kind> handle) const noexcept {
    return board_->reduced(handle.index).template value<T, Kind>();
  }
  /// The same for all sums of a vector; 0 for those that were not fed.
  template <Aggregatable T>
  [[nodiscard]] std::vector<T> aggregated(SumVector<T> handle) const {
    return board_->reduced(handle);
  }
  /// The same for a type of the program's own; null if it was not fed. Valid until the next barrier.
  template <class T>
  [[nodiscard]] const T* aggregated(CustomAggregator<T> handle) const noexcept {
    return board_->reduced(handle);
  }
  /// Random numbers that depend on the seed, the vertex and the superstep only.
  [[nodiscard]] core::CounterRandom random(GlobalId id) const noexcept {
    return core::CounterRandom(seed_, number(id), superstep_);
  }

  // Requests that are in force in the next superstep, in this order. GraphError unless a MutatingEngine runs them.
  /// Removes the edge and its repeats, if there are any.
  void remove_edge(GlobalId source, GlobalId target) { request({MutationKind::remove_edge, source, target}); }
  /// Removes the vertex with its edges in and out, if there is one.
  void remove_vertex(GlobalId id) { request({MutationKind::remove_vertex, id}); }
  /// Adds an active vertex with Value{}, unless there is one.
  void add_vertex(GlobalId id) { request({MutationKind::add_vertex, id}); }
  /// Adds the edge; conflicts go to MutationRules::resolve, ends that do not exist to RunOptions::unknown_target.
  void add_edge(GlobalId source, GlobalId target, double weight = 1) {
    request({MutationKind::add_edge, source, target, weight + 0.0}); // -0 becomes 0, so that equal weights are alike
  }

  /// Called by an engine that applies requests.
  void allow_mutations() noexcept { mutates_ = true; }
  /// Called by it after the vertices have computed.
  void move_mutations_to(std::vector<Mutation>& all) {
    all.insert(all.end(), requests_.begin(), requests_.end());
    requests_.clear();
  }
  /// Called by the engine before the vertices of `superstep` compute.
  void enter_superstep(std::uint64_t superstep) noexcept { superstep_ = superstep; }
  /// Likewise, by an engine that has buckets.
  void enter_bucket(std::uint64_t bucket) noexcept { bucket_ = bucket; }

 private:
  [[gnu::noinline]] void request(const Mutation& mutation) {
    if (!mutates_) throw GraphError("a program that changes the graph runs on a MutatingEngine");
    requests_.push_back(mutation);
  }

  const AggregatorBoard* board_;
  Accumulator* accumulators_;
  std::uint64_t superstep_ = 0, bucket_ = ~std::uint64_t{0};
  std::uint64_t vertex_count_;
  std::uint64_t seed_;
  bool mutates_ = false;
  std::vector<Mutation> requests_;
};

/// What master() sees after the barrier of a superstep: the same on every rank, so that its decisions need no message.
class MasterContext {
 public:
  /// Made by the engine for one call of master(). `board` must outlive it.
  MasterContext(const AggregatorBoard& board, std::uint64_t superstep, std::uint64_t vertices, std::uint64_t messages,
                std::optional<std::uint64_t> lowest_bucket = std::nullopt)
      : board_(&board),
        superstep_(superstep),
        vertex_count_(vertices),
        messages_sent_(messages),
        lowest_bucket_(lowest_bucket) {}

  /// The superstep that has just ended.
  [[nodiscard]] std::uint64_t superstep() const noexcept { return superstep_; }
  /// Vertices of the whole graph.
  [[nodiscard]] std::uint64_t vertex_count() const noexcept { return vertex_count_; }
  /// Messages sent in it, by all vertices.
  [[nodiscard]] std::uint64_t messages_sent() const noexcept { return messages_sent_; }
  /// The lowest bucket that a vertex waits for; nothing if none does.
  [[nodiscard]] std::optional<std::uint64_t> lowest_bucket() const noexcept { return lowest_bucket_; }
  /// The value fed in it; nothing if it was not fed.
  template <Aggregatable T, AggregateKind Kind>
  [[nodiscard]] std::optional<T> aggregated(AggregatorHandle<T, Kind> handle) const noexcept {
    return board_->reduced(handle.index).template value<T, Kind>();
  }
  /// The same for all sums of a vector; 0 for those that were not fed.
  template <Aggregatable T>
  [[nodiscard]] std::vector<T> aggregated(SumVector<T> handle) const {
    return board_->reduced(handle);
  }
  /// The same for a type of the program's own; null if it was not fed. Valid until the next barrier.
  template <class T>
  [[nodiscard]] const T* aggregated(CustomAggregator<T> handle) const noexcept {
    return board_->reduced(handle);
  }
  /// Ends the job after this superstep.
  void halt() noexcept { halted_ = true; }
  /// Whether halt() was called.
  [[nodiscard]] bool halted() const noexcept { return halted_; }
  /// All vertices compute in the next superstep, whether they have voted to halt or not: a new phase begins.
  void wake_all() noexcept { wakes_all_ = true; }
  /// Whether wake_all() was called.
  [[nodiscard]] bool wakes_all() const noexcept { return wakes_all_; }

 private:
  const AggregatorBoard* board_;
  std::uint64_t superstep_, vertex_count_, messages_sent_;
  std::optional<std::uint64_t> lowest_bucket_;
  bool halted_ = false;
  bool wakes_all_ = false;
};

} // namespace pregel
