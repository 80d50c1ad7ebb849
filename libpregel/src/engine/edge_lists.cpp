#include "pregel/detail/engine/edge_lists.hpp"

#include <numeric>
#include <type_traits>

#include "pregel/error.hpp"

namespace pregel::detail {

void EdgeArrays::take_weights(const ArcWeights& weights) noexcept {
  weights.visit([this]<class Weights>(Weights first) {
    if constexpr (std::is_same_v<Weights, const float*>) narrow_weights = first;
    if constexpr (std::is_same_v<Weights, const double*>) wide_weights = first;
  });
}

EdgeLists::EdgeLists(const DistributedGraph& graph, bool mutates)
    : first_address(static_cast<std::size_t>(graph.comm->size()) + 1, graph.local_count) {
  if (mutates || graph.cut.any() || graph.in_arcs.offsets.empty() || !graph.short_ids.empty()) return;
  in.offsets = graph.in_arcs.offsets.data();
  in.has_addresses = true;
  in.addresses = graph.in_arcs.entries.data();
  in.ids = graph.slot_ids.data();
  in.take_weights(graph.in_arcs.weights);
  if (!graph.directed) {
    out = in;
    for (std::size_t rank = 0; rank < graph.plan.receive_offsets.size(); ++rank)
      first_address[rank] += static_cast<std::uint32_t>(graph.plan.receive_offsets[rank]);
  } else if (graph.out_edges.built()) {
    address_out_edges(graph);
  }
}

void EdgeLists::address_out_edges(const DistributedGraph& graph) {
  const auto& targets = graph.out_edges.entries;
  addresses_.resize(targets.size());
  IdIndex remote(graph.largest_id, targets.size());
  for (std::size_t e = 0; e < targets.size(); ++e) {
    addresses_[e] = slot_of(graph.find(targets[e]).value_or(LocalId{kNoAddress}));
    if (index(addresses_[e]) == kNoAddress) remote.insert(number(targets[e]));
  }
  const std::vector<std::uint64_t> remote_ids = remote.finish();
  if (graph.local_count + remote_ids.size() >= kNoAddress)
    throw GraphError("one rank has edges to more than 2^32-2 vertices; use more ranks");

  const auto owner_of = [&](std::uint64_t id) { return static_cast<std::size_t>(graph.owner(GlobalId{id})); };
  std::vector<std::uint32_t> next(first_address.size());
  for (const std::uint64_t id : remote_ids) ++next[owner_of(id)];
  std::exclusive_scan(next.begin(), next.end(), first_address.begin(), graph.local_count);
  next = first_address;
  ids_ = graph.first_ids(graph.local_count);
  ids_.resize(address_count());
  std::vector<Slot> address_of_ordinal;
  for (const std::uint64_t id : remote_ids) {
    const std::uint32_t address = next[owner_of(id)]++;
    ids_[address] = GlobalId{id};
    address_of_ordinal.push_back(Slot{address});
  }
  for (std::size_t e = 0; e < targets.size(); ++e)
    if (index(addresses_[e]) == kNoAddress) addresses_[e] = address_of_ordinal[remote.ordinal(number(targets[e]))];

  out = EdgeArrays(graph.out_edges);
  out.has_addresses = true;
  out.addresses = addresses_.data();
  out.ids = ids_.data();
}

} // namespace pregel::detail
