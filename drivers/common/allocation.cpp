// The operator new of the programs and the Python module: that of the standard library, but it keeps the memory limit, and
// its failure states how much was asked for. It is in none of the installed libraries. Sanitizers bring their own.
#include <cstdlib>
#include <new>

#include "../../libcore/private/core/sanitized.hpp"
#include "../../libcore/private/core/threads/process_limit.hpp"
#include "core/threads/memory.hpp"

#ifndef SUPERSTEP_SANITIZED

void* operator new(std::size_t bytes) {
  if (bytes >= core::detail::kLargeBlock) core::detail::admit_allocation(bytes);
  void* const block = std::malloc(bytes == 0 ? 1 : bytes);
  if (block == nullptr) throw core::OutOfMemory(bytes);
  return block;
}

void operator delete(void* block) noexcept {
  std::free(block);
}
void operator delete(void* block, std::size_t /*bytes*/) noexcept {
  std::free(block);
}

#endif
