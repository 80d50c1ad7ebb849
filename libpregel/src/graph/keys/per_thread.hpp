// An object for each thread of a team.
#pragma once

#include <cstddef>
#include <vector>

namespace pregel {

/// No two of the objects share a cache line. Members are local.
template <class T>
class PerThread {
 public:
  explicit PerThread(int threads) : objects_(static_cast<std::size_t>(threads)) {}
  PerThread(int threads, const T& original) : objects_(static_cast<std::size_t>(threads), Aligned{original}) {}

  [[nodiscard]] int size() const noexcept { return static_cast<int>(objects_.size()); }
  [[nodiscard]] T& operator[](int thread) noexcept { return objects_[static_cast<std::size_t>(thread)].object; }
  [[nodiscard]] const T& operator[](int thread) const noexcept {
    return objects_[static_cast<std::size_t>(thread)].object;
  }

 private:
  struct alignas(128) Aligned {
    T object;
  };

  std::vector<Aligned> objects_;
};

} // namespace pregel
