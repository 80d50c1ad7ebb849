#include "giant_component.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "label_forest.hpp"
#include "pregel/detail/graph/thresholds.hpp"

namespace pregel {
namespace {

constexpr std::size_t kSweptAtATime = 4096;

/// The bits of word `w` that stand for numbers below `end`.
std::uint64_t bits_below(std::size_t end, std::size_t w) {
  if (end <= 64 * w) return 0;
  return end - 64 * w >= 64 ? ~std::uint64_t{0} : (std::uint64_t{1} << end % 64) - 1;
}

} // namespace

GiantComponent::GiantComponent(const DistributedGraph& graph, SlotSets& sets, core::UntouchedVector<GlobalId>& labels)
    : graph_(graph),
      sets_(sets),
      labels_(labels),
      reached_(graph.slot_count()),
      announced_(reached_.words.size()),
      rest_(graph.slot_count()),
      neighbours_(graph.slot_count()) {}

/// The reached slots of first .. end-1 that are not in the bitmap `before`, to which it adds them. Local.
VertexSet GiantComponent::reached_since(std::vector<std::uint64_t>& before, std::uint32_t first,
                                        std::uint32_t end) const {
  std::vector<std::uint64_t> words(before.size());
  for (std::size_t w = first / 64; 64 * w < end; ++w) {
    words[w] = reached_.words[w] & ~before[w] & bits_below(end, w) & ~bits_below(first, w);
    before[w] |= words[w];
  }
  VertexSet slots(graph_.slot_count());
  slots.assign(words);
  return slots;
}

/// Calls visit(v, its row) for the vertices of a block that have arcs and are not reached. Local.
template <class Visit>
void GiantComponent::for_each_unreached(std::size_t begin, std::size_t end, const Visit& visit) {
  constexpr std::size_t kAhead = 16;
  const Rows<Slot>& arcs = graph_.in_arcs;
  if (arcs.start(begin) == arcs.start(end)) return;
  std::array<std::uint32_t, kSweptAtATime> vertices;
  std::size_t count = 0;
  for (std::size_t w = begin / 64; 64 * w < end; ++w) {
    for (std::uint64_t bits = ~reached_.words[w] & bits_below(end, w); bits != 0; bits &= bits - 1) {
      vertices[count] = static_cast<std::uint32_t>(64 * w + static_cast<unsigned>(std::countr_zero(bits)));
      count += arcs.length(vertices[count]) != 0 ? 1U : 0U;
    }
  }
  for (std::size_t i = 0; i < count; ++i) {
    __builtin_prefetch(arcs.row(vertices[std::min(i + kAhead, count - 1)]).data());
    visit(vertices[i], arcs.row(vertices[i]));
  }
}

/// Follows the arcs of the frontier while they are few. Returns the arcs of the reached vertices of all ranks, or 0 if
/// the frontier has ceased to grow before.
std::uint64_t GiantComponent::go_top_down(GraphPart& part) {
  constexpr std::uint64_t kShareForSweeps = 64;
  constexpr std::size_t kMostArcsOfAVertex = 32768; // one rank follows them alone; the sweeps find the others
  const Rows<Slot>& arcs = graph_.in_arcs;
  std::vector<std::uint64_t> done(reached_.words.size());
  std::uint64_t reached_arcs = 0;
  while (true) {
    const VertexSet frontier = reached_since(done, 0, graph_.local_count);
    std::uint64_t frontier_arcs = 0;
    frontier.for_each([&](std::uint32_t v) { frontier_arcs += arcs.length(v); });
    frontier_arcs = part.reduce(frontier_arcs, core::Reduce::sum);
    if (2 * frontier_arcs <= reached_arcs) return 0;
    reached_arcs += frontier_arcs;
    if (reached_arcs * kShareForSweeps >= graph_.arc_count) return reached_arcs;
    frontier.for_each([&](std::uint32_t v) {
      const std::span<const Slot> row = arcs.row(v);
      for (const Slot other : row.first(std::min(row.size(), std::max(kMostArcsOfAVertex, row.size() / 4))))
        reached_.insert_alone(index(other));
    });
    part.send_marks(Towards::owners, reached_since(done, graph_.local_count, graph_.slot_count()),
                    [&](int, std::span<const std::uint32_t> vertices) {
                      for (const std::uint32_t v : vertices) reached_.insert(v);
                    });
  }
}

/// Each vertex looks for a reached neighbour, also among those of this sweep. Returns the arcs of the vertices of all
/// ranks that have found none.
std::uint64_t GiantComponent::sweep(GraphPart& part) {
  VertexSet news = reached_since(announced_, 0, graph_.local_count);
  std::vector<std::uint8_t> no_values;
  part.update_mirrors(no_values, &news, 0);
  for (std::size_t w = 0; w < reached_.words.size(); ++w) reached_.words[w] |= news.words()[w];

  std::atomic<std::uint64_t> left{0};
  part.for_blocks(graph_.local_count, kSweptAtATime, [&](int, std::size_t begin, std::size_t end) {
    std::uint64_t arcs = 0;
    for_each_unreached(begin, end, [&](std::uint32_t v, std::span<const Slot> row) {
      if (std::ranges::any_of(row, [&](Slot other) { return reached_.contains(index(other)); }))
        reached_.insert_alone(v);
      else
        arcs += row.size();
    });
    left += arcs;
  });
  return part.reduce(left.load(), core::Reduce::sum);
}

bool GiantComponent::search(GraphPart& part) {
  constexpr std::uint64_t kFewArcs = 8192, kLeastProgress = 16, kLargestRest = 4; // the last two are 1 in so many
  const std::uint64_t degree = graph_.local_count == 0 ? 0 : graph_.degree(0);    // hubs come first
  const std::uint64_t bid = degree << 32U | static_cast<std::uint32_t>(graph_.comm->rank());
  if (part.reduce(bid, core::Reduce::max) == bid && degree != 0) reached_.insert(0);
  const std::uint64_t reached_arcs = go_top_down(part);
  if (reached_arcs == 0) return false;
  std::uint64_t left = graph_.arc_count - reached_arcs;
  while (detail::exceeds(detail::Threshold::giant_component, left, kFewArcs)) {
    const std::uint64_t before = std::exchange(left, sweep(part));
    if ((before - left) * kLeastProgress < before) break;
  }
  return left * kLargestRest <= graph_.arc_count;
}

void GiantComponent::label_the_rest(GraphPart& part) {
  Bits rest(graph_.slot_count());
  Bits neighbours(graph_.slot_count());
  part.for_blocks(graph_.local_count, kSweptAtATime, [&](int, std::size_t begin, std::size_t end) {
    GlobalId least = kNoVertex;
    for (auto v = static_cast<std::uint32_t>(begin); v < end; ++v)
      least = std::min(least, reached_.contains(v) ? labels_[v] : kNoVertex);
    sets_.lower(giant_label_, least);
    for_each_unreached(begin, end, [&](std::uint32_t v, std::span<const Slot> row) {
      rest.insert_alone(v);
      for (const Slot other : row) {
        if (reached_.contains(index(other))) {
          neighbours.insert(v);
          continue;
        }
        sets_.join(v, index(other));
        if (index(other) >= graph_.local_count) neighbours.insert(index(other));
      }
    });
  });
  giant_label_ = GlobalId{part.reduce(number(giant_label_), core::Reduce::min)};
  rest_.assign(rest.words);
  neighbours_.assign(neighbours.words);

  // The root of a set is its smallest slot, and so a local vertex.
  const auto lower_root = [&](std::uint32_t slot, GlobalId label) {
    GlobalId& of_set = labels_[sets_.root(slot)];
    of_set = std::min(of_set, label);
  };
  rest_.for_each([&](std::uint32_t v) { lower_root(v, labels_[v]); });
  neighbours_.for_each([&](std::uint32_t slot) {
    // A mirror that gets no label was reached by the last sweep.
    lower_root(slot, slot < graph_.local_count ? giant_label_ : std::exchange(labels_[slot], giant_label_));
  });
  rest_.for_each([&](std::uint32_t v) { labels_[v] = labels_[sets_.root(v)]; });
  VertexSet sent = rest_;
  part.update_mirrors(labels_, &sent);
}

void GiantComponent::join_labels(GraphPart& part) {
  std::vector<LabelLink> links;
  neighbours_.for_each([&](std::uint32_t slot) {
    const LabelLink link{labels_[sets_.root(slot)], slot < graph_.local_count ? giant_label_ : labels_[slot]};
    if (link.high != link.low) links.push_back(link);
  });
  std::vector<GlobalId> labels{giant_label_};
  rest_.for_each([&](std::uint32_t v) { labels.push_back(labels_[v]); });
  labels = smallest_linked(part, std::move(links), labels);

  std::size_t next = 1;
  rest_.for_each([&](std::uint32_t v) { labels_[v] = labels[next++]; });
  part.for_blocks(graph_.local_count, 4 * kSweptAtATime,
                  [&, giant = labels.front()](int, std::size_t begin, std::size_t end) {
                    for (auto v = static_cast<std::uint32_t>(begin); v < end; ++v)
                      if (reached_.contains(v)) labels_[v] = giant;
                  });
}

} // namespace pregel
