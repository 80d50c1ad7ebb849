#include "pregel/detail/job/job_checkpoints.hpp"

#include <algorithm>
#include <limits>
#include <span>
#include <system_error>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/detail/checkpoint/store.hpp"
#include "core/detail/checkpoint/table.hpp"
#include "core/detail/clock.hpp"
#include "core/detail/mpi/simulation.hpp"
#include "core/detail/threads/memory_budget.hpp"
#include "core/files/atomic_file.hpp"
#include "core/files/file_system.hpp"
#include "core/files/input_files.hpp"
#include "core/files/temporary_files.hpp"
#include "core/job_events.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/parse_json.hpp"
#include "core/run/log.hpp"
#include "core/run/option_name.hpp"
#include "core/run/supervision.hpp"
#include "exchange/moving_rows.hpp"
#include "graph/cells.hpp"
#include "graph/partition/description.hpp"
#include "io/stored/stored_layout.hpp"
#include "io/stored/stored_versions.hpp"
#include "job/migrations.hpp"
#include "job_identity.hpp"
#include "message_log.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

constexpr const char* kGraphPrefix = "graph";
constexpr const char* kStatePrefix = "superstep";

/// Of the logs that follow a checkpoint; 0 if none do.
std::uint64_t log_name_in(const nlohmann::json& meta) {
  const nlohmann::json::json_pointer name("/log/name");
  return meta.contains(name) && meta[name].is_number_unsigned() ? meta[name].get<std::uint64_t>() : 0;
}

/// Tells whether one of `ranks` owns a vertex.
std::function<bool(GlobalId)> vertices_of(const Partitioner& partitioner, std::span<const int> ranks) {
  std::vector<std::uint8_t> is_meant(static_cast<std::size_t>(partitioner.ranks()));
  for (const int rank : ranks) is_meant[static_cast<std::size_t>(rank)] = 1;
  return [=](GlobalId id) { return is_meant[static_cast<std::size_t>(partitioner.owner(id))] != 0; };
}

/// Whether the last state is of a release that stored an undirected graph without the parallel edges that now count. Local.
bool has_merged_edges(const core::checkpoint::Store& states) {
  const std::vector<std::uint64_t> numbers = states.committed();
  if (numbers.empty()) return false;
  const std::optional<nlohmann::json> state = meta_unless_damaged(states, numbers.back());
  return state && had_another_form(*state, false);
}

} // namespace

JobCheckpoints::JobCheckpoints(CheckpointOptions options, nlohmann::json identity, nlohmann::json graph_source,
                               std::vector<RunObserver*> observers)
    : options_(std::move(options)),
      identity_(std::move(identity)),
      graph_source_(std::move(graph_source)),
      has_own_identity_(!identity_.empty()),
      has_own_source_(!graph_source_.empty() || !options_.graph_files.empty()),
      observers_(std::move(observers)),
      graphs_(options_.directory, kGraphPrefix, 1),
      states_(options_.directory, kStatePrefix, options_.keep),
      interval_(options_.every, options_.mtbf_seconds),
      log_(options_.log_messages ? std::make_unique<MessageLog>(options_.log_directory) : nullptr) {}

JobCheckpoints::~JobCheckpoints() = default;

void JobCheckpoints::prepare(const core::Communicator& comm) {
  if (log_) core::agree(comm, [&] { log_->prepare(); });
  if (!on_disk()) return;
  if (!has_own_identity_) identity_ = core::detail::parse_json(core::broadcast_string(comm, identity_of_process(), 0));
  core::agree(comm, [&] {
    if (comm.rank() != 0) return;
    const std::string& directory = options_.directory;
    core::checkpoint::require_usable_directory(directory);
    core::checkpoint::refuse_checkpoints_of_others(directory, "pregel");
    refuse_newer_versions();
    if (!options_.resume && !states_.committed().empty()) {
      throw core::InputError(
          fmt::format("{} holds checkpoints of an earlier job (the last at superstep {}): go on from "
                      "them with {}, or remove them",
                      directory, states_.committed().back(), core::option_name("resume")));
    }
    // A graph without states was left by a job that did not get far: it need not be this one's.
    if (!options_.resume) {
      for (const std::uint64_t number : graphs_.committed()) graphs_.remove(number);
      return;
    }
    // A write that was cut short looks like an index that was lost: who wants to go on should know.
    for (const std::uint64_t number : states_.incomplete())
      core::log_warning(fmt::format("warning: {} is missing: the checkpoint is not complete, and is removed",
                                    states_.index_path_of(number)));
  });
  core::require_shared_directory(comm, options_.directory);
  states_.remove_incomplete(comm);
  graphs_.remove_incomplete(comm);
  for (const auto& [name, path] : options_.graph_files)
    graph_source_[content_key(name)] = core::content_in_words(comm, path);
  for (const auto& [name, path] : options_.job_files) identity_[content_key(name)] = core::content_in_words(comm, path);
}

