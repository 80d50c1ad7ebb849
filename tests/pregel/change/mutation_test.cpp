// Random programs of mutations against a sequential model of the rules.
#include <map>
#include <set>

#include <gtest/gtest.h>

#include "pregel/algorithms/functions.hpp"
#include "pregel/checkpoint/resumption.hpp"
#include "pregel/mutation/mutating_engine.hpp"

namespace pregel::testing_support {
namespace {

using Word = std::uint64_t;
using OutEdges = std::multiset<std::pair<GlobalId, double>>;

/// What a vertex does in a superstep: a function of all that it sees, so that any difference spreads.
struct Actions {
  Word value = 0;
  std::vector<Mutation> requests;
  std::optional<GlobalId> writes_to;
  bool publishes = false, halts = true;

  Actions(GlobalId id, Word superstep, Word seen, const OutEdges& edges) {
    for (const auto& [target, weight] : edges) seen = core::mix64(seen + number(target)) + static_cast<Word>(weight);
    core::CounterRandom random(seen, number(id), superstep);
    value = random.next();
    if (superstep > 8) return;
    publishes = superstep % 2 == 0 || random.below(2) == 0;
    halts = superstep > 4 && random.below(2) == 0;
    if (superstep % 4 == 2) return; // no request: the delta part is used as it is
    const bool vertices_change = superstep % 4 == 3;
    const auto any = [&] { return GlobalId{random.below(vertices_change ? 30 : 24)}; };
    if (random.below(4) == 0) writes_to = any();
    if (!edges.empty() && random.below(4) == 0)
      requests.push_back({MutationKind::remove_edge, id, edges.begin()->first});
    while (random.below(2) == 0) {
      const auto kind = static_cast<MutationKind>(vertices_change ? random.below(4) : 3 * random.below(2));
      requests.push_back({kind, any(), any(), static_cast<double>(random.below(9))});
    }
  }
};

struct RandomMutations {
  using Value = Word;
  using Message = Word;
  static constexpr bool mutates = true;
  static Word combine(Word a, Word b) { return 31 * a + b; } // shows the order
  static Word along(Word message, double weight) { return message + static_cast<Word>(weight); }

  void compute(Vertex<RandomMutations>& vertex, std::span<const Word> messages, Context& context) const {
    OutEdges edges;
    for (const auto [target, weight] : vertex.edges()) edges.emplace(target, weight);
    Word folded = 0;
    for (const Word message : messages) folded = combine(folded, message);
    const Actions actions(vertex.id(), context.superstep(),
                          vertex.value() + folded + context.vertex_count() + vertex.degree(), edges);
    vertex.value() = actions.value;
    if (actions.writes_to) vertex.send(*actions.writes_to, ~actions.value);
    if (actions.publishes) vertex.send_to_neighbors(actions.value);
    if (actions.halts) vertex.vote_to_halt();
    for (const auto& [kind, id, target, weight] : actions.requests) {
      if (kind == MutationKind::remove_edge) context.remove_edge(id, target);
      if (kind == MutationKind::remove_vertex) context.remove_vertex(id);
      if (kind == MutationKind::add_vertex) context.add_vertex(id);
      if (kind == MutationKind::add_edge) context.add_edge(id, target, weight);
    }
  }
};

class SequentialModel {
 public:
  SequentialModel(const oracle::Graph& graph, bool creates) : directed_(graph.directed), creates_(creates) {
    for (const oracle::Id id : graph.vertices) vertices_[GlobalId{id}];
    for (std::size_t e = 0; e < graph.edges.size(); ++e)
      link(GlobalId{graph.edges[e].source}, GlobalId{graph.edges[e].target}, graph.weights[e]);
    for (Word superstep = 0; superstep < 10; ++superstep) step(superstep);
  }
  [[nodiscard]] std::map<Word, std::string> values() const {
    std::map<Word, std::string> all;
    for (const auto& [id, vertex] : vertices_) all[number(id)] = bytes_of(vertex.value);
    return all;
  }
  [[nodiscard]] double edge_count() const {
    double count = 0;
    for (const auto& [id, vertex] : vertices_)
      for (const auto& edge : vertex.edges) count += directed_ || id <= edge.first;
    return count;
  }

 private:
  struct State {
    Word value = 0, received = 0;
    bool active = true;
    OutEdges edges;
  };

