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
#include <memory>
#include <string>

#include "algorithms/edge_weights.hpp"
#include "algorithms/kernel_support.hpp"
#include "communities.hpp"
#include "engine/program/long_rows.hpp"
#include "group_weights.hpp"
#include "level.hpp"
#include "pregel/part/part_program.hpp"

namespace pregel {
namespace {

constexpr KernelOption<std::uint64_t> kLevelPasses{
    .name = "iterations", .default_value = 2, .help = "number of full passes"};
/// Only ModularityOptions sets it.
constexpr KernelOption<std::uint64_t> kSmallLevel{
    .name = "small-level", .default_value = 1U << 18U, .help = "a level with fewer arcs is gathered on one rank"};

class LevelProgram final : public PartProgram {
 public:
  LevelProgram(const DistributedGraph& graph, core::ThreadTeam& team, std::uint64_t seed,
               const AlgorithmOptions& options, bool refines)
      : graph_(graph), team_(team), seed_(seed), asked_(options), refines_(refines) {
    nodes_.of = array_on_threads(team, graph.local_count, [](std::size_t v) { return static_cast<std::uint32_t>(v); });
    places_ = array_on_threads(team, graph.local_count, [&](std::size_t v) {
      return Place{graph.slot_ids[v], graph.slot_ids[v]};
    });
  }

  /// Of this rank's vertices, ascending: the smallest id in the community.
  [[nodiscard]] std::vector<GlobalId> labels() const {
    return rows_on_threads(graph_, team_, [&](LocalId v) { return places_[nodes_.of[index(v)]].community; });
  }

 private:
  /// Where a vertex is, by names.
  struct Place {
    GlobalId node, community;
  };

  void declare(PartState& state) override { state.keep(passes_); }
  void step(GraphPart& part) override {
    if (passes_ < asked_[kLevelPasses]) part.together([&] { run_level(part); });
    part.continue_if(passes_ < asked_[kLevelPasses]);
  }

  void run_level(GraphPart& part) {
    if (!first_) begin_pass(singletons({part.items(), team_, graph_.local_count}, graph_.local_count));
    gather_if_small();
    const std::uint64_t nodes = level().node_count;
    const MoveOptions options{asked_[option::kResolution], core::CounterRandom(seed_, part.superstep()).next()};
    part.count(level().size(), move_nodes(level(), communities_, options));
    const Grouping above = refines_ ? nodes_of_groups(level(), refine(level(), communities_, options))
                                    : nodes_of_groups(level(), communities_);
    const bool ends_pass = sum(above.groups.own_count()) == nodes;
    if (ends_pass)
      communities_ = singletons(level().nodes, level().nodes.size());
    else
      go_up(above);
    const std::uint64_t named = sum_on_threads(
        team_, level().size(), [&](std::size_t node) { return communities_.of[node] == node ? 1U : 0U; });
    part.report("communities", static_cast<double>(sum(named)));
    if (level().total != 0)
      part.report("modularity", modularity_of(level(), communities_, asked_[option::kResolution]));
    if (ends_pass && ++passes_ < asked_[kLevelPasses]) begin_pass(nodes_);
    find_places();
  }

  [[nodiscard]] const Level& level() const { return contracted_ ? *contracted_ : *first_; }
  [[nodiscard]] std::uint64_t sum(std::uint64_t mine) const {
    return core::all_reduce_value(*graph_.comm, mine, core::Reduce::sum);
  }

