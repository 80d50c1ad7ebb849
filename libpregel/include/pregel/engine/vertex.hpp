// A vertex as its program sees it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>

#include "pregel/engine/detail/waiting_vertices.hpp"
#include "pregel/engine/program.hpp"
#include "pregel/graph/distributed_graph.hpp"
#include "pregel/input/types.hpp"

namespace pregel {

template <class P>
struct RankRun;
template <class P>
struct WorkerState;

/// An out-edge of a vertex.
struct OutEdgeView {
  GlobalId target{};   ///< the neighbour
  double weight = 1.0; ///< 1 in an unweighted graph
};

/// The out-edges of a vertex, for a range-based for loop.
class OutEdgeRange {
 public:
  /// Reads the edges in place.
  class Iterator {
   public:
    /// At entry `edge` of `rows`, which must outlive it.
    Iterator(const Rows<GlobalId>& rows, std::uint64_t edge) : rows_(&rows), edge_(edge) {}
    /// The edge, by value.
    [[nodiscard]] OutEdgeView operator*() const { return {rows_->entries[edge_], rows_->weights[edge_]}; }
    /// Goes to the next edge.
    Iterator& operator++() {
      ++edge_;
      return *this;
    }
    /// For iterators over the same rows.
    friend bool operator==(const Iterator& a, const Iterator& b) noexcept { return a.edge_ == b.edge_; }

   private:
    const Rows<GlobalId>* rows_;
    std::uint64_t edge_;
  };

  /// `rows` are DistributedGraph::out_edges.
  OutEdgeRange(const Rows<GlobalId>& rows, LocalId vertex) : rows_(rows), vertex_(index(vertex)) {}
  /// The edge with the smallest target.
  [[nodiscard]] Iterator begin() const { return {rows_, rows_.offsets[vertex_]}; }
  /// Behind the last edge.
  [[nodiscard]] Iterator end() const { return {rows_, rows_.offsets[vertex_ + 1]}; }
  /// Number of out-edges.
  [[nodiscard]] std::uint64_t size() const { return rows_.length(vertex_); }
  /// The i-th edge, ascending by target; i < size().
  [[nodiscard]] OutEdgeView operator[](std::uint64_t i) const { return *Iterator(rows_, rows_.offsets[vertex_] + i); }
  /// Whether an edge leads to `target`.
  [[nodiscard]] bool contains(GlobalId target) const {
    const GlobalId* const first = rows_.entries.data() + rows_.offsets[vertex_];
    return std::binary_search(first, first + size(), target);
  }

 private:
  const Rows<GlobalId>& rows_;
  std::size_t vertex_;
};

/// A handle for the duration of one compute() call. All members are local and cheap.
template <class P>
class Vertex {
 public:
  using Value = typename P::Value;     ///< what the vertex keeps
  using Message = typename P::Message; ///< what it sends
  using Received = ReceivedOf<P>;      ///< what it receives

  /// Made by the engine for each call.
  Vertex(RankRun<P>& run, WorkerState<P>& worker, LocalId local) : run_(run), worker_(worker), local_(local) {}

  /// The id in the user's file; with names, the name's number.
  [[nodiscard]] GlobalId id() const noexcept;
  /// Number of arcs along which send_to_neighbors() sends.
  [[nodiscard]] std::uint32_t degree() const noexcept;
  /// What the vertex keeps between supersteps.
  [[nodiscard]] Value& value() noexcept;
  /// The same, read only.
  [[nodiscard]] const Value& value() const noexcept;
  /// Ascending by target; needs GraphNeeds::out_edges.
  [[nodiscard]] OutEdgeRange edges() const;

  /// Sends `message` along every arc. A second call in the same superstep is combined with the first, or refused
  /// without a combiner.
  void send_to_neighbors(const Message& message);
  /// Sends to any vertex of the graph. What happens if there is none is RunOptions::unknown_target.
  void send(GlobalId target, const Received& message);
  /// Not to be computed again until a message arrives.
  void vote_to_halt() noexcept { halted_ = true; }
  /// Whether vote_to_halt() was called in this compute().
  [[nodiscard]] bool halted() const noexcept { return halted_; }

  // For programs with `waits_in_buckets`. The vertex halts, and computes when the wait ends or a message arrives, which
  // cancels the wait. Of several calls the last one counts. Numbers above 2^62 count as that.
  /// Waits until the bucket opens. The lowest bucket that any vertex waits for opens when no vertex is active and no
  /// message is in transit.
  void wait_for_bucket(std::uint64_t bucket) noexcept { wait(bucket, 1); }
  /// Waits for that superstep, or for the next if it has begun already. The run does not end before.
  void wait_for_superstep(std::uint64_t superstep) noexcept { wait(superstep, 2); }
  /// For the engine.
  [[nodiscard]] detail::Awaited awaited() const noexcept { return awaited_; }

 private:
  void wait(std::uint64_t number, detail::Awaited kind) noexcept {
    static_assert(Waits<P>, "a program whose vertices wait declares `static constexpr bool waits_in_buckets = true`");
    halted_ = true;
    awaited_ = 2 * std::min(number, detail::kLastAwaited) + kind;
  }

  RankRun<P>& run_;
  WorkerState<P>& worker_;
  LocalId local_;
  bool halted_ = false;
  detail::Awaited awaited_ = 0;
};

} // namespace pregel