void JobCheckpoints::refuse_newer_versions() const {
  for (const core::checkpoint::Store* store : {&states_, &graphs_}) {
    store->require_harmless();
    for (const std::uint64_t number : store->committed()) {
      if (const auto meta = meta_unless_damaged(*store, number))
        require_known_versions(store->index_path_of(number), *meta, identity_, options_.state_version);
    }
  }
}

void JobCheckpoints::discard_logs() const {
  if (log_) log_->discard();
}

void JobCheckpoints::complete(const core::Communicator& comm) const {
  discard_logs();
  if (!on_disk()) return;
  unless_required("the job is complete, but supervise may not know", [&] {
    core::agree(comm, [&] {
      if (comm.rank() == 0) core::write_completion_file(options_.directory);
    });
  });
}

void JobCheckpoints::begin_attempt(const core::Communicator& comm, std::uint64_t attempt) {
  comm_ = &comm;
  attempt_ = attempt;
  writing_.reset();
  if (log_) log_->begin_attempt(comm);
  graph_is_damaged_ = graph_was_rebuilt_ = false;
  on_disk_.reset();
  restored_from_.reset();
  new_log_due_ = 0;
}

void JobCheckpoints::name_source(const nlohmann::json& options, const std::map<std::string, std::string>& files) {
  if (!on_disk() || has_own_source_) return;
  if (core::all_reduce_value(*comm_, graph_source_.empty() ? 0 : 1, core::Reduce::min) != 0) return;
  nlohmann::json source = options;
  for (const auto& [name, path] : files) {
    const std::string content = core::content_in_words(*comm_, path);
    source[name] = path;
    if (content.empty()) continue;
    source[content_key(name)] = content;
    options_.graph_files[name] = path;
  }
  graph_source_ = std::move(source);
}

bool JobCheckpoints::rank_0_sees(const std::function<bool()>& look) const {
  const bool seen = core::agree(*comm_, [&] { return comm_->rank() == 0 && look(); });
  return core::broadcast_value(*comm_, seen, 0);
}

bool JobCheckpoints::graph_is_stored() const {
  return on_disk() && rank_0_sees([&] { return !graphs_.committed().empty(); });
}

bool JobCheckpoints::is_on_disk(std::uint64_t superstep) const {
  return on_disk() && rank_0_sees([&] { return std::ranges::binary_search(states_.committed(), superstep); });
}

std::optional<LoadedGraph> JobCheckpoints::load_graph(GraphNeeds needs, const Placement& placement,
                                                      core::ThreadTeam& team) {
  return load_shared_graph([&](const auto&) { return needs; }, placement, team);
}

