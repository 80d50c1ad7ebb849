#include "short_rows.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstring>
#include <vector>

namespace pregel {
namespace {

/// Four slots, which the compiler compares at once.
using Quad [[gnu::vector_size(16)]] = std::uint32_t;
constexpr std::uint32_t kQuad = 4, kNoCorner = ~0U;

class RowComparer {
 public:
  RowComparer(const DistributedGraph& graph, std::span<std::uint64_t> of_vertices, std::span<std::uint64_t> of_mirrors)
      : arcs_(graph.in_arcs), local_count_(graph.local_count), of_vertices_(of_vertices), of_mirrors_(of_mirrors) {}

  /// The triangles whose largest local corner is one of begin .. end-1, and which have a second local corner. Threads may
  /// count at the same time.
  std::uint64_t count(std::uint32_t begin, std::uint32_t end) const {
    constexpr std::size_t kBatch = 128;
    std::array<LocalEdge, kBatch + 1> edges;
    std::size_t waiting = 0;
    std::uint64_t found = 0;
    for (std::uint32_t v = begin; v < end; ++v) {
      const auto add_edge_if = [&](std::uint32_t u, bool may_close) {
        edges[waiting] = {v, u};
        waiting += may_close ? 1U : 0U;
        if (waiting == kBatch) found += close_all(std::span(edges).first(std::exchange(waiting, 0)));
      };
      // The edge to the smallest neighbour can only be closed by a mirror.
      std::uint32_t before = kNoCorner, smallest = v, largest = 0;
      for (const Slot slot : arcs_.row(v)) {
        const std::uint32_t u = std::exchange(before, index(slot)) == index(slot) ? v : index(slot);
        add_edge_if(std::max(u, smallest), std::max(u, smallest) < v);
        smallest = std::min(smallest, u);
        largest = std::max(largest, u);
      }
      add_edge_if(smallest, (smallest < v) & (largest >= local_count_));
    }
    return found + close_all(std::span(edges).first(waiting));
  }

  void add(std::uint32_t slot) const {
    std::uint64_t& count = slot < local_count_ ? of_vertices_[slot] : of_mirrors_[slot - local_count_];
    std::atomic_ref(count).fetch_add(1, std::memory_order_relaxed);
  }

 private:
  struct LocalEdge {
    std::uint32_t larger, smaller;
  };

  /// The entries from `a` on; those from `end` on are kNoCorner.
  [[nodiscard]] Quad quad_at(std::uint64_t a, std::uint64_t end) const {
    Quad quad{};
    const auto length = static_cast<std::uint32_t>(std::min<std::uint64_t>(end - a, kQuad));
    if (a + kQuad <= arcs_.entries.size()) [[likely]]
      std::memcpy(&quad, &arcs_.entries[a], sizeof(quad));
    else
      for (std::uint32_t k = 0; k < length; ++k) quad[k] = index(arcs_.entries[a + k]);
    static constexpr std::array<std::uint32_t, 2 * kQuad> kBeyond{0,         0,         0,         0,
                                                                  kNoCorner, kNoCorner, kNoCorner, kNoCorner};
    Quad beyond;
    std::memcpy(&beyond, &kBeyond[kQuad - length], sizeof(beyond));
    return quad | beyond;
  }

  [[gnu::noinline]] std::uint64_t close_all(std::span<const LocalEdge> edges) const {
    for (const LocalEdge edge : edges) arcs_.prefetch_start(edge.smaller);
    for (const LocalEdge edge : edges) __builtin_prefetch(arcs_.entries.data() + arcs_.start(edge.smaller));
    std::uint64_t found = 0;
    for (const LocalEdge edge : edges) found += close(edge);
    return found;
  }

  /// The third corner is a smaller vertex than both, or a mirror.
  [[gnu::always_inline]] std::uint64_t close(LocalEdge edge) const {
    const auto [v, u] = edge;
    const std::uint64_t first = arcs_.start(v), end = arcs_.start(v + 1), other_first = arcs_.start(u),
                        other_end = arcs_.start(u + 1);
    std::uint64_t found = 0;
    for (std::uint64_t a = first; a < end; a += kQuad) {
      const Quad corners = quad_at(a, end);
      Quad common{};
      for (std::uint64_t b = other_first; b < other_end; b += kQuad) {
        const Quad q = quad_at(b, other_end);
        common |= Quad((corners == q) | (corners == Quad{q[1], q[2], q[3], q[0]}) |
                       (corners == Quad{q[2], q[3], q[0], q[1]}) | (corners == Quad{q[3], q[0], q[1], q[2]}));
      }
      common &= Quad(corners != kNoCorner);
      std::array<std::uint64_t, 2> halves;
      std::memcpy(halves.data(), &common, sizeof(halves));
      if ((halves[0] | halves[1]) == 0) continue;
      for (std::uint32_t k = 0; k < kQuad; ++k) {
        const std::uint32_t w = corners[k];
        if (common[k] == 0 || (w >= u && w < local_count_)) continue;
        if (a + k != first && index(arcs_.entries[a + k - 1]) == w) continue; // a repeated edge
        for (const std::uint32_t corner : {v, u, w}) add(corner);
        ++found;
      }
    }
    return found;
  }

