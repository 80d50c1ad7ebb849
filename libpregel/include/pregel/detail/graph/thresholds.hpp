// The sizes at which the builder, the exchange, the engine and the kernels switch to other code. Each stays a constant
// beside the code that it chooses. Passing it through this file lets a test lower it, so that a small graph takes the path
// of a large one, and see that it did (docs/internals/large_paths.md). No result depends on any of them.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <limits>

namespace pregel::detail {

enum class Threshold {
  // The builder.
  wide_arcs,
  builder_threads,
  routing_batches,
  locality_order,
  boundary_cover,
  uneven_pieces,
  segments,
  // The exchange.
  slow_links,
  relay,
  sections,
  exchange_threads,
  // The engine.
  engine_threads,
  push_pieces,
  far_pull,
  part_rounds,
  part_blocks,
  // The kernels.
  search_threads,
  search_lookahead,
  giant_component,
  label_forest,
  pivot_rounds,
  tarjan_pieces,
  core_rounds,
  core_peeling,
  forest_filter,
  community_rounds,
  truss_rounds,
  similarity_batches,
  source_order,
  source_batches,
  source_supersteps,
  shared_wave,
  count
};

/// Tests set these between runs, equally on all ranks.
struct LoweredThreshold {
  static constexpr std::uint64_t kNotLowered = std::numeric_limits<std::uint64_t>::max();
  std::uint64_t value = kNotLowered;
  std::atomic<bool> was_reached{false};
};
inline constinit std::array<LoweredThreshold, static_cast<std::size_t>(Threshold::count)> lowered_thresholds{};

[[nodiscard]] inline LoweredThreshold& lowered(Threshold which) noexcept {
  return lowered_thresholds[static_cast<std::size_t>(which)];
}

/// Whether `size` is at least the threshold, which is `usual` unless a test has lowered it. Local.
[[nodiscard]] inline bool reaches(Threshold which, std::uint64_t size, std::uint64_t usual) noexcept {
  if (size < lowered(which).value || lowered(which).value == LoweredThreshold::kNotLowered) return size >= usual;
  lowered(which).was_reached.store(true, std::memory_order_relaxed);
  return true;
}

/// Whether `size` is above the threshold. Local.
[[nodiscard]] inline bool exceeds(Threshold which, std::uint64_t size, std::uint64_t usual) noexcept {
  return size != 0 && reaches(which, size - 1, usual);
}

/// The threshold itself, as the size of the batches in which `total` items are taken. Local.
[[nodiscard]] inline std::size_t batch_size(Threshold which, std::uint64_t total, std::size_t usual) noexcept {
  return exceeds(which, total, usual) ? std::min<std::uint64_t>(usual, lowered(which).value) : usual;
}

} // namespace pregel::detail
