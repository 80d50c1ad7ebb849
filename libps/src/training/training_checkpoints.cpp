#include "ps/training/training_checkpoints.hpp"

#include <climits>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/checkpoint/store.hpp"
#include "core/error.hpp"
#include "core/files/atomic_file.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/log.hpp"
#include "core/run/option_name.hpp"

namespace ps {
namespace {

constexpr const char* kPrefix = "step";

/// The identity in a checkpoint's metadata; null if there is none.
nlohmann::json run_of(const nlohmann::json& meta) {
  return meta.is_object() ? meta.value("run", nlohmann::json()) : nlohmann::json();
}

} // namespace

TrainingCheckpoints::TrainingCheckpoints(CheckpointOptions options, nlohmann::json identity)
    : options_(std::move(options)),
      identity_(std::move(identity)),
      store_(options_.directory, kPrefix, options_.keep) {}

void TrainingCheckpoints::prepare(const core::Communicator& comm) {
  if (options_.directory.empty() || core::all_reduce_value(comm, prepared_ ? 1 : 0, core::Reduce::min) != 0) return;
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
    for (const std::uint64_t step : store_.incomplete())
      core::log_warning(fmt::format("warning: {} is missing: the checkpoint is not complete, and is removed",
                                    store_.index_path_of(step)));
  });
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
  core::agree(comm, [&] {
    if (comm.rank() == 0) store_.require_harmless();
  });
  std::optional<core::checkpoint::Restored> found = store_.read_latest(comm);
  if (!found) return std::nullopt;
  if (comm.rank() == 0)
    for (const std::string& line : found->rejected) core::log_warning("warning: " + line);
  nlohmann::json compared = identity_;
  if (options_.elastic)
    for (const char* const option : {"workers", "learning-rate"}) compared.erase(core::option_name(option));
  if (const auto difference = core::checkpoint::first_difference(compared, run_of(found->meta), "model")) {
    const bool other_workers = difference->starts_with(core::option_name("workers") + " ");
    core::InputError error(fmt::format("cannot resume from {}: {}{}", options_.directory, *difference,
                                       other_workers ? "; " + core::option_name("elastic") + " allows that" : ""));
    error.set_rank(0); // all ranks see the same
    throw error;
  }
  return found;
}

bool TrainingCheckpoints::save(const core::Communicator& comm, std::uint64_t step, const core::checkpoint::Part& part,
                               nlohmann::json meta, bool last) {
  meta["run"] = identity_;
  const auto world = static_cast<std::uint64_t>(INT_MAX - comm.size()); // grows with each death
  if (options_.memory) copies_.save(comm, world, step, part, meta);
  if (options_.directory.empty()) return false;
  return core::checkpoint::write_or_warn(
      comm, options_.required || last, fmt::format("no checkpoint of step {}", step), [&] {
        const core::checkpoint::WriteReport report = store_.write(comm, step, part, meta);
        written_.push_back({{"step", step}, {"bytes", report.bytes}, {"seconds", report.seconds}});
      });
}

void TrainingCheckpoints::complete(const core::Communicator& comm) const {
  if (options_.directory.empty()) return;
  core::checkpoint::write_or_warn(comm, options_.required, "the job is complete, but supervise may not know", [&] {
    core::agree(comm, [&] {
      if (comm.rank() == 0) core::AtomicFile(options_.directory + "/completed").commit();
    });
  });
}

nlohmann::json newest_identity(const std::string& directory) {
  const core::checkpoint::Store store(directory, kPrefix, 0);
  store.require_harmless();
  const std::vector<std::uint64_t> steps = store.committed();
  for (auto step = steps.rbegin(); step != steps.rend(); ++step) {
    try {
      return run_of(store.read_meta(*step));
    } catch (const core::Error&) { // damaged: restore() reports it, and takes the one before
      continue;
    }
  }
  return {};
}

} // namespace ps
