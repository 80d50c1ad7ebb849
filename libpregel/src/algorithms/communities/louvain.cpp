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
#include "level.hpp"
#include "pregel/algorithms/communities.hpp"
#include "pregel/part/part_program.hpp"

namespace pregel {
namespace {

class LevelProgram final : public PartProgram {
 public:
  /// Collective.
  LevelProgram(const DistributedGraph& graph, std::uint64_t seed, const ModularityOptions& options, bool refines)
      : graph_(graph),
        seed_(seed),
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

  void declare(PartState& state) override { state.keep_number(passes_); }
  void step(GraphPart& part) override {
    if (passes_ < asked_.iterations) part.together([&] { run_level(part); });
    passes_ < asked_.iterations ? part.stay_active() : part.halt();
  }

  void run_level(GraphPart& part) {
    if (!first_) first_ = first_level(graph_, numbers_, asked_.small_level);
    const std::uint32_t nodes = level().size();
    const MoveOptions options{asked_.resolution, core::CounterRandom(seed_, part.superstep()).next()};
    const std::uint64_t moves = move_nodes(level(), communities_, options, part.team());
    Grouping groups = refines_ ? refine(level(), communities_, options, part.team()) : communities_;
    const std::uint32_t count = renumber_groups(groups);
    if (count == nodes)
      communities_ = groups;
    else
      go_up(groups, count);
    part.report("communities", renumber_groups(communities_));
    if (level().total != 0) part.report("modularity", modularity_of(level(), communities_, asked_.resolution));
    if (count == nodes) end_pass();
    if (graph_.comm->rank() == 0) part.count(nodes, moves); // of all ranks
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

  [[nodiscard]] core::checkpoint::Part save() override {
    std::vector<SavedVertex> saved;
    for (const std::uint32_t v : numbers_.by_slot(graph_)) saved.push_back({nodes_[v], communities_[nodes_[v]]});
    return save_values(graph_, elements_at(saved.data()));
  }
  void restore(GraphPart& part, const core::checkpoint::Part& tables) override {
    std::vector<SavedVertex> saved(graph_.local_count);
    load_values(tables, graph_, elements_at(saved.data()));
    part.together([&] { rebuild_level(std::move(saved)); });
  }
  void rebuild_level(std::vector<SavedVertex> saved) {
    saved = numbers_.gather<SavedVertex>(*graph_.comm, std::span(graph_.slot_ids).first(saved.size()), saved);
    if (std::ranges::any_of(saved, [&](SavedVertex v) { return std::max(v.node, v.community) >= saved.size(); }))
      refuse_on_all_ranks("the checkpoint has more communities than vertices");
    first_ = first_level(graph_, numbers_, asked_.small_level);
    communities_ = members_of(saved, &SavedVertex::community);
    Grouping groups = members_of(saved, &SavedVertex::node);
    if (const std::uint32_t count = renumber_groups(groups); count != groups.size()) go_up(groups, count);
    (void)renumber_groups(communities_);
  }

  const DistributedGraph& graph_;
  std::uint64_t seed_;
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
  LevelProgram program(graph, run_options.seed, options, refines);
  CommunitiesResult result;
  result.report = run_part_program(program, graph, team, run_options);
  result.ids = ids_ascending(graph);
  result.community = program.labels();
  return result;
}

Algorithm modularity_algorithm(std::string_view name, std::string_view summary, decltype(&louvain) function) {
  const auto chosen = [](const AlgorithmOptions& all) {
    return ModularityOptions{all.resolution, all.iterations.value_or(ModularityOptions{}.iterations), all.names};
  };
  return entry_of(
      {.name = name,
       .summary = summary,
       .options = {"seed"},
       .reads_weights = true,
       .result = ResultKind::groups,
       .by_part = {"standard"},
       .parameters = {{"resolution", &AlgorithmOptions::resolution,
                       "modularity resolution, above 1 for more and smaller communities (default: 1)", 0, 1e9},
                      iterations_parameter("number of full passes (default: 2)")},
       .lacks = {"trace-vertices", "compress-exchange", "relay-exchange"}},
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
