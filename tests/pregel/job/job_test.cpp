// A whole job as a program of one's own has it: the graph is stored, a request to stop ends it after a checkpoint, the
// next launch goes on, and observers are told.
#include "pregel/job/job.hpp"

#include <algorithm>
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <numeric>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/error.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/started_alike.hpp"
#include "core/temporary_directory.hpp"
#include "pregel/engine/engine.hpp"
#include "pregel/pipeline/pipeline.hpp"
#include "pregel/support/pregel_testing.hpp"

namespace pregel {
namespace {

using testing_support::world;

constexpr std::uint64_t kLength = 9;

/// The distance from vertex 0 in a chain, a superstep a step.
struct Steps {
  using Value = std::uint64_t;
  using Message = std::uint64_t;
  static constexpr bool combine_in_any_order = true;
  static Message combine(Message a, Message b) { return std::min(a, b); }
  void compute(Vertex<Steps>& vertex, std::span<const Message> messages, Context& context) const {
    if (context.superstep() == 0) vertex.value() = kLength;
    if (!messages.empty() || (context.superstep() == 0 && number(vertex.id()) == 0)) {
      if (vertex.value() == kLength) {
        vertex.value() = context.superstep();
        vertex.send_to_neighbors(vertex.value());
      }
    }
    vertex.vote_to_halt();
  }
};

/// Raises SIGTERM in a superstep on the last rank, and remembers what it is told.
class Story final : public RunObserver {
 public:
  explicit Story(std::optional<std::uint64_t> stop_in = std::nullopt) : stop_in_(stop_in) {}
  void run_begins(const RunReport& report) override { first_ = report.supersteps(); }
  void phase_begins(Phase phase, std::uint64_t superstep) override {
    if (phase == Phase::compute && superstep == stop_in_ && world().rank() + 1 == world().size()) (void)raise(SIGTERM);
  }
  void superstep_done(const SuperstepReport& row, const RunReport& report) override {
    EXPECT_EQ(row.superstep + 1, report.supersteps());
    ++supersteps_;
  }
  void run_ends(const RunReport&) override { ended_ = true; }
  void checkpoint_written(std::uint64_t superstep, std::uint64_t, double) override { written_.push_back(superstep); }

  std::uint64_t first_ = 0, supersteps_ = 0;
  bool ended_ = false;
  std::vector<std::uint64_t> written_;

 private:
  std::optional<std::uint64_t> stop_in_;
};

class Jobs : public testing::Test {
 protected:
  Jobs() { write_chain(""); }

  /// Collective.
  void write_chain(const std::string& further_edges) const {
    core::barrier(world());
    if (world().rank() == 0) {
      std::ofstream file(edges_);
      for (std::uint64_t v = 1; v < kLength; ++v) file << v - 1 << ' ' << v << '\n' << v << ' ' << v - 1 << '\n';
      file << further_edges;
    }
    core::barrier(world());
  }

  /// One launch. Collective.
  RunReport launch(Story& story) {
    core::Session session;
    Job job(session, {.checkpoints = {.directory = directory_.file("job"), .every = 1000, .resume = true},
                      .identity = identity_,
                      .observers = {&story}});
    RunReport report;
    job.run([&] {
      const LoadedGraph loaded = job.load_graph(source_);
      EXPECT_EQ(loaded.graph.vertex_count, kLength);
      Engine<Steps> engine(loaded.graph, {}, job.team(), job.run_options());
      report = engine.run();
      for (std::uint32_t v = 0; v < loaded.graph.local_count; ++v)
        EXPECT_EQ(engine.values()[v], number(loaded.graph.id_of(LocalId{v})));
    });
    resumed_from_ = job.resumed_from();
    return report;
  }

  /// Of a launch; empty if there is none. Collective.
  std::string refusal() {
    try {
      Story story;
      (void)launch(story);
    } catch (const core::InputError& error) {
      return error.what();
    }
    return "";
  }

