// Edges keep their ids, weights and order across the borders of blocks, and when a block gets its first long id.
#include "pregel/detail/graph/input/edge_blocks.hpp"

#include <array>

#include <gtest/gtest.h>

namespace pregel {
namespace {

constexpr std::uint64_t kListed = 2 * EdgeBlocks::kEdgesPerBlock + 10;
constexpr std::uint64_t kLongId = (std::uint64_t{1} << 63U) + 5;

/// One edge in the middle of the second block has a long id.
std::uint64_t target_of_edge(std::uint64_t i) {
  return i == EdgeBlocks::kEdgesPerBlock + 100 ? kLongId : 3 * i;
}

EdgeBlocks listed_edges() {
  EdgeBlocks edges(true);
  for (std::uint64_t i = 0; i < kListed; ++i)
    edges.append({GlobalId{i}, GlobalId{target_of_edge(i)}}, static_cast<double>(i));
  return edges;
}

/// Counts edges as long as they are those of listed_edges().
struct EdgesInOrder {
  std::uint64_t next = 0;
  void operator()(Edge edge, double weight) {
    const bool right = number(edge.source) == next && number(edge.target) == target_of_edge(next) &&
                       weight == static_cast<double>(next);
    next = right ? next + 1 : kListed + 1;
  }
};

TEST(EdgeBlocks, EveryWayOfReadingGivesWhatIsLeft) {
  EdgeBlocks edges = listed_edges();
  EXPECT_EQ(edges.largest_id(), kLongId);
  EdgesInOrder consumed;
  for (bool more = true; more;) {
    more = edges.consume(200000, consumed);
    EXPECT_EQ(edges.size(), kListed - consumed.next);
    EdgesInOrder copied = consumed, visited = consumed;
    edges.copy().for_each(copied);
    for (EdgeBlocks::Position at; edges.visit_some(at, 999, visited);) {
    }
    EXPECT_EQ(copied.next, kListed);
    EXPECT_EQ(visited.next, kListed);
  }
  EXPECT_EQ(consumed.next, kListed);
}

/// The first block has floats only; in the second a long id comes first, in the third a weight that is no float.
TEST(EdgeBlocks, ManyAtOnceAreAsOneByOne) {
  constexpr std::size_t kAtOnce = 250, kCount = kListed / kAtOnce * kAtOnce + 4 * kAtOnce;
  const auto weight_of = [](std::uint64_t i) { return i == kCount - 300 ? 0.1 : static_cast<double>(i); };
  EdgeBlocks edges(true);
  std::array<Edge, kAtOnce> some;
  std::array<double, kAtOnce> weights;
  for (std::uint64_t i = 0; i < kCount; ++i) {
    some[i % kAtOnce] = {GlobalId{i}, GlobalId{target_of_edge(i)}};
    weights[i % kAtOnce] = weight_of(i);
    if ((i + 1) % kAtOnce == 0) edges.append(some, weights);
    if (i + 1 != 2 * kAtOnce) continue;
    EXPECT_EQ(edges.largest_id(), target_of_edge(i));
    EXPECT_TRUE(edges.weights_fit_floats());
  }
  EXPECT_EQ(edges.largest_id(), kLongId);
  EXPECT_FALSE(edges.weights_fit_floats());

  std::array<GlobalId, kAtOnce> sources, targets;
  std::uint64_t next = 0, wrong = 0;
  while (const std::size_t count = edges.consume(kAtOnce, sources.data(), targets.data(), weights.data())) {
    for (std::size_t i = 0; i < count; ++i, ++next)
      if (number(sources[i]) != next || number(targets[i]) != target_of_edge(next) || weights[i] != weight_of(next))
        ++wrong;
  }
  EXPECT_EQ(next, kCount);
  EXPECT_EQ(wrong, 0U);
}

TEST(EdgeBlocks, IdsBecomeLongAndShortAgain) {
  EdgeBlocks edges = listed_edges();
  const auto flip = [](Edge edge) {
    if (number(edge.source) % 7 == 3) edge.target = GlobalId{~number(edge.target)};
    return edge;
  };
  edges.transform(flip);
  EXPECT_EQ(edges.largest_id(), ~target_of_edge(3));
  edges.transform(flip);
  EXPECT_EQ(edges.largest_id(), kLongId);
  EdgesInOrder seen;
  edges.for_each(seen);
  EXPECT_EQ(seen.next, kListed);
}

} // namespace
} // namespace pregel
