// Memory that threads take in small pieces, and that is freed all at once.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <mutex>
#include <span>
#include <vector>

#include "core/detail/threads/huge_vector.hpp"
#include "per_thread.hpp"

namespace pregel {

/// All threads share its blocks, so huge pages cost no memory for each thread. Members are local.
template <class T>
class Arena {
 public:
  explicit Arena(int threads) : rooms_(threads) {}

  /// Not initialised.
  [[nodiscard]] T* take(int thread, std::size_t count) {
    std::span<T>& room = rooms_[thread];
    if (count > room.size()) {
      if (count >= kRoomOfAThread / 8) return take_shared(count);
      room = {take_shared(kRoomOfAThread), kRoomOfAThread};
    }
    T* const taken = room.data();
    room = room.subspan(count);
    return taken;
  }
  /// About what has been taken.
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }

 private:
  static constexpr std::size_t kRoomOfAThread = (std::size_t{32} << 10) / sizeof(T);
  static constexpr std::size_t kLargestBlock = 8 * core::kHugePage / sizeof(T);

  [[nodiscard]] T* take_shared(std::size_t count) {
    const std::scoped_lock lock(mutex_);
    if (count > shared_room_.size()) {
      const std::size_t usual = blocks_.empty() ? kRoomOfAThread : std::min(2 * blocks_.back().size(), kLargestBlock);
      const core::HugeArray<T>& block = blocks_.emplace_back(std::max(count, usual));
      shared_room_ = {block.data(), block.size()};
    }
    T* const taken = shared_room_.data();
    shared_room_ = shared_room_.subspan(count);
    bytes_ += count * sizeof(T);
    return taken;
  }

  PerThread<std::span<T>> rooms_;
  std::mutex mutex_;
  std::vector<core::HugeArray<T>> blocks_;
  std::span<T> shared_room_;
  std::atomic<std::size_t> bytes_{0};
};

} // namespace pregel
