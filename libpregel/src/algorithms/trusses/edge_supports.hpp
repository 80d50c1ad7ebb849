// A graph from which edges are removed, with the support of each edge that is left: the triangles that it is in.
//
// Every rank keeps, for each vertex, the list of its own vertices among that vertex's neighbours. So the triangles of
// an edge u v are found where their third vertices are: the ranks that have neighbours of its end with fewer are told
// the edge, and each intersects its lists of u and v. No list of neighbours travels. An edge belongs to the rank of its end with fewer neighbours; edges with the
// same other end, their hub, are treated together, so that the hub's long list is marked once.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <span>
#include <vector>

#include "core/threads/thread_team.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"

namespace pregel {

/// Edges are numbered from 0 on each rank.
class EdgeSupports {
 public:
  /// `graph` must have arcs both ways, for PUSH too, no loops and no repeats. Collective.
  EdgeSupports(const DistributedGraph& graph, core::ThreadTeam& team);

  /// Of this rank's edges, those that were removed included. Local.
  [[nodiscard]] std::uint32_t size() const noexcept { return static_cast<std::uint32_t>(edges_.size()); }
  /// From the hub to a vertex of this rank. Local.
  [[nodiscard]] Edge ends(std::uint32_t edge) const noexcept;
  /// The reverse; GraphError if this rank has no such edge. Local.
  [[nodiscard]] std::uint32_t find(Edge ends) const;
  /// After count(). Local.
  [[nodiscard]] std::uint32_t support(std::uint32_t edge) const noexcept { return edges_[edge].support; }

  // All of these are collective, and take ascending edges of this rank.
  /// Removes edges before supports are counted.
  void discard(std::span<const std::uint32_t> edges);
  /// Counts the supports of these edges.
  void count(std::span<const std::uint32_t> edges);
  /// Removes edges, and calls weakened(edge) for this rank's edges that have lost triangles.
  void remove(std::span<const std::uint32_t> edges, const std::function<void(std::uint32_t)>& weakened);

 private:
  static constexpr std::uint32_t kNone = std::numeric_limits<std::uint32_t>::max();
  struct OwnEdge {
    std::uint32_t hub, vertex; ///< slots
    std::uint32_t support = 0;
  };
  /// In the list of a slot.
  struct Entry {
    std::uint32_t vertex; ///< local
    std::uint32_t arc;    ///< position in arcs_from_slot; kNone once removed
  };
  struct List {
    std::uint32_t begin = 0, length = 0, removed = 0;
  };
  struct Address {
    int rank = 0;
    std::uint32_t edge = 0;
  };
  /// An edge of any rank, by slots here; an end without one has the empty list behind the last slot.
  struct Announced {
    std::uint32_t hub, vertex;
    Address address;
  };

  struct Count {
    Address address;
    std::uint32_t triangles;
  };

  /// What a thread needs for intersect().
  struct alignas(128) Scratch {
    std::vector<std::uint32_t> marks;  ///< by local vertex: its arc from the hub at hand, or kNone
    std::vector<Entry> common;         ///< of the edge at hand
    std::vector<std::uint32_t> losing; ///< arcs whose `lost_` this thread has raised from 0
  };

  [[nodiscard]] std::uint32_t slot_or_spare(GlobalId id) const noexcept;
  [[nodiscard]] std::span<Entry> list(std::uint32_t slot) noexcept;
  [[nodiscard]] std::span<const Entry> marked_in(std::uint32_t slot, Scratch& scratch);
  [[nodiscard]] std::span<const Entry> search_and_mark(const Announced& edge, Scratch& scratch);
  template <class Visit>
  void for_entries(const Announced& edge, Visit&& visit);
  void remove_on_all_threads(std::span<const Announced> edges);
  void erase(const Announced& edge);
  void announce(std::span<const std::uint32_t> edges,
                const std::function<void(std::span<const Announced>)>& take) const;
  /// Brings each count to its edge, where take(edge, triangles) gets it. Collective.
  void report(const std::vector<Count>& counts, const std::function<void(std::uint32_t, std::uint32_t)>& take) const;
  template <class Visit>
  void intersect(std::span<const Announced> edges, Scratch& scratch, Visit&& visit);

  const DistributedGraph& graph_;
  core::ThreadTeam& team_;
  std::vector<OwnEdge> edges_;       // ascending by hub and vertex
  std::vector<List> lists_;          // by slot
  std::vector<Entry> entries_;       // each list ascending by vertex
  std::vector<Address> addresses_;   // by arc: its edge
  std::vector<std::uint32_t> lost_;  // by arc: triangles that the edge's rank does not know to be lost
  std::vector<std::uint32_t> turns_; // by arc, with threads: where its edge stands among those that leave, or kNone
  std::vector<Scratch> scratch_;     // by thread
};

} // namespace pregel
