// Serialisable execution: a vertex reads the present values of its neighbours, and neighbours never run at once.
//
//   struct Smooth {
//     using Value = double;
//     Value initial(pregel::GlobalId id) const;
//     Value update(const pregel::Neighborhood<Value>& vertex) const;
//   };
//
// Every edge has a fork, and a vertex updates only while it holds the forks of all its edges (Chandy, Misra, "The
// drinking philosophers problem", 1984; for graph engines: Tasci, Demirbas, "Giraphx", 2013). At first a fork lies with
// the end of higher random priority. Every vertex wants the same number of updates, so it need not ask for forks: it
// hands all of them over after each update, with its new value (Barbosa, Gafni, "Concurrency in heavily loaded
// neighborhood-constrained systems", TOPLAS 1989). Forks never point in a cycle, so some vertex can always go on. The
// result is that of sweeps through the vertices by descending priority, for every mode and number of ranks.
//
// The checker does not look at forks. Of an update of u and an update of its neighbour v at most one has seen the
// other, and in a serialisable run exactly one. So the pairs of updates along all edges, less the updates of neighbours
// that all updates have seen, are the pairs that ran at once. That is the aggregate "violations".
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/random.hpp"
#include "pregel/detail/engine/async/worklist_engine.hpp"
#include "pregel/detail/engine/services/saved_run.hpp"
#include "pregel/detail/exchange/boundary_exchange.hpp"
#include "pregel/error.hpp"
#include "pregel/graph/graph_builder.hpp"

namespace pregel {

/// What the graph of a SerialisableEngine must be built with: neighbours are a set, whatever the direction of edges.
inline constexpr GraphNeeds kNeedsOfNeighborhoods{.path = MessagePath::both_ways, .simple = true};

/// What update() sees of a vertex.
template <class Value>
struct Neighborhood {
  GlobalId id;                      ///< of the vertex
  Value value;                      ///< before this update
  std::span<const Value> neighbors; ///< their present values, ascending by id
  std::uint64_t sweep;              ///< updates of this vertex before this one
  core::CounterRandom random;       ///< a function of seed, id and sweep
};

/// Of a SerialisableEngine.
struct SweepOptions {
  std::uint64_t sweeps = 1; ///< updates of each vertex
  bool serialisable = true; ///< false: vertices do not wait for forks, and the checker counts what comes of it
};

/// \cond INTERNAL
/// A vertex's value after so many updates: its message, and its forks.
template <class Value>
struct VersionedValue {
  std::uint64_t updates = 0;
  Value value{};
};
/// \endcond

/// Runs a program P that reads its neighbours on one rank's part of a graph. Lockstep is Mode::adaptive with
/// staleness 0. run() is collective, the other members are local.
template <class P>
class SerialisableEngine final : public WorklistEngine<SerialisableEngine<P>, VersionedValue<typename P::Value>> {
  static_assert(std::is_trivially_copyable_v<typename P::Value>, "values travel as they are");

 public:
  using Value = typename P::Value; ///< what each vertex keeps, and its neighbours read

  /// `graph`, built with kNeedsOfNeighborhoods, and `team` must outlive the engine.
  SerialisableEngine(const DistributedGraph& graph, P program, core::ThreadTeam& team, RunOptions options,
                     AsyncOptions async, SweepOptions sweeps)
      : Base(graph, team, std::move(options), std::move(async)),
        program_(std::move(program)),
        sweeps_(sweeps),
        slots_(graph.slot_count()),
        turns_(graph.local_count),
        gathered_(this->lanes_.size()) {}

  /// After run(), by slot: the local vertices by LocalId, then their neighbours on other ranks.
  [[nodiscard]] std::span<const Value> values() const noexcept { return values_; }

 private:
  using Message = VersionedValue<Value>;
  using Base = WorklistEngine<SerialisableEngine, Message>;
  using Lane = typename Base::Lane;
  friend Base;
  static constexpr bool kSweeps = false; // each message hands over a fork
  static constexpr bool kReadsWeights = false;

  struct Turn {
    std::uint64_t missing_forks = 0;
    std::uint64_t seen = 0; // updates of neighbours, summed over the updates of this vertex; modulo 2^64
    WorkState state;
  };
  struct Saved {
    Message version;
    std::uint64_t seen = 0;
  };
  struct alignas(128) Gathered {
    std::vector<Value> values;
  };

  [[nodiscard]] WorkState& state_of(std::uint32_t v) noexcept { return turns_[v].state; }
  [[nodiscard]] static Message combine(const Message& /*earlier*/, const Message& later) { return later; }
  void send_to_ids() {}
  void take_to_ids(const PacketMessages& /*packet*/) {}

  void schedule(Lane& lane, std::uint32_t v) {
    const std::uint64_t updates = slots_[v].updates;
    if (updates < sweeps_.sweeps) lane.worklist.push(v, turns_[v].state, static_cast<double>(updates));
  }

