// The job's own observer of its runs: it injects faults, keeps the watchdog informed of what the rank is doing, and
// remembers where the rank was, for the report of a recovery.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/detail/clock.hpp"
#include "core/drill_faults.hpp"
#include "core/run/log.hpp"
#include "core/run/option_name.hpp"
#include "core/run/watchdog.hpp"
#include "engine/services/fault_observer.hpp"
#include "pregel/detail/job/fault_injection.hpp"

namespace pregel {

class RunWatch final : public FaultObserver {
 public:
  RunWatch(const std::vector<Fault>& faults, int first_rank)
      : faults_(faults, first_rank), has_faults_(std::ranges::any_of(faults, is_due_in_a_superstep)) {}
  RunWatch(const RunWatch&) = delete;
  RunWatch& operator=(const RunWatch&) = delete;
  /// A drill in which nothing has failed must not seem passed.
  ~RunWatch() override {
    for (const Fault& fault : faults_.pending()) {
      const std::string phase = fault.place == FaultPlace::exchange     ? "an exchange in "
                                : fault.place == FaultPlace::checkpoint ? "a checkpoint file of "
                                                                        : "";
      const std::string when =
          fault.place == FaultPlace::recovery ? "a recovery" : phase + "superstep " + std::to_string(fault.superstep);
      core::log_warning("warning: " + core::option_name("inject") + ": the job ended without " + when + " on rank " +
                        std::to_string(fault.rank) + ", so nothing was injected there");
    }
  }

  /// A rank that is silent for longer is killed. Local.
  void limit_silence(double seconds, int first_rank) {
    watchdog_ = std::make_unique<core::Watchdog>(seconds, "rank " + std::to_string(first_rank));
  }
  /// While this is false, faults stay pending. Local.
  void allow_faults(bool allowed) noexcept { allows_faults_ = allowed; }
  /// Called once, when vertices begin to compute. Local.
  void at_next_superstep(std::function<void()> call) { at_next_superstep_ = std::move(call); }

  void phase_begins(Phase phase, std::uint64_t superstep) override {
    switch (phase) {
      case Phase::restore: return pass(FaultPlace::recovery, 0);
      case Phase::checkpoint: return;
      case Phase::commit: return pass(FaultPlace::checkpoint, superstep);
      case Phase::compute:
        superstep_ = superstep;
        if (at_next_superstep_) std::exchange(at_next_superstep_, nullptr)();
        if (watchdog_) watchdog_->working(superstep);
        return pass(FaultPlace::compute, superstep);
      case Phase::barrier:
        waiting_ = core::Stopwatch(); // one look at the clock a superstep is enough
        return idle();
      case Phase::exchange: return pass(FaultPlace::exchange, superstep);
    }
  }

  /// A drill cannot know which supersteps exchange nothing, so there its fault is injected at their end.
  void phase_ends(Phase phase, std::uint64_t superstep, double /*seconds*/,
                  std::chrono::steady_clock::time_point /*end*/) override {
    if (is_drill_ && phase == Phase::exchange) phase_begins(phase, superstep);
  }

  [[nodiscard]] bool has_user_faults() const noexcept override { return has_faults_ && !is_drill_; }

  void compute_pauses(bool paused) noexcept override {
    if (paused) waiting_ = core::Stopwatch();
    if (watchdog_) paused ? watchdog_->waiting() : watchdog_->working(superstep_);
  }

  /// Compute phases are over, or were left by an exception. Local.
  void idle() {
    if (watchdog_) watchdog_->waiting();
  }
  /// The superstep this rank was in last.
  [[nodiscard]] std::uint64_t superstep() const noexcept { return superstep_; }
  /// Since it came to its last barrier.
  [[nodiscard]] double waiting_seconds() const { return waiting_.seconds(); }

 private:
  void pass(FaultPlace place, std::uint64_t superstep) {
    if (allows_faults_) faults_.pass(place, superstep);
  }

  /// A failing write counts too, as checkpoints are due by supersteps.
  static bool is_due_in_a_superstep(const Fault& fault) { return fault.place != FaultPlace::recovery; }

  FaultInjector faults_;
  bool has_faults_; // on any rank
  bool is_drill_ = std::getenv(core::kDrillVariable) != nullptr;
  bool allows_faults_ = true;
  std::unique_ptr<core::Watchdog> watchdog_;
  std::function<void()> at_next_superstep_;
  std::uint64_t superstep_ = 0;
  core::Stopwatch waiting_;
};

} // namespace pregel
