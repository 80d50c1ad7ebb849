#include "engine/part/choice_of_method.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/detail/clock.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/log.hpp"
#include "core/run/option_name.hpp"
#include "engine/part/second_run.hpp"
#include "engine/services/injected_faults.hpp"
#include "pregel/detail/engine/services/checkpointer.hpp"
#include "pregel/part/part_program.hpp"

namespace pregel::detail {
namespace {

/// Whether EngineState::shared is of Methods::search. Up to release 0.5.0, only the first number of the program's state told.
bool is_state_of_search(const nlohmann::json& shared) {
  if (shared.contains("is_search")) return shared.at("is_search").get<bool>();
  const auto program = shared.value("program", std::vector<std::uint8_t>());
  return std::string(program.begin(), program.end()).starts_with(std::to_string(detail::kMarkOfSearch));
}

/// Reads a checkpointer's state before the program is chosen, and gives it to that program.
class EarlyRestore final : public Checkpointer {
 public:
  /// Collective.
  EarlyRestore(Checkpointer& inner, const DistributedGraph& graph, std::uint64_t max_supersteps)
      : inner_(inner), state_(inner.restore(graph, max_supersteps)) {}

  [[nodiscard]] bool has_state() const { return state_.has_value(); }
  [[nodiscard]] bool has_snapshot() const { return state_ && state_->shared.contains("phases"); }
  [[nodiscard]] bool has_state_of_search() const { return state_ && is_state_of_search(state_->shared); }
  /// States are from now on saved as those of the search.
  void note_search() { is_search_ = true; }

  using Checkpointer::restore;
  std::optional<EngineState> restore(const DistributedGraph& /*graph*/, std::uint64_t /*max_supersteps*/) override {
    return std::exchange(state_, std::nullopt);
  }
  bool due(std::uint64_t superstep) override { return inner_.due(superstep); }
  bool save(const DistributedGraph& graph, EngineState&& state) override {
    return inner_.save(graph, with_method(std::move(state)));
  }
  void begin_saving(const DistributedGraph& graph, EngineState&& state) override {
    inner_.begin_saving(graph, with_method(std::move(state)));
  }
  bool finish_saving(bool wait) override { return inner_.finish_saving(wait); }
  [[nodiscard]] bool logs_messages() const noexcept override { return inner_.logs_messages(); }
  void log(std::uint64_t superstep, core::checkpoint::Part&& tables) override {
    inner_.log(superstep, std::move(tables));
  }

 private:
  [[nodiscard]] EngineState with_method(EngineState state) const {
    state.shared["is_search"] = is_search_;
    return state;
  }

  Checkpointer& inner_;
  std::optional<EngineState> state_;
  bool is_search_ = false;
};

/// Without injected faults, which do not keep a search from resuming.
VertexProgramOptions options_against_search(const DistributedGraph& graph, const RunOptions& options) {
  return {.exchange = exchange_options_of(graph),
          .limits_supersteps = options.max_supersteps != RunOptions{}.max_supersteps,
          .uses_combiner = options.use_combiner,
          .traces = !options.trace_file.empty(),
          .traces_vertices = !options.trace_vertices_file.empty(),
          .logs_messages = options.checkpointer != nullptr && options.checkpointer->logs_messages()};
}

} // namespace

std::string VertexProgramOptions::first() const {
  const std::pair<const char*, bool> asked[] = {{"relay-exchange", exchange.relay == Use::on},
                                                {"max-supersteps", limits_supersteps},
                                                {"combiner", !uses_combiner},
                                                {"trace", traces},
                                                {"trace-vertices", traces_vertices},
                                                {"log-messages", logs_messages},
                                                {"inject", injects_faults}};
  for (const auto& [name, is_asked] : asked)
    if (is_asked) return core::option_name(name);
  return {};
}

std::string plain_supersteps_for(const std::string& cause) {
  return "plain supersteps, because of " + cause;
}

AlgorithmRun run_fastest_method(const DistributedGraph& graph, const RunOptions& options, const Methods& methods) {
  VertexProgramOptions asked = options_against_search(graph, options);
  const bool may_search = methods.can_search && asked.first().empty();
  asked.injects_faults = faults_count_supersteps(options);
  const std::string cause = methods.can_search ? asked.first() : "the form of the graph";
  const auto run = [&](bool searches, const RunOptions& how) {
    AlgorithmRun done = (searches ? methods.search : methods.vertex_program)(how);
    if (!searches && methods.prefers_search)
      done.report.slower_method = plain_supersteps_for(cause.empty() ? "the checkpoint that was resumed" : cause);
    return done;
  };
  const bool starts_as_search = methods.prefers_search && cause.empty();
  if (options.checkpointer == nullptr) return run(starts_as_search, options);
  const core::Stopwatch watch;
  EarlyRestore checkpointer(*options.checkpointer, graph, options.max_supersteps);
  const double seconds = checkpointer.has_state() ? watch.seconds() : 0;
  if (checkpointer.has_state_of_search() && !may_search) {
    if (graph.comm->rank() == 0) {
      core::log_warning(
          "warning: the checkpoint is of a search that looked ahead, which these options rule out: the job "
          "computes again, and saves no checkpoints");
    }
    return run(false, without_checkpoints(options));
  }
  RunOptions restored = options;
  restored.checkpointer = &checkpointer;
  if (checkpointer.has_snapshot() && methods.without_barriers) {
    AlgorithmRun done = methods.without_barriers(restored);
    done.report.slower_method = "no barriers, because of the checkpoint that was resumed";
    return done;
  }
  const bool searches = checkpointer.has_state() ? checkpointer.has_state_of_search() : starts_as_search;
  if (searches) checkpointer.note_search();
  AlgorithmRun done = run(searches, restored);
  done.report.restore_seconds += seconds;
  return done;
}

} // namespace pregel::detail
