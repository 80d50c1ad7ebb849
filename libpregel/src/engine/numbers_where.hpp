// Selecting vertices or slots by a test whose outcome the processor cannot predict.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/detail/threads/batches.hpp"
#include "core/detail/threads/huge_vector.hpp"

namespace pregel {

/// The numbers below `end` for which wanted(number) is true, ascending. Without a branch for each. Local.
template <class Wanted>
[[nodiscard]] core::UntouchedVector<std::uint32_t> numbers_where(std::uint32_t end, Wanted wanted) {
  core::UntouchedVector<std::uint32_t> found(end);
  std::size_t count = 0;
  core::in_batches(0, end, wanted, [&count, next = found.data()](std::size_t number, bool is_wanted) {
    next[count] = static_cast<std::uint32_t>(number);
    count += is_wanted ? 1 : 0;
  });
  found.resize(count);
  return found;
}

} // namespace pregel
