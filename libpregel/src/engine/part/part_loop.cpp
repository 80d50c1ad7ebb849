#include "part_loop.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/mpi/sparse_exchange.hpp"
#include "core/mpi/traffic.hpp"
#include "core/run/option_name.hpp"
#include "engine/services/run_services.hpp"
#include "exchange/network.hpp"

namespace pregel {

/// Divides the time of a step, slows a straggler's computing, and tells the watchdog when the rank waits for others.
class PartLoop::Meter final : public core::TrafficObserver {
 public:
  explicit Meter(PartLoop& loop) noexcept : loop_(loop) {}

  void call_begins(std::uint64_t /*bytes*/) noexcept override {
    loop_.straggler_.stretch(watch_);
    loop_.row_.compute_seconds += watch_.lap();
    loop_.services_->tell(&RunObserver::compute_pauses, true);
  }
  void call_ends() noexcept override {
    const bool has_waited = std::exchange(loop_.agreeing_, false);
    (has_waited ? loop_.row_.wait_seconds : loop_.row_.exchange_seconds) += watch_.lap();
    loop_.services_->tell(&RunObserver::compute_pauses, false);
  }

 private:
  PartLoop& loop_;
  core::Stopwatch watch_;
};

PartLoop::PartLoop(PartProgram& program, const DistributedGraph& graph, core::ThreadTeam& team,
                   const RunOptions& options)
    : SuperstepLoop(graph, team, options),
      program_(program),
      items_(graph, [this](core::FunctionRef<void()> operation) { run_operation(operation); }) {
  items_.announced_guard_ = [this](core::FunctionRef<void()> operation) { run_announced_operation(operation); };
  program.declare(state_);
  ignores_logs_ = state_.accepts_message_logs;
  board_ = AggregatorBoard(state_.aggregators.declarations(), team.size());
}

SuperstepCounts PartLoop::compute_vertices() {
  row_ = {};
  row_.superstep = superstep_;
  phase_time_.lap();
  auto end = phase_time_.started();
  const SuperstepCounts counts = compute();
  phase_time_.lap();
  // Observers get the sum of each phase as one interval.
  for (const auto& [phase, seconds] : {std::pair{Phase::compute, row_.compute_seconds},
                                       {Phase::exchange, row_.exchange_seconds},
                                       {Phase::barrier, row_.wait_seconds}}) {
    end += std::chrono::duration_cast<std::chrono::nanoseconds>(std::chrono::duration<double>(seconds));
    services_->phase_ends(phase, superstep_, seconds, end);
  }
  return counts;
}

SuperstepCounts PartLoop::compute() {
  mode_ = superstep_ == 0 ? FoldMode::none : FoldMode::list;
  counts_ = {};
  volume_ = {};
  const std::uint64_t items_before = items_.items_sent(), bytes_before = items_.bytes_between_hosts();
  if (faults_ == nullptr) faults_ = fault_observer_of(options_);
  Meter meter(*this);
  run_guarded([this] {
    begin_phase(Phase::compute);
    program_.step(part_);
  });
  volume_.values += items_.items_sent() - items_before;
  volume_.bytes_between_hosts += items_.bytes_between_hosts() - bytes_before;
  count_sent(volume_);
  return counts_;
}

void PartLoop::run_guarded(const std::function<void()>& work) {
  std::optional<core::LocalFailure> failure;
  try {
    work();
  } catch (...) {
    if (in_operation_) throw; // all ranks know of it, or one has died
    failure = core::describe_current_exception();
  }
  agree(failure);
}

void PartLoop::run_operation(core::FunctionRef<void()> work) {
  if (std::exchange(in_operation_, true)) return work();
  agree(std::nullopt);
  if (faults_ != nullptr) faults_->phase_begins(Phase::exchange, superstep_);
  work();
  in_operation_ = false;
}

void PartLoop::run_announced_operation(core::FunctionRef<void()> work) {
  const bool is_nested = std::exchange(in_operation_, true);
  if (!is_nested && faults_ != nullptr) faults_->phase_begins(Phase::exchange, superstep_);
  agreeing_ = true;
  ++report_.rounds;
  work();
  in_operation_ = is_nested;
}

void PartLoop::agree(const std::optional<core::LocalFailure>& failure) {
  agreeing_ = true;
  ++report_.rounds;
  core::detail::agree_by_announcement(*graph_.comm, failure);
}

void PartLoop::master(MasterContext& context) {
  program_.master(context);
  if (halted_) context.halt();
}

TraceDetails PartLoop::trace_details(bool describe_vertices) {
  TraceDetails details;
  details.delivered = counts_.direct;
  program_.trace(details, describe_vertices);
  return details;
}

std::string PartLoop::save_program() {
  return state_.save_shared();
}

void PartLoop::load_program(const std::string& bytes) {
  state_.load_shared(bytes);
}

/// Checkpoints have three tables in a fixed order (checkpointer.hpp).
core::checkpoint::Part PartLoop::save_tables() {
  core::checkpoint::Part own, tables;
  if (superstep_ != 0) {
    own = program_.save();
    if (state_.values_) own.push_back(std::move(save_values(graph_, state_.values_(graph_.local_count)).front()));
  }
  for (const auto& [name, key] : {std::pair{"vertices", "id"}, {"messages", "sender"}, {"direct", "target"}}) {
    const auto given = std::ranges::find(own, std::string(name), &core::checkpoint::Table::name);
    if (given == own.end()) {
      tables.emplace_back(name, 0).add<GlobalId>(key, {});
      continue;
    }
    if (!given->has(key)) throw GraphError(std::string("a part program's table ") + name + " needs the column " + key);
    tables.push_back(std::move(*given));
    own.erase(given);
  }
  if (!own.empty()) throw GraphError("a part program's table " + own.front().name() + " is unknown, or saved twice");
  return tables;
}

void PartLoop::load_tables(const core::checkpoint::Part& tables) {
  restored_ = &tables;
  if (superstep_ != 0 && state_.values_) load_values(tables, graph_, state_.values_(graph_.local_count));
}

void PartLoop::refill_mirrors(bool /*all_published*/) {
  if (superstep_ != 0) run_guarded([this] { program_.restore(part_, *restored_); });
}

void PartProgram::trace(TraceDetails& /*details*/, bool describe_vertices) const {
  if (describe_vertices)
    throw core::InputError(core::option_name("trace-vertices") +
                           " is for vertex programs, and this algorithm is not one");
}

RunReport detail::run_part_loop(PartProgram& program, const DistributedGraph& graph, core::ThreadTeam& team,
                                const RunOptions& options) {
  return PartLoop(program, graph, team, options).run();
}

RunReport run_part_program(PartProgram& program, const DistributedGraph& graph, core::ThreadTeam& team,
                           const RunOptions& options) {
  RunReport report = detail::run_part_loop(program, graph, team, options);
  report.reduce(*graph.comm);
  return report;
}

ExchangeOptions exchange_options_of(const DistributedGraph& graph) {
  return graph.network ? graph.network->options : ExchangeOptions{};
}

} // namespace pregel
