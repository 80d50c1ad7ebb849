// How vertices are taken from worklists and their messages spread, on one thread and on several.
//
// One thread delivers a vertex's messages before it computes the next vertex, which therefore sees them. Several threads
// work in two steps: each computes vertices from the worklist of its own range, then each delivers what all have sent to
// its own range. No two threads touch one vertex, so there are neither locks nor atomic operations.
//
// A sweep begins when all vertices of the only thread wait in FIFO order. Its messages along arcs are only combined,
// and one pass at its end finds the vertices that they wake. That spares a test for each arc, and the computations of
// vertices whose messages cancel.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <type_traits>
#include <utility>
#include <vector>

#include "pregel/detail/engine/async/async_part.hpp"
#include "pregel/detail/engine/untyped_vector.hpp"

namespace pregel {
/// \cond INTERNAL

/// `Engine` derives from it and has:
///   state_of(v)                         the WorkState of a local vertex
///   prefetch_vertex(v), prefetch_target(v)   what compute_vertex() and deliver() will read
///   compute_vertex(thread, v)           computes it; calls emit() for its message to all neighbours
///   combine(earlier, later)             of two messages of one vertex
///   announce(slot, message)             once for each such message, on the main thread
///   deliver(lane, targets, message, weight_of)   along arcs to vertices of `lane`, on its thread; weight_of(i)
///   kReadsWeights                       false: weight_of(i) is 1
///   kSweeps; if true: add(targets, message, weight_of), as deliver() but wakes nobody, and wake_receivers(lane)
///   send_to_ids(), take_to_ids(packet)  for messages to given ids, on the main thread
template <class Engine, class Message>
class WorklistEngine : public AsyncPart {
 protected:
  WorklistEngine(const DistributedGraph& graph, core::ThreadTeam& team, RunOptions options, AsyncOptions async)
      : AsyncPart(graph, team, std::move(options), std::move(async), sizeof(Message)), emitted_(lanes_.size()) {}

  /// Into the second-level cache, which can wait for several times as many lines as the first.
  [[gnu::always_inline]] static void prefetch(const void* address) noexcept { __builtin_prefetch(address, 0, 2); }

  void emit(std::size_t thread, std::uint32_t slot, const Message& message) {
    emitted_[thread].list.push_back({slot, message});
  }

  void compute(std::size_t most) final {
    if (lanes_.size() == 1) {
      with_weights([&](auto weights) { compute_alone(most, weights); });
      return send_emitted();
    }
    if (std::min(most, scheduled()) >= kWorthThreads) {
      team_.run([&](int thread) {
        const auto t = static_cast<std::size_t>(thread);
        for (std::size_t i = 0; i < most / lanes_.size() && lanes_[t].worklist.size() != 0; ++i) compute_next(t);
      });
      return spread();
    }
    for (std::size_t empty = 0; most != 0 && empty < lanes_.size();) {
      if (++turn_ == lanes_.size()) turn_ = 0;
      empty = lanes_[turn_].worklist.size() == 0 ? empty + 1 : 0;
      if (empty != 0) continue;
      compute_next(turn_);
      spread();
      --most;
    }
  }

  void take(const PacketMessages& packet) final {
    for_each_to_mirrors(packet, [&](std::uint32_t slot, const Message& message) { emit(0, slot, message); });
    spread();
    engine().take_to_ids(packet);
  }

  /// Calls visit(slot, message) for the messages of a packet that go to mirrors.
  template <class Visit>
  void for_each_to_mirrors(const PacketMessages& packet, Visit&& visit) const {
    const auto first = static_cast<std::uint32_t>(graph_.local_count +
                                                  graph_.plan.receive_offsets[static_cast<std::size_t>(packet.source)]);
    for_each_entry<std::uint32_t, Message>(
        packet.to_mirrors, [&](std::uint32_t position, const Message& message) { visit(first + position, message); });
  }

