// Between the steps of a job, the heap keeps what the last one has freed, while the next one maps its large arrays anew.
#pragma once

#include <cstdint>

#include <malloc.h>

namespace python {

/// Gives the free part of the heap back, unless this rank has few arcs. Local.
inline void trim_heap_after_step(std::uint64_t arcs) {
  constexpr std::uint64_t kWorthTrimming = std::uint64_t{1} << 22;
  if (arcs > kWorthTrimming) malloc_trim(0);
}

} // namespace python
