// Broadcast and all-to-all by every algorithm, and the collectives that the table says an algorithm has. Every element
// tells where it comes from, so the oracle is arithmetic on ranks and positions.
#include "all_reduce_support.hpp"

namespace {

using namespace all_reduce_test;
using namespace collectives;

/// Three bytes, so that segments and blocks end within elements.
struct Origin {
  std::uint8_t rank, low, high;
  friend bool operator==(const Origin&, const Origin&) = default;
};

std::vector<Origin> elements_of(int rank, std::size_t first, std::size_t count) {
  std::vector<Origin> elements;
  for (std::size_t i = first; i < first + count; ++i)
    elements.push_back(
        {static_cast<std::uint8_t>(rank), static_cast<std::uint8_t>(i), static_cast<std::uint8_t>(i / 257)});
  return elements;
}

/// Calls f(reducer, longest count) for every algorithm, with the default sizes and with tiny ones.
template <class F>
void for_each_reducer(F&& f) {
  for (const Algorithm algorithm : algorithms_with_automatic()) {
    SCOPED_TRACE(name_of(algorithm));
    AllReduceOptions options = where_it_runs(algorithm);
    options.check = false;
    AllReducer usual(world(), options);
    f(usual, std::size_t{50'003});
    options.segment_bytes = 100;
    options.small_bytes = 64;
    options.block_bytes = 256;
    AllReducer tiny(world(), options);
    f(tiny, std::size_t{401});
  }
}

void expect_broadcast(AllReducer& reducer, std::size_t count, int root) {
  std::vector<Origin> data = elements_of(reducer.rank(), 0, count);
  reducer.broadcast(std::span(data), root);
  EXPECT_TRUE(data == elements_of(root, 0, count)) << count << " from " << root;
}

void expect_all_to_all(AllReducer& reducer, std::size_t chunk) {
  const std::vector<Origin> input = elements_of(reducer.rank(), 0, chunk * static_cast<std::size_t>(reducer.size()));
  std::vector<Origin> output(input.size(), {99, 99, 99}), wanted;
  reducer.all_to_all(std::span(input), std::span(output));
  for (int rank = 0; rank < reducer.size(); ++rank)
    std::ranges::copy(elements_of(rank, chunk * static_cast<std::size_t>(reducer.rank()), chunk),
                      std::back_inserter(wanted));
  EXPECT_TRUE(output == wanted) << "chunks of " << chunk;
}

TEST(Broadcast, FromEveryRoot) {
  for_each_reducer([](AllReducer& reducer, std::size_t longest) {
    for (int root = 0; root < reducer.size(); ++root) {
      for (const std::size_t count : {0U, 1U, 100U}) expect_broadcast(reducer, count, root);
    }
    expect_broadcast(reducer, longest, reducer.size() / 2);
  });
}

TEST(AllToAll, ChunksOfAllLengths) {
  for_each_reducer([](AllReducer& reducer, std::size_t longest) {
    for (const std::size_t chunk : {std::size_t{0}, std::size_t{1}, std::size_t{34}, longest})
      expect_all_to_all(reducer, chunk);
  });
}

/// They share the blocks of the node: every call follows every other one, after an odd and an even number of blocks.
TEST(CopyingCollectives, FollowAllOthersInSharedMemory) {
  AllReduceOptions options;
  options.check = false;
  options.small_bytes = 64;
  options.block_bytes = 1024;
  AllReducer reducer(world(), options);
  const auto call = [&](Collective collective, std::size_t count) {
    if (collective == Collective::broadcast)
      return expect_broadcast(reducer, count, static_cast<int>(count) % reducer.size());
    if (collective == Collective::all_to_all) return expect_all_to_all(reducer, count);
    const std::vector<int> mine = addends_of<int>(Operation::sum, reducer.rank(), reducer.size(), count);
    const std::vector<int> wanted = reduction_of<int>(Operation::sum, reducer.size(), count);
    const Chunk own = chunk_of(count, reducer.size(), reducer.rank());
    std::vector<int> found = wanted;
    const std::span<int> chunk = std::span(found).subspan(own.first, own.count);
    std::ranges::fill(collective == Collective::reduce_scatter ? chunk : std::span(found), -99);
    if (collective == Collective::all_reduce) reducer.all_reduce(std::span(mine), std::span(found));
    if (collective == Collective::reduce_scatter) reducer.reduce_scatter(std::span(mine), chunk);
    if (collective == Collective::all_gather)
      reducer.all_gather(std::span(wanted).subspan(own.first, own.count), std::span(found));
    EXPECT_TRUE(same_bits(found, wanted)) << name_of(collective) << " of " << count;
  };
  for (std::size_t count = 20; count < 900; count += 67) {
    for (const CollectiveTraits& first : kCollectives) {
      for (const CollectiveTraits& second : kCollectives) {
        call(first.collective, count);
        call(second.collective, 920 - count);
      }
    }
  }
}

TEST(CopyingCollectives, WhatMakesNoSenseIsRefused) {
  AllReducer reducer(world());
  const auto ranks = static_cast<std::size_t>(reducer.size());
  std::vector<int> data(2 * ranks), other(2 * ranks);
  EXPECT_THROW(reducer.broadcast(std::span(data), -1), core::Error);
  EXPECT_THROW(reducer.broadcast(std::span(data), reducer.size()), core::Error);
  EXPECT_THROW(reducer.all_to_all(std::span<const int>(data), std::span(data)), core::Error);
  EXPECT_THROW(reducer.all_to_all(std::span<const int>(data), std::span(other).first(ranks)), core::Error);
  if (ranks > 1) {
    EXPECT_THROW(reducer.all_to_all(std::span<const int>(data).first(ranks + 1), std::span(other).first(ranks + 1)),
                 core::Error);
  }
  expect_broadcast(reducer, 10, 0);
}

TEST(Broadcast, RootsThatDifferAreNamed) {
  if (world().size() == 1) GTEST_SKIP() << "one rank agrees with itself";
  for (const bool by_messages : {false, true}) {
    AllReduceOptions options;
    options.use_shared_memory = !by_messages;
    options.check = by_messages;
    AllReducer reducer(world(), options);
    std::vector<int> data(10);
    try {
      reducer.broadcast(std::span(data), reducer.rank() == 0 ? 0 : 1);
      ADD_FAILURE() << "no error";
    } catch (const core::Error& error) {
      EXPECT_NE(std::string(error.what()).find("root: 0 on rank 0; 1 on rank"), std::string::npos) << error.what();
    }
  }
}

TEST(Collectives, EachHasARingAndTreesThatAreReallyUsed) {
  for (const CollectiveTraits& traits : kCollectives) {
    EXPECT_EQ(collective_named(traits.name), traits.collective);
    for (const char* name : {"chunked_ring", "binomial_trees", "all_to_all", "shared_memory"}) {
      const Algorithm algorithm = algorithm_named(name);
      EXPECT_TRUE(offers(algorithm, traits.collective)) << name << " " << traits.name;
      if (world().size() == 1) continue;
      EXPECT_EQ(AllReducer(world(), with(algorithm)).algorithm_for(1000, ElementType::i32, traits.collective),
                algorithm);
    }
  }
  EXPECT_FALSE(offers(algorithm_named("naive_ring"), Collective::broadcast));
  EXPECT_THROW((void)collective_named("gather"), core::InputError);
}

TEST(Collectives, ATuningTableHasRowsForEach) {
  const NodeLayout layout{4, 4, false};
  const Algorithm ring = algorithm_named("chunked_ring"), trees = algorithm_named("binomial_trees");
  TuningTable written;
  written.set(layout, {{0, ring}});
  written.set(layout, {{0, trees}}, Collective::broadcast);
  written.set(layout, {{0, trees}}, Collective::all_gather);
  const TuningTable table = TuningTable::from_json(written.to_json(), "table");
  EXPECT_EQ(table.choose(layout, 8).algorithm, ring);
  EXPECT_EQ(table.choose(layout, 8, Collective::reduce_scatter).algorithm, ring);
  EXPECT_EQ(table.choose(layout, 8, Collective::all_gather).algorithm, trees);
  EXPECT_EQ(table.choose(layout, 8, Collective::broadcast).algorithm, trees);
  EXPECT_EQ(table.choose(layout, 8, Collective::all_to_all).algorithm, kAutomatic);
}

} // namespace