  void step(Word superstep) {
    std::vector<std::pair<GlobalId, Word>> messages;
    std::vector<Mutation> requests;
    for (auto& [id, v] : vertices_) {
      if (!v.active) continue;
      const Actions actions(id, superstep, v.value + v.received + vertices_.size() + v.edges.size(), v.edges);
      v = {actions.value, 0, !actions.halts, v.edges};
      if (actions.writes_to) messages.emplace_back(*actions.writes_to, ~v.value);
      for (const auto& [target, weight] : actions.publishes ? v.edges : OutEdges())
        messages.emplace_back(target, RandomMutations::along(v.value, weight));
      requests.insert(requests.end(), actions.requests.begin(), actions.requests.end());
    }
    std::ranges::sort(requests, {}, [](const Mutation& m) { return std::pair(m.kind, m.weight); });
    for (const Mutation& request : requests) apply(request);
    for (const auto& [target, message] : messages) {
      if (!exists(target)) continue;
      vertices_[target].received = RandomMutations::combine(vertices_[target].received, message);
      vertices_[target].active = true;
    }
  }
  void apply(const Mutation& m) {
    switch (m.kind) {
      case MutationKind::remove_edge:
        if (!directed_) unlink(m.target, m.vertex);
        return unlink(m.vertex, m.target);
      case MutationKind::remove_vertex:
        vertices_.erase(m.vertex);
        for (const auto& other : vertices_) unlink(other.first, m.vertex);
        return;
      case MutationKind::add_vertex: vertices_[m.vertex]; return;
      case MutationKind::add_edge:
        if (!exists(m.vertex) || !exists(m.target)) return;
        if (std::ranges::count(vertices_[m.vertex].edges | std::views::keys, m.target) == 0)
          link(m.vertex, m.target, m.weight);
    }
  }
  bool exists(GlobalId id) {
    if (creates_) vertices_[id];
    return vertices_.contains(id);
  }
  void link(GlobalId u, GlobalId v, double weight) {
    vertices_[u].edges.emplace(v, weight);
    if (!directed_ && u != v) vertices_[v].edges.emplace(u, weight);
  }
  void unlink(GlobalId u, GlobalId v) {
    if (vertices_.contains(u)) std::erase_if(vertices_[u].edges, [v](const auto& edge) { return edge.first == v; });
  }

  bool directed_, creates_;
  std::map<GlobalId, State> vertices_;
};

constexpr GraphNeeds kMutable{.weights = true, .out_edges = true};

Runner mutating_run(UnknownTarget unknown, std::uint64_t least_merge_cost) {
  const Algorithm algorithm =
      mutating_program<RandomMutations>("random", "", kMutable, {.least_merge_cost = least_merge_cost});
  return [=](const DistributedGraph& graph, core::ThreadTeam& team, RunOptions options) {
    options.unknown_target = unknown;
    return run_of(algorithm, {})(graph, team, options);
  };
}

oracle::Graph graph_to_mutate(Word seed) {
  return oracle::with_weights(oracle::random_graph(24, 70, seed % 2 == 0, seed), seed);
}

TEST(Mutations, FollowTheSequentialModel) {
  for (Word seed = 0; seed < 32; ++seed) {
    SCOPED_TRACE(seed);
    const oracle::Graph graph = graph_to_mutate(seed);
    const bool creates = (seed & 2) != 0;
    const Runner run =
        mutating_run(creates ? UnknownTarget::create : UnknownTarget::drop, (seed & 4) != 0 ? 0 : 1 << 20);
    core::ThreadTeam team((seed & 16) != 0 ? 2 : 1);
    const RunOutcome found = run(build(graph, {.partition = kAllPartitions[seed % 3], .needs = kMutable}), team,
                                 {.use_combiner = (seed & 8) != 0});
    const SequentialModel model(graph, creates);
    EXPECT_EQ(found.values, model.values());
    std::map<std::string, double> counts(found.report.aggregates.begin(), found.report.aggregates.end());
    EXPECT_EQ(70 + counts["edges_added"] - counts["edges_removed"], model.edge_count());
    EXPECT_EQ(24 + counts["vertices_added"] - counts["vertices_removed"], static_cast<double>(found.values.size()));
  }
}

/// Only the bytes sent differ: a run that goes on begins with merged rows.
TEST(Mutations, GoOnFromEverySuperstep) {
  const ResumptionOptions options{.needs = kMutable, .by_part = true};
  EXPECT_EQ(expect_resumable(mutating_run(UnknownTarget::create, 1 << 20), graph_to_mutate(0), options), 10U);
  EXPECT_EQ(expect_resumable(mutating_run(UnknownTarget::drop, 1 << 20), graph_to_mutate(1), options), 10U);
}

TEST(Mutations, AreRefusedWhereTheyCannotBe) {
  core::ThreadTeam team(1);
  const DistributedGraph graph = build(graph_to_mutate(0), {.needs = kMutable});
  EXPECT_THROW(mutating_run(UnknownTarget::error, 0)(graph, team, {}), core::Error);
  EXPECT_THROW(run_of(RandomMutations{})(graph, team, {.unknown_target = UnknownTarget::drop}), core::Error);
  EXPECT_THROW((void)wcc(graph, team, {}, {.unknown_target = UnknownTarget::create}), core::InputError);
  EXPECT_THROW(MutableGraph(graph, {}), core::InputError);
}

} // namespace
} // namespace pregel::testing_support
