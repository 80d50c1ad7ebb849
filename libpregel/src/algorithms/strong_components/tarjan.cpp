// Tarjan's algorithm ("Depth-first search and linear graph algorithms", SIAM J. Computing, 1972) on a piece of the
// graph. A component of the piece is one of the whole graph unless it is both reached from outside and reaches outside.
// The search begins at the vertices with an arc from outside, so it meets all that are reached from there first.
#include <algorithm>
#include <atomic>
#include <cstdint>
#include <limits>
#include <vector>

#include "pregel/detail/graph/thresholds.hpp"
#include "remainder.hpp"

namespace pregel {
namespace {

/// The live vertices, numbered as they are listed.
class LiveGraph {
 public:
  explicit LiveGraph(Remainder& remainder)
      : remainder_(remainder),
        graph_(remainder.graph),
        numbers_(graph_.slot_count()),
        nodes_(remainder.live.size()),
        targets_(graph_.in_arcs.entries.size() + 1) {
    const std::uint8_t* const states = remainder.states.data();
    remainder.part.for_blocks(graph_.slot_count(), 32 * Remainder::kBlock,
                              [&](int, std::size_t begin, std::size_t end) {
                                for (std::size_t slot = begin; slot < end; ++slot)
                                  numbers_[slot] = states[slot] == 0 ? kDecided : kRemote;
                              });
    remainder.part.for_blocks(size(), 32 * Remainder::kBlock, [&](int, std::size_t begin, std::size_t end) {
      for (std::size_t i = begin; i < end; ++i) numbers_[remainder.live[i]] = static_cast<std::uint32_t>(i);
    });
  }

  [[nodiscard]] std::size_t size() const noexcept { return nodes_.size(); }

  /// The share of a sample of the arcs that leave one of `pieces` equal pieces.
  [[nodiscard]] double cut(std::size_t pieces) const {
    constexpr std::size_t kSamples = 512;
    const std::size_t each = size() / pieces + 1;
    double inside = 0, across = 0;
    for (std::size_t i = 0; i < size(); i += size() / kSamples + 1) {
      const std::span<const Slot> row = graph_.in_arcs.row(remainder_.live[i]);
      const std::uint32_t other = row.empty() ? kDecided : numbers_[index(row[i % row.size()])];
      if (other != kDecided) ++(other != kRemote && other / each == i / each ? inside : across);
    }
    return across / (inside + across + 1);
  }

  /// Lists the arcs that leave the vertices begin .. end-1, for a search of the piece first .. last-1.
  std::uint64_t list_arcs(std::size_t begin, std::size_t end, std::size_t first, std::size_t last) {
    constexpr std::size_t kAhead = 8;
    const Rows<Slot>& arcs = graph_.in_arcs;
    const ArcMarks marks(arcs.weights);
    const std::uint32_t* const live = remainder_.live.data();
    std::uint64_t next = arcs.offsets[live[begin]], seen = 0;
    for (std::size_t i = begin; i < end; ++i) {
      if (const auto ahead = arcs.row(live[std::min(i + kAhead, end - 1)]); ahead.size() > 1) {
        for (const Slot slot : {ahead.front(), ahead[ahead.size() / 2], ahead.back()})
          __builtin_prefetch(&numbers_[index(slot)]);
      }
      const std::uint64_t start = next;
      unsigned outside = 0;
      seen += arcs.length(live[i]);
      for (std::uint64_t a = arcs.offsets[live[i]], stop = arcs.offsets[live[i] + std::size_t{1}]; a < stop; ++a) {
        const std::uint32_t other = targets_[next] = numbers_[index(arcs.entries[a])];
        const unsigned inside = other - first < last - first ? 1 : 0, mark = marks[a];
        next += inside & mark / ArcMarks::kOut;
        outside |= mark & -((other != kDecided ? 1U : 0U) - inside);
      }
      nodes_[i] = {start, outside, static_cast<std::uint32_t>(next - start), kUnseen};
    }
    return seen;
  }

  /// Decides what it can of the vertices first .. last-1.
  void search(std::size_t first, std::size_t last) {
    Search search{*this, core::UntouchedVector<Frame>(last - first),
                  core::UntouchedVector<std::uint32_t>(last - first)};
    for (const bool from_outside : {true, false}) {
      for (std::size_t i = first; i < last; ++i) {
        if (nodes_[i].order == kUnseen && (!from_outside || (nodes_[i].outside & ArcMarks::kIn) != 0))
          search.from(static_cast<std::uint32_t>(i), from_outside);
      }
    }
  }

