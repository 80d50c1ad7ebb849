// A copy of msf, built against the installed headers, with a parameter of its own.
#include "pregel/algorithms/algorithm.hpp"
#include "pregel/program.hpp"

namespace pregel {
Algorithm own_msf_algorithm();
} // namespace pregel

int main(int argc, char** argv) {
  pregel::Algorithm row = pregel::own_msf_algorithm();
  row.parameters = {{.name = "price", .help = "is reported", .least = 1, .most = 9}};
  row.run = [inner = row.run](const auto& graph, auto& team, const pregel::AlgorithmOptions& options, const auto& how) {
    pregel::AlgorithmRun run = inner(graph, team, options, how);
    run.report.aggregates.emplace_back("price", options.numbers.at("price"));
    return run;
  };
  return pregel::run_command_line(argc, argv, {row});
}
