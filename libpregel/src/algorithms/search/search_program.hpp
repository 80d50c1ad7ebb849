// A search from a set of sources, in the order of priority_schedule.hpp. Every distance is that of some path and only falls,
// so the result is the minimum whatever the order.
//
// A checkpoint has the distances. Those in buckets below the lowest pending one are final; the others are pending again
// after a recovery.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "engine/part/priority_schedule.hpp"
#include "relaxer.hpp"
#include "search.hpp"

namespace pregel {

template <class Measure>
class SearchProgram : public detail::PrioritySchedule<Relaxer<Measure>> {
  using Schedule = detail::PrioritySchedule<Relaxer<Measure>>;

 public:
  using Distance = typename Measure::Distance;

  /// Local.
  SearchProgram(const DistributedGraph& graph, const SearchStart& from, int threads)
      : Schedule(graph, graph.plan.mirrors_everywhere == 0),
        unreached_(Measure::beyond(from.cutoff)),
        distances_(graph.slot_count(), unreached_),
        sources_(from.sources),
        outgoing_(graph.slot_count()) {
    for (int thread = 0; thread < threads; ++thread)
      relaxers_.emplace_back(graph, measure_, distances_.data(), unreached_);
  }

  /// Begins with those of the local vertices.
  [[nodiscard]] core::HugeVector<Distance> take_distances() {
    if (unreached_ != Measure::kUnreached) std::ranges::replace(distances_, unreached_, Measure::kUnreached);
    return std::move(distances_);
  }

 protected:
  using Chunk = typename Relaxer<Measure>::Chunk;

  using Schedule::graph_, Schedule::marks_, Schedule::relaxers_;

  void declare(PartState& state) override {
    Schedule::declare(state);
    state.keep_values(distances_);
  }

  void set_concurrent(bool is_concurrent) {
    for (Relaxer<Measure>& relaxer : relaxers_) relaxer.is_concurrent = is_concurrent;
  }

  Measure measure_;
  Distance unreached_;                   // just beyond the cutoff, so that no longer path is taken
  core::HugeVector<Distance> distances_; // by slot

 private:
  void start(GraphPart& /*part*/) final {
    for (const GlobalId source : sources_)
      if (const std::optional<LocalId> v = graph_.find(source)) relaxers_.front().offer(index(*v), 0);
  }

  void restore(GraphPart& part, const core::checkpoint::Part& /*tables*/) final {
    const std::uint64_t floor = this->floor_at_barrier(part);
    this->raise_floor(floor);
    part.update_mirrors(distances_);
    for (std::uint32_t slot = 0; slot < (graph_.directed ? graph_.slot_count() : graph_.local_count); ++slot) {
      const Distance distance = distances_[slot];
      if (distance == unreached_) continue;
      if constexpr (std::is_floating_point_v<Distance>)
        if (!(distance >= 0)) throw GraphError("the checkpoint has a distance that no path has");
      const std::uint64_t bucket = measure_.bucket_of(distance);
      if (bucket < floor) continue;
      relaxers_.front().pending.push(bucket, Measure::entry_for(slot, distance));
      ++relaxers_.front().reached;
    }
  }

  /// Owners learn what was found for their mirrors; in a directed graph, mirrors what was found for their owners.
  std::uint64_t exchange(GraphPart& part, std::uint64_t floor) final {
    const std::uint64_t least_sent = collect_outgoing(part);
    const std::uint64_t key = this->key_of_exchange(part, floor, least_sent, outgoing_.count());
    set_concurrent(relaxers_.size() > 1);
    const auto take_arrived = [&](int thread, std::span<const std::uint32_t> slots,
                                  std::span<const Distance> distances) {
      relaxers_[static_cast<std::size_t>(thread)].offer_all(slots, distances);
    };
    return part.send_values(graph_.directed ? Towards::mirrors : Towards::owners, distances_, outgoing_, take_arrived,
                            key);
  }

  void relax(GraphPart& part, std::uint64_t bucket, std::span<Chunk* const> chunks, bool is_concurrent) final {
    set_concurrent(is_concurrent);
    const auto share = [&](std::size_t count, const auto& work) {
      const auto on_thread = [&](int thread, std::size_t begin, std::size_t end) {
        Relaxer<Measure>& relaxer = relaxers_[static_cast<std::size_t>(thread)];
        work(relaxer, begin, end);
        relaxer.flush();
      };
      if (is_concurrent)
        part.for_blocks(count, count / (16 * relaxers_.size()) + 1, on_thread);
      else
        on_thread(0, 0, count);
    };
    if (this->move_to_marks_if_many(part, chunks)) {
      share(marks_.size(), [&](Relaxer<Measure>& relaxer, std::size_t begin, std::size_t end) {
        relaxer.relax_marked(std::span(marks_).first(end).subspan(begin), begin, bucket);
      });
      return;
    }
    share(chunks.size(), [&](Relaxer<Measure>& relaxer, std::size_t begin, std::size_t end) {
      for (std::size_t i = begin; i < end; ++i) {
        relaxer.relax(*chunks[i], bucket);
        relaxer.pending.release(chunks[i]);
      }
    });
  }

  /// Moves the outgoing slots of all threads to outgoing_, and returns their lowest bucket.
  std::uint64_t collect_outgoing(GraphPart& part) {
    Distance least = Measure::kUnreached;
    std::size_t count = 0;
    for (Relaxer<Measure>& relaxer : relaxers_) {
      count += relaxer.outgoing.size();
      least = std::min(least, std::exchange(relaxer.least_outgoing, Measure::kUnreached));
    }
    outgoing_.clear();
    if (count > outgoing_.words().size()) {
      marks_.resize(outgoing_.words().size());
      const bool is_shared = this->shares_marking(count);
      part.for_blocks(relaxers_.size(), is_shared ? 1 : relaxers_.size(), [&](int, std::size_t begin, std::size_t end) {
        for (std::size_t t = begin; t < end; ++t) {
          const std::span<const std::uint32_t> slots = relaxers_[t].outgoing;
          this->mark(
              slots.size(), [slots](std::size_t i) { return slots[i]; }, is_shared);
        }
      });
      outgoing_.assign(marks_);
      std::ranges::fill(marks_, 0);
    } else {
      for (const Relaxer<Measure>& relaxer : relaxers_)
        for (const std::uint32_t slot : relaxer.outgoing) outgoing_.insert(slot);
    }
    for (Relaxer<Measure>& relaxer : relaxers_) relaxer.outgoing.clear();
    return least == Measure::kUnreached ? detail::kNoPendingBucket : measure_.bucket_of(least);
  }

  std::vector<GlobalId> sources_;
  VertexSet outgoing_;
};

} // namespace pregel
