// The checkpoints of one training run, in the store of core/detail/checkpoint/store.hpp: step-000000000100/ holds what all
// workers had after 100 gradients each.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <nlohmann/json.hpp>

#include "core/detail/checkpoint/partner_memory.hpp"
#include "core/detail/checkpoint/store.hpp"
#include "core/mpi/communicator.hpp"

namespace ps {

/// Where and how often checkpoints are written.
struct CheckpointOptions {
  std::string directory;   ///< made if it does not exist; empty: none on disk
  std::uint64_t every = 0; ///< gradients of each worker; 0: see `seconds`
  int keep = 2;            ///< newest checkpoints that are kept; 0: all
  bool resume = false;     ///< continue from the newest checkpoint in the directory
  bool memory = false;     ///< keep them in the memory of each rank and of its partner
  bool required = false;   ///< one that cannot be written ends the run; else that is a warning
  bool elastic = false;    ///< resume with another number of workers, or another learning rate
  /// Of training between two checkpoints in `directory`; 0: none by the clock. Nothing: unless `every` is set, 60, or
  /// 50 times what the last one took if that is more.
  std::optional<double> seconds{};
};

/// The key under which an identity describes the content of the file that `option` names. Where that is not empty, the
/// file's name may change between runs. Local.
[[nodiscard]] std::string content_key(const std::string& option);

/// True unless this value of TrainingOptions::topology is the name of a built-in topology. Local.
[[nodiscard]] bool is_topology_file(const std::string& topology);

/// Writes and restores the checkpoints of one training run.
class TrainingCheckpoints {
 public:
  /// `identity`: what must be equal for a state to be taken over, a flat object of option and value. Local.
  TrainingCheckpoints(CheckpointOptions options, nlohmann::json identity);

  /// Before anything else: InputError on all ranks if the directory cannot be used, or holds another run's checkpoints
  /// and --resume was not given, or one of a later release. Makes the directory, and removes what an interrupted write
  /// has left. Does nothing when it is called again. Collective.
  void prepare(const core::Communicator& comm);
  /// The newest whole checkpoint; nothing if there is none or --resume was not given. InputError on all ranks naming
  /// the first option that differs. Collective.
  [[nodiscard]] std::optional<core::checkpoint::Restored> restore(const core::Communicator& comm) const;
  /// After a failure: the newest whole checkpoint in memory, else on disk. Collective.
  [[nodiscard]] std::optional<core::checkpoint::Restored> restore_after_failure(const core::Communicator& comm);
  /// Keeps `part` of each rank and `meta` as the checkpoint of `step`, and removes old ones. True if it is on disk now.
  /// `last`: the run stops after it, so it is required. Collective.
  bool save(const core::Communicator& comm, std::uint64_t step, const core::checkpoint::Part& part, nlohmann::json meta,
            bool last = false);
  /// The run is done and its files are in place: leaves DIRECTORY/completed, by which supervise knows. Collective.
  void complete(const core::Communicator& comm) const;

  /// As given to the constructor. Local.
  [[nodiscard]] const CheckpointOptions& options() const noexcept { return options_; }
  /// For the metrics: {step, bytes, seconds} each. Local.
  [[nodiscard]] const nlohmann::json& written() const noexcept { return written_; }

 private:
  [[nodiscard]] std::optional<core::checkpoint::Restored> read_newest(const core::Communicator& comm) const;

  CheckpointOptions options_;
  nlohmann::json identity_;
  core::checkpoint::Store store_;
  core::checkpoint::PartnerMemory copies_;
  bool prepared_ = false;
  mutable std::optional<std::uint64_t> step_on_disk_; // that was last read or written
  nlohmann::json written_ = nlohmann::json::array();
};

/// The identity of the newest checkpoint in a directory whose index is undamaged; null if there is none. InputError
/// if any checkpoint there is of a later release. Local.
[[nodiscard]] nlohmann::json newest_identity(const std::string& directory);

} // namespace ps
