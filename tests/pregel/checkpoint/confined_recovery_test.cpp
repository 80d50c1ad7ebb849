// Confined recovery with any MPI: a run of all ranks ends early, and all but the last go on from their logs.
#include <filesystem>
#include <fstream>

#include "aggregating_programs.hpp"
#include "job_testing.hpp"

namespace pregel::testing_support {
namespace {

class ConfinedRecoveries : public testing::Test {
 protected:
  using Damage = std::function<void(const std::filesystem::path& log)>;
  static constexpr std::uint64_t kLogged = 4; // supersteps 0 to 3

  /// Without `damage`, which is done to the last rank's log on disk, logs are in memory. Collective.
  void expect_recovery(const Runner& run, const Damage& damage = nullptr, bool loses_log = true,
                       std::uint64_t supersteps = kLogged) {
    const test::TemporaryDirectory directory(world());
    const CheckpointOptions options{.directory = "",
                                    .every = 100,
                                    .memory = true,
                                    .log_messages = true,
                                    .log_directory = damage ? directory.path() : ""};
    JobCheckpoints checkpoints(options);
    checkpoints.prepare(world());
    checkpoints.begin_attempt(world(), 0);
    const DistributedGraph whole = build(graph_, build_);
    const RunOutcome wanted = run(whole, team_, {});
    run(whole, team_, {.max_supersteps = kLogged + 1, .checkpointer = &checkpoints});

    const int victim = world().size() - 1;
    for (const auto& log : std::filesystem::directory_iterator(directory.path()))
      if (world().rank() == victim && log.path().string().ends_with("-" + std::to_string(victim))) damage(log.path());
    const std::uint64_t lost = core::broadcast_value(world(), loses_log ? whole.local_count : 0, victim);
    const core::Communicator survivors = world().split(world().rank() == victim ? 1 : 0, world().rank());
    if (world().rank() == victim) return;
    BuildOptions again = build_;
    if (!damage) again.partitioner = whole.partitioner.without(std::vector{victim});
    checkpoints.begin_attempt(survivors, 1);
    const RunOutcome found = run(build(graph_, again, survivors), team_, {.checkpointer = &checkpoints});
    expect_same_outcome(found, wanted);
    ASSERT_TRUE(found.report.confined_recovery);
    EXPECT_EQ(found.report.confined_recovery->supersteps, supersteps);
    EXPECT_EQ(found.report.confined_recovery->vertices, lost);
    EXPECT_GE(found.report.confined_recovery->vertex_computations, lost);
    EXPECT_LE(found.report.confined_recovery->vertex_computations, lost * supersteps);
  }

  oracle::Graph graph_ = oracle::random_graph(300, 1500, true, 5);
  const Correspondents post_{&graph_.vertices};
  BuildOptions build_;
  core::ThreadTeam team_{1};
};

TEST_F(ConfinedRecoveries, ComputeOnlyLostVerticesOfEveryKindOfProgram) {
  for (const Runner& run :
       {run_of(Letters{post_}), run_of(SmallestLetters{post_}), run_of(SummedLetters{post_}), run_of(Chronicle{post_}),
        run_of(Knocks{post_}), run_of(Census{}), run_of(Phases<true>{})}) {
    expect_recovery(run);
    expect_recovery(run, [](const auto& log) { std::filesystem::remove_all(log); });
  }
}

TEST_F(ConfinedRecoveries, GoWithAllOtherTechniques) {
  build_ = {.partition = PartitionKind::ldg,
            .layout = ArcLayout::segments,
            .needs = {.dense = true, .hubs = HubSplit::by_sender},
            .distribution = {.hub_threshold = 6, .exchange = {Use::on, Use::on, Use::on, 2}}};
  expect_recovery(run_of(SmallestLetters{post_}));
  expect_recovery(run_of(find_algorithm("pagerank"), {}));
}

TEST_F(ConfinedRecoveries, FoldTheTilesOfLostVerticesWithTheirWeights) {
  for (std::size_t e = 0; e < graph_.edges.size(); ++e) graph_.weights.push_back(0.1 * static_cast<double>(e % 7 + 1));
  build_ = {.layout = ArcLayout::segments, .needs = {.weights = true, .dense = true}};
  build_.tile_side = 16;
  expect_recovery(run_of(find_algorithm("pagerank"), {}));
  expect_recovery(run_of(find_algorithm("pagerank"), {}), [](const auto& log) { std::filesystem::remove_all(log); });
}

TEST_F(ConfinedRecoveries, UseWhatIsLeftOfTheLogOfTheDead) {
  const Runner run = run_of(Letters{post_});
  expect_recovery(
      run, [](const auto&) {}, false);
  expect_recovery(
      run, [](const auto& log) { std::filesystem::resize_file(log / "sent-3", 50); }, false, kLogged - 1);
  expect_recovery(run, [](const auto& log) { std::fstream(log / "sent-1").seekp(200) << "damage"; });
  expect_recovery(run, [](const auto& log) { std::filesystem::remove(log / "vertices-3"); });
}

} // namespace
} // namespace pregel::testing_support
