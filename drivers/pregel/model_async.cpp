#include "model_async.hpp"

#include <charconv>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "command_line.hpp"
#include "core/files/input_files.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "pregel/async/model.hpp"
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
        const auto [stop, error] = std::from_chars(word.data(), word.data() + word.size(), id);
        return error == std::errc{} && stop == word.data() + word.size();
      };
      auto& edge = edges.emplace_back();
      if (!(fields >> target) || fields >> more || !is_id(source, edge.first) || !is_id(target, edge.second))
        throw pregel::FileError(file, number, "the model reads two vertex numbers a line");
    }
    return edges;
  });
}

void add_model_options(CLI::App& app, pregel::ModelOptions& o) {
  const auto add_real = [&](const char* name, double& value, const char* text, double least, double most) {
    app.add_option(name, value, text)->check(real_between(least, most))->capture_default_str();
  };
  app.add_option("--workers", o.workers, "number of simulated workers")->check(whole_number(1))->capture_default_str();
  add_real("--damping", o.damping, "probability of following an edge", 0, 0.999);
  add_real("--target", o.target, "stop when no PageRank value has a larger error", 1e-12, 1);
  add_real("--threshold", o.threshold, "a larger change activates a vertex's neighbours", 1e-15, 1);
  app.add_option("--check-every", o.check_every, "vertex updates between two checks of the error")
      ->check(whole_number(1))
      ->capture_default_str();
  add_real("--straggler-cost", o.straggler_cost, "time units per update of a straggler; other vertices take 1", 1e-3,
           1e6);
  app.add_option("--hot", o.hot, "the central straggler (default: the last vertex with the largest in-degree)")
      ->check(whole_number());
  app.add_option("--peripheral", o.peripheral,
                 "the peripheral straggler (default: the first vertex with the smallest in-degree)")
      ->check(whole_number());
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
  CLI::App app{
      "Compares synchronous and asynchronous PageRank in a discrete-event simulation, with and without a slow vertex "
      "(straggler)."};
  app.name(fmt::format("{} {}", program_name(), kModelAsync));
  pregel::ModelOptions options;
  std::string graph;
  bool real = false;
  double unit = 1e-3;
  std::optional<double> slowness;
  app.add_option("--graph", graph,
                 "directed edges as `u v` lines, with ids from 0 (default: a built-in small-world graph)")
      ->option_text("FILE")
      ->check(not_empty());
  add_model_options(app, options);
  auto* on_ranks = app.add_flag("--real", real, "run the same cases on this job's ranks, with vertices that sleep")
                       ->excludes("--workers");
  app.add_option("--unit", unit, "length of a time unit on real ranks")
      ->option_text("SECONDS")
      ->check(real_between(1e-6, 10))
      ->capture_default_str()
      ->needs(on_ranks);
  app.add_option("--slow-rank", slowness, "compare all modes instead, with rank 1 slowed down by this factor")
      ->option_text("FACTOR")
      ->check(real_between(1, 1e6))
      ->needs(on_ranks)
      ->excludes("--straggler-cost", "--hot", "--peripheral");
  if (answers_itself(comm, app, argc, argv)) return;
  if (!graph.empty()) options.edges = read_model_edges(comm, graph);
  const std::vector<pregel::ModelRow> rows = slowness ? pregel::measured_modes(comm, options, unit, *slowness)
                                             : real   ? pregel::measured_table(comm, options, unit)
                                                      : pregel::model_table(options);
  if (comm.rank() == 0) print_model_rows(rows);
}

} // namespace drivers
