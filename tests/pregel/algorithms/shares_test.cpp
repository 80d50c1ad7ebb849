// Sums of shares as integers: near the truth, and the same in any order.
#include "engine/program/shares.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

#include "core/random.hpp"

namespace pregel {
namespace {

TEST(Shares, AreExactForPowersOfTwo) {
  for (const double x : {0.0, 1.0, 0.5, 0x1p-40, 0x1p-61}) EXPECT_EQ(share_of(units_of(x)), x) << x;
}

TEST(Shares, SumsDoNotDependOnTheOrder) {
  core::CounterRandom random(1);
  std::vector<std::int64_t> addends;
  long double exact = 0;
  for (int i = 0; i < 10000; ++i) {
    const double x = random.uniform() / 10000;
    exact += x;
    addends.push_back(units_of(x));
  }
  std::int64_t forwards = 0, sorted = 0;
  for (const std::int64_t x : addends) forwards += x;
  std::ranges::sort(addends);
  for (const std::int64_t x : addends) sorted += x;
  EXPECT_EQ(forwards, sorted);
  EXPECT_NEAR(share_of(forwards), static_cast<double>(exact), 1e-15);
}

TEST(Shares, ShortUnitsKeepTheHighestBits) {
  for (const std::int64_t small : {0, 1, 2, 12345, (1 << 26) - 1}) EXPECT_EQ(ShortUnits(small).units(), small);
  core::CounterRandom random(2);
  for (int i = 0; i < 100000; ++i) {
    const auto units = static_cast<std::int64_t>(random.next() >> (2 + random.below(60)));
    const std::int64_t found = ShortUnits(units).units();
    EXPECT_LE(std::abs(static_cast<double>(found - units)), 0x1p-26 * static_cast<double>(units)) << units;
  }
  EXPECT_EQ(ShortUnits(std::int64_t{1} << 62).units(), std::int64_t{1} << 62);
  EXPECT_EQ(ShortUnits((std::int64_t{1} << 62) - 1).units(), std::int64_t{1} << 62) << "rounded up to the next power";
}

} // namespace
} // namespace pregel
