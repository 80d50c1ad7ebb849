// Where copies go, for every way to deal a few ranks to nodes.
#include "core/mpi/copy_placement.hpp"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <vector>

#include <gtest/gtest.h>

namespace core {
namespace {

using CopyHolders = std::vector<std::vector<int>>;

std::vector<int> ranks_between(std::size_t first, std::size_t end) {
  std::vector<int> ranks(end - first);
  std::iota(ranks.begin(), ranks.end(), static_cast<int>(first));
  return ranks;
}

/// All partitions of 1 to 7 ranks into nodes: block, cyclic, uneven, and whatever deaths leave of them.
std::vector<std::vector<int>> all_node_layouts() {
  std::vector<std::vector<int>> layouts{{0}};
  for (std::size_t i = 0; layouts[i].size() < 7; ++i) {
    for (int node = 0; node <= std::ranges::max(layouts[i]) + 1; ++node) {
      layouts.push_back(layouts[i]);
      layouts.back().push_back(node);
    }
  }
  return layouts;
}

std::size_t highest_frequency(const CopyHolders& lists) {
  std::map<int, std::size_t> frequency;
  std::size_t highest = 0;
  for (const std::vector<int>& list : lists)
    for (const int number : list) highest = std::max(highest, ++frequency[number]);
  return highest;
}

TEST(PlaceCopies, UsualLayouts) {
  const std::vector<int> all = ranks_between(0, 4), last = ranks_between(2, 4);
  const std::vector<int> single{0, 0, 0, 0}, block{0, 0, 2, 2}, cyclic{0, 1, 0, 1};
  EXPECT_EQ(place_copies(single, all, 2), (CopyHolders{{1, 2}, {2, 3}, {3, 0}, {0, 1}}));
  EXPECT_EQ(place_copies(block, all, 1), (CopyHolders{{2}, {3}, {0}, {1}}));
  EXPECT_EQ(place_copies(cyclic, all, 1), (CopyHolders{{1}, {0}, {3}, {2}}));
  EXPECT_EQ(place_copies(single, last, 1), (CopyHolders{{3}, {2}}));
  EXPECT_EQ(place_copies(cyclic, last, 1), (CopyHolders{{3}, {2}}));
  EXPECT_EQ(place_copies(block, last, 1), (CopyHolders{{0}, {1}}));
}

TEST(PlaceCopies, OnAsManyNodesAsPossible) {
  for (const std::vector<int>& nodes : all_node_layouts()) {
    SCOPED_TRACE(::testing::PrintToString(nodes));
    const auto node_count = static_cast<std::size_t>(std::ranges::max(nodes)) + 1;
    for (const std::size_t first : {std::size_t{0}, nodes.size() / 2}) {
      for (std::size_t copies = 0; copies <= 3; ++copies) {
        int owner = static_cast<int>(first);
        for (const std::vector<int>& holders : place_copies(nodes, ranks_between(first, nodes.size()), copies)) {
          std::set<int> ranks(holders.begin(), holders.end()), used;
          ranks.insert(owner++);
          for (const int rank : ranks) used.insert(nodes.at(static_cast<std::size_t>(rank)));
          ASSERT_EQ(holders.size(), std::min(copies, nodes.size() - 1));
          ASSERT_EQ(ranks.size(), holders.size() + 1);
          ASSERT_EQ(used.size(), std::min(copies + 1, node_count));
        }
      }
    }
  }
}

TEST(PlaceCopies, NoRankHoldsMoreThanItMust) {
  for (const std::vector<int>& nodes : all_node_layouts()) {
    SCOPED_TRACE(::testing::PrintToString(nodes));
    const std::size_t fullest = highest_frequency({nodes}), others = nodes.size() - fullest;
    if (others == 0) continue;
    const std::vector<int> all = ranks_between(0, nodes.size());
    ASSERT_EQ(highest_frequency(place_copies(nodes, all, 1)), (fullest + others - 1) / others);
    if (3 * fullest > nodes.size()) continue;
    ASSERT_EQ(highest_frequency(place_copies(nodes, all, 2)), 2U);
  }
}

} // namespace
} // namespace core