  /// Delivers what was emitted to local vertices, and puts it into the outbox for other ranks.
  void spread() {
    std::size_t count = 0;
    for (const Emitted& emitted : emitted_) {
      count += emitted.list.size();
      for (const auto& [slot, message] : emitted.list) engine().announce(slot, message);
    }
    if (lanes_.size() > 1 && count >= kWorthThreads) {
      team_.run([&](int thread) { deliver_to(lanes_[static_cast<std::size_t>(thread)]); });
    } else if (count != 0) {
      for (Lane& lane : lanes_) deliver_to(lane);
    }
    send_emitted();
  }

 private:
  /// Fewer vertices or messages than this take less time than starting the other threads.
  static constexpr std::size_t kWorthThreads = 128;
  struct alignas(128) Emitted {
    detail::TypedVector<std::pair<std::uint32_t, Message>> list;
  };

  [[nodiscard]] Engine& engine() noexcept { return static_cast<Engine&>(*this); }

  template <class Body>
  void with_weights(Body&& body) const {
    if constexpr (Engine::kReadsWeights)
      graph_.arcs_from_slot.weights.visit(body);
    else
      body(UnitWeights{});
  }

  /// Puts the messages of local vertices into the outbox.
  [[gnu::noinline]] void send_to_mirrors(const detail::TypedVector<std::pair<std::uint32_t, Message>>& list) {
    if (list.empty() || list[0].first >= graph_.local_count) return; // a packet's
    outbox_.put(std::span<const std::pair<std::uint32_t, Message>>(list),
                [this](const Message& a, const Message& b) { return engine().combine(a, b); });
  }

  /// On the only thread: a loop without calls, and then all that goes to other ranks.
  template <class Weights>
  [[gnu::flatten, gnu::noinline]] void compute_alone(std::size_t most, Weights weights) {
    Lane& lane = lanes_.front();
    const auto& emitted = emitted_.front().list;
    if (Engine::kSweeps && left_in_sweep_ == 0 && async_.schedule == Schedule::fifo && lane.worklist.size() == lane.end)
      left_in_sweep_ = lane.end;
    for (; most != 0 && lane.worklist.size() != 0; --most) {
      const std::size_t before = emitted.size();
      compute_next(0, weights);
      if (emitted.size() != before) {
        const auto [slot, message] = emitted.back();
        engine().announce(slot, message);
        deliver_along(graph_.arcs_from_slot.row(slot), lane, message, weights);
      }
      if constexpr (Engine::kSweeps) {
        if (left_in_sweep_ != 0 && --left_in_sweep_ == 0) engine().wake_receivers(lane);
      }
    }
  }
  void send_emitted() {
    for (Emitted& emitted : emitted_) {
      send_to_mirrors(emitted.list);
      emitted.list.clear();
    }
    engine().send_to_ids();
  }

  template <class Weights = UnitWeights>
  void compute_next(std::size_t thread, Weights weights = {}) {
    Lane& lane = lanes_[thread];
    ++lane.counts.computed;
    prefetch_ahead(lane.worklist, weights);
    const auto state_of = [this](std::uint32_t v) -> WorkState& { return engine().state_of(v); };
    engine().compute_vertex(thread, lane.worklist.pop(state_of));
  }

