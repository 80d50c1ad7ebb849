// Union-find over the vertices of all ranks, by hooking and pointer jumping (Shiloach, Vishkin, "An O(log n) parallel
// connectivity algorithm", Journal of Algorithms, 1982).
#pragma once

#include <compare>
#include <span>
#include <vector>

#include "pregel/part/graph_part.hpp"

namespace pregel {

/// Two vertices that are in one component.
struct LabelLink {
  GlobalId high, low; ///< in either order
  friend auto operator<=>(const LabelLink&, const LabelLink&) = default;
};

/// For each of `vertices`, the smallest id that the links of all ranks connect it to. Takes O(log^2 n) exchanges at
/// worst. Collective.
[[nodiscard]] std::vector<GlobalId> smallest_linked(GraphPart& part, std::vector<LabelLink> links,
                                                    std::span<const GlobalId> vertices);

} // namespace pregel
