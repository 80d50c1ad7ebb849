// An adapter for block-centric part programs (part_program.hpp), whose main communication is the update of mirrors.
// Between two barriers a program works on a rank's whole part of the graph, until nothing
// changes there any more; then the changes of boundary vertices travel. A run takes as many supersteps as a change
// crosses ranks, where a vertex program takes as many as it crosses edges (Yan, Cheng, Lu, Ng, "Blogel", PVLDB 7, 2014;
// partial and incremental evaluation: Fan et al., "Parallelizing sequential graph computations", SIGMOD 2017).
//
//   struct Program {
//     using Value = …;                                    // of a vertex, known on all ranks that mirror it
//     void declare(AggregatorRegistry& registry);         // optional, as in a vertex program
//     void begin(Part<Value>& part, Context& context);    // the first superstep, and the first after a recovery
//     void go_on(Part<Value>& part, Context& context);    // all others: part.for_each_changed()
//   };
//
// begin() finds the values that PartEngine's start() has given, or those that a checkpoint had: for the same bits after
// a failure, a program must come to the same end from all values that it can have on the way. A message is a value that
// a mirror gets.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <utility>

#include "pregel/part/part_program.hpp"

namespace pregel {

/// What a rank has of the graph, for one call of a part program. All members are local.
template <class Value>
class Part {
 public:
  /// Made by the engine. What is referred to must outlive it.
  Part(const DistributedGraph& graph, core::ThreadTeam& team, std::span<Value> values, VertexSet& published,
       const VertexSet& received, GraphPart* whole = nullptr)
      : graph_(graph), team_(team), values_(values), published_(published), received_(received), whole_(whole) {}

  /// The arcs into this rank's vertices, and who mirrors what.
  [[nodiscard]] const DistributedGraph& graph() const noexcept { return graph_; }
  /// This rank's threads.
  [[nodiscard]] core::ThreadTeam& team() const noexcept { return team_; }
  /// The operations between parts, which are collective.
  [[nodiscard]] GraphPart& whole() const noexcept { return *whole_; }
  /// By slot: this rank's vertices, then the mirrors, as their owners have published them.
  [[nodiscard]] std::span<const Value> values() const noexcept { return values_; }
  /// Calls visit(slot) for each mirror that has got a new value at the last barrier.
  template <class Visit>
  void for_each_changed(Visit&& visit) const {
    received_.for_each([&](std::uint32_t slot) {
      if (slot >= graph_.local_count) visit(slot);
    });
  }
  /// Gives a vertex of this rank another value, which its mirrors will have in the next superstep.
  void change(std::uint32_t v, const Value& value) {
    values_[v] = value;
    if (graph_.plan.mirrors_of.length(v) != 0) published_.insert(v);
  }
  /// Another superstep follows, even if no value changes.
  void stay_active() noexcept { active_ = true; }
  /// Whether stay_active() was called.
  [[nodiscard]] bool active() const noexcept { return active_; }

 private:
  const DistributedGraph& graph_;
  core::ThreadTeam& team_;
  std::span<Value> values_;
  VertexSet& published_;
  const VertexSet& received_;
  GraphPart* whole_;
  bool active_ = false;
};

/// Runs a part program P. run() is collective, the other members are local.
template <class P>
class PartEngine final : PartProgram {
 public:
  using Value = typename P::Value; ///< of each vertex

  /// `graph` and `team` must outlive the engine; start(id) is the first value of a vertex.
  template <class Start>
  PartEngine(const DistributedGraph& graph, P program, core::ThreadTeam& team, RunOptions options, Start&& start)
      : graph_(graph), team_(team), options_(std::move(options)), program_(std::move(program)) {
    values_.reserve(graph.slot_count());
    for (const GlobalId id : graph.slot_ids) values_.push_back(start(id));
  }

  /// Returns this rank's report (see RunReport::reduce).
  RunReport run() { return detail::run_part_loop(*this, graph_, team_, options_); }
  /// By LocalId.
  [[nodiscard]] std::span<const Value> values() const noexcept {
    return std::span<const Value>(values_).first(graph_.local_count);
  }

 private:
  void declare(PartState& state) override {
    if constexpr (DeclaresAggregators<P>) program_.declare(state.aggregators);
    state.keep_values(values_);
  }
  void step(GraphPart& whole) override {
    Context context = whole.context();
    Part<Value> part(graph_, team_, values_, published_, received_, &whole);
    std::exchange(begins_, false) ? program_.begin(part, context) : program_.go_on(part, context);
    if (part.active()) whole.stay_active();
    std::uint64_t messages = 0;
    published_.for_each([&](std::uint32_t v) { messages += graph_.plan.mirrors_of.length(v); });
    whole.count(graph_.local_count, messages);
    update_mirrors(whole);
  }
  void restore(GraphPart& whole, const core::checkpoint::Part& /*tables*/) override {
    published_.insert_range(0, graph_.local_count);
    update_mirrors(whole);
    received_.clear();
  }
  void update_mirrors(GraphPart& whole) {
    if constexpr (core::Transferable<Value>)
      whole.update_mirrors(values_, &published_);
    else
      whole.together([&] { BoundaryFor<Value>(graph_).exchange(values_, published_, false); });
    std::swap(received_, published_);
    published_.clear();
  }
  void trace(TraceDetails& details, bool describe_vertices) const override {
    if (!describe_vertices) return;
    for (const LocalId v : graph_.ascending)
      details.vertices.push_back({graph_.id_of(v), true, 0, detail::describe(program_, values_[index(v)]), ""});
  }

  const DistributedGraph& graph_;
  core::ThreadTeam& team_;
  RunOptions options_;
  P program_;
  core::HugeVector<Value> values_;           // by slot
  VertexSet published_{graph_.slot_count()}; // vertices whose mirrors need their value
  VertexSet received_{
      graph_.slot_count()}; // slots whose value came in the last superstep, and vertices that sent theirs
  bool begins_ = true;
};

} // namespace pregel
