// The simple undirected graph behind a DistributedGraph - without loops, repeats and directions - with every edge
// pointing from its end of lower degree to the one of higher degree, and between equal degrees to the smaller id. Each
// triangle then has exactly one corner from which both of its edges lead away, and no list is longer than sqrt(2 E),
// however large the hubs (Chiba, Nishizeki, "Arboricity and subgraph listing algorithms", SIAM J. Comput. 14, 1985).
#pragma once

#include <cstdint>
#include <span>

#include "core/detail/threads/huge_vector.hpp"
#include "core/threads/thread_team.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"

namespace pregel {

/// Neighbours of each local vertex, loops and repeats left out, in a vector by slot; those of mirrors are not set.
/// `graph` must have all neighbours of a vertex among its arcs: both ways, or undirected. Local.
[[nodiscard]] core::UntouchedVector<std::uint32_t> count_neighbours(const DistributedGraph& graph,
                                                                    core::ThreadTeam& team);

struct OrientedLists {
  static constexpr std::size_t kPadding = 4; ///< entries behind the last list, which may be read
  struct Place {
    std::uint64_t first : 40, length : 24;
  };
  /// By slot, and one more that stands for all vertices without one. Only local vertices have entries.
  core::UntouchedVector<Place> places;
  core::UntouchedVector<std::uint32_t> entries; ///< slots
  bool with_widths = false;                     ///< asked for
  core::UntouchedVector<std::uint8_t> widths;   ///< one an entry: edges between the two, 1 or 2

  [[nodiscard]] std::uint32_t spare_slot() const noexcept { return static_cast<std::uint32_t>(places.size() - 1); }
  [[nodiscard]] std::span<const std::uint32_t> list(std::uint32_t slot) const noexcept {
    return {entries.data() + places[slot].first, static_cast<std::size_t>(places[slot].length)};
  }
  /// Only with widths.
  [[nodiscard]] const std::uint8_t* widths_of(std::uint32_t slot) const noexcept {
    return widths.data() + places[slot].first;
  }
};

/// `degrees` by slot, mirrors included. `widths`: count the directions of each edge; needs GraphNeeds::directions.
/// Local.
[[nodiscard]] OrientedLists orient(const DistributedGraph& graph, std::span<const std::uint32_t> degrees, bool widths,
                                   core::ThreadTeam& team);

} // namespace pregel
