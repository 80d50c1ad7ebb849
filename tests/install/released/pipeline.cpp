// The steps of a pipeline that examples/suspects does not use. Reads rides.csv and people.csv, and writes depths.csv.
#include "pregel/pipeline/pipeline.hpp"

#include <cassert>

#include "core/run/runtime.hpp"

void run_steps(pregel::Pipeline& pipeline) {
  pregel::GraphSource source;
  source.file = {.graph_file = "rides.csv", .vertex_file = "people.csv"};
  const pregel::Graph graph = pipeline.read(source);
  const pregel::VertexTable adults = graph.vertices({"age"}).where("age >= 18");
  assert(adults.count() == 2 && graph.subgraph(adults).vertices().count() == 2);
  assert(adults.rows().columns.front().name == "age");

  pregel::StepOptions options;
  options.sources = {"1"};
  options.parameters = pregel::AlgorithmOptions{};
  options.seed = 2;
  options.identity = "first";
  const pregel::VertexTable depths = graph.edges_where("kind = 'rail'").run("bfs", options);
  depths.rename("depth", "rides")
      .join(adults, pregel::JoinKind::inner)
      .join_file("people.csv", {"town"})
      .select({"rides", "town"})
      .write("depths.csv");
}

int main(int argc, char** argv) {
  return core::run_session("pipeline", argc, argv, [](core::Session& session, int, char**) {
    pregel::Pipeline pipeline(session, pregel::PipelineOptions{.checkpoint_dir = "steps"});
    pipeline.run([&] { run_steps(pipeline); });
    return core::ExitCode::success;
  });
}
