// Hierarchical: shared memory inside a node, a ring between nodes. The ranks of a node reduce their vectors to k
// chunks, chunk c ending at the c-th rank of the node, where k is the number of ranks of the smallest node; then the
// c-th ranks of all nodes reduce chunk c round their ring; then each node's ranks copy the chunks from each other. So
// all ranks share the work, and only 2(N-1)/N n bytes leave a node of N.
//
// Cost for n bytes: that of two passes through shared memory (shared_memory.cpp), 2(N-1) alpha + 2 (N-1)/N n beta on
// the node's link, and (N-1)/N n/k gamma (Jia et al., "Highly scalable deep learning training system with
// mixed-precision", 2018, section 5.1, has leaders; Cho, Finkler, Kung, Hunter, "BlueConnect", 2019, section 4, all
// ranks).
//
// Vectors whose chunks would be short go between the nodes in fewer steps than the ring has (automatic.cpp).
//
// Does not fold in the order of ranks.
#include "automatic.hpp"
#include "nodes.hpp"
#include "parts.hpp"

namespace collectives::detail {
namespace {

/// The owners of a node share its link, so the whole vector decides.
Task between_nodes(Call& call, const Group& group, Vector vector) {
  switch (pattern_between(group.size, call.bytes(call.count), false)) {
    case Pattern::direct: return all_to_all_by_rows(call, group, vector, 1);
    case Pattern::grid: return all_to_all_by_rows(call, group, vector, rows_of_grid(group.size));
    case Pattern::ring: return chunked_ring(call, group, vector);
    case Pattern::doubling: // not asked for
    case Pattern::trees: break;
  }
  return binomial_trees(call, group, vector);
}

Task hierarchical(Call& call, const Group& /*all_ranks*/, Vector vector) {
  NodeMemory& node = *call.node;
  const AcrossNodes& across = *call.across;
  NodeMemory::Turn turn(node, call.ticket);
  co_await until(call, turn);
  const bool is_owner = node.rank() < across.owners;
  const Chunk own = is_owner ? chunk_of(call.count, across.owners, node.rank()) : Chunk{0, 0};
  std::byte* const chunk = vector.output + call.bytes(own.first);
  co_await run_stages(call, node, {across.owners, true, false, across.group.size == 1, chunk, nullptr});
  if (is_owner && across.group.size > 1)
    co_await between_nodes(call, across.group, {chunk, chunk, own.count, true, true});
  co_await run_stages(call, node, {across.owners, false, true, false, chunk, vector.output});
}

} // namespace

AlgorithmRow hierarchical_algorithm() {
  return {.name = "hierarchical", .start = hierarchical, .traits = {.memory = MemoryNeed::several_nodes}};
}

} // namespace collectives::detail
