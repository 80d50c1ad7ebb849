// The vertex cut: the arcs into a hub lie in pieces on several ranks. Each rank folds its pieces, and the partial
// results travel to the hub's owner (engine/hubs.hpp). (Gonzalez et al., "PowerGraph", OSDI 2012, section 5; cutting hubs
// only: Chen et al., "PowerLyra", EuroSys 2015, section 4.1.)
//
// The row of a hub beyond Distribution::hub_threshold is empty. Between hosts, HubSplit::by_sender also moves some of the
// arcs of other vertices, where one partial result replaces several mirrors (src/io/builder/boundary_cover.hpp).
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "pregel/detail/graph/input/types.hpp"
#include "pregel/detail/graph/rows.hpp"

namespace pregel {

/// Where a program allows the arcs into a hub to lie; later ones allow more. All but `whole` need a combiner, and a
/// trivially copyable type of what it combines.
enum class HubSplit {
  whole,    ///< with its owner
  by_block, ///< a piece is a block of the fold (block_starts()); blocks are dealt to all ranks in turn
  by_sender ///< with the owners of their senders, which spares mirrors; for combine_in_any_order
};

/// The fold of a vertex with more arcs in than this is defined in blocks.
inline constexpr std::size_t kBlockArcs = 4096;

/// Where the blocks of a row begin, and last where it ends. Block k begins with the sender of arc k * kBlockArcs: the
/// repeated arcs of one sender are in one block. Local.
template <class Sender>
[[nodiscard]] std::vector<std::size_t> block_starts(std::span<const Sender> row) {
  std::vector<std::size_t> starts{0};
  for (std::size_t a = kBlockArcs; a < row.size(); a += kBlockArcs) {
    if (row[a] == row[starts.back()]) continue;
    starts.push_back(a);
    while (row[starts.back() - 1] == row[a]) --starts.back();
  }
  starts.push_back(row.size());
  return starts;
}

/// What a rank knows of the cut.
struct VertexCut {
  /// Names a piece.
  struct Piece {
    GlobalId hub{};           ///< to which its arcs lead
    std::uint64_t number = 0; ///< its place in the hub's fold, from 0

    friend bool operator==(const Piece&, const Piece&) = default; ///< both members are equal
  };

  HubSplit split = HubSplit::whole; ///< `whole` if no vertex is cut; equal on every rank
  std::uint64_t hub_count = 0;      ///< vertices that are cut; equal on every rank
  Rows<Slot> arcs;                  ///< a row for each of `held`: its senders, ascending by id
  std::vector<Piece> held;          ///< the pieces on this rank, in order of their hubs' owners
  std::vector<Piece> awaited;       ///< the pieces of this rank's hubs, in the order in which their results arrive
  std::uint64_t sending_ranks = 0;  ///< ranks that send to a hub through pieces only, summed over this rank's hubs
  std::vector<std::size_t> held_offsets{};    ///< where the pieces of each owner begin in `held`; one more at the end
  std::vector<std::size_t> awaited_offsets{}; ///< likewise those of each holder in `awaited`

  /// Whether any vertex of the graph is cut. Local.
  [[nodiscard]] bool any() const noexcept { return split != HubSplit::whole; }
};

} // namespace pregel
