// The user's command, run with its result, metrics and checkpoints in a folder of ours.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "launch.hpp"

namespace command {

struct JobRun {
  Outcome outcome;
  std::vector<std::pair<double, std::string>> events; ///< what it has said of failures and recoveries, and when
  nlohmann::json metrics;                             ///< null if it has failed
  std::string checksum;                               ///< of its result or model
};

class UserJob {
 public:
  /// Without a launcher it gets the default one. InputError for a command that cannot be run again and compared.
  UserJob(Words words, std::string folder);

  /// The ranks that are no spares.
  [[nodiscard]] int working_ranks() const { return command_.ranks - supervise::spares_of(command_); }
  [[nodiscard]] bool trains() const noexcept { return trains_; }
  [[nodiscard]] std::string option(const char* name) const { return supervise::program_option(command_, name); }
  /// Supersteps, or gradient steps of a worker.
  [[nodiscard]] std::uint64_t steps_of(const JobRun& run) const;

  /// With `more` arguments; `checkpoint_every` 0 is the default of the program. Its files are removed afterwards.
  [[nodiscard]] JobRun run(std::uint64_t checkpoint_every, const Words& more, int restarts, double seconds) const;

 private:
  supervise::LaunchCommand command_;
  std::string folder_;
  bool trains_ = false;
};

} // namespace command
