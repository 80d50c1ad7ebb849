// Questions to a graph that walk more than one array.
#include "pregel/detail/graph/distributed_graph.hpp"

#include <algorithm>

#include "core/mpi/collectives.hpp"

namespace pregel {

DistributedGraph::DistributedGraph() = default;
DistributedGraph::DistributedGraph(const DistributedGraph&) = default;
DistributedGraph::DistributedGraph(DistributedGraph&&) noexcept = default;
DistributedGraph& DistributedGraph::operator=(const DistributedGraph&) = default;
DistributedGraph& DistributedGraph::operator=(DistributedGraph&&) noexcept = default;
DistributedGraph::~DistributedGraph() = default;

int DistributedGraph::owner_of(Slot slot) const noexcept {
  if (pregel::index(slot) < local_count) return comm->rank();
  const std::size_t mirror = pregel::index(slot) - local_count;
  return static_cast<int>(std::upper_bound(plan.receive_offsets.begin(), plan.receive_offsets.end(), mirror) -
                          plan.receive_offsets.begin()) -
         1;
}

std::vector<GlobalId> DistributedGraph::first_ids(std::size_t count) const {
  std::vector<GlobalId> ids(count);
  for (std::size_t slot = 0; slot < count; ++slot) ids[slot] = id_at(slot);
  return ids;
}

bool DistributedGraph::exists(GlobalId id) const {
  return core::all_reduce_value(*comm, std::uint32_t{find(id).has_value()}, core::Reduce::max) != 0;
}

std::uint64_t DistributedGraph::bytes() const noexcept {
  const auto size = [](const auto& v) { return v.capacity() * sizeof(v[0]); };
  return size(slot_ids) + size(ascending) + size(out_degrees) + in_arcs.bytes() + arcs_from_slot.bytes() +
         out_edges.bytes() + segments.bytes() + cut.arcs.bytes() + size(plan.send_vertices) + plan.mirrors_of.bytes() +
         index.bytes() + size(slot_of_ordinal) + size(short_ids) + size(short_degrees);
}

} // namespace pregel
