// What the superstep loop needs to know of checkpoints. Where states are kept, and what is done when a rank dies, is
// the business of pregel/checkpoint and pregel/job.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "core/detail/checkpoint/table.hpp"
#include "pregel/detail/engine/services/run_observer.hpp"
#include "pregel/detail/engine/services/run_report.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"

namespace pregel {

/// For a confined recovery: what is left of the logs that follow a checkpoint. Each log is on one rank, which need not
/// own its vertices; a table has the rows of all logs of this rank, and no columns if it has no rows.
struct LoggedSupersteps {
  std::vector<int> writers;         ///< the ranks that wrote the logs, of all ranks
  core::checkpoint::Table ids;      ///< their logged_ids()
  core::checkpoint::Table vertices; ///< the state of each of these after the last superstep
  core::checkpoint::Table unread;   ///< their rows of the checkpoint's "messages"
  /// For each superstep from that of the checkpoint on: the words that were reduced. Equal on all ranks.
  std::vector<std::vector<std::int64_t>> barriers;
  /// What was sent in the i-th of them: "messages" (sender, message; without a column "sender", the rows are those of
  /// `ids` that have arcs) and "direct" (target, sender, message). Once for each. Local; may throw.
  std::function<core::checkpoint::Part(std::size_t i)> take_sent;
};

/// The vertices that a rank logs, in the order of their rows: id, and whether any arc leaves them (has_arcs). Local.
[[nodiscard]] core::checkpoint::Table logged_ids(const DistributedGraph& graph);

/// A run at the start of a superstep: everything that the rest of it depends on, and the counters so far.
///
/// Tables, a row each for what this rank owns: "vertices" (id, value, and unless the program is always active: active,
/// last_computed), "messages" (sender, message: sent to all neighbours and not read yet), "direct" (target, sender,
/// message: sent to an id and not read yet), "supersteps" (the report's rows; rank 0 only). The first column of the
/// first three names the vertex whose owner wants the row.
struct EngineState {
  std::uint64_t superstep = 0;   ///< the next one to run
  core::checkpoint::Part tables; ///< this rank's rows
  nlohmann::json shared;         ///< equal on every rank: counters, aggregates, the program's own state
  LoggedSupersteps logged{};     ///< "vertices" and "messages" lack the rows that these have
};

// What a state has of a run's report, so that a run that goes on from it reports all of its supersteps.

/// Adds the tables "supersteps" and "traffic" and the aggregates to `state`. The rows of supersteps, equal on all
/// ranks, are saved by one of them. Local.
void save_report(const RunReport& report, bool with_supersteps, EngineState& state);
/// The reverse; throws core::Error for a state without them. Local.
void load_report(const EngineState& state, RunReport& report);

/// Keeps states. Members are collective unless marked, and give the same answer on every rank.
class Checkpointer {
 public:
  virtual ~Checkpointer() = default;
  /// The state to go on from, its rows on the owners of their vertices; nothing to start at superstep 0. It has no
  /// logs that reach `max_supersteps`, where the run ends.
  [[nodiscard]] virtual std::optional<EngineState> restore(const DistributedGraph& graph,
                                                           std::uint64_t max_supersteps) = 0;
  /// Whether to save at the start of `superstep`. Called once a superstep; must be cheap.
  [[nodiscard]] virtual bool due(std::uint64_t superstep) = 0;
  /// False if the state is kept nowhere, and the run goes on without.
  virtual bool save(const DistributedGraph& graph, EngineState&& state) = 0;
  /// As save(), but the state may still be on its way to the disk afterwards.
  virtual void begin_saving(const DistributedGraph& graph, EngineState&& state) { (void)save(graph, std::move(state)); }
  /// Completes that if it takes no waiting, or if `wait`. Called in every superstep, and with `wait` after the last.
  /// Returns whether there was anything to complete.
  virtual bool finish_saving(bool /*wait*/) { return false; }

  /// Whether log() is to be called in every superstep but the last. Local.
  [[nodiscard]] virtual bool logs_messages() const noexcept { return false; }
  /// Keeps this rank's tables at the end of a superstep: "vertices" without their ids, the "messages" that those with arcs
  /// have sent, "direct" messages, and "barrier", the words that were reduced. Local.
  virtual void log(std::uint64_t /*superstep*/, core::checkpoint::Part&& /*tables*/) {}
};

} // namespace pregel
