// In a round, every root is hooked to its smallest neighbour, if that is smaller. A root that neither is hooked nor
// gains a child has a smaller neighbour in the next round, so two rounds at least halve the roots that have links.
#include "label_forest.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include "pregel/detail/thresholds.hpp"
#include "pregel/keys/detail/word_sort.hpp"
#include "slot_sets.hpp"

namespace pregel {
namespace {

/// Leaves each link once, ascending, with its larger end first.
void simplify(std::vector<LabelLink>& links) {
  std::vector<SortItem> items;
  items.reserve(links.size());
  for (const auto& [a, b] : links)
    if (a != b) items.push_back({number(std::max(a, b)), number(std::min(a, b))});
  WordSorter().sort(items);
  links.clear();
  for_each_run(items, [&](std::span<SortItem> of_one_end) {
    if (of_one_end.size() > 1) std::ranges::sort(of_one_end, {}, &SortItem::payload);
    for (const SortItem& item : of_one_end) {
      const LabelLink link{GlobalId{item.word}, GlobalId{item.payload}};
      if (links.empty() || links.back() != link) links.push_back(link);
    }
  });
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
  SlotSets sets(static_cast<std::uint32_t>(ids.size()), 1);
  for (const LabelLink& link : links) sets.join(index.ordinal(number(link.high)), index.ordinal(number(link.low)));
  std::vector<GlobalId> smallest(vertices.begin(), vertices.end());
  for (GlobalId& vertex : smallest)
    if (const std::optional<std::uint32_t> ordinal = index.find(number(vertex)))
      vertex = GlobalId{ids[sets.root(*ordinal)]};
  return smallest;
}

} // namespace

LabelForest::LabelForest(GraphPart& part) : part_(part), parents_(part.graph().first_ids(part.graph().local_count)) {}

void LabelForest::join(std::vector<LabelLink> links) {
  while (joins_ != 0 && on_any_rank(move_to_parents(links))) simplify(links);
  ++joins_;
  std::vector<std::vector<std::uint32_t>> hooked; // by round
  for (simplify(links); on_any_rank(!links.empty()); simplify(links)) {
    hooked.push_back(hook(links));
    for (std::vector<std::uint32_t> moving = hooked.back(); on_any_rank(!moving.empty());) jump(moving);
    (void)move_to_parents(links);
  }
  for (; !hooked.empty(); hooked.pop_back()) jump(hooked.back());
}

// Each join leaves the vertices that it has hooked below a root, so a tree is no deeper than there were joins.
std::vector<GlobalId> LabelForest::roots_of(std::span<const GlobalId> vertices) {
  std::vector<GlobalId> roots = parents_of(vertices);
  for (bool has_changed = joins_ > 1; has_changed;) {
    const std::vector<GlobalId> below = roots;
    replace_by_parents(roots);
    has_changed = on_any_rank(roots != below);
  }
  return roots;
}

std::vector<GlobalId> LabelForest::parents_of(std::span<const GlobalId> vertices) {
  return part_.ask(vertices, [this](std::uint32_t v) { return parents_[v]; });
}

bool LabelForest::on_any_rank(bool here) {
  return part_.reduce(here ? 1 : 0, core::Reduce::max) != 0;
}

/// Asks once for a vertex that is named many times, as the root of a large tree is: its owner would get all questions.
void LabelForest::replace_by_parents(std::vector<GlobalId>& vertices) {
  std::vector<SortItem> sorted(vertices.size());
  for (std::size_t i = 0; i < sorted.size(); ++i) sorted[i] = {number(vertices[i]), i};
  if (!std::ranges::is_sorted(vertices)) WordSorter().sort(sorted);
  std::vector<GlobalId> distinct;
  for (const auto& [vertex, place] : sorted)
    if (distinct.empty() || number(distinct.back()) != vertex) distinct.push_back(GlobalId{vertex});
  const std::vector<GlobalId> parents = parents_of(distinct);
  std::size_t at = 0;
  for (const auto& [vertex, place] : sorted) {
    if (number(distinct[at]) != vertex) ++at;
    vertices[place] = parents[at];
  }
}

/// `links` are sorted. Returns the local vertices that have ceased to be roots.
std::vector<std::uint32_t> LabelForest::hook(const std::vector<LabelLink>& links) {
  std::vector<LabelLink> lowest;
  std::ranges::unique_copy(links, std::back_inserter(lowest), {}, &LabelLink::high);
  std::vector<std::uint32_t> hooked;
  part_.deliver(lowest, &LabelLink::high, [&](std::span<const LabelLink> arrived) {
    for_each_local(part_.graph(), arrived, std::mem_fn(&LabelLink::high), [&](const LabelLink& link, std::uint32_t v) {
      if (parents_[v] == link.high) hooked.push_back(v);
      parents_[v] = std::min(parents_[v], link.low);
    });
  });
  return hooked;
}

/// Points the vertices to their grandparents, and removes those that pointed to a root already.
void LabelForest::jump(std::vector<std::uint32_t>& vertices) {
  std::vector<GlobalId> above(vertices.size());
  for (std::size_t i = 0; i < above.size(); ++i) above[i] = parents_[vertices[i]];
  replace_by_parents(above);
  std::size_t moved = 0;
  for (std::size_t i = 0; i < above.size(); ++i) {
    if (std::exchange(parents_[vertices[i]], above[i]) != above[i]) vertices[moved++] = vertices[i];
  }
  vertices.resize(moved);
}

/// Returns whether an end has changed.
bool LabelForest::move_to_parents(std::vector<LabelLink>& links) {
  bool has_changed = false;
  std::vector<GlobalId> ends(links.size());
  for (const auto end : {&LabelLink::high, &LabelLink::low}) {
    for (std::size_t i = 0; i < links.size(); ++i) ends[i] = links[i].*end;
    replace_by_parents(ends);
    for (std::size_t i = 0; i < links.size(); ++i) has_changed |= std::exchange(links[i].*end, ends[i]) != ends[i];
  }
  return has_changed;
}

std::vector<GlobalId> smallest_linked(GraphPart& part, std::vector<LabelLink> links,
                                      std::span<const GlobalId> vertices) {
  constexpr std::size_t kFewLinks = 1 << 15; // each rank joins them all sooner than the ranks could do so together
  if (part.graph().spans_hosts && links.size() <= kFewLinks) simplify(links);
  if (!detail::exceeds(detail::Threshold::label_forest, part.reduce(links.size(), core::Reduce::sum), kFewLinks)) {
    std::vector<LabelLink> all;
    part.together([&] { all = core::all_gather_varying(*part.graph().comm, std::span<const LabelLink>(links)); });
    return smallest_linked_here(all, vertices, part.graph().largest_id);
  }
  LabelForest forest(part);
  forest.join(std::move(links));
  return forest.roots_of(vertices);
}

} // namespace pregel
