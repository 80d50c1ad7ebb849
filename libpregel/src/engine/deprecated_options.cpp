#include "deprecated_options.hpp"

#include <utility>

#include "core/run/timeline.hpp"
#include "pregel/engine/checkpointer.hpp"
#include "pregel/engine/rank_times.hpp"

namespace pregel {
namespace {

class PhaseForwarder final : public RunObserver {
 public:
  explicit PhaseForwarder(const RunOptions& options) : monitor_(options.monitor), timeline_(options.timeline) {}

  void phase_begins(Phase phase, std::uint64_t superstep) override {
    if (monitor_ != nullptr && (phase == Phase::compute || phase == Phase::barrier || phase == Phase::exchange))
      monitor_->entering(phase, superstep);
    if (timeline_ != nullptr) timeline_->working_for(kind_of(phase), superstep);
  }

  void phase_ends(Phase phase, std::uint64_t superstep, double seconds,
                  core::Timeline::Clock::time_point end) override {
    if (timeline_ != nullptr) timeline_->add(kind_of(phase), seconds, end, superstep);
  }

 private:
  static core::Timeline::Kind kind_of(Phase phase) {
    using Kind = core::Timeline::Kind;
    if (phase == Phase::compute) return Kind::compute;
    if (phase == Phase::barrier) return Kind::wait;
    if (phase == Phase::exchange) return Kind::exchange;
    return phase == Phase::restore ? Kind::restore : Kind::checkpoint;
  }

  RunMonitor* monitor_;
  core::Timeline* timeline_;
};

} // namespace

RunOptions with_deprecated_members(RunOptions options) {
  if (RunObserver* const spectator = std::exchange(options.spectator, nullptr)) {
    options.observers.push_back(spectator);
    if (options.rank_times == nullptr) options.rank_times = dynamic_cast<RankTimesReader*>(spectator);
  }
  if (options.monitor != nullptr) {
    options.stop_requested = [monitor = options.monitor, other = options.stop_requested] {
      return monitor->stop_requested() || (other && other());
    };
  }
  return options;
}

std::unique_ptr<RunObserver> observer_for_deprecated_members(const RunOptions& options) {
  if (options.monitor == nullptr && options.timeline == nullptr) return nullptr;
  return std::make_unique<PhaseForwarder>(options);
}

} // namespace pregel
