// Random numbers that do not depend on the rank or thread that draws them: a counter-based generator. The n-th draw of
// stream (seed, a, b) is a mixing function of the four numbers, so any rank and thread can produce any part of a
// sequence.
#pragma once

#include <cmath>
#include <cstdint>
#include <numbers>

namespace core {

/// Holds the product of two 64-bit numbers.
__extension__ using Uint128 = unsigned __int128;

/// The finaliser of splitmix64 (Steele, Lea, Flood, "Fast splittable pseudorandom number generators", 2014): a
/// bijection on 64-bit words in which every input bit changes every output bit with probability close to one half.
[[nodiscard]] constexpr std::uint64_t mix64(std::uint64_t x) noexcept {
  x += 0x9e3779b97f4a7c15ULL;
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9ULL;
  x = (x ^ (x >> 27)) * 0x94d049bb133111ebULL;
  return x ^ (x >> 31);
}

/// The inverse of mix64().
[[nodiscard]] constexpr std::uint64_t unmix64(std::uint64_t x) noexcept {
  x = (x ^ (x >> 31) ^ (x >> 62)) * 0x319642b2d24d8ec3ULL;
  x = (x ^ (x >> 27) ^ (x >> 54)) * 0x96de1b173f119089ULL;
  return (x ^ (x >> 30) ^ (x >> 60)) - 0x9e3779b97f4a7c15ULL;
}
static_assert(unmix64(mix64(~std::uint64_t{12345})) == ~std::uint64_t{12345});

/// A stream keyed by up to three numbers, for instance (seed, vertex id, superstep).
class CounterRandom {
 public:
  /// Equal keys give equal streams.
  explicit constexpr CounterRandom(std::uint64_t seed, std::uint64_t a = 0, std::uint64_t b = 0) noexcept
      : key_(mix64(mix64(mix64(seed) ^ a) + 0x632be59bd9b4e019ULL * (b + 1))) {}

  /// Next 64 random bits.
  constexpr std::uint64_t next() noexcept { return mix64(key_ + 0xd1342543de82ef95ULL * counter_++); }
  /// Uniform in [0, 1), 53 bits.
  constexpr double uniform() noexcept { return static_cast<double>(next() >> 11) * 0x1.0p-53; }
  /// Uniform in [0, bound), bound > 0 (multiply-shift; the bias is below bound / 2^64).
  constexpr std::uint64_t below(std::uint64_t bound) noexcept {
    return static_cast<std::uint64_t>((static_cast<Uint128>(next()) * bound) >> 64);
  }
  /// Normally distributed, mean 0, deviation 1 (Box, Muller, "A note on the generation of random normal deviates",
  /// 1958). Takes two draws, so that the n-th number of a stream is easy to find.
  double normal() noexcept {
    const double radius = std::sqrt(-2 * std::log(1 - uniform())); // 1 - uniform() is never 0
    return radius * std::cos(2 * std::numbers::pi * uniform());
  }

 private:
  std::uint64_t key_;
  std::uint64_t counter_ = 0;
};

} // namespace core
