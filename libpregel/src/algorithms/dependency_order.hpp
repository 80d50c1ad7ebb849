// For values that depend on those of some neighbours, which are called earlier.
//
// A vertex waits in the list of one earlier neighbour at a time, so a new value is told to few vertices, and not along
// every arc. Between two barriers a rank decides all that it can. Chains of waiting vertices may be long, but a superstep
// ends only where they cross ranks. The lists need no locks, so all threads work on them.
#pragma once

#include <atomic>
#include <cstdint>
#include <limits>
#include <span>
#include <utility>
#include <vector>

#include "graph/keys/per_thread.hpp"
#include "on_threads.hpp"
#include "pregel/part/part_program.hpp"

namespace pregel {

/// The base of a part program `Rule`, which has these local members for any thread:
///   vertex_at(i)                  the order in which vertices are tried first
///   earlier(v)                    a span of slots, with the one that is likely to be decided last at its end
///   value_after(thread, earlier)  once value_of() knows all of these
/// A vertex on or behind a cycle of waiting vertices keeps kUnknown.
template <class Rule, class Value>
class InDependencyOrder : public PartProgram {
 public:
  static constexpr Value kUnknown = std::numeric_limits<Value>::max();

  /// By slot.
  [[nodiscard]] std::span<const Value> values() const noexcept { return values_; }

 protected:
  void declare(PartState& state) override { state.keep_values(values_); }

  void step(GraphPart& part) override {
    if (std::exchange(begins_, false))
      try_all(part);
    else
      go_on_from_mirrors(part);
    std::uint64_t decided = 0, messages = 0;
    changed_.clear();
    for (int thread = 0; thread < workers_.size(); ++thread) {
      decided += std::exchange(workers_[thread].decided, 0);
      for (const std::uint32_t v : workers_[thread].mirrored) {
        changed_.insert_new(v);
        messages += graph_.plan.mirrors_of.length(v);
      }
      workers_[thread].mirrored.clear();
    }
    part.count(decided, messages);
    part.update_mirrors(values_, &changed_);
  }

  void restore(GraphPart& part, const core::checkpoint::Part& /*tables*/) override { part.update_mirrors(values_); }

  void trace(TraceDetails& details, bool describe_vertices) const override {
    if (!describe_vertices) return;
    for (const LocalId v : graph_.ascending)
      details.vertices.push_back({graph_.id_of(v), true, 0, Rule::describe(values_[index(v)]), ""});
  }

  [[nodiscard]] Value value_of(Slot slot) {
    return std::atomic_ref(values_[index(slot)]).load(std::memory_order_relaxed);
  }

  const DistributedGraph& graph_;

 private:
  friend Rule;
  InDependencyOrder(const DistributedGraph& graph, core::ThreadTeam& team)
      : graph_(graph),
        values_(array_on_threads(team, graph.slot_count(), [](std::size_t) { return kUnknown; })),
        first_waiting_(array_on_threads(team, graph.slot_count(), [](std::size_t) { return kEnd; })),
        waiting_(graph.local_count),
        workers_(team.size()) {}

  static constexpr std::uint32_t kEnd = ~std::uint32_t{0}; // of a list
  static constexpr std::uint32_t kClosed = kEnd - 1;       // the list of a slot that has its value
  static constexpr std::size_t kBlock = 4096;

  struct Waiting {
    std::uint32_t unchecked; ///< its earlier neighbours from this one on have values
    std::uint32_t next;      ///< the next vertex that waits for the same neighbour
  };
  struct Worker {
    std::vector<std::uint32_t> woken;    ///< each will wake the next one of its list
    std::vector<std::uint32_t> mirrored; ///< of the vertices that it has decided in this superstep
    std::uint64_t decided = 0;
  };

  [[nodiscard]] Rule& rule() { return static_cast<Rule&>(*this); }

