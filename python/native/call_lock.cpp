#include "call_lock.hpp"

#include "core/error.hpp"

namespace python {

CallLock& CallLock::of_mpi() {
  static auto* const lock = new CallLock(); // threads may still wait for it when the process ends
  return *lock;
}

bool CallLock::acquire(std::chrono::milliseconds longest) {
  std::unique_lock guard(mutex_);
  if (depth_ != 0 && owner_ != std::this_thread::get_id()) {
    if (longest.count() == 0) return false;
    ++waiting_;
    const bool is_free = changed_.wait_for(guard, longest, [this] { return depth_ == 0; });
    --waiting_;
    if (!is_free) return false;
  }
  owner_ = std::this_thread::get_id();
  ++depth_;
  ++turns_;
  return true;
}

void CallLock::release() {
  const std::scoped_lock guard(mutex_);
  if (depth_ == 0 || owner_ != std::this_thread::get_id())
    throw core::Error("this thread does not hold the lock of MPI");
  if (--depth_ == 0) changed_.notify_all();
}

void CallLock::pass_on() {
  std::unique_lock guard(mutex_);
  if (waiting_ == 0 || depth_ != 1 || owner_ != std::this_thread::get_id()) return;
  const std::uint64_t turns_before = turns_;
  depth_ = 0;
  changed_.notify_all();
  ++waiting_;
  changed_.wait(guard, [&] { return depth_ == 0 && turns_ != turns_before; });
  --waiting_;
  owner_ = std::this_thread::get_id();
  depth_ = 1;
  ++turns_;
}

} // namespace python
