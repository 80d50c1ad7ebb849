// The inner loop of triangle counting, with what one thread needs for it.
#pragma once

#include <cstdint>
#include <vector>

#include "core/detail/threads/huge_vector.hpp"
#include "list_exchange.hpp"
#include "oriented_lists.hpp"

namespace pregel {

/// Finds the triangles of some lists and this rank's lists, and counts them at their corners.
class alignas(128) Intersector {
 public:
  /// `lists` must outlive this.
  explicit Intersector(const OrientedLists& lists)
      : lists_(lists), marks_(lists.places.size()), counts_(lists.places.size()) {}

  /// Counts the triangles of each list's vertex, a local vertex v that the list names, and a vertex that both lists
  /// name. Returns how many. With widths each corner counts the width of the side opposite to it. Local.
  std::uint64_t intersect(const ListBatch& batch);
  /// By slot.
  [[nodiscard]] std::span<const std::uint64_t> counts() const noexcept { return counts_; }

 private:
  std::uint64_t intersect_plain(std::uint32_t u, std::span<const std::uint32_t> list);
  std::uint64_t intersect_widths(std::uint32_t u, std::span<const std::uint32_t> list, const std::uint8_t* widths);

  const OrientedLists& lists_;
  core::HugeVector<std::uint8_t> marks_; // by slot: the width of the edge in the list at hand, 0: not in it
  core::HugeVector<std::uint64_t> counts_;
  std::vector<std::uint32_t> hits_;
};

} // namespace pregel
