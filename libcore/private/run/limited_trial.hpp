// HDF5 loops for ever on some files: a wrong size in the heap of its strings is enough.
#pragma once

#include <csignal>
#include <cstdint>
#include <functional>

#include <sys/time.h>

#include "core/run/runtime.hpp"

namespace core {

/// As survives(), but false too if `read` computes far longer than so many bytes need. Waiting does not count. Local.
[[nodiscard]] inline bool survives_reading(std::uintmax_t bytes, const std::function<void()>& read) {
  constexpr std::uintmax_t kLeastSeconds = 5, kBytesPerSecond = 1'000'000;
  return survives([&] {
    itimerval limit{};
    limit.it_value.tv_sec = static_cast<time_t>(kLeastSeconds + bytes / kBytesPerSecond);
    (void)std::signal(SIGVTALRM, SIG_DFL);
    (void)setitimer(ITIMER_VIRTUAL, &limit, nullptr);
    read();
  });
}

} // namespace core
