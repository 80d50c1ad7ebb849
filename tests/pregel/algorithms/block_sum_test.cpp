// A block adds to an exact sum what its terms would add.
#include "algorithms/block_sum.hpp"

#include <cmath>
#include <limits>
#include <vector>

#include <gtest/gtest.h>

#include "core/detail/exact_sum.hpp"
#include "core/random.hpp"

namespace pregel {
namespace {

/// The sum of the block, less each of its terms.
double error_of_block(const std::vector<double>& terms) {
  core::ExactSum sum;
  std::vector<double> overwritten = terms;
  add_block(overwritten, [&](double x) { sum.add(x); });
  for (const double term : terms) sum.add(-term);
  return sum.value();
}

TEST(BlockSum, IsExactForAnyExponents) {
  core::CounterRandom random(3);
  for (const int largest : {-1070, -950, -20, 1, 970, 1023}) {
    for (const int spread : {0, 30, 200, 2000}) {
      for (const std::size_t count : {std::size_t{0}, std::size_t{1}, std::size_t{13}, kTermsOfABlock}) {
        std::vector<double> terms(count);
        for (double& term : terms)
          term = std::ldexp(2 * random.uniform() - 1, largest - static_cast<int>(random.uniform() * spread));
        EXPECT_EQ(error_of_block(terms), 0) << count << " terms below 2^" << largest << ", spread " << spread;
      }
    }
  }
}

TEST(BlockSum, HasRoomForTheLargestTerms) {
  for (const double sign : {1.0, -1.0})
    EXPECT_EQ(error_of_block(std::vector(kTermsOfABlock, sign * std::nextafter(2.0, 0.0))), 0);
}

TEST(BlockSum, KeepsInfinity) {
  std::vector terms{1.0, std::numeric_limits<double>::infinity()};
  core::ExactSum sum;
  add_block(terms, [&](double x) { sum.add(x); });
  EXPECT_EQ(sum.value(), std::numeric_limits<double>::infinity());
}

} // namespace
} // namespace pregel
