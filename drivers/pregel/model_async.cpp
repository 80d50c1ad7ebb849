#include "model_async.hpp"

#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "command_line.hpp"
#include "core/files/input_files.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/parse_integer.hpp"
#include "engine/async/model/model.hpp"
#include "pregel/error.hpp"

namespace drivers {
namespace {

/// The model queues neighbours in the order of the file, which the distributed readers do not keep. Collective.
pregel::ModelEdges read_model_edges(const core::Communicator& comm, const std::string& file) {
  const std::string text =
      core::agree(comm, [&] { return comm.rank() == 0 ? core::read_small_file(file) : std::string(); });
  std::istringstream lines(core::broadcast_string(comm, text, 0));
  return core::agree(comm, [&] {
    pregel::ModelEdges edges;
    unsigned long long number = 0;
    for (std::string line; ++number, std::getline(lines, line);) {
      std::istringstream fields(line);
      std::string source, target, more;
      if (!(fields >> source) || source[0] == '#' || source[0] == '%') continue;
      const auto is_id = [](const std::string& word, std::uint32_t& id) {
        const auto parsed = core::parse_integer<std::uint32_t>(word);
        id = parsed.value_or(0);
        return parsed.has_value();
      };
      auto& edge = edges.emplace_back();
      if (!(fields >> target) || fields >> more || !is_id(source, edge.first) || !is_id(target, edge.second))
        throw pregel::FileError(file, number, "the model reads two vertex numbers per line");
    }
    return edges;
  });
}

void add_model_options(OptionTable& add, pregel::ModelOptions& o) {
  add("workers", o.workers, "number of simulated workers", {.least = 1});
  add("damping", o.damping, "probability of following an edge", {.most = 0.999});
  add("target", o.target, "stop when no PageRank value has a larger error", {.least = 1e-12, .most = 1});
  add("threshold", o.threshold, "a larger change activates a vertex's neighbours", {.least = 1e-15, .most = 1});
  add("check-every", o.check_every, "vertex updates between two checks of the error", {.least = 1});
  add("straggler-cost", o.straggler_cost, "time units per update of a straggler; other vertices take 1",
      {.least = 1e-3, .most = 1e6});
  add("hot", o.hot, "the central straggler (default: the last vertex with the largest in-degree)");
  add("peripheral", o.peripheral, "the peripheral straggler (default: the first vertex with the smallest in-degree)");
}

void print_model_rows(const std::vector<pregel::ModelRow>& rows) {
  fmt::print("| mode | straggler | time | recomputations |\n|--|--|--|--|\n");
  for (const pregel::ModelRow& row : rows) {
    const std::string note = !row.reached            ? " (target not reached)"
                             : &row == &rows.front() ? fmt::format(" ({} rounds)", row.rounds)
                                                     : "";
    fmt::print("| {} | {} | {:.10g} | {}{} |\n", row.mode, row.straggler, row.time, row.recomputations, note);
  }
}

} // namespace

void run_model_async(const core::Communicator& comm, int argc, char** argv) {
  const TableCommand command{
      fmt::format("{} {}", program_name(), kModelAsync),
      "Compares synchronous and asynchronous PageRank in a discrete-event simulation, with and without a slow vertex "
      "(straggler)."};
  pregel::ModelOptions options;
  std::string graph;
  bool real = false;
  double unit = 1e-3;
  std::optional<double> slowness;
  OptionTable add;
  add("graph", graph, "directed edges as `u v` lines, with ids from 0 (default: a built-in small-world graph)",
      {"FILE"});
  add_model_options(add, options);
  add("real", real, "run the same cases on this job's ranks, with vertices that sleep", {.excludes = {"workers"}});
  add("unit", unit, "length of a time unit on real ranks",
      {.placeholder = "SECONDS", .least = 1e-6, .most = 10, .needs = {"real"}});
  add("slow-rank", slowness, "compare all modes instead, with rank 1 slowed down by this factor",
      {.placeholder = "FACTOR",
       .least = 1,
       .most = 1e6,
       .needs = {"real"},
       .excludes = {"straggler-cost", "hot", "peripheral"}});
  OptionValues values;
  if (!parse_command_line(comm, command, add, {argv, argv + argc}, &values)) return;
  (void)add.apply(values);
  if (!graph.empty()) options.edges = read_model_edges(comm, graph);
  const std::vector<pregel::ModelRow> rows = slowness ? pregel::measured_modes(comm, options, unit, *slowness)
                                             : real   ? pregel::measured_table(comm, options, unit)
                                                      : pregel::model_table(options);
  if (comm.rank() == 0) print_model_rows(rows);
}

} // namespace drivers
