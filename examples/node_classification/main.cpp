// Classifies the vertices of a graph with liblearn's graph convolutional network, from features that the program makes
// itself. The left and the right half of a grid are the two classes. Each vertex has one noisy feature, which alone
// classifies three of four vertices correctly; with those of its neighbours it does much better.
//   mpirun -n RANKS node_classification RESULT
#include <cstdint>
#include <cstdio>
#include <string>

#include "core/random.hpp"
#include "learn/algorithms.hpp"
#include "pregel/pregel.hpp"

constexpr std::uint64_t kSide = 40;

/// A row for each vertex of this rank: its feature, its class, and whether to train or test on it.
pregel::ValueRows labelled_rows(const pregel::DistributedGraph& graph) {
  constexpr double kTrain = 1, kTest = 3;
  pregel::ValueRows rows{.width = 3, .ids = pregel::ids_ascending(graph), .values = {}};
  for (const pregel::GlobalId id : rows.ids) {
    core::CounterRandom random(1, pregel::number(id));
    const double label = pregel::number(id) % kSide < kSide / 2 ? 0 : 1;
    const double feature = label + 2 * random.uniform() - 1.5;
    rows.values.insert(rows.values.end(), {feature, label, random.below(5) == 0 ? kTrain : kTest});
  }
  return rows;
}

void classify_grid(pregel::Job& job, const std::string& result_file) {
  const pregel::Algorithm classify = learn::classify_algorithm();
  pregel::AlgorithmOptions options;
  options.numbers["epochs"] = 100;
  const std::string side = std::to_string(kSide);
  const pregel::LoadedGraph loaded =
      job.load_graph({.generator = "grid:rows=" + side + ",cols=" + side}, classify.needs(options));
  options.start_rows = labelled_rows(loaded.graph);

  const pregel::AlgorithmRun run = classify.run(loaded.graph, job.team(), options, job.run_options());
  pregel::write_results(job.world(), run.result, nullptr, result_file);
  if (job.world().rank() != 0) return;
  for (const auto& [name, value] : run.report.aggregates) std::printf("%s %g\n", name.c_str(), value);
}

core::ExitCode run(core::Session& session, int argc, char** argv) {
  if (argc != 2 || argv[1][0] == '-') throw core::InputError("usage: node_classification RESULT");
  pregel::Job job(session, {});
  job.run([&] { classify_grid(job, argv[1]); });
  return core::ExitCode::success;
}

int main(int argc, char** argv) {
  return core::run_session("node_classification", argc, argv, run);
}
