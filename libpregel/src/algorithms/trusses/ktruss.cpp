// Truss numbers: for each edge the largest k such that it belongs to a subgraph in which every edge is in k-2 triangles
// (Cohen, "Trusses: cohesive subgraphs for social network analysis", 2008). Found by peeling (Wang, Cheng, "Truss
// decomposition in massive networks", PVLDB 5, 2012), a wave of edges in each superstep: at level k those in at most
// k-2 triangles are removed, which may weaken others. When none is left to remove, the level rises.
//
// Direction, loops and repeated edges do not count.
#include <algorithm>
#include <limits>
#include <numeric>
#include <vector>

#include "algorithms/kernel_support.hpp"
#include "edge_supports.hpp"
#include "graph/cells.hpp"
#include "pregel/detail/exchange/deliver.hpp"
#include "pregel/part/part_program.hpp"

namespace pregel {
namespace {

struct TrussEdge {
  GlobalId from, to;
  std::uint64_t truss;
};

class TrussProgram final : public PartProgram {
 public:
  /// This rank's edges that have been removed, from their vertex here.
  [[nodiscard]] std::vector<TrussEdge> removed() const {
    std::vector<TrussEdge> edges;
    for (std::uint32_t e = 0; e < truss_.size(); ++e)
      if (truss_[e] != kStays) edges.push_back({supports_->ends(e).target, supports_->ends(e).source, truss_[e]});
    return edges;
  }

 private:
  static constexpr std::uint32_t kStays = 0, kNoLevel = std::numeric_limits<std::uint32_t>::max();

  void step(GraphPart& part) override {
    if (!supports_) {
      list_edges(part);
      part.together([this] { supports_->count(staying_); });
    }
    if (part.reduce(leaving_.size(), core::Reduce::sum) == 0 && !find_level(part)) return;
    std::vector<std::uint32_t> wave = std::exchange(leaving_, {});
    std::ranges::sort(wave);
    for (const std::uint32_t e : wave) truss_[e] = level_;
    part.together([&] { supports_->remove(wave, [this](std::uint32_t e) { check(e); }); });
    part.report("largest_truss", level_);
    part.count(part.graph().local_count, wave.size());
  }

  void list_edges(GraphPart& part) {
    part.together([&] { supports_.emplace(part.graph(), part.team()); });
    truss_.assign(supports_->size(), kStays);
    chosen_.assign(supports_->size(), false);
    staying_.resize(supports_->size());
    std::iota(staying_.begin(), staying_.end(), 0U);
  }
  void check(std::uint32_t e) {
    if (supports_->support(e) + 2 > level_ || chosen_[e]) return;
    chosen_[e] = true;
    leaving_.push_back(e);
  }
  /// Raises the level until edges leave; false if there are none.
  bool find_level(GraphPart& part) {
    std::erase_if(staying_, [this](std::uint32_t e) -> bool { return chosen_[e]; });
    std::uint32_t lowest = kNoLevel;
    for (const std::uint32_t e : staying_) lowest = std::min(lowest, supports_->support(e) + 2);
    level_ = std::max(level_, part.reduce(lowest, core::Reduce::min));
    for (const std::uint32_t e : staying_) check(e);
    return level_ != kNoLevel;
  }

  [[nodiscard]] core::checkpoint::Part save() override {
    const std::vector<TrussEdge> edges = removed();
    core::checkpoint::Part tables;
    core::checkpoint::Table& table = tables.emplace_back("vertices", edges.size());
    table.add<GlobalId>("id", members_of(edges, &TrussEdge::from));
    table.add<GlobalId>("neighbour", members_of(edges, &TrussEdge::to));
    table.add<std::uint64_t>("truss", members_of(edges, &TrussEdge::truss));
    return tables;
  }
  /// Supports are counted again, in what is left of the graph.
  void restore(GraphPart& part, const core::checkpoint::Part& tables) override {
    list_edges(part);
    const core::checkpoint::Table& table = core::checkpoint::require_table(tables, "vertices");
    const auto ids = cells_of<GlobalId>(table, "id"), neighbours = cells_of<GlobalId>(table, "neighbour");
    const auto trusses = cells_of<std::uint64_t>(table, "truss");
    for (std::size_t i = 0; i < ids.size(); ++i) {
      const std::uint32_t e = supports_->find({neighbours[i], ids[i]});
      truss_[e] = static_cast<std::uint32_t>(trusses[i]);
      chosen_[e] = true;
      level_ = std::max(level_, truss_[e]);
    }
    level_ = part.reduce(level_, core::Reduce::max);
    std::vector<std::uint32_t> gone;
    for (const std::uint32_t e : std::exchange(staying_, {})) (chosen_[e] ? gone : staying_).push_back(e);
    part.together([&] {
      supports_->discard(gone);
      supports_->count(staying_);
    });
    for (const std::uint32_t e : staying_) check(e);
  }

  std::optional<EdgeSupports> supports_;
  std::uint32_t level_ = 0;
  std::vector<std::uint32_t> truss_;   // by edge, once it is removed
  std::vector<bool> chosen_;           // by edge: removed, or in the next wave
  std::vector<std::uint32_t> staying_; // edges, when the level began
  std::vector<std::uint32_t> leaving_; // the next wave
};

} // namespace

static AlgorithmRun run_ktruss(const DistributedGraph& graph, core::ThreadTeam& team,
                               const AlgorithmOptions& /*options*/, const RunOptions& run_options) {
  TrussProgram program;
  RunReport report = run_part_program(program, graph, team, run_options);
  std::vector<TrussEdge> edges = program.removed();
  for (TrussEdge& edge : edges)
    if (edge.to < edge.from) std::swap(edge.from, edge.to);
  edges = delivered(*graph.comm, edges, [&](const TrussEdge& edge) { return graph.owner(edge.from); });
  std::ranges::sort(edges, {}, [](const TrussEdge& edge) { return std::pair(edge.from, edge.to); });
  std::vector<double> truss(edges.size()); // as the weights of the edges
  std::ranges::transform(edges, truss.begin(), [](const TrussEdge& edge) { return static_cast<double>(edge.truss); });
  return {std::move(report),
          table_of(members_of(edges, &TrussEdge::from), NamedColumn{"to", members_of(edges, &TrussEdge::to)},
                   NamedColumn{"truss", std::move(truss)})};
}

Algorithm ktruss_algorithm() {
  return {.name = "ktruss",
          .summary = "k-truss decomposition: the truss number of each edge",
          .variants = {{.by_part = true}},
          .capabilities = {.lacks = {"trace-vertices"}},
          .meaning = {.result = ResultKind::edges, .accuracy = Accuracy::exact},
          .time = {.growth = 0.3},
          .needs = always(GraphNeeds{.path = MessagePath::both_ways, .simple = true}),
          .memory =
              [](const AlgorithmOptions&, const GraphShare& share) {
                const double found = std::min(2e6 * (share.threads - 1), 32 * share.edges); // by the threads in a round
                const double scratch = 12 * share.threads * share.vertices;
                return MemoryUse{.per_edge = 115, .further = found + scratch};
              },
          .run = run_ktruss};
}

} // namespace pregel
