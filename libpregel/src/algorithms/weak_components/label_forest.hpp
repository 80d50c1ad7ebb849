// Joins the components of the ranks' parts into those of the graph (set_forest.hpp). Both functions take O(log^2 n) exchanges
// at worst, and are collective.
#pragma once

#include <compare>
#include <span>
#include <vector>

#include "algorithms/slot_sets.hpp"
#include "core/detail/function_ref.hpp"
#include "pregel/part/graph_part.hpp"

namespace pregel {

/// `labels` is by slot, and has the smallest id of each set at its root; `sets` are compressed. Lowers these labels to the
/// smallest of the sets that are connected through mirrors. `is_mutual(mirror)`: its owner has made the same join, so one of
/// the two ranks can leave it out. Works in as many batches as the memory limit requires.
void join_sets_of_all_ranks(GraphPart& part, const SlotSets& sets, std::span<GlobalId> labels,
                            core::FunctionRef<bool(std::size_t)> is_mutual);

/// Two vertices that are in one component.
struct LabelLink {
  GlobalId high, low; ///< in either order
  friend auto operator<=>(const LabelLink&, const LabelLink&) = default;
};

/// For each of `vertices`, the smallest id that the links of all ranks connect it to.
[[nodiscard]] std::vector<GlobalId> smallest_linked(GraphPart& part, std::vector<LabelLink> links,
                                                    std::span<const GlobalId> vertices);

} // namespace pregel
