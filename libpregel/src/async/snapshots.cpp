#include "snapshots.hpp"

#include <utility>

#include <fmt/format.h>

#include "pregel/engine/checkpointer.hpp"
#include "pregel/error.hpp"

namespace pregel {

void Snapshots::record() {
  try {
    part_.record();
    phases_.record();
    recorded_ = true;
  } catch (...) {
    failure_ = core::describe_current_exception();
  }
}

void Snapshots::begin() {
  if (open()) return;
  missing_ = part_.graph_.comm->size() - 1;
  awaited_.assign(static_cast<std::size_t>(missing_) + 1, true);
  channels_.send_markers();
  if (!holds_vertices()) record();
}

void Snapshots::take_marker(int source) {
  begin();
  awaited_[static_cast<std::size_t>(source)] = false;
  --missing_;
}

void Snapshots::take(const PacketMessages& messages) {
  if (!recorded_ || !awaited_[static_cast<std::size_t>(messages.source)]) return;
  part_.record(messages);
  ++part_.async_report_.recorded_packets;
}

bool Snapshots::save(std::uint64_t superstep, double seconds, const RunReport& report) {
  const core::Communicator& comm = *part_.graph_.comm;
  if (!recorded_) record();
  recorded_ = false;
  awaited_.clear();
  core::agree_on_failure(comm, failure_);
  const nlohmann::json phases = phases_.recorded();
  EngineState state = core::agree(comm, [&] {
    EngineState made{superstep, part_.recorded(), {{"superstep", superstep}, {"seconds", seconds}, {"phases", phases}}};
    save_report(report, comm.rank() == 0, made);
    return made;
  });
  return part_.options_.checkpointer->save(part_.graph_, std::move(state));
}

bool Snapshots::restore(RunReport& report) {
  const std::optional<EngineState> state =
      part_.options_.checkpointer->restore(part_.graph_, part_.options_.max_supersteps);
  if (!state) return false;
  if (!state->shared.contains("phases")) refuse_on_all_ranks("the checkpoint is of a run with barriers");
  if (state->superstep >= part_.options_.max_supersteps) {
    refuse_on_all_ranks(fmt::format("the checkpoint is of superstep {}, behind the end of a run of {} supersteps",
                                    state->superstep, part_.options_.max_supersteps));
  }
  core::agree(*part_.graph_.comm, [&] {
    load_report(*state, report);
    report.run_seconds = state->shared.at("seconds").get<double>();
    phases_.load(state->shared.at("phases"));
  });
  if (part_.phase_ != 0) part_.load(state->tables);
  return true;
}

} // namespace pregel
