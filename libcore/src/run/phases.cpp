#include "core/phases.hpp"

#include <algorithm>
#include <atomic>
#include <exception>
#include <mutex>
#include <utility>

#include <fmt/format.h>

#include "core/detail/clock.hpp"
#include "core/mpi/traffic.hpp"
#include "core/run/runtime.hpp"

namespace core::detail {
namespace {

struct PhaseLog {
  std::mutex mutex;
  std::optional<Phase> current;
  Stopwatch clock, since_sample;
  std::uint64_t high_water_before = 0; // when the clock started
  std::array<PhaseCost, kPhaseNames.size()> costs{};
  std::atomic<std::uint64_t> expected{0}, done{0};

  // Both under the mutex.

  void note_memory(std::uint64_t bytes) {
    if (!current) return;
    std::uint64_t& peak = costs[static_cast<std::size_t>(*current)].peak_bytes;
    peak = std::max(peak, bytes);
  }
  void switch_to(std::optional<Phase> next) {
    const std::uint64_t resident = resident_bytes(), high_water = peak_resident_bytes();
    if (current) costs[static_cast<std::size_t>(*current)].seconds += clock.seconds();
    note_memory(high_water > high_water_before ? high_water : resident);
    current = next;
    note_memory(resident);
    high_water_before = high_water;
    clock = Stopwatch();
    expected = 0;
  }
};

PhaseLog& phase_log() {
  static PhaseLog* const log = new PhaseLog; // never destroyed: memory is freed until the very end
  return *log;
}

/// Lives as long as the outermost phase, on its thread.
struct SentBytes final : TrafficObserver {
  void call_begins(std::uint64_t bytes) noexcept override {
    if (bytes == 0) return;
    PhaseLog& log = phase_log();
    const std::scoped_lock lock(log.mutex);
    if (log.current) log.costs[static_cast<std::size_t>(*log.current)].bytes_sent += bytes;
  }
  void call_ends() noexcept override {}
};
thread_local std::optional<SentBytes> sent_bytes;

} // namespace

InPhase::InPhase(Phase phase) {
  PhaseLog& log = phase_log();
  const std::scoped_lock lock(log.mutex);
  if (log.current == Phase::columns || (log.current == Phase::running && phase != Phase::columns)) return;
  before_ = log.current;
  has_begun_ = true;
  log.switch_to(phase);
  if (!before_) sent_bytes.emplace();
}

InPhase::~InPhase() {
  if (!has_begun_) return;
  if (!before_) sent_bytes.reset();
  PhaseLog& log = phase_log();
  const std::scoped_lock lock(log.mutex);
  try {
    log.switch_to(before_);
  } catch (const std::exception&) { // no memory to look at /proc
    log.current = before_;
  }
}

void expect_work(std::uint64_t units) noexcept {
  phase_log().done = 0;
  phase_log().expected = units;
}

void add_work(std::uint64_t units) noexcept {
  phase_log().done.fetch_add(units, std::memory_order_relaxed);
}

std::string progress_of_phase() {
  PhaseLog& log = phase_log();
  const std::scoped_lock lock(log.mutex);
  if (!log.current || log.current == Phase::running) return "";
  const std::string_view name = kPhaseNames[static_cast<std::size_t>(*log.current)];
  const std::uint64_t expected = log.expected;
  if (expected == 0) return std::string(name);
  return fmt::format("{}, {} %", name, std::min<std::uint64_t>(99, 100 * log.done / expected));
}

void sample_memory() noexcept try {
  constexpr double kLeastSeconds = 0.002; // between two samples
  PhaseLog& log = phase_log();
  const std::unique_lock lock(log.mutex, std::try_to_lock);
  if (!lock.owns_lock() || !log.current || log.since_sample.seconds() < kLeastSeconds) return;
  log.since_sample = Stopwatch();
  log.note_memory(resident_bytes());
} catch (const std::exception&) { // NOLINT(bugprone-empty-catch): a sample may be missing
}

std::array<PhaseCost, kPhaseNames.size()> take_phase_costs() {
  PhaseLog& log = phase_log();
  const std::scoped_lock lock(log.mutex);
  if (log.current) log.switch_to(log.current);
  return std::exchange(log.costs, {});
}

} // namespace core::detail
