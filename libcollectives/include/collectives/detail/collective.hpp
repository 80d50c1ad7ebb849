// The collectives of the library by name, and what tells them apart.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace collectives {

/// What a call does with the vectors of m ranks. A chunk is the m-th part of a vector.
enum class Collective : std::uint8_t {
  all_reduce,     ///< every rank gets the reduction of all vectors
  reduce_scatter, ///< rank r gets chunk r of the reduction
  all_gather,     ///< every rank brings a chunk and gets all of them
  broadcast,      ///< every rank gets the vector of the root
  all_to_all      ///< rank r gets chunk r of every rank
};

/// A line of the table of collectives.
struct CollectiveTraits {
  Collective collective; ///< which one
  std::string_view name; ///< as options and tuning tables write it
  bool reduces;          ///< it has an operation; else it only copies
  /// How often the m-1 chunks of other ranks cross a rank's link at best; 0: the whole vector crosses it once.
  int passes;

  /// The bytes that a link carries at best for one byte of the vector, by which nccl-tests turn the algorithm's
  /// bandwidth into that of the bus. Local.
  [[nodiscard]] constexpr double traffic_factor(int ranks) const noexcept {
    return passes == 0 ? 1 : passes * static_cast<double>(ranks - 1) / ranks;
  }
};

/// All collectives, in the order of the enumeration.
inline constexpr std::array<CollectiveTraits, 5> kCollectives{{
    {Collective::all_reduce, "allreduce", true, 2},
    {Collective::reduce_scatter, "reducescatter", true, 1},
    {Collective::all_gather, "allgather", false, 1},
    {Collective::broadcast, "broadcast", false, 0},
    {Collective::all_to_all, "alltoall", false, 1},
}};

/// Its line of the table. Local.
[[nodiscard]] constexpr const CollectiveTraits& traits_of(Collective collective) noexcept {
  return kCollectives[static_cast<std::size_t>(collective)];
}
/// The name as options and tuning tables write it: "reducescatter". Local.
[[nodiscard]] constexpr std::string_view name_of(Collective collective) noexcept {
  return traits_of(collective).name;
}
/// The collective of that name, which may have underscores ("reduce_scatter"); throws core::InputError that lists the
/// names. Local.
[[nodiscard]] Collective collective_named(std::string_view name);

} // namespace collectives
