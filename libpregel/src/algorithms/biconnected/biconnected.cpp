// Biconnected components, bridges and articulation points. Two edges are in one component if a cycle has both. A bridge is
// alone in its component, and an articulation point has edges in several: removing either disconnects the graph.
// Direction is ignored, and neighbours are a set. The method is in blocks.hpp.
#include <atomic>

#include "algorithms/kernel_support.hpp"
#include "blocks.hpp"
#include "pregel/part/mailbox.hpp"
#include "pregel/part/part_program.hpp"

namespace pregel {
namespace {

class Biconnected final : public PartProgram {
 public:
  Biconnected(const DistributedGraph& graph, bool of_edges)
      : graph_(graph), of_edges_(of_edges), edges_(graph.slot_count()) {}

  ResultTable result; ///< without columns until the run has ended

 private:
  static constexpr std::size_t kBlock = 4096;

  void declare(PartState& state) override { state.keep_values(edges_); }

  void step(GraphPart& part) override {
    part.stay_active();
    if (part.superstep() == 0) return choose_roots(part, edges_);
    if (part.superstep() == 1) return find_blocks(part, edges_);
    tell_parents(part);
    classify(part);
    result = of_edges_ ? edge_rows(part) : vertex_rows();
    part.halt();
  }

  void tell_parents(GraphPart& part) {
    Mailbox<TreeEdge> mail(graph_);
    for (std::uint32_t v = 0; v < graph_.local_count && graph_.slot_count() > graph_.local_count; ++v)
      if (edges_[v].parent != kNoVertex) mail.to_mirror_on(graph_.owner(edges_[v].parent), 0, v, edges_[v]);
    mail.exchange(part);
    for (const auto& message : mail.arrived()) edges_[message.slot] = message.value;
  }

  /// A vertex is in the block of the edge to its parent, and heads all of its others.
  void classify(GraphPart& part) {
    is_bridge_.resize(graph_.slot_count());
    is_articulation_.resize(graph_.local_count);
    std::atomic<std::uint64_t> blocks{0}, bridges{0}, points{0};
    part.for_blocks(graph_.local_count, kBlock, [&](int, std::size_t begin, std::size_t end) {
      std::uint64_t new_blocks = 0, new_bridges = 0, new_points = 0;
      for (std::size_t v = begin; v < end; ++v) {
        const std::span<const Slot> row = graph_.in_arcs.row(v);
        const GlobalId first = row.empty() ? kNoVertex : block_of(v, row.front());
        std::size_t in_first = 0, in_own = 0;
        for (const Slot other : row) {
          const GlobalId block = block_of(v, other);
          in_first += block == first ? 1U : 0U;
          in_own += block == edges_[v].block ? 1U : 0U;
        }
        new_blocks += in_own != 0 && edges_[v].block == graph_.slot_ids[v] ? 1U : 0U;
        new_bridges += is_bridge_[v] = in_own == 1 ? 1 : 0;
        new_points += is_articulation_[v] = in_first != row.size() ? 1 : 0;
      }
      blocks += new_blocks;
      bridges += new_bridges;
      points += new_points;
    });
    for (const auto& [name, count] :
         {std::pair{"components", &blocks}, {"bridges", &bridges}, {"articulation_points", &points}})
      part.report(name, static_cast<double>(part.reduce(count->load(), core::Reduce::sum)));
  }

  [[nodiscard]] bool is_child(std::size_t v, Slot other) const {
    return edges_[index(other)].parent == graph_.slot_ids[v];
  }
  [[nodiscard]] GlobalId block_of(std::size_t v, Slot other) const {
    return edges_[is_child(v, other) ? index(other) : v].block;
  }

  [[nodiscard]] ResultTable vertex_rows() const {
    const auto widened = [](std::uint8_t flag) { return std::uint64_t{flag}; };
    return table_of(ids_ascending(graph_),
                    NamedColumn{"articulation", rows(graph_, std::span(is_articulation_), widened)});
  }

  [[nodiscard]] ResultTable edge_rows(GraphPart& part) {
    part.update_mirrors(is_bridge_);
    const auto id_of = [&](Slot slot) { return graph_.slot_ids[index(slot)]; };
    std::vector<std::size_t> counts(graph_.local_count), starts(graph_.local_count); // of the edges to larger ids
    part.for_blocks(counts.size(), kBlock, [&](int, std::size_t begin, std::size_t end) {
      for (std::size_t v = begin; v < end; ++v)
        for (const Slot other : graph_.in_arcs.row(v)) counts[v] += id_of(other) > graph_.slot_ids[v] ? 1U : 0U;
    });
    std::size_t total = 0;
    for (const LocalId v : graph_.ascending) starts[index(v)] = std::exchange(total, total + counts[index(v)]);
    std::vector<GlobalId> from(total), to(total), component(total);
    std::vector<std::uint64_t> bridge(total);
    part.for_blocks(counts.size(), kBlock, [&](int, std::size_t begin, std::size_t end) {
      for (std::size_t v = begin; v < end; ++v) {
        std::size_t row = starts[v];
        for (const Slot other : graph_.in_arcs.row(v).last(counts[v])) {
          from[row] = graph_.slot_ids[v];
          to[row] = id_of(other);
          component[row] = block_of(v, other);
          bridge[row++] = is_bridge_[is_child(v, other) ? index(other) : v];
        }
      }
    });
    return table_of(std::move(from), NamedColumn{"to", std::move(to)}, NamedColumn{"component", std::move(component)},
                    NamedColumn{"bridge", std::move(bridge)});
  }

  const DistributedGraph& graph_;
  bool of_edges_;
  std::vector<TreeEdge> edges_;                           // by slot
  std::vector<std::uint8_t> is_bridge_, is_articulation_; // the first of the edge to the parent
};

Algorithm biconnected_row(std::string_view name, std::string_view summary, ResultKind kind) {
  const auto run = [kind](const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions&,
                          const RunOptions& run_options) -> AlgorithmRun {
    Biconnected program(graph, kind == ResultKind::edges);
    RunReport report = run_part_program(program, graph, team, run_options);
    if (program.result.columns.empty()) refuse_cut_short("the components were known");
    return {std::move(report), std::move(program.result)};
  };
  return {.name = name,
          .summary = summary,
          .result = kind,
          .by_part = {"standard"},
          .needs = [](const AlgorithmOptions&) { return GraphNeeds{.path = MessagePath::both_ways, .simple = true}; },
          .run = run,
          .lacks = {"trace-vertices"},
          .bytes_a_vertex = [](const AlgorithmOptions&) { return std::uint64_t{35}; },
          .bytes_a_mirror = 80};
}

} // namespace

Algorithm biconnected_algorithm() {
  Algorithm row = biconnected_row(
      "biconnected", "biconnected components and bridges; a line \"u v component bridge\" per edge", ResultKind::edges);
  row.bytes_an_edge = [](const AlgorithmOptions&) { return 16.0; };
  return row;
}
Algorithm articulation_algorithm() {
  return biconnected_row("articulation", "articulation points: vertices whose removal disconnects the graph",
                         ResultKind::values);
}

} // namespace pregel
