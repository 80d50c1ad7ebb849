#include "core/detail/threads/huge_vector.hpp"

#include <algorithm>

#include "core/phases.hpp"
#include "core/threads/process_limit.hpp"
#include "reserving.hpp"

namespace core::detail {
namespace {

std::align_val_t heap_alignment(std::size_t alignment) {
  return std::align_val_t{std::max<std::size_t>(alignment, 16)};
}

std::size_t in_whole_huge_pages(std::size_t bytes) {
  return (bytes + kHugePage - 1) / kHugePage * kHugePage;
}

} // namespace

void* map_huge(std::size_t bytes) noexcept {
  // Without MAP_NORESERVE, Linux refuses a mapping that is larger than its memory and swap.
  const int flags = MAP_PRIVATE | MAP_ANONYMOUS | (is_only_reserving() ? MAP_NORESERVE : 0);
  const auto map = [flags](std::size_t size) -> std::byte* {
    void* block = mmap(nullptr, size, PROT_READ | PROT_WRITE, flags, -1, 0);
    return block == MAP_FAILED ? nullptr : static_cast<std::byte*>(block);
  };
  const auto excess = [](const std::byte* block) { return reinterpret_cast<std::uintptr_t>(block) % kHugePage; };
  std::byte* block = map(bytes); // kernels from 6.7 on place it well themselves
  if (block != nullptr && excess(block) != 0) {
    munmap(block, bytes);
    block = map(bytes + kHugePage);
    if (block == nullptr) return nullptr;
    const std::size_t before = (kHugePage - excess(block)) % kHugePage;
    if (before != 0) munmap(block, before);
    munmap(block + before + bytes, kHugePage - before);
    block += before;
  }
  return block;
}

void* allocate_block(std::size_t bytes, std::size_t alignment) {
  if (bytes < kHugePage) {
    if (bytes >= kLargeBlock) admit_allocation(bytes);
    return ::operator new(bytes, heap_alignment(alignment));
  }
  if (void* const block = map_on_disk(in_whole_huge_pages(bytes))) return block;
  void* const block = map_huge(in_whole_huge_pages(bytes));
  if (block == nullptr) throw_out_of_memory(bytes);
  // Whole pages only: the tail must not grow the process. A kernel that refuses leaves small pages, which work too.
  (void)madvise(block, bytes / kHugePage * kHugePage, MADV_HUGEPAGE);
  return block;
}

void free_block(void* block, std::size_t bytes, std::size_t alignment) noexcept {
  if (bytes < kHugePage) return ::operator delete(block, heap_alignment(alignment));
  sample_memory();
  unmap_huge(block, in_whole_huge_pages(bytes));
}

} // namespace core::detail
