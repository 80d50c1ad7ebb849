// What is left of a training when ranks are taken away. Real deaths need ULFM: tests/drills/kill_in_training.sh.
#include "strategies/training/worker.hpp"
#include "support/virtual_node.hpp"
#include "trainer/starting_point.hpp"
#include "training_testing.hpp"

namespace ps {
namespace {

using namespace testing_support;

/// A strategy with all that it needs, on some ranks.
struct BareRun {
  BareRun(const core::Communicator& comm, Roles all_roles, const TrainingOptions& options)
      : roles(std::move(all_roles)),
        data(load_dataset<double>(comm, {.source = "synthetic:ridge,rows=240,features=6"},
                                  roles.workers_of(comm.rank()), kWorkers)),
        model(make_model<double>({"ridge", data.shape})),
        checks(comm, roles, options, *model, nullptr),
        monitor(*model, no_sample, options) {
    for (const std::size_t worker : roles.workers_of(comm.rank()))
      workers.emplace_back(worker, data.shares[workers.size()], options);
    strategy = make_strategy<double>({comm, roles, options, *model, workers, monitor, measured, data, checks});
  }

  std::vector<double> parameters_after(std::uint64_t rounds) const {
    strategy->train(rounds, nullptr);
    std::vector<double> parameters(model->parameter_count());
    strategy->read_parameters(parameters);
    return parameters;
  }

