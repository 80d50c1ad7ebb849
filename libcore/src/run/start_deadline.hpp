// A rank that dies before MPI_Init has returned is not missed where MPI survives failures: its launcher lets the
// job go on, and the others wait in MPI_Init for ever. After a while each of them ends itself, so that the job has
// failed and can be started again.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>

namespace core {

// For calls of MPI that may never return.

/// Calls `expired` on a thread of its own when it still lives after `limit`.
class CallDeadline {
 public:
  CallDeadline(std::chrono::duration<double> limit, std::function<void()> expired)
      : watcher_([this, limit, expired = std::move(expired)] {
          std::unique_lock lock(mutex_);
          if (!returned_changed_.wait_for(lock, limit, [this] { return returned_; })) expired();
        }) {}
  ~CallDeadline() {
    {
      const std::lock_guard lock(mutex_);
      returned_ = true;
    }
    returned_changed_.notify_one();
    watcher_.join();
  }
  CallDeadline(const CallDeadline&) = delete;
  CallDeadline& operator=(const CallDeadline&) = delete;

 private:
  std::mutex mutex_;
  std::condition_variable returned_changed_;
  bool returned_ = false;
  std::thread watcher_; // the last member: it uses the others
};

/// To be alive while MPI starts. Two minutes and a second for every ten ranks, or SUPERSTEP_START_TIMEOUT seconds (0:
/// no limit). Without that variable there is a deadline only where MPI survives failures: elsewhere the launcher ends a
/// job that has lost a rank. Null if there is none. `program` is the name in the message. Local.
[[nodiscard]] std::unique_ptr<CallDeadline> deadline_of_start(const char* program);

/// Makes that deadline the default under any launcher: none of them misses a rank that is stopped. Local.
void always_limit_start() noexcept;

} // namespace core
