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
  std::string checksum;                               ///< of its result or model, if that was asked for

  /// Why it has failed, in one line.
  [[nodiscard]] std::string reason() const;
};

struct RunPlan {
  std::string folder;                 ///< shared; the run's files are removed from it afterwards
  bool compares = true;               ///< the result is written, for its checksum
  std::uint64_t checkpoint_every = 0; ///< 0: the program's default
  bool saves = true;                  ///< checkpoints
  double seconds = 0;                 ///< until it is ended
  Words more{};                       ///< arguments
  int restarts = 0;
};

/// The words without these options of the program, which take one value, and without --resume.
[[nodiscard]] Words without_options(const supervise::LaunchCommand& command, const std::vector<std::string>& options);

class UserJob {
 public:
  enum class Kind : std::uint8_t { graph, training, collectives };

  /// Without a launcher it gets the default one; a launcher without a number gets `ranks`, if that is not 0. InputError
  /// for a command that cannot be run again and compared.
  explicit UserJob(Words words, int ranks = 0);

  [[nodiscard]] const supervise::LaunchCommand& command() const noexcept { return command_; }
  [[nodiscard]] Kind kind() const noexcept { return kind_; }
  /// The ranks that are no spares.
  [[nodiscard]] int working_ranks() const { return command_.ranks - supervise::spares_of(command_); }
  [[nodiscard]] bool trains() const noexcept { return kind_ == Kind::training; }
  [[nodiscard]] std::string option(const char* name) const { return supervise::program_option(command_, name); }
  /// Supersteps, or gradient steps of a worker.
  [[nodiscard]] std::uint64_t steps_of(const JobRun& run) const;

  [[nodiscard]] JobRun run(const RunPlan& plan) const;

 private:
  supervise::LaunchCommand command_;
  Kind kind_ = Kind::graph;
};

} // namespace command