std::optional<LoadedGraph> JobCheckpoints::load_shared_graph(const NeedsOfSteps& needs, const Placement& placement,
                                                             core::ThreadTeam& team, DistributedGraph* kept) {
  const auto needs_in = [&](const nlohmann::json& meta) {
    return needs(meta.value("steps", std::vector<std::size_t>{0}));
  };
  bool fits = false;
  const auto choose = [&](std::uint64_t, const nlohmann::json& meta) -> core::checkpoint::TableFilter {
    const bool is_own = meta.contains("job") && !difference_to_job(meta); // else its steps mean nothing here
    fits = is_own && layout_fits(*comm_, meta, needs_in(meta), placement);
    if (kept != nullptr && !(fits && is_stored_part(*kept, comm_->rank(), meta))) *std::exchange(kept, nullptr) = {};
    return [&](int, std::string_view table) {
      return table == "names" || (kept == nullptr && (fits || table == "vertices"));
    };
  };
  const auto rebuilt = [&](auto& found) {
    return fits ? restore_layout(*comm_, found.parts, found.meta, needs_in(found.meta), placement, team, kept)
                : rebuild_graph(*comm_, found.parts, found.meta, needs_in(found.meta), placement, team);
  };
  if (options_.memory) {
    if (auto found = graph_copies_.restore(*comm_, choose)) return rebuilt(*found);
  }
  if (!graph_is_stored()) return std::nullopt;
  const bool may_lack_edges = rank_0_sees([&] { return has_merged_edges(states_); });
  try {
    std::optional<core::checkpoint::Restored> found =
        graphs_.read_latest(*comm_, std::numeric_limits<std::uint64_t>::max(), choose);
    graph_was_rebuilt_ = !fits;
    if (!found) return std::nullopt;
    const bool is_confirmed = confirm_source(found->meta);
    // Arcs were stored as one algorithm wanted them; there may be no state yet that another one is refused for.
    require_same_job(found->meta);
    if (!is_confirmed) return std::nullopt; // restore() compares the fingerprints
    if (may_lack_edges && !found->meta.at("directed").get<bool>()) {
      graph_is_damaged_ = !graph_source_.empty();
      if (graph_is_damaged_) return std::nullopt; // it is read and stored again
      warn(
          "an earlier version has merged any parallel edges of the stored graph: name the input to have it read again");
    }
    return rebuilt(*found);
  } catch (const core::MpiError&) {
    throw;
  } catch (const core::InputError&) {
    throw;
  } catch (const core::UnreadableError&) {
    throw;
  } catch (const core::Error& error) { // on all ranks
    core::confirm_temporary_files(*comm_);
    warn(fmt::format("the stored graph cannot be used: {}", error.what()));
    graph_is_damaged_ = true;
    return std::nullopt;
  }
}

/// Nothing without a checkpoint, or if the last one's index is damaged, which restore() will report. Collective.
std::optional<JobCheckpoints::LogSet> JobCheckpoints::logs_of_last_launch() const {
  try {
    const std::string text = core::agree(*comm_, [&]() -> std::string {
      const auto states = comm_->rank() == 0 ? states_.committed() : std::vector<std::uint64_t>();
      return states.empty() ? "null" : states_.read_meta(states.back()).dump();
    });
    const nlohmann::json meta = core::detail::parse_json(core::broadcast_string(*comm_, text, 0));
    if (log_name_in(meta) == 0) return std::nullopt;
    return core::agree(*comm_, [&] {
      return LogSet{log_name_in(meta), meta.at("superstep"),
                    described_partitioner(meta["log"].at("partition"), meta.at("ranks"))};
    });
  } catch (const core::MpiError&) {
    throw;
  } catch (const core::Error&) { // on all ranks
    return std::nullopt;
  }
}

std::optional<Partitioner> JobCheckpoints::LogSet::partitioner_of_next_launch(PartitionKind kind, int ranks,
                                                                              std::span<const int> lost) const {
  if (kind == PartitionKind::blocks)
    kind = partitioner && can_result_in(kind, partitioner->kind()) ? partitioner->kind() : PartitionKind::hash;
  if (partitioner && partitioner->kind() == kind && partitioner->ranks() - std::ssize(lost) == ranks)
    return lost.empty() ? *partitioner : partitioner->without(lost);
  if (kind != PartitionKind::hash) return std::nullopt;
  // A checkpoint follows each recovery, so its superstep tells launches apart.
  return Partitioner::hash(ranks, core::mix64(superstep));
}

void JobCheckpoints::place_lost_vertices(Placement& placement) const {
  if (!log_) return;
  const bool launched_anew = options_.resume && on_disk() && (attempt_ == 0 || !placement.partitioner);
  const std::optional<LogSet> logs = launched_anew ? logs_of_last_launch() : own_logs_;
  if (!logs) return;
  const std::vector<int> writers = log_->writers(*comm_, logs->name);
  if (writers.empty()) return;
  const std::optional<Partitioner>& before = logs->partitioner;
  std::vector<int> lost;
  for (int rank = 0; before && rank < before->ranks(); ++rank)
    if (!std::ranges::binary_search(writers, rank)) lost.push_back(rank);
  if (!lost.empty()) placement.is_lost = vertices_of(*before, lost);
  if (launched_anew && !placement.partitioner)
    placement.partitioner = logs->partitioner_of_next_launch(placement.kind, comm_->size(), lost);
}

