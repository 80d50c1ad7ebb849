#include "label_forest.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/detail/threads/memory_budget.hpp"
#include "core/key_numbering.hpp"
#include "pregel/detail/graph/thresholds.hpp"
#include "set_forest.hpp"

namespace pregel {
namespace {

/// The sets of a rank that have a mirror or a mirrored vertex, numbered from 0.
class BoundarySets {
 public:
  /// Local.
  BoundarySets(const DistributedGraph& graph, const SlotSets& sets) : numbers_(graph.local_count) {
    VertexSet roots(graph.local_count);
    for (const LocalId v : graph.plan.send_vertices) roots.set_bit(sets.of(index(v)));
    for (const std::uint32_t root : sets.all().subspan(graph.local_count))
      if (root < graph.local_count) roots.set_bit(root);
    roots.account(graph.local_count, {}, false);
    roots.for_each([&](std::uint32_t root) {
      numbers_[root] = static_cast<std::uint32_t>(roots_.size());
      roots_.push_back(root);
    });
  }

  [[nodiscard]] std::span<const std::uint32_t> roots() const { return roots_; }
  [[nodiscard]] std::uint32_t number_of(std::uint32_t root) const { return numbers_[root]; }

 private:
  std::vector<std::uint32_t> roots_;
  core::UntouchedVector<std::uint32_t> numbers_; // by local vertex; only those of roots_ are set
};

template <class Node>
void join_boundary_sets(GraphPart& part, const SlotSets& sets, const BoundarySets& boundary, int batches,
                        std::span<GlobalId> labels, core::FunctionRef<bool(std::size_t)> is_mutual) {
  const DistributedGraph& graph = part.graph();
  SetForest<Node> forest(part, boundary.roots().size(), batches);
  const auto node_of = [&](std::size_t slot) { return forest.node_of(boundary.number_of(sets.of(slot))); };
  core::UntouchedVector<Node> nodes(graph.slot_count());
  for (const LocalId v : graph.plan.send_vertices) nodes[index(v)] = node_of(index(v));
  part.update_mirrors(nodes);

  const std::vector<std::size_t> bounds = core::even_bounds(graph.slot_count() - graph.local_count, batches);
  for (std::size_t b = 0; b + 1 < bounds.size(); ++b) {
    typename SetForest<Node>::Links links(bounds[b + 1] - bounds[b]);
    std::size_t count = 0;
    for (std::size_t mirror = graph.local_count + bounds[b]; mirror < graph.local_count + bounds[b + 1]; ++mirror) {
      if (sets.of(mirror) >= graph.local_count) continue;
      links[count] = {node_of(mirror), nodes[mirror]};
      count +=
          static_cast<std::size_t>(links[count].high > links[count].low) | static_cast<std::size_t>(!is_mutual(mirror));
    }
    links.resize(count);
    forest.join(std::move(links));
  }

  core::UntouchedVector<GlobalId> of_sets(boundary.roots().size());
  std::ranges::transform(boundary.roots(), of_sets.begin(), [&](std::uint32_t root) { return labels[root]; });
  forest.spread_smallest(of_sets);
  for (std::size_t set = 0; set < of_sets.size(); ++set) labels[boundary.roots()[set]] = of_sets[set];
}

/// smallest_linked() for the links of all ranks. Local.
std::vector<GlobalId> smallest_linked_here(std::span<const LabelLink> links, std::span<const GlobalId> vertices,
                                           std::uint64_t largest_id) {
  IdIndex index(largest_id, 2 * links.size());
  for (const LabelLink& link : links) {
    index.insert(number(link.high));
    index.insert(number(link.low));
  }
  const std::vector<std::uint64_t> ids = index.finish();
  SlotSets sets(static_cast<std::uint32_t>(ids.size()));
  for (const LabelLink& link : links) sets.join(index.ordinal(number(link.high)), index.ordinal(number(link.low)));
  std::vector<GlobalId> smallest(vertices.begin(), vertices.end());
  for (GlobalId& vertex : smallest)
    if (const std::optional<std::uint32_t> ordinal = index.find(number(vertex)))
      vertex = GlobalId{ids[sets.root(*ordinal)]};
  return smallest;
}

/// The same where each vertex is a set of the forest. Collective.
std::vector<GlobalId> smallest_linked_by_forest(GraphPart& part, std::span<const LabelLink> links,
                                                std::span<const GlobalId> vertices) {
  const DistributedGraph& graph = part.graph();
  SetForest<std::uint64_t> forest(part, graph.local_count, 1);
  core::detail::KeyNumbering distinct;
  const auto ask_for_distinct = [&](const auto& answer) {
    std::vector<GlobalId> ids(distinct.keys().size());
    std::ranges::transform(distinct.keys(), ids.begin(), [](std::uint64_t id) { return GlobalId{id}; });
    return part.ask(std::span<const GlobalId>(ids), answer);
  };
  SetForest<std::uint64_t>::Links of_nodes(links.size());
  for (std::size_t i = 0; i < links.size(); ++i)
    of_nodes[i] = {distinct.add(number(links[i].high)), distinct.add(number(links[i].low))};
  const std::vector<std::uint64_t> nodes = ask_for_distinct([&](std::uint32_t v) { return forest.node_of(v); });
  for (auto& link : of_nodes) link = {nodes[link.high], nodes[link.low]};
  forest.join(std::move(of_nodes));

  std::vector<GlobalId> labels = graph.first_ids(graph.local_count);
  forest.spread_smallest(labels);
  distinct.reset(vertices.size());
  for (const GlobalId vertex : vertices) (void)distinct.number_of(number(vertex));
  const std::vector<GlobalId> of_distinct = ask_for_distinct([&](std::uint32_t v) { return labels[v]; });
  std::vector<GlobalId> smallest(vertices.size());
  std::ranges::transform(vertices, smallest.begin(),
                         [&](GlobalId vertex) { return of_distinct[distinct.number_of(number(vertex))]; });
  return smallest;
}

} // namespace

void join_sets_of_all_ranks(GraphPart& part, const SlotSets& sets, std::span<GlobalId> labels,
                            core::FunctionRef<bool(std::size_t)> is_mutual) {
  constexpr std::uint64_t kBytesOfAMirror = 96; // its link, and the requests for both ends
  const DistributedGraph& graph = part.graph();
  if (graph.plan.mirrors_everywhere == 0) return;
  const BoundarySets boundary(graph, sets);
  const std::uint64_t mirrors = graph.slot_count() - graph.local_count;
  const auto batches = static_cast<int>(
      part.reduce(mirrors * kBytesOfAMirror / core::detail::bytes_for_a_part() + 1, core::Reduce::max));
  const auto needs_wide_nodes = [&](std::uint64_t count) {
    return detail::reaches(detail::Threshold::wide_arcs, (count + 1) << rank_bits_of(graph),
                           std::numeric_limits<std::uint32_t>::max());
  };
  if (needs_wide_nodes(graph.vertex_count) && needs_wide_nodes(part.reduce(boundary.roots().size(), core::Reduce::max)))
    join_boundary_sets<std::uint64_t>(part, sets, boundary, batches, labels, is_mutual);
  else
    join_boundary_sets<std::uint32_t>(part, sets, boundary, batches, labels, is_mutual);
}

std::vector<GlobalId> smallest_linked(GraphPart& part, std::vector<LabelLink> links,
                                      std::span<const GlobalId> vertices) {
  constexpr std::size_t kFewLinks = 1 << 14; // as in SetForest::join()
  if (links.size() <= kFewLinks) {
    for (LabelLink& link : links) link = {std::max(link.high, link.low), std::min(link.high, link.low)};
    std::ranges::sort(links);
    links.erase(std::unique(links.begin(), links.end()), links.end());
  }
  if (detail::exceeds(detail::Threshold::label_forest, part.reduce(links.size(), core::Reduce::sum), kFewLinks))
    return smallest_linked_by_forest(part, links, vertices);
  std::vector<LabelLink> all;
  part.together([&] { all = core::all_gather_varying(*part.graph().comm, std::span<const LabelLink>(links)); });
  return smallest_linked_here(all, vertices, part.graph().largest_id);
}

} // namespace pregel
