#include "thread_alarm.hpp"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdint>
#include <ctime>
#include <mutex>
#include <thread>

#include <pthread.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace core {
namespace {

/// Programs ignore it by default, debuggers pass it on silently, and neither MPI nor Slurm sends it.
constexpr int kAlarmSignal = SIGURG;

/// However slow the work is, the thread gets so much time for itself.
constexpr std::chrono::microseconds kLeastPause{100};

using AlarmClock = std::chrono::steady_clock; // CLOCK_MONOTONIC

std::atomic<unsigned> alarm_count{0}, processor_count{1};

class Alarm {
 public:
  Alarm() noexcept {
    sigevent event{};
    event.sigev_notify = SIGEV_THREAD_ID;
    event.sigev_signo = kAlarmSignal;
    event.sigev_value.sival_ptr = this; // a handler must not look up what is thread_local, as that may allocate
    event._sigev_un._tid = static_cast<pid_t>(syscall(SYS_gettid)); // glibc 2.28 has no gettid()
    has_timer_ = timer_create(CLOCK_MONOTONIC, &event, &timer_) == 0;
    ++alarm_count;
  }
  ~Alarm() {
    if (has_timer_) (void)timer_delete(timer_);
    --alarm_count;
  }
  Alarm(const Alarm&) = delete;
  Alarm& operator=(const Alarm&) = delete;

  void start(AlarmWork work) noexcept {
    if (is_running_ || !has_timer_) return;
    const NoAlarm alone;
    work_ = work;
    do_work();
  }

  void ring() noexcept {
    const rusage before = usage_;
    (void)getrusage(RUSAGE_THREAD, &usage_);
    const bool has_faulted = usage_.ru_minflt != before.ru_minflt || usage_.ru_majflt != before.ru_majflt;
    if (has_faulted || usage_.ru_nvcsw == before.ru_nvcsw) return do_work();
    is_running_ = false;
    ring_after(2 * pause_, AlarmClock::now());
  }

 private:
  /// The thread may lose its processor during the work, so the pause counts from the beginning.
  void do_work() noexcept {
    const AlarmClock::time_point began = AlarmClock::now();
    ring_after(work_(), began);
    is_running_ = pause_.count() != 0;
    (void)getrusage(RUSAGE_THREAD, &usage_); // the work may have slept
  }

  void ring_after(std::chrono::microseconds pause, AlarmClock::time_point start) noexcept {
    pause_ = pause;
    if (pause.count() == 0) return;
    const std::int64_t due =
        std::chrono::nanoseconds(std::max(start + pause, AlarmClock::now() + kLeastPause).time_since_epoch()).count();
    const itimerspec once{.it_interval = {}, .it_value = {due / 1'000'000'000, due % 1'000'000'000}};
    (void)timer_settime(timer_, TIMER_ABSTIME, &once, nullptr);
  }

  timer_t timer_{};
  bool has_timer_ = false;
  std::atomic<bool> is_running_{false}; // at the pace that the work asks for
  AlarmWork work_ = nullptr;
  std::chrono::microseconds pause_{0};
  rusage usage_{};
};

void handle_alarm_signals() noexcept {
  processor_count = std::max(std::thread::hardware_concurrency(), 1U);
  struct sigaction action {};
  action.sa_flags = SA_SIGINFO | SA_RESTART;
  action.sa_sigaction = [](int, siginfo_t* signal, void*) {
    const int error = errno;
    if (signal->si_code == SI_TIMER) static_cast<Alarm*>(signal->si_value.sival_ptr)->ring();
    errno = error;
  };
  (void)sigaction(kAlarmSignal, &action, nullptr);
}

} // namespace

void start_alarm(AlarmWork work) noexcept {
  static std::once_flag once;
  std::call_once(once, handle_alarm_signals);
  thread_local Alarm alarm;
  alarm.start(work);
}

unsigned concurrent_alarms() noexcept {
  return std::clamp(alarm_count.load(), 1U, processor_count.load());
}

NoAlarm::NoAlarm() noexcept {
  sigset_t alarm;
  (void)sigemptyset(&alarm);
  (void)sigaddset(&alarm, kAlarmSignal);
  (void)pthread_sigmask(SIG_BLOCK, &alarm, &before_);
}

NoAlarm::~NoAlarm() {
  (void)pthread_sigmask(SIG_SETMASK, &before_, nullptr);
}

} // namespace core
