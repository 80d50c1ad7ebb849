// One run, as far as its metrics file tells.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json_fwd.hpp>

namespace report {

struct Run {
  std::string file;
  std::string work;   ///< algorithm and input, or model and data: runs with the same are compared
  std::string task;   ///< algorithm or model
  double cores = 1;   ///< ranks times threads
  double size = 0;    ///< edges; 0 in training
  double seconds = 0; ///< of the supersteps, or of the training
  std::map<std::string, std::string> options;         ///< of the command line, and what else sets runs apart
  std::vector<std::pair<std::string, double>> phases; ///< seconds
  std::string waited_for;                             ///< empty if the file does not tell
  std::vector<std::string> failures;
};

/// The runs in the metrics of pregel or pstrain: several with --then. Throws for other JSON.
[[nodiscard]] std::vector<Run> runs_of(const nlohmann::json& job);
/// Those of a file. Throws std::runtime_error that names the file.
[[nodiscard]] std::vector<Run> read_runs(const std::string& file);

} // namespace report
