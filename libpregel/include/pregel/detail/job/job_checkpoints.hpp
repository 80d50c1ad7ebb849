// The checkpoints of one job: its graph, stored once, and its states, on disk and in partners' memory.
//
// An object lives as long as the job, over all its attempts; the communicator is that of the attempt at hand. On disk a
// job is a directory of two stores (core/detail/checkpoint/store.hpp): graph-000000000000/ and superstep-000000000004/ ...
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "core/detail/checkpoint/partner_memory.hpp"
#include "core/detail/checkpoint/store.hpp"
#include "core/mpi/communicator.hpp"
#include "pregel/detail/engine/services/checkpointer.hpp"
#include "pregel/detail/engine/services/run_observer.hpp"
#include "pregel/detail/io/stored/stored_graph.hpp"
#include "pregel/detail/job/interval.hpp"

namespace pregel {

class MessageLog; // src/job/message_log.hpp

/// Where and how often a job is saved.
struct CheckpointOptions {
  std::string directory;              ///< empty: nothing on disk
  std::optional<std::uint64_t> every; ///< supersteps; nothing: as often as pays
  double mtbf_seconds = 24 * 3600;    ///< of the whole job, for that
  int keep = 2;                       ///< newest states that stay on disk
  bool required = false;              ///< a checkpoint that cannot be written ends the job
  bool memory = false;                ///< copies in partners' memory too
  bool resume = false;                ///< go on from what is in the directory
  /// Ranks log what they send, so that only lost vertices compute again after a failure. For vertex programs. There is
  /// a checkpoint at least every 32 supersteps then, which empties the logs.
  bool log_messages = false;
  std::string log_directory{}; ///< of this job alone; may be local to each host. Empty: logs are in memory
  /// Files, by the names that messages give them, whose content must be the same as when the job began. All ranks
  /// together read them once to compare, if there is a directory. An option of the same name may have another path.
  std::map<std::string, std::string> graph_files{}, ///< what the graph depends on
      job_files{};                                  ///< what the state depends on
  /// Of what the job's program saves; for an algorithm of the library, its Algorithm::state_version. The job refuses a
  /// newer state, and computes again on its stored graph if it finds an older one that it cannot convert.
  std::uint32_t state_version = 1;
};

/// What these steps of a job need of the graph that they share.
using NeedsOfSteps = std::function<GraphNeeds(const std::vector<std::size_t>& steps)>;

/// Stores a job's graph and states, and finds them again after a failure or in a new launch.
class JobCheckpoints final : public Checkpointer {
 public:
  /// `identity`: what must be equal for a state to be taken over, as a flat object of option and value. If it is
  /// empty, the executable and its arguments must be.
  /// `graph_source`: the same for the stored graph; empty if the job does not say where its graph comes from.
  /// `observers` must outlive this.
  explicit JobCheckpoints(CheckpointOptions options, nlohmann::json identity = nlohmann::json::object(),
                          nlohmann::json graph_source = nlohmann::json::object(),
                          std::vector<RunObserver*> observers = {});
  ~JobCheckpoints() override;

  /// Before anything else: InputError on every rank if the directory cannot be used, or holds another job's checkpoints
  /// and --resume was not given. Makes the directory, and removes what an interrupted write has left. Collective.
  void prepare(const core::Communicator& comm);

  /// The job is done and its results are in place: leaves the file DIRECTORY/completed, by which supervise knows (an
  /// mpirun that lets ranks die returns 0 even if all did), and which it removes before it starts a job. Collective.
  void complete(const core::Communicator& comm) const;

  /// An attempt of the job begins on `comm`; `attempt` counts the ones before. Local.
  void begin_attempt(const core::Communicator& comm, std::uint64_t attempt);

  /// For a job that was given no `graph_source`: from now on a stored graph must be of these options and files, as far
  /// as the files still exist. Collective.
  void name_source(const nlohmann::json& options, const std::map<std::string, std::string>& files);

  /// The stored graph, placed anew, for runs by `team`; nothing if none was stored, or, with a warning, if it is
  /// damaged. InputError on every rank if it came from another source. Collective.
  [[nodiscard]] std::optional<LoadedGraph> load_graph(GraphNeeds needs, const Placement& placement,
                                                      core::ThreadTeam& team);
  /// The same for a graph that several steps of a job share; `needs` gets those that keep_graph() was given. `kept` is
  /// what this rank had of it in an earlier attempt, or null: it is taken if it is still this rank's part, else emptied.
  [[nodiscard]] std::optional<LoadedGraph> load_shared_graph(const NeedsOfSteps& needs, const Placement& placement,
                                                             core::ThreadTeam& team, DistributedGraph* kept = nullptr);
  /// Adapts `placement` to a recovery that logs will confine, and says in it which vertices are lost. A new launch with
  /// a rank for each log that is left, and by hash, modulo or range as before, gets the partition of a recovery in
  /// place. Any other by hash gets a new hash, so that all ranks get some of the lost vertices. Collective.
  void place_lost_vertices(Placement& placement) const;
  /// Stores the graph: on disk if it is not there yet, in memory for this attempt. Collective.
  void keep_graph(const LoadedGraph& loaded, const std::vector<std::size_t>& steps = {0});
  /// From now on, keep_graph() also replaces a graph on disk that a spare could not restore alone. Local.
  void expect_spares() noexcept { expects_spares_ = true; }
  /// What a spare must know when it joins the job. Local.
  [[nodiscard]] nlohmann::json briefing() const;
  /// Takes that over. Local.
  void take_briefing(const nlohmann::json& briefing);
  /// The run is over, and needs its message logs no more. Local.
  void discard_logs() const;

