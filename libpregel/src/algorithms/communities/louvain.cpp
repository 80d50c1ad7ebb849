// Communities of high modularity, a level in each superstep.
//
// - louvain (Blondel, Guillaume, Lambiotte, Lefebvre, "Fast unfolding of communities in large networks", 2008): nodes
//   move to the communities of neighbours while modularity grows; then each community is contracted to a node.
// - leiden (Traag, Waltman, van Eck, "From Louvain to Leiden", Scientific Reports 9, 2019): what is contracted are
//   connected groups within the communities, which may still change their community on the next level. Groups are
//   joined greedily, not at random. The nodes of the last level are the communities, so each is connected.
//
// A pass ends on the level on which nothing is contracted. The next begins with the vertices, in the communities found.
#include <algorithm>
#include <optional>
#include <string>

#include "algorithms/edge_weights.hpp"
#include "algorithms/kernel_support.hpp"
#include "checkpoint/cells.hpp"
#include "engine/round_loop.hpp"
#include "level.hpp"
#include "pregel/algorithms/communities.hpp"

namespace pregel {
namespace {

class LevelLoop final : public RoundLoop {
 public:
  /// Collective.
  LevelLoop(const DistributedGraph& graph, core::ThreadTeam& team, RunOptions run, const ModularityOptions& options,
            bool refines)
      : RoundLoop(graph, team, std::move(run)),
        asked_(options),
        refines_(refines),
        numbers_(graph),
        nodes_(singletons(numbers_.size())),
        communities_(nodes_) {}

  /// Of this rank's vertices, ascending: the smallest id in the community.
  [[nodiscard]] std::vector<GlobalId> labels() const {
    std::vector<GlobalId> smallest(communities_.size(), kNoVertex), labels;
    for (std::uint32_t v = 0; v < numbers_.size(); ++v) {
      GlobalId& name = smallest[communities_[nodes_[v]]];
      name = std::min(name, numbers_.id(v));
    }
    for (const GlobalId id : ids_ascending(graph_))
      labels.push_back(smallest[communities_[nodes_[*numbers_.find(id)]]]);
    return labels;
  }

 private:
  struct SavedVertex {
    std::uint32_t node, community;
  };

  Round round() override {
    if (passes_ >= asked_.iterations) return {.is_last = true};
    if (!first_) first_ = first_level(graph_, numbers_, asked_.small_level);
    const std::uint32_t nodes = level().size();
    const MoveOptions options{asked_.resolution, core::CounterRandom(options_.seed, superstep_).next()};
    const std::uint64_t moves = move_nodes(level(), communities_, options, team_);
    Grouping groups = refines_ ? refine(level(), communities_, options, team_) : communities_;
    const std::uint32_t count = renumber_groups(groups);
    if (count == nodes)
      communities_ = groups;
    else
      go_up(groups, count);
    reported("communities") = renumber_groups(communities_);
    if (level().total != 0) reported("modularity") = modularity_of(level(), communities_, asked_.resolution);
    if (count == nodes) end_pass();
    return {.vertices = nodes, .changes = moves, .is_last = passes_ == asked_.iterations};
  }

  [[nodiscard]] const Level& level() const { return contracted_ ? *contracted_ : *first_; }

  void go_up(const Grouping& groups, std::uint32_t count) {
    contracted_ = contract(level(), groups, count, asked_.small_level);
    const Grouping below = std::exchange(communities_, Grouping(count));
    for (std::size_t node = 0; node < groups.size(); ++node) communities_[groups[node]] = below[node];
    for (std::uint32_t& node : nodes_) node = groups[node];
  }
  void end_pass() {
    ++passes_;
    contracted_.reset();
    communities_ = std::exchange(nodes_, singletons(numbers_.size()));
  }

  [[nodiscard]] std::string save_program() override { return std::to_string(passes_); }
  void load_program(const std::string& bytes) override { passes_ = std::stoull(bytes); }
  [[nodiscard]] core::checkpoint::Part save_tables() override {
    std::vector<SavedVertex> saved;
    for (const std::uint32_t v : numbers_.by_slot(graph_)) saved.push_back({nodes_[v], communities_[nodes_[v]]});
    return save_values(graph_, elements_at(saved.data()));
  }
  void restore_graph(const core::checkpoint::Part& part) override {
    std::vector<SavedVertex> saved(graph_.local_count);
    core::agree(*graph_.comm, [&] { load_values(part, graph_, elements_at(saved.data())); });
    saved = numbers_.gather<SavedVertex>(*graph_.comm, std::span(graph_.slot_ids).first(saved.size()), saved);
    if (std::ranges::any_of(saved, [&](SavedVertex v) { return std::max(v.node, v.community) >= saved.size(); }))
      refuse_on_all_ranks("the checkpoint has more communities than vertices");
    first_ = first_level(graph_, numbers_, asked_.small_level);
    communities_ = members_of(saved, &SavedVertex::community);
    Grouping groups = members_of(saved, &SavedVertex::node);
    go_up(groups, renumber_groups(groups));
    (void)renumber_groups(communities_);
  }

  ModularityOptions asked_;
  bool refines_;
  VertexNumbers numbers_;
  std::optional<Level> first_, contracted_;
  Grouping nodes_;       // by vertex: its node on the level at hand
  Grouping communities_; // by node
  std::uint64_t passes_ = 0;
};

CommunitiesResult run_levels(const DistributedGraph& graph, core::ThreadTeam& team, const ModularityOptions& options,
                             const RunOptions& run_options, bool refines) {
  require_non_negative_weights(graph, options.names, "communities need");
  LevelLoop loop(graph, team, run_options, options, refines);
  CommunitiesResult result;
  result.report = loop.run();
  result.report.reduce(*graph.comm);
  result.ids = ids_ascending(graph);
  result.community = loop.labels();
  return result;
}

Algorithm modularity_algorithm(std::string_view name, std::string_view summary, decltype(&louvain) function) {
  const auto chosen = [](const AlgorithmOptions& all) {
    return ModularityOptions{all.resolution, all.iterations.value_or(ModularityOptions{}.iterations), all.names};
  };
  return entry_of({.name = name,
                   .summary = summary,
                   .options = {"resolution", "iterations", "seed"},
                   .reads_weights = true,
                   .result = ResultKind::groups,
                   .by_part = {"standard"}},
                  function, chosen);
}

} // namespace

GraphNeeds ModularityOptions::needs() const {
  return CdlpOptions{}.needs();
}

CommunitiesResult louvain(const DistributedGraph& graph, core::ThreadTeam& team, const ModularityOptions& options,
                          const RunOptions& run_options) {
  return run_levels(graph, team, options, run_options, false);
}

CommunitiesResult leiden(const DistributedGraph& graph, core::ThreadTeam& team, const ModularityOptions& options,
                         const RunOptions& run_options) {
  return run_levels(graph, team, options, run_options, true);
}

Algorithm louvain_algorithm() {
  Algorithm entry = modularity_algorithm("louvain", "Louvain community detection (modularity optimisation)", louvain);
  entry.bytes_an_edge = [](const AlgorithmOptions&) { return 20.0; };
  return entry;
}

Algorithm leiden_algorithm() {
  Algorithm entry = modularity_algorithm("leiden", "Leiden community detection (connected communities)", leiden);
  entry.bytes_an_edge = [](const AlgorithmOptions&) { return 70.0; };
  return entry;
}

} // namespace pregel
