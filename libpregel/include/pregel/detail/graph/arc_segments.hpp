// The arcs of a rank in segments: for supersteps in which most vertices send and whose messages outgrow the cache.
//
// Rows (DistributedGraph::in_arcs) read the message array in random order, once an arc; when it is larger than the
// cache, that is what a superstep waits for. Here the matrix of arcs is blocked in two dimensions:
//
//   segment   the arcs to a range of local vertices, so few that their running values stay in the second-level cache
//   tile      a segment's arcs from the next 32768 of ITS senders in ascending order of id; their messages are copied
//             into a window, which stays in that cache too, and an arc is a place in the window: 16 bits
//   run       a tile's arcs to one vertex; runs of equal length follow each other, so their ends are predicted
//
// A message is read once a segment, and all else is streamed. Each vertex still meets its senders in ascending order
// of their ids, so every combiner gives the bits that it gives over rows. Local vertices are numbered hubs first, so
// the first segments have most arcs, and many for each sender: a rank's 64 million arcs of a Kronecker graph of scale
// 22 read 9 million messages. (Windows are from Zhang, Kiriansky, Mendis, Amarasinghe, Zaharia, "Making caches work for
// graph analytics", IEEE Big Data 2017; one message for each sender and range of targets from Lakhotia, Kannan,
// Prasanna, "Accelerating PageRank using partition-centric processing", USENIX ATC 2018.)
//
// A combiner that needs no order gets its senders hubs first instead: they are then copied from ascending addresses, and
// those that most arcs name lie together in the first-level cache (scale 22, Intel Skylake: 0.82 of the time by id).
//
// What decided, for a sum over those arcs on each of two cores of a busy AMD Zen 1: tiles of runs 165 ms; the same with
// four or eight runs side by side 220 ms; segments sorted by sender, as the partition-centric method has them, 222 ms.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "pregel/detail/graph/input/types.hpp"
#include "pregel/detail/graph/rows.hpp"

namespace pregel {

/// See above. Empty for a graph that was built without. All members are local.
struct ArcSegments {
  /// The place of an arc's sender among those of its tile.
  using Arc = std::uint16_t;
  /// Arcs that follow each other and lead to one vertex.
  struct Run {
    std::uint16_t target; ///< its place in the segment
    std::uint16_t length; ///< at least 1; more arcs than this can count are several runs

    friend bool operator==(Run, Run) = default; ///< both members are equal
  };

  /// Most targets of a segment, and most senders of a tile: 256 KiB of values of 8 bytes.
  static constexpr std::uint32_t kTileSide = std::uint32_t{1} << 15;
  /// Up to so many slots rows are as fast: messages of 8 bytes take 1 MiB.
  static constexpr std::uint32_t kFewSlots = std::uint32_t{1} << 17;

  std::vector<std::uint32_t> bounds;     ///< segment s leads to local vertices bounds[s] .. bounds[s+1]-1
  std::vector<std::uint64_t> first_tile; ///< of each segment; one more at the end
  Rows<Slot> senders;                    ///< per tile: the slots that its arcs come from, in order
  Rows<Run> runs;                        ///< per tile: long ones first
  Rows<Arc> arcs;                        ///< per tile: in the order of its runs
  bool forced = false;                   ///< ArcLayout::segments: also for programs that would skip most arcs of rows
  bool any_order = false;                ///< senders are not in order of id: for combiners that need no order

  /// False for a graph that was built without.
  [[nodiscard]] bool built() const noexcept { return arcs.built(); }
  /// Number of segments, if built().
  [[nodiscard]] std::size_t count() const noexcept { return bounds.size() - 1; }
  /// The segment that leads to local vertex `v`, if built(); count() for the end of the last.
  [[nodiscard]] std::size_t segment_of(std::uint32_t v) const noexcept {
    return static_cast<std::size_t>(std::upper_bound(bounds.begin(), bounds.end(), v) - bounds.begin()) - 1;
  }
  /// Bytes held by the rows.
  [[nodiscard]] std::uint64_t bytes() const noexcept { return senders.bytes() + runs.bytes() + arcs.bytes(); }
};

} // namespace pregel
