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

/// The same for links that come in several batches, so that no rank holds all of its own. Members are collective.
class LabelForest {
 public:
  /// Local.
  explicit LabelForest(GraphPart& part);

  void join(std::vector<LabelLink> links);
  /// The smallest vertex that is linked to each.
  [[nodiscard]] std::vector<GlobalId> roots_of(std::span<const GlobalId> vertices);

 private:
  [[nodiscard]] std::vector<GlobalId> parents_of(std::span<const GlobalId> vertices);
  [[nodiscard]] bool on_any_rank(bool here);
  void replace_by_parents(std::vector<GlobalId>& vertices);
  std::vector<std::uint32_t> hook(const std::vector<LabelLink>& links);
  void jump(std::vector<std::uint32_t>& vertices);
  bool move_to_parents(std::vector<LabelLink>& links);

  GraphPart& part_;
  std::vector<GlobalId> parents_; // by local vertex
  std::size_t joins_ = 0;
};

} // namespace pregel