  /// Vertices come in no order of memory, and each step from a vertex to its targets would wait for the one before.
  /// GCC drops calls of a function that only prefetches, unless it is inlined.
  template <class Weights>
  [[gnu::always_inline]] void prefetch_ahead(const AsyncWorklist& worklist, [[maybe_unused]] Weights weights) {
    if (left_in_sweep_ != 0) return prefetch_targets(worklist.upcoming<8>().front()); // the processor finds the rest
    const Rows<LocalId>& arcs = graph_.arcs_from_slot;
    const auto [far, near, next] = worklist.upcoming<20, 12, 5>();
    engine().prefetch_vertex(far);
    prefetch(&arcs.offsets[far]);
    prefetch_row(near, weights);
    prefetch_targets(next);
  }
  template <class Weights>
  [[gnu::always_inline]] void prefetch_row(std::uint32_t slot, [[maybe_unused]] Weights weights) {
    constexpr std::uint64_t kArcsOfLine = 16, kMost = 128;
    const Rows<LocalId>& arcs = graph_.arcs_from_slot;
    const std::uint64_t first = arcs.offsets[slot], end = first + std::min(arcs.length(slot), kMost);
    std::uint64_t a = first;
    do {
      prefetch(arcs.entries.data() + a);
      if constexpr (std::is_pointer_v<Weights>) prefetch(weights + a);
    } while ((a += kArcsOfLine) < end);
  }
  /// The first ones: deliver() fetches the others. Four at a time, also beyond the row, whose end would be mispredicted.
  [[gnu::always_inline]] void prefetch_targets(std::uint32_t slot) {
    constexpr std::uint64_t kAtATime = 4, kMost = 16;
    const Rows<LocalId>& arcs = graph_.arcs_from_slot;
    std::uint64_t a = arcs.offsets[slot];
    if (a + kMost > arcs.entries.size()) return;
    const std::uint64_t end = a + std::min(arcs.length(slot), kMost);
    do {
      for (std::size_t i = 0; i < kAtATime; ++i) engine().prefetch_target(index(arcs.entries[a + i]));
    } while ((a += kAtATime) + kAtATime <= end);
  }

  void deliver_to(Lane& lane) {
    with_weights([&](auto weights) {
      for (const Emitted& emitted : emitted_) deliver_list(emitted.list, lane, weights);
    });
  }
  template <class Weights>
  [[gnu::flatten]] void deliver_list(const detail::TypedVector<std::pair<std::uint32_t, Message>>& list, Lane& lane,
                                     Weights weights) {
    const Rows<LocalId>& arcs = graph_.arcs_from_slot;
    constexpr std::size_t kRowsAtATime = 64;
    for (std::size_t i = 0; i < list.size(); ++i) {
      if (i % kRowsAtATime == 0)
        prefetch_rows(std::span(list).subspan(i, std::min(kRowsAtATime, list.size() - i)), weights);
      const std::span<const LocalId> row = arcs.row(list[i].first);
      auto first = row.begin(), last = row.end();
      if (lane.begin != 0) first = std::lower_bound(first, last, LocalId{lane.begin});
      if (lane.end != graph_.local_count) last = std::lower_bound(first, last, LocalId{lane.end});
      deliver_along({first, last}, lane, list[i].second, weights);
    }
  }
  /// Each step from a sender to its first target is taken for all senders before the next.
  template <class Weights>
  [[gnu::always_inline]] void prefetch_rows(std::span<const std::pair<std::uint32_t, Message>> sent,
                                            [[maybe_unused]] Weights weights) {
    for (const auto& one : sent) prefetch_row(one.first, weights);
    for (const auto& one : sent) prefetch_targets(one.first);
  }
  /// `targets` lie in DistributedGraph::arcs_from_slot.
  template <class Weights>
  void deliver_along(std::span<const LocalId> targets, Lane& lane, const Message message, Weights weights) {
    const auto first = static_cast<std::uint64_t>(targets.data() - graph_.arcs_from_slot.entries.data());
    lane.counts.arcs += targets.size();
    const auto weight_of = [=](std::size_t i) { return weights[first + i]; };
    if constexpr (Engine::kSweeps) {
      if (left_in_sweep_ != 0) return engine().add(targets, message, weight_of);
    }
    engine().deliver(lane, targets, message, weight_of);
  }

  std::vector<Emitted> emitted_;    // one a thread
  std::size_t turn_ = 0;            // the lane that the main thread served last
  std::uint32_t left_in_sweep_ = 0; // computations; at least so many vertices are scheduled
};

/// \endcond
} // namespace pregel
