// The engine for vertex programs that change their graph: those with `static constexpr bool mutates = true`, which may
// call Context::add_edge() and its relatives.
//
//   pregel::MutableGraph graph(std::move(loaded.graph), needs);
//   pregel::MutatingEngine<Mine> engine(graph, {}, job.team(), job.run_options());
//   engine.run(); // engine.values() are by the LocalId of graph.rows()
//
// Requests are applied between the barrier and the exchange. A message to all neighbours travels along the edges that
// its sender had when it sent it: where the rows do not have these, it becomes one message by id for each edge. A
// superstep without requests on a merged graph is a superstep of Engine.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "core/mpi/collectives.hpp"
#include "pregel/algorithms/run_program.hpp"
#include "pregel/detail/engine/mutation/mutable_graph.hpp"
#include "pregel/engine/engine.hpp"

namespace pregel {

/// Runs a vertex program P that mutates. The report has the aggregates `mutations` (requests of a superstep), and for
/// the whole run `edges_removed`, `vertices_removed`, `vertices_added` and `edges_added`.
template <Mutates P>
class MutatingEngine final : public Engine<P> {
 public:
  /// `graph` and `team` must outlive the engine. Local.
  MutatingEngine(MutableGraph& graph, P program, core::ThreadTeam& team, const RunOptions& options)
      : Engine<P>(graph.rows(), std::move(program), team, options), mutable_(graph) {
    this->graph_changes_ = true;
    this->can_replay_ = false;
    this->declare_aggregators([this](AggregatorRegistry& registry) {
      if constexpr (DeclaresAggregators<P>) run_->program.declare(registry);
      requested_ = registry.sum<std::uint64_t>("mutations");
    });
    lay_out_again(std::move(run_->program));
  }

 private:
  using Engine<P>::graph_;
  using Engine<P>::run_;
  using Engine<P>::totals_;

  void lay_out_again(P program) {
    this->lay_out(std::move(program));
    run_->out_edges = [this](LocalId v) { return mutable_.edges(v); };
    for (WorkerState<P>& worker : run_->workers) worker.context.allow_mutations();
  }

  SuperstepCounts compute() override {
    const SuperstepCounts counts = Engine<P>::compute();
    for (WorkerState<P>& worker : run_->workers) worker.context.move_mutations_to(requests_);
    run_->workers[0].context.aggregate(requested_, requests_.size());
    return counts;
  }

  void change_graph() override {
    const bool any_request = run_->workers[0].context.aggregated(requested_).value_or(0) != 0;
    const bool creates = this->options_.unknown_target == UnknownTarget::create && (any_request || totals_.direct != 0);
    sends_by_id_ = false;
    if (!any_request && !creates && !mutable_.has_delta()) return;
    run_->merged_outbox();
    VertexSet by_id(graph_.local_count);
    if (any_request) apply_requests(by_id);
    if (creates) {
      for (const auto& message : run_->workers[0].outbox)
        requests_.push_back({MutationKind::add_vertex, message.target});
      apply_requests(by_id);
    }
    constexpr std::uint64_t kPushedForOneListed = 16; // messages that take the same time
    if (mutable_.merge_is_due(totals_.sent / (OrderIndependent<P> ? kPushedForOneListed : 1)))
      merge(by_id);
    else
      core::agree(*graph_.comm, [&] { send_delta_by_id(by_id); });
    sends_by_id_ = true;
  }

  void apply_requests(VertexSet& by_id) {
    const MutationCounts done = mutable_.apply(std::exchange(requests_, {}), this->options_.unknown_target,
                                               [&](std::uint32_t v) { send_by_id(v, by_id); });
    this->reported("edges_removed") += static_cast<double>(done.edges_removed);
    this->reported("vertices_removed") += static_cast<double>(done.vertices_removed);
    this->reported("vertices_added") += static_cast<double>(done.vertices_added);
    this->reported("edges_added") += static_cast<double>(done.edges_added);
  }

  /// What `v` has sent to all neighbours, once. `by_id`: the vertices for which this is done.
  void send_by_id(std::uint32_t v, VertexSet& by_id) {
    if (!run_->outgoing.set.contains(v) || by_id.contains(v)) return;
    by_id.insert(v);
    const typename P::Message message = RankRun<P>::kHasContent ? run_->outgoing.messages[v] : typename P::Message{};
    for (const OutEdgeView edge : mutable_.edges(LocalId{v}))
      run_->workers[0].outbox.push_back({edge.target, graph_.slot_ids[v], run_->along(message, &edge.weight, 0)});
  }
  void send_delta_by_id(VertexSet& by_id) {
    std::vector<std::uint32_t> along_rows;
    run_->outgoing.set.for_each([&](std::uint32_t v) {
      if (mutable_.in_delta(v))
        send_by_id(v, by_id);
      else
        along_rows.push_back(v);
    });
    run_->outgoing.set.clear();
    for (const std::uint32_t v : along_rows) run_->outgoing.set.insert(v);
  }

