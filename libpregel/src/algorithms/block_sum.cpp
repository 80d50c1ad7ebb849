// Adding a large constant rounds a term to a multiple of that constant's last bit, and leaves the multiple in the low bits of
// the sum. Multiples add up as integers, and what the rounding has left is exact (Rump, Ogita, Oishi, "Accurate
// floating-point summation part I", SIAM J. Scientific Computing 31, 2008).
#include "block_sum.hpp"

#include <algorithm>
#include <bit>
#include <cstdint>

#include "core/avx2_dispatch.hpp"

namespace pregel {
namespace {

constexpr int kBitsBehindThePoint = 52;

std::int64_t bits_of_magnitude(double x) {
  return std::bit_cast<std::int64_t>(x) & INT64_MAX;
}
double with_biased_exponent(std::int64_t exponent) {
  return std::bit_cast<double>(exponent << kBitsBehindThePoint);
}

/// Returns `term` in multiples of the last bit of `splitter`, and leaves the rest.
std::int64_t split_off(double& term, double splitter) {
  const double sum = term + splitter;
  term -= sum - splitter;
  return std::bit_cast<std::int64_t>(sum) - std::bit_cast<std::int64_t>(splitter);
}

} // namespace

void add_block(std::span<double> terms, core::FunctionRef<void(double)> add) {
  struct Multiples {
    std::int64_t high = 0, low = 0, largest_rest = 0;
  };
  std::int64_t largest = core::dispatch([terms] {
    std::int64_t bits = 0;
    for (const double term : terms) bits = std::max(bits, bits_of_magnitude(term));
    return bits;
  });
  while (largest != 0) {
    const std::int64_t exponent = (largest >> kBitsBehindThePoint) + 2;
    if (exponent <= 2 * kBitsBehindThePoint || exponent > 2000) { // the units or the sums would be no normal numbers
      for (const double term : terms) add(term);
      return;
    }
    const Multiples sums = core::dispatch([terms, high = 1.5 * with_biased_exponent(exponent),
                                           low = 1.5 * with_biased_exponent(exponent - kBitsBehindThePoint)] {
      Multiples found;
      for (double& term : terms) {
        found.high += split_off(term, high);
        found.low += split_off(term, low);
        found.largest_rest = std::max(found.largest_rest, bits_of_magnitude(term));
      }
      return found;
    });
    for (std::int64_t unit = exponent; const std::int64_t multiple : {sums.high, sums.low}) {
      unit -= kBitsBehindThePoint;
      const std::int64_t last_bits = multiple & 0xffffffff; // a double cannot hold the whole multiple
      add(static_cast<double>(multiple - last_bits) * with_biased_exponent(unit));
      add(static_cast<double>(last_bits) * with_biased_exponent(unit));
    }
    largest = sums.largest_rest;
  }
}

} // namespace pregel