  const Rows<Slot>& arcs_;
  std::uint32_t local_count_;
  std::span<std::uint64_t> of_vertices_, of_mirrors_;
};

/// Two edges from a local vertex to two later ranks.
struct Wedge {
  std::uint32_t v, x, y;
};

/// The wedges of one round, from vertex `v` on; advances `v`. Their number is bounded, which bounds the memory.
std::vector<Wedge> next_wedges(const DistributedGraph& graph, std::uint32_t& v) {
  const std::size_t enough = std::max<std::size_t>(1 << 15, graph.local_count / 4);
  const std::size_t first_later =
      graph.local_count + graph.plan.receive_offsets[static_cast<std::size_t>(graph.comm->rank()) + 1];
  std::vector<Wedge> wedges;
  std::vector<std::uint32_t> later;
  for (; v < graph.local_count && wedges.size() < enough; ++v) {
    later.clear();
    for (const Slot slot : graph.in_arcs.row(v))
      if (index(slot) >= first_later && (later.empty() || later.back() != index(slot))) later.push_back(index(slot));
    for (std::size_t i = 0; i < later.size(); ++i) {
      for (std::size_t j = 0; j < i; ++j)
        if (graph.owner_of(Slot{later[i]}) != graph.owner_of(Slot{later[j]})) wedges.push_back({v, later[i], later[j]});
    }
  }
  return wedges;
}

std::uint64_t count_on_three_ranks(GraphPart& part, const RowComparer& counts) {
  const DistributedGraph& graph = part.graph();
  const auto are_neighbours = [&](const Edge& question, std::uint32_t x) {
    const auto is_target = [&](Slot slot) { return graph.id_at(index(slot)) == question.target; };
    return static_cast<std::uint8_t>(std::ranges::any_of(graph.in_arcs.row(x), is_target));
  };
  std::uint64_t found = 0;
  std::uint32_t next = 0;
  for (bool is_done = false; !is_done;) {
    const std::vector<Wedge> wedges = next_wedges(graph, next);
    is_done = part.reduce(graph.local_count - next, core::Reduce::max) == 0;
    std::vector<Edge> questions(wedges.size());
    std::ranges::transform(wedges, questions.begin(), [&](Wedge wedge) {
      return Edge{graph.id_at(wedge.x), graph.id_at(wedge.y)};
    });
    const std::vector<std::uint8_t> closed =
        part.ask(std::span<const Edge>(questions), std::mem_fn(&Edge::source), are_neighbours);
    for (std::size_t i = 0; i < wedges.size(); ++i) {
      if (closed[i] == 0) continue;
      for (const std::uint32_t corner : {wedges[i].v, wedges[i].x, wedges[i].y}) counts.add(corner);
      ++found;
    }
  }
  return found;
}

} // namespace

bool has_short_rows(GraphPart& part) {
  constexpr std::uint64_t kMeanLength = 5, kMeanSquare = 30, kLongest = 256;
  const DistributedGraph& graph = part.graph();
  if (graph.arc_count > kMeanLength * graph.vertex_count) return false;
  std::uint64_t squares = 0, longest = 0;
  for (std::size_t v = 0; v < graph.local_count; ++v) {
    const std::uint64_t length = graph.in_arcs.length(v);
    squares += length * length;
    longest = std::max(longest, length);
  }
  return part.reduce(longest, core::Reduce::max) <= kLongest &&
         part.reduce(squares, core::Reduce::sum) <= kMeanSquare * graph.vertex_count;
}

std::uint64_t count_in_short_rows(GraphPart& part, std::span<std::uint64_t> of_vertices,
                                  std::span<std::uint64_t> of_mirrors) {
  constexpr std::size_t kBlock = 2048;
  const RowComparer comparer(part.graph(), of_vertices, of_mirrors);
  std::atomic<std::uint64_t> found{0};
  part.for_blocks(part.graph().local_count, kBlock, [&](int, std::size_t begin, std::size_t end) {
    found += comparer.count(static_cast<std::uint32_t>(begin), static_cast<std::uint32_t>(end));
  });
  return found + (part.graph().comm->size() > 2 ? count_on_three_ranks(part, comparer) : 0);
}

} // namespace pregel
