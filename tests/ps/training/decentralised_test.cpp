// Graphs that change or have directions, their spectral gaps, push-sum, and asynchronous gossip.
#include <cmath>
#include <fstream>
#include <numbers>

#include "strategies/decentralised/mixing.hpp"
#include "training_testing.hpp"

namespace ps {
namespace {

using namespace testing_support;

/// A file that rank 0 has written.
std::string topology_file(const Directory& directory, const std::string& lines) {
  const std::string path = directory.path() + "/graph.txt";
  if (world().rank() == 0) {
    std::filesystem::create_directories(directory.path());
    std::ofstream(path) << lines;
  }
  return path;
}

TEST(Mixing, SpectralGapsAreThoseOfTheFormulas) {
  constexpr double kPi = std::numbers::pi;
  const auto gap = [](const std::string& word, std::size_t workers) {
    return Mixing(world(), word, workers, false).spectral_gap();
  };
  EXPECT_NEAR(gap("ring", 32), 2.0 / 3 * (1 - std::cos(2 * kPi / 32)), 1e-9);
  EXPECT_NEAR(gap("torus", 32), 2.0 / 5 * (1 - std::cos(2 * kPi / 8)), 1e-9);
  EXPECT_EQ(gap("complete", 9), 1);
  EXPECT_EQ(gap("exponential", 32), 1);
  EXPECT_NEAR(gap("exponential", 3), 0.75, 1e-9);
  const Directory directory;
  EXPECT_NEAR(gap(topology_file(directory, "0 -> 1\n1 -> 2\n2->3\n3 -> 4\n4 -> 0\n"), 5), 1 - std::cos(kPi / 5), 1e-6);
}

TEST(Mixing, RefusesGraphsThatCannotWork) {
  const Directory directory;
  const auto refusal = [&](const std::string& strategy, const std::string& lines) {
    TrainingOptions options = small_run(strategy);
    options.topology = topology_file(directory, lines);
    return error_of([&] { (void)train(options, "0"); });
  };
  EXPECT_NE(refusal("pushsum", "0 1\n1 2\n2 -> 3\n").find("0 cannot be reached from worker 3"), std::string::npos);
  EXPECT_NE(refusal("pushsum", "0 1 ->\n").find(":1: an arrow stands between"), std::string::npos);
  EXPECT_NE(refusal("adpsgd", "0 1\n1 2\n2 -> 3\n3 -> 0\n").find("is directed"), std::string::npos);
}

/// Two rows a worker and full batches: nothing is random, and the workers' optima differ.
TEST(PushSum, FindsTheOptimumThatGossipMissesOnADirectedGraph) {
  if (world().size() > 1) GTEST_SKIP() << "many rounds, with the same bits as on one rank";
  const Directory directory;
  TrainingOptions options = small_run("allreduce");
  options.batch = 2;
  options.gradients = 6000;
  options.update.learning_rate = 0.01;
  options.topology =
      topology_file(directory, "0 -> 1\n1 -> 2\n2 -> 3\n3 -> 4\n4 -> 5\n5 -> 0\n0 -> 2\n0 -> 3\n0 -> 4\n0 -> 5\n");
  const auto loss_of = [&](const char* strategy) {
    options.strategy = strategy;
    return train(options, "0", nullptr, 6, {}, 12).loss;
  };
  const double best = loss_of("allreduce");
  EXPECT_LT(loss_of("pushsum"), 1.01 * best);
  EXPECT_GT(loss_of("gossip"), 1.2 * best);
}

TEST(PushSum, ResumesWithItsMassesAndItsPlaceInThePeriod) {
  for (const bool changes : {false, true}) {
    const Directory directory;
    TrainingOptions options = small_run("pushsum");
    options.gradients = 6;
    options.topology = changes ? "exponential" : topology_file(directory, "0 -> 1\n1 -> 2\n2 -> 3\n3 -> 0\n0 -> 2\n");
    TrainingCheckpoints first({.directory = directory.path() + "/run", .every = 3}, kIdentity);
    first.prepare(world());
    const Trained whole = train(options, "0", &first);
    TrainingCheckpoints second({.directory = directory.path() + "/run", .resume = true}, kIdentity);
    const Trained resumed = train(options, "0", &second);
    EXPECT_EQ(resumed.report.resumed_from, 3U);
    EXPECT_EQ(resumed.parameters, whole.parameters);
  }
}

TEST(Consensus, IsWithinWhatTheGapPredicts) {
  double before = 0;
  for (const char* topology : {"complete", "torus", "ring"}) {
    TrainingOptions options = small_run("gossip");
    options.topology = topology;
    const nlohmann::json found = train(options, "0", nullptr, 16).report.findings.at("consensus");
    const auto distance = found.at("distance").get<double>();
    EXPECT_LE(distance, found.at("distance_predicted").get<double>()) << topology;
    EXPECT_GT(distance, found.at("distance_predicted").get<double>() / 30) << topology;
    EXPECT_GT(distance, before) << topology;
    before = distance;
  }
}

TEST(AsynchronousGossip, DoesNotWaitForAStragglerAndBringsCopiesTogether) {
  TrainingOptions options = small_run("adpsgd");
  options.gradients = 100000;
  options.loss_every = 1;
  options.target_loss = 0.02;
  options.pace = {.gradient_seconds = 0.001, .stragglers = {{2, 1000}}};
  const TrainingReport report = train(options, "0").report;
  ASSERT_TRUE(report.reached);
  EXPECT_LT(report.reached->seconds, static_cast<double>(report.reached->gradients) / kWorkers / 2);
  EXPECT_LT(report.findings.at("consensus").at("distance").get<double>(), 0.5) << "the straggler alone would be at 2";
}

} // namespace
} // namespace ps
