// Every vertex learns the largest id in its connected component, by a part program. A vertex takes the largest label
// of its neighbours, then the label of the vertex that this names, which can be far away.
//   mpirun -n RANKS pointer_jumping jump --graph EDGE_LIST --output RESULT
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "pregel/program.hpp"

struct PointerJumping : pregel::PartProgram {
  std::vector<pregel::GlobalId> values; // by slot: this rank's vertices, then mirrors of their neighbours

  void declare(pregel::PartState& state) override { state.keep_values(values); }

  void step(pregel::GraphPart& part) override {
    const pregel::DistributedGraph& graph = part.graph();
    if (part.superstep() == 0) values = graph.slot_ids;
    values.resize(graph.slot_count()); // a checkpoint has no mirrors
    part.update_mirrors(values);

    std::vector<pregel::GlobalId> largest(graph.local_count);
    part.for_blocks(graph.local_count, 1024, [&](int /*thread*/, std::size_t begin, std::size_t end) {
      for (std::size_t v = begin; v < end; ++v) {
        largest[v] = values[v];
        for (const pregel::Slot slot : graph.in_arcs.row(v)) largest[v] = std::max(largest[v], values[index(slot)]);
      }
    });

    const std::vector<pregel::GlobalId> next = part.ask(largest, [&](std::uint32_t v) { return largest[v]; });
    if (!std::equal(next.begin(), next.end(), values.begin())) part.stay_active();
    std::ranges::copy(next, values.begin());
    part.count(graph.local_count, 0);
  }
};

int main(int argc, char** argv) {
  const pregel::GraphNeeds needs{.path = pregel::MessagePath::both_ways};
  return pregel::run_command_line(
      argc, argv, {pregel::part_program<PointerJumping>("jump", "the largest id in the vertex's component", needs)});
}
