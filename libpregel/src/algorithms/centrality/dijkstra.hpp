// Weighted distances from several sources, each by Dijkstra's method on a rank's own part. A rank settles what lies within
// a window above the smallest open distance of all ranks. If a shorter path arrives later, the vertex is settled again, so
// the distances do not depend on the partition.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "bucket_queue.hpp"
#include "source_passes.hpp"

namespace pregel {

class DijkstraLanes {
 public:
  /// One rank's part of a search.
  struct alignas(64) Search {
    core::HugeVector<double> distances; ///< by slot; kEndless where it has not been
    std::vector<std::uint32_t> reached; ///< the other slots
    BucketQueue open;
    std::uint64_t work = 0;
  };

  /// `arcs` must outlive this. InputError for weights whose sums could overflow. Collective.
  DijkstraLanes(GraphPart& part, const SearchArcs& arcs, std::uint64_t sources);

  /// Searches from each source in a lane of its own. Returns the arcs that this rank has looked at. Collective.
  std::uint64_t run(GraphPart& part, std::span<const GlobalId> sources);

  [[nodiscard]] std::size_t size() const { return searches_.size(); }
  [[nodiscard]] const Search& operator[](std::size_t lane) const { return searches_[lane]; }

 private:
  double advance(std::size_t lane, double bound);

  const SearchArcs& arcs_;
  std::vector<Search> searches_;
  Mailbox<double> mail_;
  double window_ = kEndless, bucket_width_ = 1;
};

} // namespace pregel