  // Checkpointer.
  [[nodiscard]] std::optional<EngineState> restore(const DistributedGraph& graph,
                                                   std::uint64_t max_supersteps) override;
  [[nodiscard]] bool due(std::uint64_t superstep) override;
  bool save(const DistributedGraph& graph, EngineState&& state) override;
  void begin_saving(const DistributedGraph& graph, EngineState&& state) override;
  bool finish_saving(bool wait) override;
  [[nodiscard]] bool logs_messages() const noexcept override { return options_.log_messages; }
  void log(std::uint64_t superstep, core::checkpoint::Part&& tables) override;

  /// Superstep of the state that the run of this attempt went on from; nothing if it began at the start. Local.
  [[nodiscard]] std::optional<std::uint64_t> restored_from() const noexcept { return restored_from_; }
  /// What was written to disk, for the metrics: {superstep, bytes, seconds} each. Local.
  [[nodiscard]] const nlohmann::json& written() const noexcept { return written_; }

 private:
  struct Found {
    std::uint64_t superstep = 0;
    nlohmann::json meta;
    std::vector<core::checkpoint::Part> parts;
    bool on_disk = false;
  };
  /// The logs that follow a checkpoint.
  struct LogSet {
    std::uint64_t name = 0, superstep = 0;
    std::optional<Partitioner> partitioner{}; ///< of their writers, if it is known

    /// Nothing for the ordinary one of this kind.
    [[nodiscard]] std::optional<Partitioner> partitioner_of_next_launch(PartitionKind kind, int ranks,
                                                                        std::span<const int> lost) const;
  };
  [[nodiscard]] std::optional<LogSet> logs_of_last_launch() const;
  [[nodiscard]] bool on_disk() const noexcept { return !options_.directory.empty(); }
  [[nodiscard]] std::optional<Found> find_state(const core::checkpoint::TableChoice& choose);
  [[nodiscard]] bool graph_is_stored() const;
  [[nodiscard]] bool is_on_disk(std::uint64_t superstep) const;
  /// What rank 0 sees on the disk, on every rank. Collective.
  [[nodiscard]] bool rank_0_sees(const std::function<bool()>& look) const;
  /// Collective.
  void remove_incomplete_states(bool telling) const;
  /// core::NewerVersionError if the directory holds anything of a later release. Local.
  void refuse_newer_versions() const;
  /// InputError on every rank, which all see the same, for the first option of `wanted` that `saved` has otherwise.
  void require_same(const nlohmann::json& wanted, const nlohmann::json& saved, const char* whose) const;
  /// The same for the options of the job in the description of a graph or a state.
  void require_same_job(const nlohmann::json& meta) const;
  [[nodiscard]] std::optional<std::string> difference_to_job(const nlohmann::json& meta) const;
  /// The same for the source of a stored graph. False if only building the graph again can tell.
  [[nodiscard]] bool confirm_source(const nlohmann::json& meta) const;
  /// Checks a state and converts it to this release. False, with a warning, if the job must compute again. Collective.
  [[nodiscard]] bool adopt(Found& found, const DistributedGraph& graph) const;
  bool keep_state(const DistributedGraph& graph, EngineState&& state, bool may_go_on);
  /// Calls `write`, which commits the checkpoint of `superstep`, and reports it. False if that has failed. Collective.
  bool commit_state(std::uint64_t superstep,
                    const std::function<core::checkpoint::WriteReport(const core::checkpoint::WriteHooks&)>& write);
  void warn(const std::string& line) const;
  /// What cannot be written is a warning with this consequence, or ends the job if checkpoints are required. Returns
  /// whether it was written.
  bool unless_required(const std::string& consequence, const std::function<void()>& write) const;

  CheckpointOptions options_;
  nlohmann::json identity_, graph_source_;
  bool has_own_identity_, has_own_source_; // as given to the constructor
  std::vector<RunObserver*> observers_;
  core::checkpoint::Store graphs_, states_;
  core::checkpoint::PartnerMemory graph_copies_{1}, state_copies_{2};
  CheckpointInterval interval_;
  std::unique_ptr<MessageLog> log_;
  LogSet own_logs_; // of this launch
  const core::Communicator* comm_ = nullptr;
  std::uint64_t attempt_ = 0;
  bool expects_spares_ = false;
  std::unique_ptr<core::checkpoint::BackgroundWrite> writing_; // a state that is not committed yet
  // Of this attempt, and so the same on all its ranks.
  bool graph_is_damaged_ = false;        // on disk: it has to be stored again
  bool graph_was_rebuilt_ = false;       // from the disk, where it has another layout
  std::optional<std::uint64_t> on_disk_; // superstep of the newest state that is on disk
  std::optional<std::uint64_t> restored_from_;
  std::uint64_t new_log_due_ = 0; // superstep; a log begins with a checkpoint
  nlohmann::json written_ = nlohmann::json::array();
};

} // namespace pregel
