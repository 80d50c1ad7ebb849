// The part of PUSH (push.hpp) that does not depend on the program: which thread walks which arcs, and the walk.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/threads/thread_team.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"
#include "pregel/detail/graph/vertex_set.hpp"

namespace pregel::detail {

/// Arcs of several senders, one after the other. A loop over it has no branch that depends on the length of a row.
struct ArcBatch {
  static constexpr std::size_t kSize = 256; ///< arcs at most
  static constexpr std::size_t kGroup = 8;  ///< arcs that are copied at once, also beyond the end of their row

  std::size_t count = 0;                             ///< of arcs
  std::array<std::uint32_t, kSize + kGroup> senders, ///< slots
      targets;                                       ///< local vertices
  std::array<double, kSize + kGroup> weights;        ///< if they were asked for
};

/// Arcs of DistributedGraph::arcs_from_slot that are still to be walked.
struct ArcPiece {
  std::span<const std::uint32_t> senders; ///< their rows
  std::uint64_t skipped = 0;              ///< arcs of the first row that are not in the piece
  std::uint64_t limit = 0;                ///< the piece has at most so many arcs

  /// Moves the first arcs to `batch`; false if there are none. Local.
  bool take(const Rows<LocalId>& arcs, bool with_weights, ArcBatch& batch);
};

/// The thread that receives for each vertex. Blocks of vertices are hashed, so that all threads share any frontier.
struct ReceivingThread {
  unsigned block_bits = 0;   ///< at least 6: a word of a bitmap has one writer
  std::uint32_t threads = 1; ///< that take part

  /// Of a local vertex.
  [[nodiscard]] std::size_t operator()(std::uint32_t v) const noexcept {
    return std::uint64_t{(v >> block_bits) * 0x9e3779b9U} * threads >> 32;
  }
};

/// The division of one superstep's arcs among threads and rounds. All members are local.
class PushPlan {
 public:
  /// For the slots in `published`, or for all if it is null; in ascending order of id if `by_id`. `work` estimates the
  /// arcs and vertices to visit.
  void make(const DistributedGraph& graph, const VertexSet* published, bool by_id, std::size_t work,
            const core::ThreadTeam& team);

  /// The first threads of the team take part.
  [[nodiscard]] ReceivingThread receivers() const noexcept { return receivers_; }
  /// Rounds bound the memory of the messages between threads.
  [[nodiscard]] std::size_t rounds() const noexcept { return pieces_.size() / receivers_.threads; }
  /// Pieces follow each other by round, then by thread.
  [[nodiscard]] ArcPiece piece(std::size_t round, std::size_t thread) const noexcept {
    return pieces_[round * receivers_.threads + thread];
  }
  /// Sorts `vertices`, which are all those of `thread` in `touched`, if they are so many that this saves cache misses.
  void order_if_many(const VertexSet& touched, std::size_t thread, std::span<std::uint32_t> vertices) const;

 private:
  std::vector<std::uint32_t> senders_;
  std::vector<ArcPiece> pieces_;
  ReceivingThread receivers_;
};

} // namespace pregel::detail
