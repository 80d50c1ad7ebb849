#include "run_services.hpp"

#include <fmt/format.h>

#include "core/detail/run/timeline.hpp"
#include "core/files/temporary_files.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/option_name.hpp"
#include "core/run/status.hpp"
#include "pregel/detail/engine/services/checkpointer.hpp"
#include "pregel/error.hpp"

namespace pregel {

static core::Timeline::Kind timeline_kind(Phase phase) {
  using Kind = core::Timeline::Kind;
  if (phase == Phase::compute) return Kind::compute;
  if (phase == Phase::barrier) return Kind::wait;
  if (phase == Phase::exchange) return Kind::exchange;
  return phase == Phase::restore ? Kind::restore : Kind::checkpoint;
}

void RunServices::phase_begins(Phase phase, std::uint64_t superstep) const {
  tell(&RunObserver::phase_begins, phase, superstep);
  if (options.timeline != nullptr) options.timeline->working_for(timeline_kind(phase), superstep);
}

void RunServices::phase_ends(Phase phase, std::uint64_t superstep, double seconds,
                             std::chrono::steady_clock::time_point end) const {
  tell(&RunObserver::phase_ends, phase, superstep, seconds, end);
  if (options.timeline != nullptr) options.timeline->add(timeline_kind(phase), seconds, end, superstep);
}

std::optional<EngineState> RunServices::resume() {
  std::optional<EngineState> state = options.checkpointer->restore(graph, options.max_supersteps);
  if (!state) return state;
  if (state->superstep >= options.max_supersteps) {
    refuse_on_all_ranks(fmt::format("the checkpoint is of superstep {}, after the end of a run of {} supersteps",
                                    state->superstep, options.max_supersteps));
  }
  core::agree(*graph.comm, [&] {
    load_report(*state, report);
    report.run_seconds = state->shared.at("seconds").get<double>();
  });
  return state;
}

void RunServices::begin() {
  tell(&RunObserver::run_begins, report);
  core::confirm_temporary_files(*graph.comm); // also the barrier before the clock starts
  run_time.lap();
}

void RunServices::save(std::uint64_t superstep, bool stopping, const std::function<void(EngineState&)>& fill,
                       bool in_background) {
  EngineState state{superstep, {}, {{"superstep", superstep}, {"seconds", report.run_seconds + run_time.seconds()}}};
  core::agree(*graph.comm, [&] {
    fill(state);
    save_report(report, graph.comm->rank() == 0, state);
  });
  if (in_background && !stopping) return options.checkpointer->begin_saving(graph, std::move(state));
  const bool saved = options.checkpointer->save(graph, std::move(state));
  if (!stopping) return;
  const std::string where =
      saved ? fmt::format("after a checkpoint of superstep {}; go on", superstep)
            : fmt::format("in superstep {}, without a checkpoint of it; go on from an earlier one, or from the start,",
                          superstep);
  throw_on_all_ranks(
      core::Error("stopped on request " + where + " with " + core::option_name("resume"), core::ExitCode::requeue));
}

void RunServices::close_superstep(const SuperstepReport& row) {
  report.add(row);
  tell(&RunObserver::superstep_done, row, report);
  if (!options.progress || graph.comm->rank() != 0) return;
  if (!std::exchange(shows_progress, true) || since_progress.seconds() > 0.1) show_progress();
}

void RunServices::show_progress() {
  const SuperstepReport& row = report.per_superstep.back();
  core::update_status(
      "superstep", row.superstep + 1,
      progress_detail ? progress_detail() : fmt::format("{} active, {} messages", row.active, row.sent));
  since_progress.lap();
}

void RunServices::end() {
  report.run_seconds += core::all_reduce_value(*graph.comm, run_time.seconds(), core::Reduce::max);
  core::confirm_temporary_files(*graph.comm);
  tell(&RunObserver::run_ends, report);
  if (!shows_progress) return;
  show_progress();
  core::end_status();
}

} // namespace pregel