  void try_all(GraphPart& part) {
    part.for_blocks(graph_.local_count, kBlock, [&](int thread, std::size_t begin, std::size_t end) {
      constexpr std::size_t kAhead = 8;
      for (std::size_t i = begin; i < end; ++i) {
        __builtin_prefetch(rule().earlier(rule().vertex_at(std::min(i + kAhead, end - 1))).data());
        const std::uint32_t v = rule().vertex_at(i);
        if (value_of(Slot{v}) == kUnknown) decide_or_wait(thread, v, rule().earlier(v).size());
      }
      visit_woken(thread);
    });
  }

  void go_on_from_mirrors(GraphPart& part) {
    mirrors_.clear();
    changed_.for_each([&](std::uint32_t slot) {
      if (slot >= graph_.local_count) mirrors_.push_back(slot);
    });
    part.for_blocks(mirrors_.size(), kBlock / 4, [&](int thread, std::size_t begin, std::size_t end) {
      for (std::size_t i = begin; i < end; ++i) close_list(workers_[thread], mirrors_[i]);
      visit_woken(thread);
    });
  }

  void decide_or_wait(int thread, std::uint32_t v, std::size_t unchecked) {
    const std::span<const Slot> earlier = rule().earlier(v);
    for (; unchecked != 0; --unchecked) {
      if (value_of(earlier[unchecked - 1]) != kUnknown) continue;
      waiting_[v].unchecked = static_cast<std::uint32_t>(unchecked - 1);
      if (joins_list(v, earlier[unchecked - 1])) return;
    }
    std::atomic_ref(values_[v]).store(rule().value_after(thread, earlier), std::memory_order_relaxed);
    Worker& worker = workers_[thread];
    ++worker.decided;
    if (!graph_.plan.send_vertices.empty() && graph_.plan.mirrors_of.length(v) != 0) worker.mirrored.push_back(v);
    close_list(worker, v);
  }

  /// False if another thread has just decided the `awaited` slot.
  [[nodiscard]] bool joins_list(std::uint32_t v, Slot awaited) {
    const std::atomic_ref first(first_waiting_[index(awaited)]);
    if (workers_.size() == 1) {
      waiting_[v].next = std::exchange(first_waiting_[index(awaited)], v);
      return true;
    }
    for (std::uint32_t seen = first.load(std::memory_order_acquire); seen != kClosed;) {
      waiting_[v].next = seen;
      if (first.compare_exchange_weak(seen, v, std::memory_order_acq_rel)) return true;
    }
    return false;
  }

  void close_list(Worker& worker, std::uint32_t slot) {
    std::uint32_t& first = first_waiting_[slot];
    wake(worker, workers_.size() == 1 ? first : std::atomic_ref(first).exchange(kClosed, std::memory_order_acq_rel));
  }

  void wake(Worker& worker, std::uint32_t v) {
    if (v == kEnd) return;
    __builtin_prefetch(&waiting_[v]);
    worker.woken.push_back(v);
  }

  void visit_woken(int thread) {
    constexpr std::size_t kAhead = 4;
    Worker& worker = workers_[thread];
    for (std::size_t i = 0; i < worker.woken.size(); ++i) { // it grows
      if (i + kAhead < worker.woken.size()) {
        __builtin_prefetch(rule().earlier(worker.woken[i + kAhead]).data());
        __builtin_prefetch(&first_waiting_[worker.woken[i + kAhead]]);
      }
      const std::uint32_t v = worker.woken[i];
      wake(worker, waiting_[v].next);
      decide_or_wait(thread, v, waiting_[v].unchecked);
    }
    worker.woken.clear();
  }

  core::UntouchedVector<Value> values_;                // by slot, as the next
  core::UntouchedVector<std::uint32_t> first_waiting_; // of the vertices that wait for it
  core::UntouchedVector<Waiting> waiting_;             // by local vertex
  PerThread<Worker> workers_;
  VertexSet changed_{graph_.slot_count()}; // slots whose values have travelled at the last barrier
  std::vector<std::uint32_t> mirrors_;     // among these
  bool begins_ = true;
};

} // namespace pregel
