// Topological levels: a vertex without edges in has level 0, and any other is one above its highest predecessor. Sorting by
// level gives a topological order.
//
// Vertices on or behind a cycle get no level, and each of them has a predecessor without one. Following the smallest such
// predecessors from the smallest such vertex therefore ends in a cycle, which is the evidence.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "dependency_order.hpp"
#include "edge_weights.hpp"
#include "kernel_support.hpp"

namespace pregel {
namespace {

class Levels final : public InDependencyOrder<Levels, std::int64_t> {
 public:
  static_assert(kUnknown == kUnreachableDepth);

  Levels(const DistributedGraph& graph, core::ThreadTeam& team) : InDependencyOrder(graph, team), seen_(team.size()) {}

  static std::string describe(std::int64_t level) { return trace_text(level); }
  /// Ids that were given as time went by are nearly in a topological order.
  [[nodiscard]] std::uint32_t vertex_at(std::size_t i) const { return index(graph_.ascending[i]); }
  [[nodiscard]] std::span<const Slot> earlier(std::uint32_t v) const { return graph_.in_arcs.row(v); }
  [[nodiscard]] std::int64_t value_after(int thread, std::span<const Slot> predecessors) {
    std::int64_t level = 0;
    for (const Slot slot : predecessors) level = std::max(level, value_of(slot) + 1);
    seen_[thread] = std::max(seen_[thread], static_cast<std::uint64_t>(level) + 1);
    return level;
  }

 private:
  void declare(PartState& state) override {
    InDependencyOrder::declare(state);
    levels_ = state.aggregators.max<std::uint64_t>("levels");
    state.accepts_message_logs = true;
  }
  void step(GraphPart& part) override {
    InDependencyOrder::step(part);
    Context context = part.context();
    std::uint64_t levels = context.aggregated(levels_).value_or(0);
    for (int thread = 0; thread < seen_.size(); ++thread) levels = std::max(levels, seen_[thread]);
    if (levels != 0) context.aggregate(levels_, levels);
  }

  MaxAggregator<std::uint64_t> levels_{};
  PerThread<std::uint64_t> seen_; // the most levels
};

/// By local vertex: the next one on a cycle, or kNoVertex. `start` has no level. A collective call for each change of rank.
std::vector<GlobalId> find_cycle(const DistributedGraph& graph, std::span<const std::int64_t> levels, GlobalId start) {
  struct Step {
    GlobalId vertex, successor;
  };
  std::vector<std::uint8_t> visits(graph.local_count);
  std::vector<GlobalId> next(graph.local_count, kNoVertex);
  for (Step step{start, kNoVertex}; step.vertex != kNoVertex;) {
    const int owner = graph.owner(step.vertex);
    for (std::optional<LocalId> v = graph.find(step.vertex); v; v = graph.find(step.vertex)) {
      const std::span<const Slot> row = graph.in_arcs.row(index(*v));
      const auto before =
          std::ranges::find_if(row, [&](Slot slot) { return levels[index(slot)] == kUnreachableDepth; });
      if (++visits[index(*v)] == 2) next[index(*v)] = step.successor;
      step = {visits[index(*v)] == 3 || before == row.end() ? kNoVertex : graph.slot_ids[index(*before)], step.vertex};
    }
    step = core::broadcast_value(*graph.comm, step, owner);
  }
  return next;
}

/// Its first vertices, from the smallest on. Collective.
std::string describe_cycle(const DistributedGraph& graph, const std::vector<GlobalId>& next, const NameDirectory* names,
                           std::uint64_t length) {
  constexpr std::uint64_t kShown = 12;
  const auto first = std::ranges::find_if(graph.ascending, [&](LocalId v) { return next[index(v)] != kNoVertex; });
  std::uint64_t id = number(first == graph.ascending.end() ? kNoVertex : graph.id_of(*first));
  std::vector<std::string> words;
  while (words.size() <= std::min(length, kShown)) {
    const GlobalId vertex{core::all_reduce_value(*graph.comm, id, core::Reduce::min)};
    words.push_back(word_for(graph, names, vertex));
    const std::optional<LocalId> v = graph.find(vertex);
    id = number(v ? next[index(*v)] : kNoVertex);
  }
  return fmt::format("{}{}", fmt::join(words, " -> "), length > kShown ? " -> ..." : "");
}

AlgorithmRun run_toposort(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& options,
                          const RunOptions& run_options) {
  if (!graph.directed) refuse_on_all_ranks("toposort needs a directed graph");
  Levels program(graph, team);
  AlgorithmRun run{run_part_program(program, graph, team, run_options), {}};
  const std::span<const std::int64_t> levels = program.values();
  std::uint64_t smallest = number(kNoVertex), unordered = 0, length = 0;
  for (std::uint32_t v = 0; v < graph.local_count; ++v) {
    if (levels[v] != kUnreachableDepth) continue;
    smallest = std::min(smallest, number(graph.slot_ids[v]));
    ++unordered;
  }
  unordered = core::all_reduce_value(*graph.comm, unordered, core::Reduce::sum);
  std::vector<GlobalId> next(graph.local_count, kNoVertex);
  if (unordered != 0 && !run.report.cut_short) {
    const core::Stopwatch searching;
    const GlobalId start{core::all_reduce_value(*graph.comm, smallest, core::Reduce::min)};
    next = find_cycle(graph, levels, start);
    const auto own = next.size() - static_cast<std::size_t>(std::ranges::count(next, kNoVertex));
    length = core::all_reduce_value<std::uint64_t>(*graph.comm, own, core::Reduce::sum);
    run.report.run_seconds += core::all_reduce_value(*graph.comm, searching.seconds(), core::Reduce::max);
    if (length != 0) {
      run.warnings.push_back(fmt::format("{} of {} vertices have no level, as the graph has a cycle: {}", unordered,
                                         graph.vertex_count, describe_cycle(graph, next, options.names, length)));
    }
  }
  run.report.aggregates.emplace_back("cycle_length", static_cast<double>(length));
  run.result = table_of(ids_ascending(graph), NamedColumn{"level", rows(graph, levels)},
                        NamedColumn{"next_in_cycle", rows(graph, std::span(std::as_const(next)))});
  return run;
}

} // namespace

std::string failure_of(const Algorithm& algorithm, const AlgorithmRun& run) {
  const auto tells_of_cycle = [](const auto& entry) { return entry.first == "cycle_length" && entry.second != 0; };
  if (algorithm.name != "toposort" || std::ranges::none_of(run.report.aggregates, tells_of_cycle)) return {};
  return run.warnings.empty() ? "the graph has a cycle" : run.warnings.front(); // a restored result has no warnings
}

Algorithm toposort_algorithm() {
  return {.name = "toposort",
          .summary = "topological levels of a directed graph, or a cycle that prevents them",
          .variants = {{.by_part = true}},
          .capabilities = {.combines = true, .ignores = {"layout", "log-messages"}},
          .meaning = {.accuracy = Accuracy::exact},
          .needs = always(GraphNeeds{.push = false}),
          .memory = always(MemoryUse{.per_vertex = 24}),
          .run = run_toposort,
          .state_version = 2};
}

} // namespace pregel