void JobCheckpoints::keep_graph(const LoadedGraph& loaded, const std::vector<std::size_t>& steps) {
  const bool replaces = expects_spares_ && attempt_ == 0 && graph_was_rebuilt_;
  const bool to_disk = on_disk() && (graph_is_damaged_ || replaces || !graph_is_stored());
  if (!to_disk && !options_.memory) return;
  Part part = core::agree(*comm_, [&] { return save_graph(loaded.graph, loaded.names.get()); });
  nlohmann::json description = describe_graph(loaded);
  add_layout(loaded.graph, part, description);
  description["source"] = graph_source_;
  if (steps.back() != 0) description["steps"] = steps;
  description["job"] = identity_;
  description["format_version"] = kStoredJob.version;
  if (options_.memory) graph_copies_.save(*comm_, attempt_, 0, part, description);
  if (!to_disk) return;
  // The graph that is replaced stays until this one is complete.
  const std::uint64_t after_last =
      core::agree(*comm_, [&] { return replaces && comm_->rank() == 0 ? graphs_.committed().at(0) + 1 : 0; });
  const std::uint64_t number = core::broadcast_value(*comm_, after_last, 0);
  unless_required("the graph is not stored, so " + core::option_name("resume") + " will need its file",
                  [&] { (void)graphs_.write(*comm_, number, part, description); });
  graph_is_damaged_ = graph_was_rebuilt_ = false;
}

nlohmann::json JobCheckpoints::briefing() const {
  nlohmann::json briefing = {{"written", written_}, {"log", own_logs_.name}, {"superstep", own_logs_.superstep}};
  briefing.update({{"source", graph_source_}, {"files", options_.graph_files}});
  if (const std::optional<Partitioner>& writers = own_logs_.partitioner)
    briefing.update({{"partition", describe_partitioner(*writers)}, {"ranks", writers->ranks()}});
  return briefing;
}

void JobCheckpoints::take_briefing(const nlohmann::json& briefing) {
  written_ = briefing.at("written");
  graph_source_ = briefing.at("source");
  briefing.at("files").get_to(options_.graph_files);
  own_logs_ = {briefing.at("log"), briefing.at("superstep")};
  if (briefing.contains("partition"))
    own_logs_.partitioner = described_partitioner(briefing["partition"], briefing.at("ranks"));
}

void JobCheckpoints::warn(const std::string& line) const {
  if (comm_->rank() == 0) core::log_warning("warning: " + line);
}

bool JobCheckpoints::unless_required(const std::string& consequence, const std::function<void()>& write) const {
  return core::checkpoint::write_or_warn(*comm_, options_.required, consequence, write);
}

std::optional<JobCheckpoints::Found> JobCheckpoints::find_state(const core::checkpoint::TableChoice& choose) {
  if (options_.memory) {
    if (auto found = state_copies_.restore(*comm_, choose))
      return Found{found->number, std::move(found->meta), std::move(found->parts), false};
  }
  if (!on_disk()) return std::nullopt;
  std::optional<core::checkpoint::Restored> found =
      states_.read_latest(*comm_, std::numeric_limits<std::uint64_t>::max(), choose);
  remove_incomplete_states(!found);
  if (!found) return std::nullopt;
  for (const std::string& line : found->rejected) warn(line);
  return Found{found->number, std::move(found->meta), std::move(found->parts), true};
}

/// What a death has left of a checkpoint that was being written, or of an old one that was being removed. The next
/// write would do it, but there may be none.
void JobCheckpoints::remove_incomplete_states(bool telling) const {
  try {
    core::agree(*comm_, [&] {
      if (!telling || comm_->rank() != 0) return;
      for (const std::uint64_t number : states_.incomplete())
        warn(states_.index_path_of(number) + " is missing: the checkpoint is not complete");
    });
    states_.remove_incomplete(*comm_);
  } catch (const core::MpiError&) {
    throw;
  } catch (const core::Error& error) { // it costs disk space only
    warn(error.what());
  }
}

void JobCheckpoints::require_same(const nlohmann::json& wanted, const nlohmann::json& saved, const char* whose) const {
  const auto difference = core::checkpoint::first_difference(wanted, saved);
  if (!difference) return;
  refuse_on_all_ranks(fmt::format("cannot resume from {}: for its {} {}", options_.directory, whose, *difference));
}

std::optional<std::string> JobCheckpoints::difference_to_job(const nlohmann::json& meta) const {
  const nlohmann::json& saved = meta.at("job");
  if (!has_own_identity_ && saved.empty()) return std::nullopt; // up to 0.6.0, nothing took its place
  return core::checkpoint::first_difference(
      compared_options(identity_, saved, options_.job_files, records_file_contents(meta)), saved);
}

