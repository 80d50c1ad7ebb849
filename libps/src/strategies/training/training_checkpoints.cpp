#include "ps/detail/strategies/training/training_checkpoints.hpp"

#include <climits>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/detail/checkpoint/store.hpp"
#include "core/error.hpp"
#include "core/files/atomic_file.hpp"
#include "core/files/file_system.hpp"
#include "core/files/stored_version.hpp"
#include "core/job_events.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/log.hpp"
#include "core/run/option_name.hpp"
#include "core/run/supervision.hpp"
#include "strategies/training/stored_versions.hpp"

namespace ps {
namespace {

constexpr const char* kPrefix = "step";

/// The identity in a checkpoint's metadata; null if there is none.
nlohmann::json run_of(const nlohmann::json& meta) {
  return meta.is_object() ? meta.value("run", nlohmann::json()) : nlohmann::json();
}

/// The metadata of the newest checkpoint whose index is undamaged; null if there is none. Checks the versions of all,
/// because writing removes old checkpoints.
nlohmann::json newest_known_meta(const core::checkpoint::Store& store) {
  store.require_harmless();
  nlohmann::json meta;
  for (const std::uint64_t step : store.committed()) {
    try {
      meta = store.read_meta(step);
    } catch (const core::UnreadableError&) {
      throw;
    } catch (const core::NewerVersionError&) {
      throw;
    } catch (const core::Error&) { // damaged: restore() reports it, and takes the one before
      continue;
    }
    require_known_state(store.path_of(step), meta);
  }
  return meta;
}

/// `identity` without the names of the files whose content it describes.
nlohmann::json without_file_names(const nlohmann::json& identity) {
  nlohmann::json rest = identity;
  for (const auto& item : identity.items()) {
    const auto content = identity.find(content_key(item.key()));
    if (content != identity.end() && *content != "") rest.erase(item.key());
  }
  return rest;
}

} // namespace

std::string content_key(const std::string& option) {
  return "the content of " + option;
}

TrainingCheckpoints::TrainingCheckpoints(CheckpointOptions options, nlohmann::json identity)
    : options_(std::move(options)),
      identity_(std::move(identity)),
      store_(options_.directory, kPrefix, options_.keep) {}

void TrainingCheckpoints::prepare(const core::Communicator& comm) {
  if (options_.directory.empty()) return;
  prepared_ = core::all_reduce_value(comm, prepared_ ? 1 : 0, core::Reduce::max) != 0; // a spare joins later
  if (prepared_) return;
  core::agree(comm, [&] {
    if (comm.rank() != 0) return;
    core::checkpoint::require_usable_directory(options_.directory);
    core::checkpoint::refuse_checkpoints_of_others(options_.directory, "pstrain");
    if (!options_.resume && !store_.committed().empty()) {
      throw core::InputError(fmt::format(
          "{} holds checkpoints of an earlier run (the last at step {}): go on from them with {}, or remove them",
          options_.directory, store_.committed().back(), core::option_name("resume")));
    }
    if (!options_.resume) return;
    (void)newest_known_meta(store_); // before anything is removed
    if (store_.committed().empty() && core::path_exists(options_.directory + "/completed"))
      core::log_warning(
          fmt::format("warning: the job in {} has finished and left no checkpoint, so this one starts anew; {} trains "
                      "a saved model further",
                      options_.directory, core::option_name("from")));
    for (const std::uint64_t step : store_.incomplete())
      core::log_warning(fmt::format("warning: {} is missing: the checkpoint is not complete, and is removed",
                                    store_.index_path_of(step)));
  });
  core::require_shared_directory(comm, options_.directory);
  store_.remove_incomplete(comm);
  prepared_ = true;
}

std::optional<core::checkpoint::Restored> TrainingCheckpoints::restore(const core::Communicator& comm) const {
  return options_.resume ? read_newest(comm) : std::nullopt;
}

std::optional<core::checkpoint::Restored> TrainingCheckpoints::restore_after_failure(const core::Communicator& comm) {
  auto found = copies_.restore(comm);
  if (!found) return read_newest(comm);
  return core::checkpoint::Restored{found->number, std::move(found->meta), std::move(found->parts), {}};
}

std::optional<core::checkpoint::Restored> TrainingCheckpoints::read_newest(const core::Communicator& comm) const {
  if (options_.directory.empty()) return std::nullopt;
  step_on_disk_.reset();
  core::agree(comm, [&] {
    if (comm.rank() == 0) store_.require_harmless();
  });
  std::optional<core::checkpoint::Restored> found = store_.read_latest(comm);
  if (!found) return std::nullopt;
  if (comm.rank() == 0)
    for (const std::string& line : found->rejected) core::log_warning("warning: " + line);
  const std::string warning =
      core::agree(comm, [&] { return migrate_state(store_.path_of(found->number), *found, identity_); });
  nlohmann::json compared = without_file_names(identity_);
  // Steps of another number of workers are other states.
  if (!core::checkpoint::first_difference(compared, run_of(found->meta))) step_on_disk_ = found->number;
  if (options_.elastic)
    for (const char* const option : {"workers", "learning-rate"}) compared.erase(core::option_name(option));
  if (const auto difference = core::checkpoint::first_difference(compared, run_of(found->meta), "model")) {
    const bool other_workers = difference->starts_with(core::option_name("workers") + " ");
    core::InputError error(fmt::format("cannot resume from {}: {}{}", options_.directory, *difference,
                                       other_workers ? "; " + core::option_name("elastic") + " allows that" : ""));
    error.set_rank(0); // all ranks see the same
    throw error;
  }
  if (comm.rank() == 0 && !warning.empty()) core::log_warning("warning: " + warning);
  return found;
}

bool TrainingCheckpoints::save(const core::Communicator& comm, std::uint64_t step, const core::checkpoint::Part& part,
                               nlohmann::json meta, bool last) {
  meta["run"] = identity_;
  meta[kStateVersionKey] = kStateVersion;
  const auto world = static_cast<std::uint64_t>(INT_MAX - comm.size()); // grows with each death
  if (options_.memory) copies_.save(comm, world, step, part, meta);
  if (options_.directory.empty()) return false;
  // Writing it again would first remove what may be the only checkpoint.
  if (core::all_reduce_value(comm, step_on_disk_ == step ? 1 : 0, core::Reduce::min) != 0) return true;
  return core::checkpoint::write_or_warn(
      comm, options_.required || last, fmt::format("no checkpoint of step {}", step), [&] {
        const core::checkpoint::WriteReport report = store_.write(comm, step, part, meta);
        written_.push_back({{"step", step}, {"bytes", report.bytes}, {"seconds", report.seconds}});
        step_on_disk_ = step;
        if (comm.rank() == 0) core::detail::report_checkpoint(options_.directory, step);
      });
}

void TrainingCheckpoints::complete(const core::Communicator& comm) const {
  if (options_.directory.empty()) return;
  core::checkpoint::write_or_warn(comm, options_.required, "the job is complete, but supervise may not know", [&] {
    core::agree(comm, [&] {
      if (comm.rank() == 0) core::write_completion_file(options_.directory);
    });
  });
}

nlohmann::json newest_identity(const std::string& directory) {
  return run_of(newest_known_meta(core::checkpoint::Store(directory, kPrefix, 0)));
}

} // namespace ps
