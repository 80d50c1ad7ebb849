// Vectors on huge pages. The engine reads messages in random order from arrays of many megabytes; with 4 KiB pages most
// of these reads also miss the TLB (measured on PageRank, Kronecker scale 20, 2 ranks: 0.38 s with small pages, 0.33 s
// with huge ones).
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <new>
#include <type_traits>
#include <utility>
#include <vector>

#include <sys/mman.h>

namespace core {

inline constexpr std::size_t kHugePage = std::size_t{2} << 20; ///< 2 MiB

namespace detail {

/// Anonymous memory on a 2 MiB boundary, straight from the kernel: blocks of one huge page and more are few, and what
/// is freed is given back at once, where a heap would keep it in pieces. nullptr when there is none. Local.
[[nodiscard]] void* map_huge(std::size_t bytes) noexcept;
/// The same in a file, if arrays are to be on disk (disk_memory.hpp). Else makes room for it, and returns nullptr. Throws
/// Error if the disk is full. Local.
[[nodiscard]] void* map_on_disk(std::size_t bytes);
/// Gives back what map_huge() or map_on_disk() returned for so many bytes. Local.
void unmap_huge(void* block, std::size_t bytes) noexcept;

/// Whether so many further bytes fit, once arrays have moved to disk if need be (core/detail/threads/memory_budget.hpp). Throws
/// Error if the disk is full. Local.
bool make_room(std::uint64_t bytes);

/// Throws OutOfMemory (core/threads/memory.hpp).
[[noreturn]] void throw_out_of_memory(std::size_t bytes);

/// The work of HugePageAllocator, compiled once. Local.
[[nodiscard, gnu::malloc, gnu::returns_nonnull]] void* allocate_block(std::size_t bytes, std::size_t alignment);
/// Frees what allocate_block() returned for these arguments. Local.
void free_block(void* block, std::size_t bytes, std::size_t alignment) noexcept;

} // namespace detail

/// Allocates blocks of 2 MiB and more on 2 MiB boundaries and asks the kernel for huge pages (where transparent huge
/// pages are `madvise` or `always`; elsewhere the advice has no effect). Smaller blocks come from the ordinary heap,
/// at multiples of 16 bytes.
template <class T>
struct HugePageAllocator {
  using value_type = T; ///< required of an allocator

  HugePageAllocator() = default;
  /// Allocators have no state to copy.
  template <class U>
  explicit HugePageAllocator(const HugePageAllocator<U>&) noexcept {}

  /// Memory for `count` elements, not initialised. Throws std::bad_alloc that knows the size (OutOfMemory).
  [[nodiscard]] T* allocate(std::size_t count) {
    return static_cast<T*>(detail::allocate_block(count * sizeof(T), alignof(T)));
  }
  /// Frees what allocate(count) returned.
  void deallocate(T* block, std::size_t count) noexcept { detail::free_block(block, count * sizeof(T), alignof(T)); }
  /// Any allocator can free what another one allocated.
  friend bool operator==(const HugePageAllocator&, const HugePageAllocator&) noexcept { return true; }
};

/// A std::vector on huge pages.
template <class T>
using HugeVector = std::vector<T, HugePageAllocator<T>>;

/// Gives the memory of elements `from` .. `to`-1 back to the system, in whole huge pages. No element before `to` may be
/// read again. For an array that is consumed from its front while another one is made of it. Local.
template <class T, std::derived_from<HugePageAllocator<T>> Allocator>
void release_front(std::vector<T, Allocator>& items, std::size_t from, std::size_t to) noexcept {
  const std::size_t begin = from * sizeof(T) / kHugePage * kHugePage, end = to * sizeof(T) / kHugePage * kHugePage;
  if (begin < end) (void)madvise(reinterpret_cast<std::byte*>(items.data()) + begin, end - begin, MADV_DONTNEED);
}

/// An empty vector with room for `count` elements: on huge pages as far as they fit in, and never on disk
/// (disk_memory.hpp). Local.
template <class T>
[[nodiscard]] std::vector<T> reserved_on_huge_pages(std::size_t count) {
  if (count * sizeof(T) >= kHugePage) detail::make_room(count * sizeof(T));
  std::vector<T> table;
  table.reserve(count);
  auto* const block = reinterpret_cast<std::byte*>(table.data());
  const std::size_t before = -reinterpret_cast<std::uintptr_t>(block) % kHugePage, bytes = count * sizeof(T);
  if (bytes >= before + kHugePage)
    (void)madvise(block + before, (bytes - before) / kHugePage * kHugePage, MADV_HUGEPAGE);
  return table;
}

/// `count` zeros in such a vector, for a table that is read in random order. Local.
template <class T>
[[nodiscard]] std::vector<T> lookup_table(std::size_t count) {
  std::vector<T> table = reserved_on_huge_pages<T>(count);
  table.resize(count);
  return table;
}

/// As HugePageAllocator, but elements of a trivial type stay uninitialised unless they are given a value.
template <class T>
struct UntouchedPageAllocator : HugePageAllocator<T> {
  UntouchedPageAllocator() = default;
  /// Allocators have no state to copy.
  template <class U>
  explicit UntouchedPageAllocator(const UntouchedPageAllocator<U>&) noexcept {}

  /// Default initialisation: writes nothing for a trivial type.
  template <class U>
  void construct(U* place) noexcept(std::is_nothrow_default_constructible_v<U>) {
    ::new (static_cast<void*>(place)) U;
  }
  /// An element that is given a value.
  template <class U, class... Arguments>
  void construct(U* place, Arguments&&... arguments) {
    ::new (static_cast<void*>(place)) U(std::forward<Arguments>(arguments)...);
  }
};

/// A vector whose resize() writes nothing: its new elements must be filled, and the thread that fills a page touches it
/// first (first_touch() in thread_team.hpp).
template <class T>
using UntouchedVector = std::vector<T, UntouchedPageAllocator<T>>;

/// Room for `count` trivial elements on huge pages, which are not written before the owner does: what
/// std::make_unique_for_overwrite is to std::make_unique.
template <class T>
class HugeArray {
 public:
  static_assert(std::is_trivially_copyable_v<T> && std::is_trivially_destructible_v<T>);

  HugeArray() = default;
  /// Allocates without writing. Throws std::bad_alloc.
  explicit HugeArray(std::size_t count) : block_(HugePageAllocator<T>().allocate(count)), count_(count) {}
  /// `other` is empty afterwards.
  HugeArray(HugeArray&& other) noexcept
      : block_(std::exchange(other.block_, nullptr)), count_(std::exchange(other.count_, 0)) {}
  /// Exchanges the memory of the two arrays.
  HugeArray& operator=(HugeArray&& other) noexcept {
    std::swap(block_, other.block_);
    std::swap(count_, other.count_);
    return *this;
  }
  HugeArray(const HugeArray&) = delete;
  HugeArray& operator=(const HugeArray&) = delete;
  ~HugeArray() {
    if (block_ != nullptr) HugePageAllocator<T>().deallocate(block_, count_);
  }

  /// Null for an empty array.
  [[nodiscard]] T* data() const noexcept { return block_; }
  /// In elements.
  [[nodiscard]] std::size_t size() const noexcept { return count_; }
  /// `i` is not checked.
  [[nodiscard]] T& operator[](std::size_t i) const noexcept { return block_[i]; }

 private:
  T* block_ = nullptr;
  std::size_t count_ = 0;
};

} // namespace core