  const test::TemporaryDirectory directory_{world()};
  const std::string edges_ = directory_.file("edges.txt");
  GraphSource source_{.file = {.graph_file = edges_}};
  nlohmann::json identity_ = {{"program", "steps"}};
  std::optional<std::uint64_t> resumed_from_;
};

TEST_F(Jobs, APipelineKeepsItsStepsWhileTheVersionOfItsCodeStays) {
  int runs = 0;
  Algorithm counted = find_algorithm("degree");
  counted.run = [&runs, run = counted.run](const DistributedGraph& graph, core::ThreadTeam& team,
                                           const AlgorithmOptions& options, const RunOptions& run_options) {
    ++runs;
    return run(graph, team, options, run_options);
  };
  const auto runs_after = [&](const std::string& version) {
    core::Session session;
    Pipeline pipeline(session, {.checkpoint_dir = directory_.file("steps"), .code_version = version});
    pipeline.run([&] { EXPECT_EQ(pipeline.read({.generator = "chain:n=9"}).run(counted).count(), 9U); });
    return runs;
  };
  EXPECT_EQ(runs_after("1"), 1);
  EXPECT_EQ(runs_after("1"), 1);
  EXPECT_EQ(runs_after("2"), 2);
  ++counted.result_version;
  EXPECT_EQ(runs_after("2"), 3);
}

TEST_F(Jobs, APipelineGivesPairsAsRows) {
  core::Session session;
  Pipeline pipeline(session, {});
  pipeline.run([&] {
    const Graph grid = pipeline.read({.generator = "grid:rows=3,cols=3,weights=real"});
    StepOptions near{.sources = {"0", "4"}};
    near.parameters.texts["sources-as"] = "rows";
    near.parameters.numbers["cutoff"] = 1;
    EXPECT_EQ(grid.run("bfs", near).count(), 8U);

    const auto total_of = [&](const StepOptions& step) {
      const VertexTable matches = grid.run("similarity", step);
      const auto& scores = std::get<std::vector<double>>(matches.rows().columns.back().values);
      return core::all_reduce_value(session.world(), std::reduce(scores.begin(), scores.end()), core::Reduce::sum);
    };
    StepOptions centre{.sources = {"4"}};
    EXPECT_EQ(total_of(centre), 2); // each corner has two of its four neighbours
    centre.parameters.numbers["weighted"] = 1;
    EXPECT_NE(total_of(centre), 2);
  });
}

TEST_F(Jobs, StopOnSignalAndGoOn) {
  Story stopped(4);
  try {
    (void)launch(stopped);
    ADD_FAILURE() << "was not stopped";
  } catch (const core::Error& error) {
    EXPECT_EQ(error.exit_code(), core::ExitCode::requeue);
  }
  EXPECT_EQ(stopped.supersteps_, 5U);
  EXPECT_FALSE(stopped.ended_);
  EXPECT_EQ(stopped.written_, (std::vector<std::uint64_t>{0, 5}));

  Story rest;
  if (world().rank() == 0) std::filesystem::remove(edges_); // the graph is stored
  const RunReport report = launch(rest);
  EXPECT_EQ(resumed_from_, 5U);
  EXPECT_EQ(rest.first_, 5U);
  EXPECT_TRUE(rest.ended_);
  EXPECT_EQ(report.supersteps(), rest.first_ + rest.supersteps_);
  EXPECT_EQ(report.supersteps(), kLength + 1); // the last vertex answers
}

TEST_F(Jobs, ResumeOnlyOnTheirOwnGraph) {
  ASSERT_EQ(refusal(), "");
  write_chain("0 5\n");
  EXPECT_TRUE(refusal().contains("the content of graph_file was"));
  write_chain("");
  source_.file.directed = false;
  EXPECT_TRUE(refusal().contains("for its graph directed was"));
  source_ = {.file = {.graph_file = directory_.file("absent.txt")}};
  EXPECT_TRUE(refusal().contains("for its graph graph_file was"));

  if (world().rank() == 0) std::filesystem::rename(edges_, source_.file.graph_file);
  EXPECT_EQ(refusal(), "");
  EXPECT_EQ(resumed_from_, 0U);
}

TEST_F(Jobs, WithoutAnIdentityBelongToTheirExecutableAndArguments) {
  identity_ = nlohmann::json::object();
  ASSERT_EQ(refusal(), "");
  EXPECT_EQ(refusal(), "");
  EXPECT_EQ(resumed_from_, 0U);
  identity_ = {{"without a JobOptions::identity, the executable", "another"}};
  EXPECT_TRUE(refusal().contains("the executable was " + core::build_identity()));
}

TEST_F(Jobs, WithCheckpointsRefuseASecondGraph) {
  core::Session session;
  Job job(session, {.checkpoints = {.directory = directory_.file("job"), .every = 1000}});
  const auto load_two = [&] {
    (void)job.load_graph({.generator = "chain:n=3"});
    (void)job.load_graph({.generator = "chain:n=4"});
  };
  EXPECT_THROW(job.run(load_two), core::InputError);
}

TEST_F(Jobs, CellsAreReadByTheirType) {
  core::Session session;
  Pipeline pipeline(session, {});
  pipeline.run([&] {
    const Graph square = pipeline.read({.generator = "grid:rows=2,cols=2"});
    const VertexTable cores = square.run("kcore"), ranks = square.run("pagerank");
    const TableColumn whole = cores.column("core").cells, real = ranks.column("rank").cells;
    for (std::size_t row = 0; row < whole.size(); ++row) {
      EXPECT_EQ(whole.real(row), 2);
      EXPECT_THROW((void)whole.text(row), core::InputError);
      EXPECT_THROW((void)real.integer(row), core::InputError);
    }
  });
}

} // namespace
} // namespace pregel
