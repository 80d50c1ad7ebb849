// The loader's sort against the standard library's: order, and that it is stable.
#include "graph/keys/radix_sort.hpp"

#include <algorithm>
#include <array>
#include <tuple>

#include <gtest/gtest.h>

#include "core/random.hpp"

namespace pregel {
namespace {

class RadixSort : public testing::TestWithParam<std::tuple<std::size_t, unsigned>> {};

INSTANTIATE_TEST_SUITE_P(SizesAndBits, RadixSort,
                         testing::Combine(testing::Values(0, 1, 2, 3, 100, 5000),
                                          testing::Values(1, 2, 8, 11, 12, 22, 23, 33, 40, 63, 64)),
                         [](const auto& instance) {
                           return std::to_string(std::get<0>(instance.param)) + "items" +
                                  std::to_string(std::get<1>(instance.param)) + "bits";
                         });

std::vector<WeightedArc> random_arcs(std::size_t count, unsigned bits) {
  core::CounterRandom random(count, bits);
  std::vector<WeightedArc> arcs(count);
  double position = 0;
  for (WeightedArc& arc : arcs) arc = {random.next() >> (64 - bits), position++};
  return arcs;
}

TEST_P(RadixSort, IsAStableSort) {
  const auto [count, bits] = GetParam();
  std::vector<WeightedArc> arcs = random_arcs(count, bits);
  std::vector<WeightedArc> wanted = arcs;
  std::ranges::stable_sort(wanted, {}, &WeightedArc::key);
  radix_sort(arcs, bits);
  for (std::size_t i = 0; i < count; ++i) {
    EXPECT_EQ(arcs[i].key, wanted[i].key);
    EXPECT_EQ(arcs[i].weight, wanted[i].weight);
  }
}

/// What the sorters hand over, each item at its position and with its whole key.
template <class Item, class Kept>
std::vector<WeightedArc> sorted_by(std::vector<PieceSorter<Item, Kept>> sorters) {
  core::ThreadTeam team(static_cast<int>(sorters.size()));
  std::size_t count = 0;
  for (const auto& sorter : sorters) count += sorter.size();
  std::vector<WeightedArc> found(count);
  const auto take = [&](int, std::span<const Kept> piece, std::uint64_t high_bits, std::size_t position) {
    for (const Kept& item : piece) {
      found[position].key = high_bits | item.key;
      if constexpr (requires { item.weight; }) found[position].weight = item.weight;
      ++position;
    }
  };
  const auto keep_all = [](int, std::span<Kept> piece) { return piece; };
  EXPECT_EQ((PieceSorter<Item, Kept>::sort(std::move(sorters), team, keep_all, take)), count);
  return found;
}

/// Enough items for many buckets of many blocks, and for memory that is given back; evenly spread, and nearly all in
/// one.
TEST(PieceSorter, LosesNothingOnAnyNumberOfThreads) {
  const auto whole = [](const WeightedArc& arc) { return std::pair(arc.key, arc.weight); };
  for (const auto& [count, used_bits, bits] :
       {std::tuple(0, 2U, 2U), std::tuple(1, 64U, 64U), std::tuple(70000, 2U, 2U), std::tuple(300000, 18U, 18U),
        std::tuple(50000, 64U, 64U), std::tuple(150000, 20U, 40U)}) {
    const std::vector<WeightedArc> wanted = random_arcs(static_cast<std::size_t>(count), used_bits);
    for (const int threads : {1, 3}) {
      std::vector<PieceSorter<WeightedArc>> in_place, by_portions;
      const std::vector<std::size_t> bounds = core::even_bounds(wanted.size(), threads);
      for (std::size_t t = 0; t + 1 < bounds.size(); ++t) {
        const auto share = std::span(wanted).subspan(bounds[t], bounds[t + 1] - bounds[t]);
        in_place.emplace_back(core::UntouchedVector<WeightedArc>(share.begin(), share.end()), wanted.size(), bits);
        by_portions.emplace_back(wanted.size() / 2, bits);
      }
      for (std::size_t first = 0; first < wanted.size(); first += 1001)
        by_portions[first % by_portions.size()].add(
            std::span(wanted).subspan(first, std::min<std::size_t>(1001, wanted.size() - first)));
      for (auto* const sorters : {&in_place, &by_portions}) {
        std::vector<WeightedArc> found = sorted_by(std::move(*sorters));
        EXPECT_TRUE(std::ranges::is_sorted(found, {}, &WeightedArc::key));
        std::ranges::sort(found, {}, &WeightedArc::weight); // the position in the input
        EXPECT_TRUE(std::ranges::equal(found, wanted, {}, whole, whole)) << count << " items";
      }
    }
  }
}

/// Keys that fit the short form as they are, and longer ones up to the longest that it holds.
TEST(PieceSorter, ShortArcsAreCompletedByTheirBucket) {
  using Plain = PieceSorter<PlainArc, ShortArc>;
  ASSERT_TRUE(Plain::holds(46) && !Plain::holds(47));
  for (const unsigned bits : {2U, 31U, 32U, 33U, 40U, 46U}) {
    std::vector<std::uint64_t> keys;
    std::vector<Plain> plain;
    std::vector<PieceSorter<NarrowWeightedArc, ShortWeightedArc>> weighted;
    plain.emplace_back(100000, bits);
    weighted.emplace_back(100000, bits);
    for (const WeightedArc& arc : random_arcs(100000, bits)) {
      keys.push_back(arc.key);
      plain.front().add(std::array{PlainArc{arc.key}});
      weighted.front().add(std::array{NarrowWeightedArc{arc.key, static_cast<float>(arc.key % 1000)}});
    }
    std::ranges::sort(keys);
    const std::vector<WeightedArc> found = sorted_by(std::move(weighted));
    EXPECT_TRUE(std::ranges::equal(sorted_by(std::move(plain)), keys, {}, &WeightedArc::key)) << bits << " bits";
    EXPECT_TRUE(std::ranges::equal(found, keys, {}, &WeightedArc::key)) << bits << " bits";
    EXPECT_TRUE(std::ranges::all_of(
        found, [](const WeightedArc& arc) { return arc.weight == static_cast<double>(arc.key % 1000); }));
  }
}

/// Passes in which all items share a digit are left out.
TEST(RadixSortDigits, ConstantDigits) {
  std::vector<PlainArc> arcs;
  for (std::uint64_t i = 0; i < 1000; ++i) arcs.push_back({(i * 7919 % 1000) << 40U | 5});
  radix_sort(arcs, 60);
  for (std::uint64_t i = 0; i < 1000; ++i) EXPECT_EQ(arcs[i].key, i << 40U | 5);

  std::vector<PlainArc> equal(100, PlainArc{77});
  radix_sort(equal, 64);
  EXPECT_TRUE(std::ranges::all_of(equal, [](const PlainArc& arc) { return arc.key == 77; }));
}

} // namespace
} // namespace pregel