  /// With the vertices in these communities.
  void begin_pass(const Grouping& communities) {
    if (!first_) first_ = std::make_unique<Level>(first_level(graph_, communities.groups.exchange(), team_));
    contracted_.reset();
    communities_ = named_groups(*first_, communities);
    nodes_ = singletons(first_->nodes, first_->size());
  }
  void go_up(const Grouping& above) {
    NodeArray<Node> above_own = array_on_threads(team_, level().size(), [&](std::size_t node) { return above[node]; });
    nodes_ = renamed(nodes_, std::move(above_own), above.groups.own_count());
    contracted_ = std::make_unique<Level>(contract(level(), above, communities_));
  }
  /// Nodes without arcs never move again, and stay with their ranks if they are many.
  void gather_if_small() {
    const std::uint64_t small = std::min(asked_[kSmallLevel], std::uint64_t{1} << 31U);
    const Gathered wanted = level().node_count < small ? Gathered::all : Gathered::with_arcs;
    if (level().arc_count >= small || level().gathered == wanted) return;
    go_up(gathered_nodes(level(), wanted));
    contracted_->gathered = wanted;
  }
  void find_places() {
    const Level& at_hand = level();
    const NodeArray<GlobalId> names = communities_.groups.fetch_all(
        array_on_threads(team_, at_hand.size(), [&](std::size_t node) { return at_hand.names[node]; }));
    places_ = nodes_.groups.fetch_all(array_on_threads(team_, at_hand.size(), [&](std::size_t node) {
      return Place{at_hand.names[node], names[communities_.of[node]]};
    }));
  }

  [[nodiscard]] core::checkpoint::Part save() override {
    NodeArray<Place> saved =
        array_on_threads(team_, nodes_.of.size(), [&](std::size_t v) { return places_[nodes_.of[v]]; });
    return save_values(graph_, elements_at(saved.data()));
  }
  void restore(GraphPart& part, const core::checkpoint::Part& tables) override {
    load_values(tables, graph_, elements_at(places_.data()));
    part.together([&] {
      const Grouping nodes = groups_of_labels(part.items(), team_, members_of(places_, &Place::node));
      begin_pass(groups_of_labels(part.items(), team_, members_of(places_, &Place::community)));
      const Grouping above = nodes_of_groups(level(), named_groups(level(), nodes));
      if (sum(above.groups.own_count()) != level().node_count) go_up(above);
      find_places();
    });
  }

  const DistributedGraph& graph_;
  core::ThreadTeam& team_;
  std::uint64_t seed_;
  const AlgorithmOptions& asked_;
  bool refines_;
  std::unique_ptr<Level> first_, contracted_;
  Grouping nodes_;          // by local vertex: its node on the level at hand
  Grouping communities_;    // by slot of that level
  NodeArray<Place> places_; // for the nodes that nodes_ knows
  std::uint64_t passes_ = 0;
};

AlgorithmRun run_levels(bool refines, const DistributedGraph& graph, core::ThreadTeam& team,
                        const AlgorithmOptions& options, const RunOptions& run_options) {
  require_non_negative_weights(graph, options.names, "communities need");
  LevelProgram program(graph, team, run_options.seed, options, refines);
  RunReport report = run_part_program(program, graph, team, run_options);
  return {std::move(report), table_of(ids_on_threads(graph, team), NamedColumn{"community", program.labels()})};
}

Algorithm modularity_algorithm(std::string_view name, std::string_view summary, bool refines) {
  return {.name = name,
          .summary = summary,
          .variants = {{.by_part = true}},
          .parameters = {option::kResolution, kLevelPasses},
          .reads = {.weights = true, .seed = true},
          .capabilities = {.reads_edges_in_order = true, .lacks = {"trace-vertices", "relay-exchange"}},
          .meaning = {.result = ResultKind::groups,
                      .accuracy = Accuracy::heuristic,
                      .ignores_directions = true,
                      .counts_repeats = true},
          .needs = always(kNeedsOfCommunities),
          .memory =
              [refines](const AlgorithmOptions&, const GraphShare& share) {
                return MemoryUse{.per_vertex = 40,
                                 .per_edge = refines ? 70.0 : 55.0,
                                 .per_mirror = 170,
                                 .further = GroupWeights::kBytesOfAGroup * detail::neighbours_in_longest_rows(share)};
              },
          .run = std::bind_front(run_levels, refines),
          .state_version = 2};
}

} // namespace

Algorithm louvain_algorithm() {
  return modularity_algorithm("louvain", "Louvain community detection (modularity optimisation)", false);
}

Algorithm leiden_algorithm() {
  return modularity_algorithm("leiden", "Leiden community detection (connected communities)", true);
}

} // namespace pregel
