// The results without barriers are those with barriers: on all awkward graphs, in all schedules and modes.
#include <cstdlib>

#include "async_testing.hpp"
#include "core/random.hpp"

namespace pregel::testing_support {
namespace {

constexpr std::string_view kSpreading[] = {"sssp", "bfs", "wcc", "pagerank", "ppr"};

class AsyncResults : public testing::TestWithParam<std::string_view> {};

TEST_P(AsyncResults, AreThoseOfSuperstepsOnAwkwardGraphs) {
  const bool reads_weights = find_algorithm(GetParam()).reads.weights;
  std::size_t turn = 0;
  for (const oracle::NamedGraph& named : oracle::awkward_graphs()) {
    if (named.graph.vertices.empty() && find_algorithm(GetParam()).needs_source()) continue;
    ++turn;
    const bool weighted = reads_weights && (turn + static_cast<std::size_t>(world().size())) % 2 == 0;
    FormOnGraph form(GetParam(), weighted ? oracle::with_weights(named.graph, turn) : named.graph,
                     kAllPartitions[turn % 3]);
    for (const Schedule schedule : kSchedules)
      EXPECT_TRUE(form.agrees(form.run({.schedule = schedule}))) << named.name << ", " << name_of(schedule);
    const AsyncOptions waiting = nth_mode(1 + turn % 4, kSchedules[turn % 3]);
    EXPECT_TRUE(form.agrees(form.run(waiting))) << named.name << ", " << name_of(waiting.mode);
  }
}

TEST_P(AsyncResults, AreTheSameOnSeveralThreads) {
  FormOnGraph form(GetParam(), oracle::with_weights(oracle::random_graph(5000, 20000, true, 3), 4));
  for (const Schedule schedule : {Schedule::fifo, Schedule::priority}) {
    const AsyncOptions options{.schedule = schedule, .flush_seconds = 1e-3}; // slices that are worth threads
    EXPECT_TRUE(form.agrees(form.run(options, {}, world().size() > 2 ? 2 : 3))) << name_of(schedule);
  }
}

INSTANTIATE_TEST_SUITE_P(Forms, AsyncResults, testing::ValuesIn(kSpreading),
                         [](const auto& instance) { return std::string(instance.param); });

// Each leaf keeps less than the tolerance, and all of them together much more than 1e-6.
TEST(AsyncRanks, SmallChangesAddUpAtAHub) {
  oracle::Graph star{.vertices = {}, .edges = {}, .weights = {}, .directed = false};
  for (oracle::Id leaf = 1; leaf <= 20000; ++leaf) star.edges.push_back({0, leaf});
  oracle::normalise(star);
  FormOnGraph form("ppr", star);
  EXPECT_TRUE(form.agrees(form.run({})));
}

// Under lifo the sum of ranks shrinks, by which errors are divided, and a hub may compute before all its leaves.
TEST(AsyncRanks, AreExactOnJoinedStarsUnderEverySchedule) {
  oracle::Graph stars{.vertices = {}, .edges = {{0, 1}}, .weights = {}, .directed = false};
  for (oracle::Id leaf = 2; leaf < 12000; ++leaf) stars.edges.push_back({leaf < 3000 ? 0U : 1U, leaf});
  oracle::normalise(stars);
  FormOnGraph form("pagerank", stars);
  form.options.algorithm.set(option::kDamping, 0.95);
  for (const Schedule schedule : kSchedules) EXPECT_TRUE(form.agrees(form.run({.schedule = schedule})));
}

// SUPERSTEP_DELAYED_RUNS asks for more runs (tests/drills/delay_messages.sh).
TEST(AsyncDelays, RunsEndWithTheRightResult) {
  const char* const asked = std::getenv("SUPERSTEP_DELAYED_RUNS");
  const std::uint64_t runs = asked != nullptr ? std::stoull(asked) : 10;
  for (std::uint64_t run = 0; run < runs; ++run) {
    core::CounterRandom random(run);
    const std::size_t vertices = 2 + random.below(80);
    const oracle::Graph graph = oracle::random_graph(vertices, vertices * (1 + random.below(3)), run % 2 == 0, run);
    FormOnGraph form(kSpreading[run % 5], oracle::with_weights(graph, run), kAllPartitions[random.below(3)]);
    AsyncOptions options = nth_mode(random.below(2) * random.below(5), kSchedules[random.below(3)]);
    form.options.fixed_threshold = random.below(4) == 0;
    options.flush_messages = std::size_t{1} << random.below(8);
    options.delay_seconds = 1e-3 * random.uniform();
    EXPECT_TRUE(form.agrees(form.run(options))) << "run " << run;
  }
}

} // namespace
} // namespace pregel::testing_support