 private:
  static constexpr std::uint32_t kDecided = std::numeric_limits<std::uint32_t>::max(), kRemote = kDecided - 1;
  static constexpr std::uint32_t kUnseen = 0, kClosed = kDecided;

  struct Node {
    std::uint64_t first : 62;  ///< of its arcs in targets_
    std::uint64_t outside : 2; ///< marks of its arcs to live vertices outside; once closed, kOut if it reaches any
    std::uint32_t count;       ///< of arcs
    std::uint32_t order;       ///< in which the search has met it, from 1; or kUnseen, or kClosed
  };
  /// A vertex on the path of the search. Its place in Search::open is its order less 1.
  struct Frame {
    const std::uint32_t *next, *end; ///< its arcs that are left
    std::uint32_t order, low, outside;
  };

  struct Search {
    LiveGraph& graph;
    core::UntouchedVector<Frame> path;
    core::UntouchedVector<std::uint32_t> open; ///< vertices whose component is not closed

    void from(std::uint32_t root, bool is_reached) {
      Node* const nodes = graph.nodes_.data();
      const std::uint32_t *next = &root, *end = next + 1; // as if a vertex of order 0 had an arc to it
      std::uint32_t order = 0, low = 0, outside = 0, opened = 0;
      for (std::size_t depth = 0;;) {
        while (next != end) {
          const std::uint32_t other = *next++;
          Node& node = nodes[other];
          if (node.order != kUnseen) {
            low = std::min(low, node.order);
            outside |= node.outside;
            continue;
          }
          path[depth++] = {next, end, order, low, outside};
          open[opened] = other;
          order = low = node.order = ++opened;
          outside = node.outside;
          next = graph.targets_.data() + node.first;
          end = next + node.count;
          if (node.count > 1) __builtin_prefetch(nodes + next[1]);
        }
        if (depth == 0) return;
        if (low == order) {
          close(std::span(open).first(opened).subspan(order - 1), (outside & ArcMarks::kOut) != 0, is_reached);
          opened = order - 1;
        }
        const Frame& above = path[--depth];
        next = above.next;
        end = above.end;
        order = above.order;
        low = std::min(low, above.low);
        outside |= above.outside;
      }
    }

    void close(std::span<const std::uint32_t> members, bool reaches_outside, bool is_reached) const {
      Remainder& remainder = graph.remainder_;
      const bool is_final = !is_reached || !reaches_outside;
      for (const std::uint32_t i : members) {
        graph.nodes_[i].order = kClosed;
        graph.nodes_[i].outside = reaches_outside ? ArcMarks::kOut : 0;
        remainder.states[remainder.live[i]] = is_final ? 0 : Remainder::kLive;
      }
      if (members.size() == 1 || !is_final) return;
      GlobalId smallest = kNoVertex;
      for (const std::uint32_t i : members) smallest = std::min(smallest, graph.graph_.slot_ids[remainder.live[i]]);
      for (const std::uint32_t i : members) remainder.components[remainder.live[i]] = smallest;
    }
  };

  Remainder& remainder_;
  const DistributedGraph& graph_;
  core::UntouchedVector<std::uint32_t> numbers_; // by slot; or kDecided, or kRemote
  core::UntouchedVector<Node> nodes_;
  core::UntouchedVector<std::uint32_t> targets_; // each block of vertices begins where its arcs do in the graph
};

} // namespace

void take_local_components(Remainder& remainder) {
  constexpr std::size_t kLongBlock = 16 * Remainder::kBlock;
  constexpr double kLargestCut = 0.35; // with more, nearly all components reach outside
  GraphPart& part = remainder.part;
  for (auto pieces = static_cast<std::size_t>(part.team().size());; pieces = 1) {
    LiveGraph graph(remainder);
    const std::size_t block = detail::batch_size(detail::Threshold::tarjan_pieces, graph.size(), kLongBlock);
    const std::size_t blocks = graph.size() / block + 1;
    if (pieces > 1 && (blocks < pieces || graph.cut(pieces) > kLargestCut / 4)) pieces = 1;
    if (pieces == 1 && graph.cut(1) > kLargestCut) return;
    const std::size_t each = (blocks + pieces - 1) / pieces * block;
    std::atomic<std::uint64_t> arcs{0};
    part.for_blocks(graph.size(), block, [&](int, std::size_t begin, std::size_t end) {
      const std::size_t first = begin / each * each;
      arcs += graph.list_arcs(begin, end, first, std::min(graph.size(), first + each));
    });
    part.team().for_blocks(graph.size(), each,
                           [&](int, std::size_t first, std::size_t last) { graph.search(first, last); });
    part.count(graph.size(), arcs);
    remainder.drop_decided();
    if (pieces == 1) return;
  }
}

} // namespace pregel