  /// Carries the run over to new rows. A vertex that was added is active, with Value{}.
  void merge(const VertexSet& by_id) {
    RankRun<P> old = std::move(*run_);
    const std::vector<std::uint32_t> before = mutable_.merge(this->team_);
    lay_out_again(std::move(old.program));
    run_->superstep = old.superstep;
    run_->workers[0].outbox = std::move(old.workers[0].outbox);
    for (std::uint32_t v = 0; v < graph_.local_count; ++v) {
      const std::uint32_t was = before[v];
      const bool is_new = was == MutableGraph::kNew;
      if constexpr (!AlwaysActive<P>) {
        run_->last_computed[v] = is_new ? static_cast<std::uint32_t>(old.superstep) : old.last_computed[was];
        if (is_new || old.active.contains(was)) run_->active.insert(v);
      }
      if (is_new) continue;
      run_->values[v] = std::move(old.values[was]);
      if (!old.outgoing.set.contains(was) || by_id.contains(was)) continue;
      run_->outgoing.set.insert(v);
      if constexpr (RankRun<P>::kHasContent) run_->outgoing.messages[v] = std::move(old.outgoing.messages[was]);
    }
    const std::uint64_t active = AlwaysActive<P> ? graph_.local_count : run_->active.count();
    totals_.still_active = core::all_reduce_value(*graph_.comm, active, core::Reduce::sum);
  }

  ExchangeVolume exchange(bool all_published, bool any_direct) override {
    return Engine<P>::exchange(all_published && !sends_by_id_, any_direct || sends_by_id_);
  }

  [[nodiscard]] core::checkpoint::Part save_tables() override {
    core::checkpoint::Part tables = Engine<P>::save_tables();
    mutable_.save(tables.front());
    return tables;
  }
  void restore_graph(const core::checkpoint::Part& part) override {
    mutable_.restore(core::checkpoint::require_table(part, "vertices"), this->team_);
    lay_out_again(std::move(run_->program));
  }
  void refill_mirrors(bool /*all_published*/) override { Engine<P>::refill_mirrors(false); }

  MutableGraph& mutable_;
  SumAggregator<std::uint64_t> requested_{};
  std::vector<Mutation> requests_; // of this superstep
  bool sends_by_id_ = false;       // some messages to all neighbours of this superstep may have become messages by id
};

namespace detail {

template <Mutates P>
[[nodiscard]] Algorithm mutating_algorithm_of(std::string_view name, std::string_view summary,
                                              std::optional<GraphNeeds> given_needs, MutationRules rules) {
  static_assert(has_valid_result<P>());
  const auto members = members_of<P>(given_needs);
  const auto needs = [members] {
    GraphNeeds all = members->needs();
    all.out_edges = true;
    return all;
  };
  Algorithm entry{.name = name,
                  .summary = summary,
                  .reads = {.weights = given_needs && given_needs->weights, .seed = true, .unknown_target = true},
                  .capabilities = {.lacks = {"log-messages", "overlap-exchange"}},
                  .needs = [needs](const AlgorithmOptions&) { return needs(); },
                  .memory = always(MemoryUse{.per_edge = kMutatingBytesAnEdge}),
                  .unlisted_members = members};
  list_members(entry);
  entry.run = [needs, rules, members](const DistributedGraph& first, core::ThreadTeam& team,
                                      const AlgorithmOptions& options, const RunOptions& run_options) {
    if (options.names != nullptr)
      refuse_on_all_ranks("a graph that mutates has numbers as ids, not strings or negative numbers");
    if (members->has_field(FieldRole::vertex_column) || members->has_field(FieldRole::edge_column))
      refuse_on_all_ranks("a program that mutates cannot read columns");
    const ProgramInputs inputs(first, needs(), members->fields(), options, team);
    MutableGraph graph(first, needs(), rules);
    MutatingEngine<P> engine(graph, program_with<P>(inputs), team, run_options);
    return run_for_result(graph.rows(), engine, inputs, nullptr);
  };
  return entry;
}

} // namespace detail

/// As vertex_program(), for a program that mutates. It runs on a copy of the graph, and its result has the vertices
/// that are there at the end. Graphs with string ids are refused: a new vertex would have no name.
template <Mutates P>
[[nodiscard]] Algorithm mutating_program(std::string_view name, std::string_view summary) {
  return detail::mutating_algorithm_of<P>(name, summary, detail::needs_of<P>(), {});
}
/// The same with `needs` in place of the program's own.
template <Mutates P>
[[nodiscard]] Algorithm mutating_program(std::string_view name, std::string_view summary, GraphNeeds needs,
                                         MutationRules rules = {}) {
  return detail::mutating_algorithm_of<P>(name, summary, needs, rules);
}

} // namespace pregel
