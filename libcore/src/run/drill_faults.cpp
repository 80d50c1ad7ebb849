#include "core/drill_faults.hpp"

#include <atomic>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <optional>
#include <sstream>
#include <string>
#include <system_error>
#include <thread>

#include <sys/syscall.h>
#include <unistd.h>

#include "core/job_events.hpp"
#include "core/rank_reports.hpp"
#include "core/run/fault_spec.hpp"
#include "run/node_loss.hpp"

namespace core {
namespace {

std::optional<int> fault_timer;
std::atomic<bool> is_node_loss_pending{false};

bool is_on_lost_node() {
  const char* const node = std::getenv(kDrillNodeVariable);
  return node != nullptr && detail::name_of_node() == node;
}

void start_node_timer(const FaultSpec& fault) {
  is_node_loss_pending = true;
  std::thread([delay = std::chrono::microseconds(fault.number("microseconds"))] {
    std::this_thread::sleep_for(delay);
    if (is_node_loss_pending) detail::kill_job_on_this_node();
  }).detach();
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
  if (faults == std::string_view(kNoFaults) || std::getenv(kFirstRanksVariable) != nullptr) return;
  std::istringstream items(faults);
  for (std::string item; std::getline(items, item, '+');) {
    const FaultSpec fault(item, {"rank", "microseconds", "signal"}, "rank=R,microseconds=T,signal=S");
    if (fault.rank() != rank) continue;
    if (is_on_lost_node())
      start_node_timer(fault);
    else
      start_fault_timer(fault);
  }
}

void finish_drill() noexcept {
  if (fault_timer) (void)syscall(SYS_timer_delete, *fault_timer);
  fault_timer.reset();
  is_node_loss_pending = false;
}

bool drill_allows_faults_in(std::size_t algorithm) {
  const char* const chosen = std::getenv(kDrillAlgorithmVariable);
  return chosen == nullptr || std::to_string(algorithm) == chosen;
}

// NOLINTNEXTLINE(bugprone-exception-escape): only a lack of memory can throw
void raise_fault(int signal) noexcept {
  detail::report_event("fault");
  if (is_on_lost_node()) {
    std::this_thread::sleep_for(std::chrono::milliseconds(50)); // for the daemon to pass the event on
    detail::kill_job_on_this_node();
  }
  (void)std::raise(signal);
}

} // namespace core
