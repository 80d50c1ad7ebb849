#include "drill_faults.hpp"

#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <optional>
#include <sstream>
#include <string>
#include <system_error>

#include <sys/syscall.h>
#include <unistd.h>

#include "core/run/fault_spec.hpp"
#include "rank_reports.hpp"

namespace core {
namespace {

std::optional<int> fault_timer;
bool reports_to_drill = false;

void tell_drill(std::string_view line) noexcept {
  (void)std::fprintf(stderr, "%s\n", std::string(line).c_str());
}

/// By system calls, as timer_create() needs a further library before glibc 2.34.
void start_fault_timer(const FaultSpec& fault) {
  constexpr std::uint64_t kMillion = 1'000'000;
  const std::uint64_t microseconds = fault.number("microseconds") + 1; // 0 would stop the timer
  sigevent event{};
  event.sigev_notify = SIGEV_SIGNAL;
  event.sigev_signo = fault.signal();
  itimerspec due{};
  due.it_value.tv_sec = static_cast<time_t>(microseconds / kMillion);
  due.it_value.tv_nsec = static_cast<long>(microseconds % kMillion * 1000);
  int timer = 0;
  if (syscall(SYS_timer_create, CLOCK_MONOTONIC, &event, &timer) != 0 ||
      syscall(SYS_timer_settime, timer, 0, &due, nullptr) != 0)
    throw std::system_error(errno, std::generic_category(), "cannot start the timer of the drill");
  fault_timer = timer;
}

} // namespace

void start_drill(int rank) {
  static bool has_started = false;
  const char* const faults = std::getenv(kDrillVariable);
  if (faults == nullptr || has_started) return;
  has_started = true;
  reports_to_drill = rank == 0;
  if (reports_to_drill) tell_drill(kDrillStarted);
  if (faults == std::string_view(kNoFaults) || std::getenv(kFirstRanksVariable) != nullptr) return;
  std::istringstream items(faults);
  for (std::string item; std::getline(items, item, '+');) {
    const FaultSpec fault(item, {"rank", "microseconds", "signal"}, "rank=R,microseconds=T,signal=S");
    if (fault.rank() == rank) start_fault_timer(fault);
  }
}

void finish_drill() noexcept {
  if (fault_timer) (void)syscall(SYS_timer_delete, *fault_timer);
  if (reports_to_drill) tell_drill(kDrillFinished);
  fault_timer.reset();
  reports_to_drill = false;
}

void raise_fault(int signal) noexcept {
  if (std::getenv(kDrillVariable) != nullptr) tell_drill(kDrillFault);
  (void)std::raise(signal);
}

} // namespace core
