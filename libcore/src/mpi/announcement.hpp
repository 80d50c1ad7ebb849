// The first step of a sparse exchange between hosts: one pass that reduces a few words over all ranks, tells each rank the
// sizes of its blocks, and brings the small ones along.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

#include "core/mpi/sparse_exchange.hpp"

namespace core::detail {

/// Of one rank, or of all together.
struct Announcement {
  std::uint64_t failures = 0;
  std::uint64_t items = 0;
  Votes votes{};
  std::uint64_t large_blocks = 0; ///< that do not travel with the announcement

  void add(const Announcement& other) {
    failures += other.failures;
    items += other.items;
    votes = {std::min(votes.least, other.votes.least), votes.sum + other.votes.sum};
    large_blocks += other.large_blocks;
  }
};

/// A block that is not empty.
struct Parcel {
  std::uint32_t source = 0, target = 0;
  std::uint64_t items = 0;
  std::span<const std::byte> content{}; ///< empty for a large block
};

/// Whether a block of so many bytes travels with the announcement. Local.
[[nodiscard]] bool is_small_block(const Communicator& comm, std::size_t bytes);

/// Replaces `announced` by the totals. Returns the parcels for this rank, which are valid until the next call. `parcels` are
/// for other ranks, one for each at most. Collective.
std::span<const Parcel> announce(const Communicator& comm, Announcement& announced, std::span<const Parcel> parcels);

} // namespace core::detail