void JobCheckpoints::require_same_job(const nlohmann::json& meta) const {
  if (const std::optional<std::string> difference = difference_to_job(meta))
    refuse_on_all_ranks(fmt::format("cannot resume from {}: for its job {}", options_.directory, *difference));
}

bool JobCheckpoints::confirm_source(const nlohmann::json& meta) const {
  if (!has_own_source_ && meta.at("source").empty()) return options_.graph_files.empty(); // as up to 0.6.0
  const nlohmann::json saved = migrated_source(meta);
  const bool has_checksums = records_file_contents(meta);
  require_same(compared_options(graph_source_, saved, options_.graph_files, has_checksums), saved, "graph");
  return has_checksums || options_.graph_files.empty();
}

bool JobCheckpoints::adopt(Found& found, const DistributedGraph& graph) const {
  require_same_job(found.meta);
  const bool is_same_graph = found.meta.at("fingerprint").get<std::uint64_t>() == graph.fingerprint;
  if (!is_same_graph && !had_another_form(found.meta, graph.directed)) {
    refuse_on_all_ranks("cannot resume from " + options_.directory + ": its job ran on another graph");
  }
  const std::optional<StateMigration> migrate = find_state_migration(found.meta, options_.state_version);
  const bool is_earlier = state_version_of(found.meta) < options_.state_version; // results have versions of their own
  if (!migrate || !is_same_graph || (is_earlier && misread_the_weights(found.meta, graph))) {
    warn(states_.path_of(found.superstep) +
         " is of an earlier version of the algorithm: the job computes again, with the same graph and options");
    return false;
  }
  if (!options_.job_files.empty() && !can_confirm_job_files(found.meta)) {
    warn(fmt::format("{} has no checksum of {}: the job computes again", states_.path_of(found.superstep),
                     options_.job_files.begin()->first));
    return false;
  }
  core::agree(*comm_, [&] { std::ranges::for_each(found.parts, *migrate); });
  return true;
}

std::optional<EngineState> JobCheckpoints::restore(const DistributedGraph& graph, std::uint64_t max_supersteps) {
  if (log_) log_->share_removal(*comm_);
  EngineState state;
  std::optional<Found> found = find_state([&](std::uint64_t superstep, const nlohmann::json& meta) {
    const bool is_current = state_version_of(meta) == options_.state_version; // logs are not converted
    if (log_) state.logged = log_->recover(*comm_, is_current ? log_name_in(meta) : 0, superstep, max_supersteps);
    return [&writers = state.logged.writers](int rank, std::string_view table) {
      return (table != "vertices" && table != "messages") || std::ranges::count(writers, rank) == 0;
    };
  });
  if (found && !adopt(*found, graph)) found.reset();
  if (found || attempt_ > 0) {
    for (RunObserver* const observer : observers_) observer->phase_begins(Phase::restore, found ? found->superstep : 0);
  }
  interval_.begin(found ? found->superstep : 0);
  if (!found) return std::nullopt;

  state.superstep = found->superstep;
  state.shared = std::move(found->meta.at("engine"));
  if (log_) {
    if (state.logged.barriers.empty())
      core::log_info("nothing was logged after the checkpoint, or the logs are gone: all vertices go on from it");
    new_log_due_ = state.superstep + std::max<std::size_t>(1, state.logged.barriers.size());
  }
  const auto rows_of = [&](const char* table) {
    return core::agree(*comm_, [&] { return gather_table(found->parts, table); });
  };
  for (const auto& [table, key] : {std::pair{"vertices", "id"}, {"messages", "sender"}, {"direct", "target"}})
    state.tables.push_back(to_owners(graph, rows_of(table), key));
  state.tables.push_back(broadcast_table(*comm_, to_rank_0(*comm_, rows_of("supersteps"))));
  state.tables.push_back(to_rank_0(*comm_, rows_of("traffic")));
  restored_from_ = found->superstep;
  if (found->on_disk || is_on_disk(found->superstep)) on_disk_ = found->superstep;
  return state;
}

bool JobCheckpoints::due(std::uint64_t superstep) {
  // In memory a restored state has to be kept again: the copies of the dead are gone, and ranks have other vertices
  // now.
  if (superstep == restored_from_) return options_.memory;
  return (log_ && superstep >= new_log_due_) || interval_.due(*comm_, superstep);
}