  Roles roles;
  Dataset<double> data;
  Examples<double> no_sample;
  std::unique_ptr<Model<double>> model;
  GradientChecks<double> checks;
  LossMonitor<double> monitor;
  Measurements measured{kWorkers};
  std::vector<Worker<double>> workers;
  std::unique_ptr<Strategy<double>> strategy;
};

TEST(Survivors, HaveAllUpdatesWithOneReplica) {
  int victim = 0;
  for (const std::string& name : strategy_names()) {
    SCOPED_TRACE(name);
    if (!find_strategy(name).has("replicas")) continue; // it goes back to a checkpoint
    TrainingOptions options = small_run(name);
    options.update.rule = "adam";
    options.replicas = 1;
    const BareRun whole(world(), Roles::parse(server_choices(name).front(), world().size(), kWorkers), options);
    const std::vector<double> at_the_death = whole.parameters_after(3);
    const InterruptedRun mine{whole.strategy->surviving_state(), whole.measured, 0, {}};
    core::barrier(world()); // no rank pushes again while another still copies its state
    const std::vector<double> at_the_end = whole.parameters_after(5);
    victim = (victim + 1) % world().size();
    const core::Communicator living = world().split(world().rank() == victim ? 1 : 0, world().rank());
    if (world().rank() == victim) continue;
    std::optional<StartingPoint> point = from_survivors(living, mine, options, kWorkers);
    ASSERT_TRUE(point);
    EXPECT_EQ(point->rounds, std::vector<std::uint64_t>(kWorkers, 3));
    EXPECT_EQ(updates_lost(living, mine, *point), 0U);
    EXPECT_GT(updates_lost(living, mine, StartingPoint(kWorkers)), 0U);
    const BareRun rest(living, whole.roles.without({victim}, 2), options);
    rest.strategy->restore(point->rounds, std::move(point->parts), point->strategy);
    if (find_strategy(name).reads("topology")) continue; // what it has learnt includes the copies of the dead
    EXPECT_EQ(rest.parameters_after(3), at_the_death);
    EXPECT_TRUE(rest.parameters_after(5) == at_the_end || depends_on_time(name));
  }
}

TEST(Survivors, HaveAllUpdatesOfASparseTable) {
  for (const char* const name : {"sync", "async", "ssp"}) {
    SCOPED_TRACE(name);
    TrainingOptions options = small_run(name);
    options.update.rule = "ftrl";
    options.sparse_table = true;
    options.l1 = 0.01;
    options.replicas = 1;
    const BareRun whole(world(), Roles::colocated(world().size(), kWorkers), options);
    const std::vector<double> before = whole.parameters_after(2), at_the_death = whole.parameters_after(3);
    whole.strategy->sparse_table()->barrier(); // replicas of a synchronous table may lag
    InterruptedRun mine{whole.strategy->surviving_state(), whole.measured, 0, {}};
    const core::Communicator living = world().split(world().rank() == 0 ? 1 : 0, world().rank());
    for (std::uint64_t rounds = 3; world().rank() != 0 && rounds >= (depends_on_time(name) ? 3U : 2U); --rounds) {
      // As if the dead server had not got to its last round.
      std::erase_if(mine.state.shards,
                    [&](const SurvivingShard& s) { return rounds == 2 && s.index == 0 && s.version == 3; });
      StartingPoint point = from_survivors(living, mine, options, kWorkers).value();
      EXPECT_EQ(point.rounds, std::vector<std::uint64_t>(kWorkers, rounds));
      EXPECT_EQ(updates_lost(living, mine, point), 0U);
      const BareRun rest(living, whole.roles.without({0}, 2), options);
      rest.strategy->restore(point.rounds, std::move(point.parts), point.strategy);
      EXPECT_EQ(rest.parameters_after(rounds), rounds == 3 ? at_the_death : before);
      EXPECT_EQ(rest.parameters_after(3), at_the_death);
    }
  }
}

TEST(Survivors, HaveAllUpdatesWhenANodeIsLost) {
  if (world().size() < 3) GTEST_SKIP() << "needs three ranks";
  const int ranks = world().size(), node = world().rank() < ranks - 2 ? 0 : 1; // both dedicated servers on one node
  const VirtualNode here(node);
  for (const char* const name : {"sync", "async", "local"}) {
    for (const char* const servers : {"2", "all"}) {
      SCOPED_TRACE(std::string(name) + ", servers " + servers);
      TrainingOptions options = small_run(name);
      options.update.rule = "adam";
      options.replicas = 1;
      const BareRun whole(world(), Roles::parse(servers, ranks, kWorkers), options);
      const std::vector<double> at_the_death = whole.parameters_after(3);
      const InterruptedRun mine{whole.strategy->surviving_state(), whole.measured, 0, {}};
      core::barrier(world());
      const std::vector<double> at_the_end = whole.parameters_after(5);
      const core::Communicator living = world().split(node, world().rank());
      if (node == 1) continue;
      std::optional<StartingPoint> point = from_survivors(living, mine, options, kWorkers);
      ASSERT_TRUE(point);
      EXPECT_EQ(updates_lost(living, mine, *point), 0U);
      const BareRun rest(living, whole.roles.without({ranks - 2, ranks - 1}, 2), options);
      rest.strategy->restore(point->rounds, std::move(point->parts), point->strategy);
      EXPECT_EQ(rest.parameters_after(3), at_the_death);
      EXPECT_TRUE(rest.parameters_after(5) == at_the_end || depends_on_time(name));
    }
  }
}

TEST(Survivors, OfElasticAveragingNeedNoWorker) {
  TrainingOptions options = small_run("easgd");
  options.replicas = 1;
  const BareRun whole(world(), Roles::colocated(world().size(), kWorkers), options);
  const std::vector<double> centre = whole.parameters_after(3);
  InterruptedRun mine{whole.strategy->surviving_state(), whole.measured, 0, {}};
  mine.state.of_workers.clear();
  StartingPoint point = from_survivors(world(), mine, options, kWorkers).value();
  whole.strategy->restore(point.rounds, std::move(point.parts), point.strategy);
  const auto part = whole.strategy->save();
  EXPECT_TRUE(
      std::ranges::equal(require_table(part, "workers").column<double>("parameters").first(centre.size()), centre));
}

TEST(Survivors, ChooseAmongVersions) {
  SurvivingState state{.usable = true, .shard_count = 2};
  if (world().rank() == 0) state.shards = {{0, 7, 0, {7}}, {0, 8, 0, {8}}};
  EXPECT_FALSE(assemble(world(), state, 1)) << "shard 1 has died";
  if (world().rank() == 1) state.shards = {{1, 7, 0, {7}}, {1, 6, 0, {6}}};
  const AssembledState newest = assemble(world(), state, 1).value();
  EXPECT_EQ(newest.rounds.front(), 8U);
  EXPECT_EQ(newest.in_all_shards.front(), 7U);
  state.in_lockstep = true;
  EXPECT_EQ(assemble(world(), state, 1).value().rounds.front(), 7U);
  state.usable = world().rank() == 0;
  EXPECT_FALSE(assemble(world(), state, 1));
}

TEST(Survivors, KeepEnoughServers) {
  const Roles roles = Roles::dedicated(5, 3, 2);
  EXPECT_EQ(roles.without({0}, 1).servers(), (std::vector{2, 3}));
  EXPECT_EQ(roles.without({4}, 1).servers(), std::vector{3});
  EXPECT_EQ(roles.without({4}, 2).servers(), (std::vector{2, 3}));
  EXPECT_EQ(roles.without({0, 1, 2}, 1).workers_of(0), (std::vector<std::size_t>{0, 1}));
}

} // namespace
} // namespace ps
