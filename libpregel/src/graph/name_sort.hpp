// Sorting the names of one rank.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/threads/huge_vector.hpp"
#include "pregel/graph/name_directory.hpp"

namespace pregel {

/// A name of a pack, at its place in the order.
struct SortedName {
  std::uint64_t key;         ///< of no use after sorting
  std::uint64_t index : 63;  ///< in the pack
  std::uint64_t repeats : 1; ///< the name before it is the same
};

/// Local.
[[nodiscard]] core::UntouchedVector<SortedName> sort_names(const detail::StringPack& names, NameOrder order,
                                                           core::ThreadTeam& team);

/// Signed numbers must be valid. Local.
[[nodiscard]] bool precedes(std::string_view a, std::string_view b, NameOrder order) noexcept;

} // namespace pregel
