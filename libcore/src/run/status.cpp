#include "core/run/status.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "core/detail/clock.hpp"
#include "core/detail/out_of_memory.hpp"
#include "core/error.hpp"
#include "core/mpi/wait_marks.hpp"
#include "core/phases.hpp"
#include "core/run/runtime.hpp"
#include "run/wait_monitor.hpp"

namespace core {
namespace {

constexpr double kEverySeconds = 10, kAskedEverySeconds = 1;
/// On a terminal; a short job shows nothing.
constexpr double kRefreshSeconds = 0.2, kFirstRefreshSeconds = 0.5;
/// A wait for other ranks is a standstill from so many seconds on, and from so many times the longest step so far.
constexpr double kStandstillSeconds = 5, kStandstillSecondsWithoutSteps = 20, kStandstillSteps = 3;

/// The one status of the process.
struct Status {
  std::mutex mutex;
  std::string phase, step, detail;
  StatusPlan plan;
  std::uint64_t done = 0;
  double first = 0; // fraction of the work that was done when its clock started
  Stopwatch phase_clock, work_clock, step_clock;
  double work_seconds = 0; // when the last step was done, so that the time left does not grow between steps
  double longest_step = 0;
  bool has_steps = false;
  bool tells_ends = false; // by a reporter that was asked for
  bool is_drawn = false;   // a line on a terminal that is not ended
};

Status& status() {
  static Status* const instance = new Status; // never destroyed: something may be logged at the very end
  return *instance;
}

double fraction_of(const Status& s, std::uint64_t done) {
  const double part = s.plan.steps && *s.plan.steps > 0
                          ? std::min(1.0, static_cast<double>(done) / static_cast<double>(*s.plan.steps))
                          : 0.0;
  return s.plan.from + (s.plan.to - s.plan.from) * part;
}

/// Under the mutex.
bool stands_still(const Status& s) {
  const double least =
      s.has_steps ? std::max(kStandstillSeconds, kStandstillSteps * s.longest_step) : kStandstillSecondsWithoutSteps;
  return detail::seconds_waited() >= least;
}

/// Under the mutex.
std::optional<Completion> completion_now(const Status& s) {
  if (!(s.plan.steps && s.has_steps) && s.plan.from <= 0) return std::nullopt;
  Completion completion = completion_of(fraction_of(s, s.done), s.first, s.work_seconds);
  if (stands_still(s)) completion.seconds_left.reset();
  return completion;
}

std::string time_text(double seconds) {
  if (seconds < 100) return fmt::format("{:.0f} s", seconds);
  if (seconds < 6000) return fmt::format("{:.0f} min", seconds / 60);
  return fmt::format("{:.1f} h", seconds / 3600);
}

/// Under the mutex.
std::string line_of(const Status& s) {
  std::string line = fmt::format("{}, {}: ", s.phase, time_text(s.phase_clock.seconds()));
  if (s.has_steps) {
    line += fmt::format("{} {}", s.step, s.done);
    if (s.plan.steps) line += fmt::format(" of {}", *s.plan.steps);
    if (!s.detail.empty()) line += ", " + s.detail;
  } else {
    line += fmt::format("{:.2f} GB in memory", static_cast<double>(resident_bytes()) / 1e9);
    if (const std::string progress = detail::progress_of_phase(); !progress.empty()) line += "; " + progress;
  }
  if (const std::optional<Completion> completion = completion_now(s)) {
    line += fmt::format("; {:.0f} %", std::floor(100 * completion->fraction));
    if (completion->seconds_left && completion->fraction < 1)
      line += fmt::format(", {} left", time_text(*completion->seconds_left));
  }
  if (stands_still(s))
    line +=
        fmt::format("; the job stands still: this rank has waited {} for others", time_text(detail::seconds_waited()));
  return line;
}

/// In one write, so that it does not mix with other ranks' lines.
void print(const std::string& text) {
  std::fwrite(text.data(), 1, text.size(), stderr);
  std::fflush(stderr);
}

/// Under the mutex.
void erase(Status& s) {
  if (std::exchange(s.is_drawn, false)) print("\r\x1b[K");
}

void show(bool terminal) {
  Status& s = status();
  const std::lock_guard lock(s.mutex);
  if (s.phase.empty()) return;
  print(terminal ? fmt::format("\r{}\x1b[K", line_of(s)) : line_of(s) + '\n');
  s.is_drawn = terminal;
}

/// SUPERSTEP_PROGRESS_SECONDS, if it is set.
std::optional<double> chosen_seconds() {
  const char* const text = std::getenv("SUPERSTEP_PROGRESS_SECONDS");
  if (text == nullptr || *text == '\0') return std::nullopt;
  char* end = nullptr;
  const double seconds = std::strtod(text, &end);
  if (*end != '\0' || !(seconds >= 0.01 && seconds <= 1e9))
    throw InputError(fmt::format("SUPERSTEP_PROGRESS_SECONDS={}: a number of seconds from 0.01 on", text));
  return seconds;
}

} // namespace

void begin_status(std::string phase, const StatusPlan& plan) {
  Status& s = status();
  const std::lock_guard lock(s.mutex);
  s.phase = std::move(phase);
  detail::set_phase_source(current_phase);
  s.plan = plan;
  s.detail.clear();
  s.done = 0;
  s.has_steps = false;
  s.phase_clock = s.step_clock = Stopwatch();
  s.longest_step = 0;
  if (plan.from <= 0) {
    s.first = 0;
    s.work_clock = Stopwatch();
  }
  s.work_seconds = s.work_clock.seconds();
}

void update_status(std::string_view step, std::uint64_t done, std::string detail) {
  Status& s = status();
  const std::lock_guard lock(s.mutex);
  // A job that was resumed begins in the middle.
  if (!std::exchange(s.has_steps, true) && s.plan.from <= 0)
    s.first = fraction_of(s, done - std::min<std::uint64_t>(done, 1));
  if (done != s.done) {
    s.work_seconds = s.work_clock.seconds();
    s.longest_step = std::max(s.longest_step, s.step_clock.lap());
    core::detail::note_progress();
  }
  s.step = step;
  s.done = done;
  s.detail = std::move(detail);
}

void end_status() {
  const bool shows_end = [] {
    Status& s = status();
    const std::lock_guard lock(s.mutex);
    return s.tells_ends && s.has_steps;
  }();
  if (shows_end) show(false);
}

std::string current_phase() {
  Status& s = status();
  const std::lock_guard lock(s.mutex);
  return s.phase;
}

std::optional<Completion> current_completion() {
  Status& s = status();
  const std::lock_guard lock(s.mutex);
  return completion_now(s);
}

Completion completion_of(double fraction, double first, double seconds) {
  if (fraction <= first) return {fraction, std::nullopt};
  return {fraction, seconds * (1 - fraction) / (fraction - first)};
}

StatusPause::StatusPause() : lock_(status().mutex) {
  erase(status());
}

StatusReporter::StatusReporter(bool asked) {
  const bool terminal = isatty(STDERR_FILENO) != 0;
  const std::optional<double> chosen = chosen_seconds();
  const double every = chosen.value_or(terminal ? kRefreshSeconds : asked ? kAskedEverySeconds : kEverySeconds);
  const double first = chosen || !terminal ? every : kFirstRefreshSeconds;
  {
    const std::lock_guard lock(status().mutex);
    status().tells_ends = asked && !terminal;
  }
  detail::start_wait_monitor();
  // Signals are for the threads that know what to do with them.
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  thread_ = std::thread([this, terminal, first, every] { run(terminal, first, every); });
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

StatusReporter::~StatusReporter() {
  {
    const std::lock_guard lock(mutex_);
    ended_ = true;
  }
  ended_changed_.notify_one();
  thread_.join();
  const StatusPause last_line_is_gone;
  status().tells_ends = false;
}

void StatusReporter::run(bool terminal, double first_seconds, double every_seconds) {
  double seconds = first_seconds;
  std::unique_lock lock(mutex_);
  while (!ended_changed_.wait_for(lock, std::chrono::duration<double>(seconds), [this] { return ended_; })) {
    show(terminal);
    seconds = every_seconds;
  }
}

} // namespace core
