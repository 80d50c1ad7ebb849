#include "page_pool.hpp"

#include <algorithm>
#include <bit>

#include <sys/mman.h>

#include "core/detail/threads/memory_budget.hpp"
#include "types.hpp"

namespace tables {
namespace {

constexpr std::int64_t kLeastBlockBytes = std::int64_t{64} << 10; // less comes from the heap
constexpr std::size_t kMostKeptBytes = std::size_t{64} << 20;

/// The next row group may need a little more. What is not written takes no memory.
std::size_t with_slack(std::size_t bytes) {
  const std::size_t step = std::max<std::size_t>(std::bit_floor(bytes) / 4, 1);
  return (bytes / step + 2) * step;
}

} // namespace

PagePool::~PagePool() {
  for (const auto& [size, block] : unused_) munmap(block, size);
}

std::uint8_t* PagePool::take_block(std::size_t bytes) {
  const std::scoped_lock lock(mutex_);
  if (const auto fitting = unused_.lower_bound(bytes); fitting != unused_.end() && fitting->first <= 2 * bytes) {
    const auto [size, block] = *fitting;
    sizes_[block] = size;
    unused_.erase(fitting);
    return block;
  }
  if (const auto larger = unused_.lower_bound(bytes); larger != unused_.begin()) { // so unused blocks cannot pile up
    const auto [size, block] = *std::prev(larger);
    if (2 * size > bytes) {
      munmap(block, size);
      unused_.erase(std::prev(larger));
    }
  }
  core::detail::require_memory(bytes);
  const std::size_t size = with_slack(bytes);
  void* const mapped = mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (mapped == MAP_FAILED) return nullptr;
  (void)madvise(mapped, bytes / core::kHugePage * core::kHugePage, MADV_HUGEPAGE); // the slack must not take memory
  auto* const block = static_cast<std::uint8_t*>(mapped);
  sizes_[block] = size;
  return block;
}

arrow::Status PagePool::Allocate(std::int64_t size, std::int64_t alignment, std::uint8_t** out) {
  if (size < kLeastBlockBytes)
    ARROW_RETURN_NOT_OK(pool()->Allocate(size, alignment, out));
  else if (*out = take_block(static_cast<std::size_t>(size)); *out == nullptr)
    return arrow::Status::OutOfMemory("a page of ", size, " bytes");
  stats_.DidAllocateBytes(size);
  return arrow::Status::OK();
}

arrow::Status PagePool::Reallocate(std::int64_t old_size, std::int64_t new_size, std::int64_t alignment,
                                   std::uint8_t** pointer) {
  if (std::min(old_size, new_size) >= kLeastBlockBytes) {
    const std::scoped_lock lock(mutex_);
    if (static_cast<std::size_t>(new_size) <= sizes_.at(*pointer)) {
      stats_.DidReallocateBytes(old_size, new_size);
      return arrow::Status::OK();
    }
  }
  std::uint8_t* moved = nullptr;
  ARROW_RETURN_NOT_OK(Allocate(new_size, alignment, &moved));
  std::copy_n(*pointer, std::min(old_size, new_size), moved);
  Free(*pointer, old_size, alignment);
  *pointer = moved;
  return arrow::Status::OK();
}

void PagePool::Free(std::uint8_t* buffer, std::int64_t size, std::int64_t alignment) {
  stats_.DidFreeBytes(size);
  if (size < kLeastBlockBytes) return pool()->Free(buffer, size, alignment);
  const std::scoped_lock lock(mutex_);
  const std::size_t mapped = sizes_.extract(buffer).mapped();
  if (mapped > kMostKeptBytes)
    munmap(buffer, mapped);
  else
    unused_.emplace(mapped, buffer);
}

} // namespace tables
