// Shares of a whole as integers, multiples of 2^-61: their sums do not depend on the order of the addends, at the speed
// of an integer addition. A share is from 0 to 1, and so is every sum but for roundings: of ranks, for example, which
// all together are 1. (core::ExactSum needs no bound and takes many additions.)
#pragma once

#include <bit>
#include <cstdint>

namespace pregel {

/// `share` in units of 2^-61, less than one unit away.
[[nodiscard]] constexpr std::int64_t units_of(double share) noexcept {
  return static_cast<std::int64_t>(share * 0x1p61 + 0.5);
}
/// The real that a sum of units stands for, rounded once.
[[nodiscard]] constexpr double share_of(std::int64_t units) noexcept {
  return static_cast<double>(units) * 0x1p-61;
}

/// The same two for loops that are to be vectorised, and for numbers that are not negative. AVX2 cannot convert between
/// reals and integers of 64 bits.
namespace by_bits {
[[nodiscard]] constexpr std::int64_t units_of(double share) noexcept {
  const auto bits = std::bit_cast<std::uint64_t>(share * 0x1p61 + 0.5);
  return static_cast<std::int64_t>((bits << 11U | std::uint64_t{1} << 63U) >> 1U >> ((1085 - (bits >> 52U)) % 64));
}
[[nodiscard]] constexpr double share_of(std::int64_t units) noexcept {
  const auto bits = static_cast<std::uint64_t>(units);
  const double high = std::bit_cast<double>(std::bit_cast<std::uint64_t>(0x1p23) | bits >> 32U);
  const double low = std::bit_cast<double>(std::bit_cast<std::uint64_t>(0x1p-9) | (bits & 0xffffffffU));
  return (high - (0x1p23 + 0x1p-9)) + low;
}
static_assert(units_of(0) == 0 && units_of(1.9) == pregel::units_of(1.9) && units_of(3e-18) == pregel::units_of(3e-18));
static_assert(share_of(0) == 0 && share_of(0x3fedcba987654321) == pregel::share_of(0x3fedcba987654321));
} // namespace by_bits

/// Units in 32 bits: their 26 highest bits and the place of these. Rounding changes them by at most a part in 2^26,
/// less than a float would. All members are local.
class ShortUnits {
 public:
  ShortUnits() = default;
  /// `units`: from 0 to 2^62.
  constexpr explicit ShortUnits(std::int64_t units) noexcept {
    const auto exact = static_cast<std::uint64_t>(units);
    // Loops over this are vectorised: it has no branch, and the exponent of a real tells the highest bit. The bit below
    // is cleared, so that the conversion cannot round up to the next power of two.
    const std::uint64_t wide = exact | std::uint64_t{1} << (kBits - 1);
    const auto real = static_cast<double>(static_cast<std::int64_t>(wide & ~(wide >> 1)));
    const std::uint64_t place = (std::bit_cast<std::uint64_t>(real) >> 52) - 1022 - kBits;
    const std::uint64_t rounded = ((2 * exact >> place) + 1) / 2, carry = rounded >> kBits;
    bits_ = static_cast<std::uint32_t>(rounded >> carry << kPlaceBits | (place + carry));
  }
  /// As they were given, rounded.
  [[nodiscard]] constexpr std::int64_t units() const noexcept {
    return static_cast<std::int64_t>(std::uint64_t{bits_ >> kPlaceBits} << (bits_ % 64));
  }

 private:
  static constexpr int kBits = 26, kPlaceBits = 6;
  std::uint32_t bits_ = 0;
};

} // namespace pregel