  [[gnu::always_inline]] void prefetch_target(std::uint32_t v) const noexcept { __builtin_prefetch(&turns_[v]); }
  [[gnu::always_inline]] void prefetch_vertex(std::uint32_t v) const noexcept {
    __builtin_prefetch(&turns_[v]);
    __builtin_prefetch(&slots_[v]);
    __builtin_prefetch(&this->graph_.in_arcs.offsets[v]);
  }
  void compute_vertex(std::size_t thread, std::uint32_t v) {
    std::vector<Value>& neighbors = gathered_[thread].values;
    neighbors.clear();
    for (const Slot slot : this->graph_.in_arcs.row(v)) {
      neighbors.push_back(slots_[index(slot)].value);
      turns_[v].seen += slots_[index(slot)].updates;
    }
    turns_[v].missing_forks = neighbors.size();
    this->lanes_[thread].counts.sent += neighbors.size();
    const GlobalId id = this->graph_.slot_ids[v];
    const std::uint64_t sweep = slots_[v].updates;
    const Neighborhood<Value> vertex{id, slots_[v].value, neighbors, sweep,
                                     core::CounterRandom(this->options_.seed, number(id), sweep + 1)};
    this->emit(thread, v, {sweep + 1, program_.update(vertex)});
  }
  void announce(std::uint32_t slot, const Message& message) {
    slots_[slot] = message;
    if (slot < turns_.size() && (!sweeps_.serialisable || turns_[slot].missing_forks == 0))
      schedule(this->lane_of(slot), slot);
  }
  template <class WeightOf>
  void deliver(Lane& lane, std::span<const LocalId> targets, const Message& /*message*/, WeightOf /*weight_of*/) {
    for (const LocalId v : targets)
      if (sweeps_.serialisable && --turns_[index(v)].missing_forks == 0) schedule(lane, index(v));
  }

  /// Where a fork lies follows from the numbers of updates at its two ends, so a snapshot needs no channel.
  void place_forks() {
    const auto priority = [this](std::uint32_t slot) {
      return core::CounterRandom(this->options_.seed, number(this->graph_.slot_ids[slot])).next();
    };
    for (std::uint32_t v = 0; v < turns_.size(); ++v) {
      const std::uint64_t own = priority(v);
      for (const Slot slot : this->graph_.in_arcs.row(v)) {
        const std::uint64_t awaited = slots_[v].updates + (priority(index(slot)) > own ? 1 : 0);
        turns_[v].missing_forks += slots_[index(slot)].updates < awaited ? 1 : 0;
      }
      if (!sweeps_.serialisable || turns_[v].missing_forks == 0) schedule(this->lane_of(v), v);
    }
  }
  /// Collective.
  void refill_mirrors() {
    VertexSet published;
    BoundaryExchange(this->graph_, sizeof(Message))
        .exchange(reinterpret_cast<std::byte*>(slots_.data()), published, true);
  }

  void start() override {
    for (std::size_t slot = 0; slot < slots_.size(); ++slot)
      slots_[slot].value = program_.initial(this->graph_.slot_ids[slot]);
    place_forks();
  }
  void record() override {
    saved_.resize(turns_.size());
    for (std::size_t v = 0; v < turns_.size(); ++v) saved_[v] = {slots_[v], turns_[v].seen};
  }
  [[nodiscard]] core::checkpoint::Part recorded() override {
    return save_values(this->graph_, elements_at(saved_.data()));
  }
  void load(const core::checkpoint::Part& tables) override {
    core::agree(*this->graph_.comm, [&] {
      saved_.resize(turns_.size());
      load_values(tables, this->graph_, elements_at(saved_.data()));
    });
    for (std::size_t v = 0; v < turns_.size(); ++v) {
      slots_[v] = saved_[v].version;
      turns_[v].seen = saved_[v].seen;
    }
    refill_mirrors();
    place_forks();
  }

  void finish(RunReport& report) override {
    refill_mirrors();
    values_.resize(slots_.size());
    std::ranges::transform(slots_, values_.begin(), &Message::value);
    std::uint64_t unordered = 0; // pairs of updates, modulo 2^64
    core::agree(*this->graph_.comm, [&] {
      for (std::uint32_t v = 0; v < turns_.size(); ++v) {
        if (slots_[v].updates != sweeps_.sweeps && !report.cut_short)
          throw GraphError("a vertex waits for a fork for ever: build the graph with kNeedsOfNeighborhoods");
        for (const Slot slot : this->graph_.in_arcs.row(v)) {
          if (this->graph_.slot_ids[index(slot)] < this->graph_.slot_ids[v])
            unordered += slots_[v].updates * slots_[index(slot)].updates;
        }
        unordered -= turns_[v].seen;
      }
    });
    unordered = core::all_reduce_value(*this->graph_.comm, unordered, core::Reduce::sum);
    report.aggregates.emplace_back("violations", static_cast<double>(unordered));
  }

  P program_;
  SweepOptions sweeps_;
  std::vector<Message> slots_;
  std::vector<Turn> turns_;        // by LocalId
  std::vector<Gathered> gathered_; // one a thread
  std::vector<Saved> saved_;
  std::vector<Value> values_;
};

} // namespace pregel
