// The size of the sample from which a sample sort takes its splitters.
#pragma once

#include <algorithm>
#include <cstdint>

namespace pregel::detail {

/// Every rank gathers and sorts the samples of all, so their total is bounded. Beyond 2,048 ranks that costs balance.
[[nodiscard]] constexpr std::uint64_t samples_per_rank(int ranks) noexcept {
  constexpr std::uint64_t kMostPerRank = 256, kMostInTotal = std::uint64_t{1} << 19;
  return std::clamp<std::uint64_t>(kMostInTotal / static_cast<std::uint64_t>(ranks), 1, kMostPerRank);
}
static_assert(samples_per_rank(2048) == 256 && samples_per_rank(16384) == 32);

} // namespace pregel::detail
