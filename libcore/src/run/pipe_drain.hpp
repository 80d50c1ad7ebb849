// Waiting for the reader of a pipe. A launcher that ends an aborted job may drop what it has not read from the ranks'
// pipes; MPICH's does, and with it the line that says why the job failed.
#pragma once

#include <chrono>
#include <thread>

#include <sys/ioctl.h>
#include <sys/stat.h>

namespace core::detail {

/// Waits until all that was written to `descriptor` has been read, and returns false if that takes more than `limit`.
/// Returns true at once for anything but a pipe.
inline bool wait_until_drained(int descriptor, std::chrono::milliseconds limit) {
  struct stat status {};
  if (fstat(descriptor, &status) != 0 || !S_ISFIFO(status.st_mode)) return true;
  const auto deadline = std::chrono::steady_clock::now() + limit;
  int unread = 0;
  while (ioctl(descriptor, FIONREAD, &unread) == 0 && unread > 0) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return true;
}

} // namespace core::detail
