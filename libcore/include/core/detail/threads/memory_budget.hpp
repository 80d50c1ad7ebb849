// How a process keeps a memory limit (docs/internals/memory.md).
//
// Code declares the large arrays that it has finished writing. They stay where they are until the process is about to
// outgrow its limit. From then on it is SHORT of memory: finished arrays are written to files, which are mapped at the
// same addresses, and steps that hash or sort work on one part of their data at a time. If that does not
// suffice, the job ends before the process exceeds the limit.
//
// Without a limit, nothing here has an effect. All functions are local, and for any thread.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/detail/threads/huge_vector.hpp"
#include "core/threads/thread_team.hpp"

namespace core::detail {

inline constexpr std::uint64_t kNoLimit = ~std::uint64_t{0};

/// The resident bytes that this process may have (core/threads/process_limit.hpp).
[[nodiscard]] std::uint64_t memory_limit() noexcept;

/// Resident bytes, without the pages of arrays on disk, which can be dropped at any time.
[[nodiscard]] std::uint64_t memory_in_use();
/// What a process keeps free of a limit, for small allocations and for the pages of arrays on disk.
[[nodiscard]] std::uint64_t reserve_of(std::uint64_t limit) noexcept;
/// Whether so many further bytes fit beside the reserve.
[[nodiscard]] bool has_room(std::uint64_t bytes);
// make_room() of huge_vector.hpp is the same, after use_disk() if they do not.
/// Makes room for so many further bytes, which may take a part of the reserve. Throws OverLimit if they do not fit. Large
/// blocks call this themselves; it is for memory that other libraries take, or that comes in small pieces.
void require_memory(std::uint64_t bytes);

/// Makes the process short of memory. Returns false if the folder for temporary files is of no use.
/// Error if the disk is full.
bool use_disk();
[[nodiscard]] bool is_short_of_memory() noexcept;
/// What a step may take that works on one part at a time: the room that is left, but enough to make progress.
[[nodiscard]] std::uint64_t bytes_for_a_part();
/// More finished arrays than these bytes can never fit: the machine's memory and swap, and with a limit the free disk too.
[[nodiscard]] std::uint64_t most_bytes_of_finished_arrays();
/// Bytes that this process has written to temporary files.
[[nodiscard]] std::uint64_t bytes_written_to_disk() noexcept;

/// The first `finished` bytes of a block of allocate_block() are not written any more. Error if the disk is full.
void allow_block_on_disk(const void* block, std::size_t block_bytes, std::size_t finished);
/// Takes that back, so that the block may be written. Returns whether a part of it is on disk, where writing is slow.
bool hold_block(const void* block) noexcept;

/// The first `finished` elements are not written any more. Error if the disk is full.
template <class T, std::derived_from<HugePageAllocator<T>> Allocator>
void allow_on_disk(const std::vector<T, Allocator>& items, std::size_t finished) {
  allow_block_on_disk(items.data(), items.capacity() * sizeof(T), finished * sizeof(T));
}
/// The same for all elements.
template <class T, std::derived_from<HugePageAllocator<T>> Allocator>
void allow_on_disk(const std::vector<T, Allocator>& items) {
  allow_on_disk(items, items.size());
}
template <class T>
void allow_on_disk(const HugeArray<T>& items) {
  allow_block_on_disk(items.data(), items.size() * sizeof(T), items.size() * sizeof(T));
}

/// While it lives, what this thread allocates is not expected to take memory at once: it is mostly never written, or
/// goes to disk part by part.
class OnlyReserving {
 public:
  OnlyReserving() noexcept;
  ~OnlyReserving();
  OnlyReserving(const OnlyReserving&) = delete;
  OnlyReserving& operator=(const OnlyReserving&) = delete;
};

/// While it lives, the large arrays of this thread begin on disk if the process is short of memory. For copies that are
/// written and read from front to back.
class OnDiskIfShort {
 public:
  OnDiskIfShort() noexcept;
  ~OnDiskIfShort();
  OnDiskIfShort(const OnDiskIfShort&) = delete;
  OnDiskIfShort& operator=(const OnDiskIfShort&) = delete;
};

/// While it lives, a team has only as many threads as there is room for, and at least one. What is made for each
/// thread meanwhile must not be used afterwards.
class FewerThreads {
 public:
  /// The threads may take the room that is left beyond `other_bytes`.
  FewerThreads(ThreadTeam& team, std::uint64_t bytes_of_a_thread, std::uint64_t other_bytes = 0);
  ~FewerThreads();
  FewerThreads(const FewerThreads&) = delete;
  FewerThreads& operator=(const FewerThreads&) = delete;

 private:
  ThreadTeam& team_;
  int size_before_;
};

} // namespace core::detail
