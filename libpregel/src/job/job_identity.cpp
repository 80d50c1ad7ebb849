#include "job_identity.hpp"

#include <fstream>
#include <optional>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/run/started_alike.hpp"
#include "pregel/detail/job/prepare/graph_source.hpp"

namespace pregel {
namespace {

/// Of an enumerator or a flag; null without one.
template <class T>
nlohmann::json code_of(const std::optional<T>& choice) {
  return choice ? nlohmann::json(fmt::to_string(static_cast<int>(*choice))) : nlohmann::json();
}

} // namespace

std::string identity_of_process() {
  std::ifstream line("/proc/self/cmdline");
  std::vector<std::string> arguments;
  std::string word;
  std::getline(line, word, '\0'); // the program's path
  while (std::getline(line, word, '\0'))
    if (word != "--resume") arguments.push_back(word);
  return nlohmann::json{{"without a JobOptions::identity, the executable", core::build_identity()},
                        {"without a JobOptions::identity, the command line", fmt::format("{}", arguments)}}
      .dump();
}

nlohmann::json options_of(const GraphSource& source) {
  const ReadOptions& file = source.file;
  return {{"generator", source.generator},
          {"self_loops", code_of(source.self_loops)},
          {"repeated_edges", code_of(source.repeated_edges)},
          {"largest_component", source.largest_component},
          {"renumber", code_of(source.renumber)},
          {"first_id", source.first_id},
          {"unweighted", source.unweighted},
          {"ids", static_cast<int>(file.ids)},
          {"ids_if_declared", file.ids_if_declared},
          {"weighted", file.weighted},
          {"weights_if_declared", file.weights_if_declared},
          {"weights_are_lengths", file.weights_are_lengths},
          {"directed", code_of(file.directed)},
          {"columns", fmt::format("{}", file.columns)},
          {"header", static_cast<int>(file.header)},
          {"separator", static_cast<int>(file.separator)},
          {"where", file.where},
          {"skip_nulls", file.skip_nulls},
          {"vertex_columns", fmt::format("{}", file.vertex_columns)},
          {"time_column", file.time_column ? nlohmann::json("'" + *file.time_column + "'") : nlohmann::json()},
          {"decimal_comma", file.decimal_comma},
          {"unquoted", file.unquoted},
          {"bipartite", file.bipartite},
          {"unipartite", file.unipartite}};
}

std::map<std::string, std::string> files_of(const GraphSource& source) {
  std::map<std::string, std::string> files;
  if (!source.file.graph_file.empty()) files["graph_file"] = source.file.graph_file;
  if (source.file.vertex_file) files["vertex_file"] = *source.file.vertex_file;
  return files;
}

} // namespace pregel
