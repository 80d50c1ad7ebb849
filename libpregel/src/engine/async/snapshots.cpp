#include "snapshots.hpp"

#include "pregel/detail/engine/services/checkpointer.hpp"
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

void Snapshots::save(RunServices& services, bool stopping) {
  const core::Communicator& comm = *part_.graph_.comm;
  if (!recorded_) record();
  recorded_ = false;
  awaited_.clear();
  core::agree_on_failure(comm, failure_);
  const nlohmann::json phases = phases_.recorded();
  services.save(services.report.supersteps(), stopping, [&](EngineState& state) {
    state.tables = part_.recorded();
    state.shared["phases"] = phases;
  });
}

bool Snapshots::restore(RunServices& services) {
  const std::optional<EngineState> state = services.resume();
  if (!state) return false;
  if (!state->shared.contains("phases")) refuse_on_all_ranks("the checkpoint is of a run with barriers");
  core::agree(*part_.graph_.comm, [&] { phases_.load(state->shared.at("phases")); });
  if (part_.phase_ != 0) part_.load(state->tables);
  return true;
}

} // namespace pregel