void JobCheckpoints::log(std::uint64_t superstep, Part&& tables) {
  core::confirm_temporary_files(); // a recovery keeps the states of the ranks that have logs
  log_->append(superstep, std::move(tables));
}

bool JobCheckpoints::save(const DistributedGraph& graph, EngineState&& state) {
  return keep_state(graph, std::move(state), false);
}

/// A small state is written at once: a thread would save little, and lose the state in a failure soon after. A log
/// begins at a checkpoint that exists.
void JobCheckpoints::begin_saving(const DistributedGraph& graph, EngineState&& state) {
  constexpr std::uint64_t kLeastBytes = std::uint64_t{1} << 20U;
  std::uint64_t bytes = 0;
  for (const Table& table : state.tables) bytes += table.bytes();
  const bool may_go_on =
      on_disk() && !log_ && !core::kSimulated &&
      core::all_reduce_value(*comm_, core::detail::is_short_of_memory() ? 0 : bytes, core::Reduce::min) >= kLeastBytes;
  (void)keep_state(graph, std::move(state), may_go_on);
}

bool JobCheckpoints::finish_saving(bool wait) {
  if (!writing_) return false;
  if (!wait && !writing_->is_written()) return true;
  const std::unique_ptr<core::checkpoint::BackgroundWrite> write = std::move(writing_);
  (void)commit_state(write->number(), [&](const core::checkpoint::WriteHooks& hooks) { return write->commit(hooks); });
  return true;
}

bool JobCheckpoints::keep_state(const DistributedGraph& graph, EngineState&& state, bool may_go_on) {
  const core::Stopwatch watch;
  (void)finish_saving(true);
  const std::uint64_t log_name = log_ ? MessageLog::new_name(*comm_) : 0;
  nlohmann::json meta = {{"format_version", kStoredJob.version}, {"state_version", options_.state_version},
                         {"superstep", state.superstep},         {"job", identity_},
                         {"fingerprint", graph.fingerprint},     {"ranks", comm_->size()},
                         {"engine", std::move(state.shared)}};
  if (log_) {
    meta["log"] = {{"format_version", kStoredLog.version},
                   {"name", log_name},
                   {"partition", describe_partitioner(graph.partitioner)}};
  }
  if (options_.memory) state_copies_.save(*comm_, attempt_, state.superstep, state.tables, meta);
  // What a state was restored from is not written again: replacing it would leave a moment without it.
  bool kept = !on_disk() || on_disk_ == state.superstep;
  if (!kept && may_go_on) {
    kept = unless_required(fmt::format("no checkpoint of superstep {}", state.superstep), [&] {
      writing_ = std::make_unique<core::checkpoint::BackgroundWrite>(states_, *comm_, state.superstep,
                                                                     std::exchange(state.tables, {}), meta);
    });
  } else if (!kept) {
    kept = commit_state(state.superstep, [&](const core::checkpoint::WriteHooks& hooks) {
      return states_.write(*comm_, state.superstep, state.tables, meta, hooks);
    });
  }
  interval_.saved(state.superstep, core::all_reduce_value(*comm_, watch.seconds(), core::Reduce::max));
  if (log_) {
    own_logs_ = {log_name, state.superstep, graph.partitioner};
    Table unread = gather_table({&state.tables, 1}, "messages");
    core::agree(*comm_, [&] { log_->begin(log_name, comm_->rank(), logged_ids(graph), std::move(unread)); });
  }
  new_log_due_ = state.superstep + MessageLog::kLongest;
  return kept;
}

bool JobCheckpoints::commit_state(
    std::uint64_t superstep,
    const std::function<core::checkpoint::WriteReport(const core::checkpoint::WriteHooks&)>& write) {
  core::checkpoint::WriteHooks hooks;
  hooks.part_written = [&] {
    for (RunObserver* const observer : observers_) observer->phase_begins(Phase::commit, superstep);
  };
  const bool written = unless_required(fmt::format("no checkpoint of superstep {}", superstep), [&] {
    const core::checkpoint::WriteReport report = write(hooks);
    if (comm_->rank() == 0) core::detail::report_checkpoint(options_.directory, superstep);
    written_.push_back({{"superstep", superstep}, {"bytes", report.bytes}, {"seconds", report.seconds}});
    for (RunObserver* const observer : observers_)
      observer->checkpoint_written(superstep, report.bytes, report.seconds);
  });
  if (written) on_disk_ = superstep;
  return written;
}

} // namespace pregel
