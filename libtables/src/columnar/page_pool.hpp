// The memory of a reader or an encoder of row groups.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include <arrow/memory_pool.h>

namespace tables {

/// Some writers make pages of many megabytes, and Arrow allocates their buffers anew for each row group. The heap would
/// have the kernel clear them each time, or keep them for each thread. This pool uses them again, and frees them at its
/// end. It throws core::OverLimit for a block that the memory limit does not allow. Members are local, for any thread.
class PagePool final : public arrow::MemoryPool {
 public:
  PagePool() = default;
  ~PagePool() override;
  PagePool(const PagePool&) = delete;
  PagePool& operator=(const PagePool&) = delete;

  arrow::Status Allocate(std::int64_t size, std::int64_t alignment, std::uint8_t** out) override;
  arrow::Status Reallocate(std::int64_t old_size, std::int64_t new_size, std::int64_t alignment,
                           std::uint8_t** pointer) override;
  void Free(std::uint8_t* buffer, std::int64_t size, std::int64_t alignment) override;

  [[nodiscard]] std::int64_t bytes_allocated() const override { return stats_.bytes_allocated(); }
  [[nodiscard]] std::int64_t max_memory() const override { return stats_.max_memory(); }
  [[nodiscard]] std::int64_t total_bytes_allocated() const override { return stats_.total_bytes_allocated(); }
  [[nodiscard]] std::int64_t num_allocations() const override { return stats_.num_allocations(); }
  [[nodiscard]] std::string backend_name() const override { return "pages"; }

 private:
  /// nullptr if there is no memory.
  [[nodiscard]] std::uint8_t* take_block(std::size_t bytes);

  arrow::internal::MemoryPoolStats stats_;
  std::mutex mutex_;
  std::map<std::uint8_t*, std::size_t> sizes_;       // of the blocks in use
  std::multimap<std::size_t, std::uint8_t*> unused_; // by size
};

} // namespace tables
