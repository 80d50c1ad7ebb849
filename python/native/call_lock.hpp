// MPI is called by one thread at a time. A thread that waits for other ranks lets the others in meanwhile, as their
// calls may be what those ranks wait for.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <thread>

namespace python {

/// A recursive lock. All functions are local.
class CallLock {
 public:
  /// That of the process.
  [[nodiscard]] static CallLock& of_mpi();

  /// False if it has not become free in that time.
  [[nodiscard]] bool acquire(std::chrono::milliseconds longest);
  /// Throws core::Error if this thread does not hold it.
  void release();
  /// Gives one waiting thread its turn, if there is one and this thread holds the lock just once.
  void pass_on();

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::thread::id owner_;
  int depth_ = 0, waiting_ = 0;
  std::uint64_t turns_ = 0;
};

} // namespace python
