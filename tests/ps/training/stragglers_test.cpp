// Training that does not wait for all: gradient codes, backup workers, eviction. The straggler of most tests would take
// a quarter of an hour for its first gradient, so that no load on the machine changes the outcome.
#include <bit>

#include "strategies/stragglers/gradient_code.hpp"
#include "training_testing.hpp"

namespace ps {
namespace {

using namespace testing_support;

TrainingOptions with_silent_worker(const char* strategy, std::size_t worker) {
  TrainingOptions options = small_run(strategy);
  options.gradients = 8;
  options.pace = {.gradient_seconds = 0.001, .stragglers = {{worker, 1e6}}};
  return options;
}

void expect_every_share_once(const GradientCode& code, std::size_t workers, unsigned missing) {
  std::vector<std::size_t> present;
  for (std::size_t worker = 0; worker < workers; ++worker)
    if ((missing >> worker & 1) == 0) present.push_back(worker);
  const std::vector<std::size_t> chosen = code.sufficient(present);
  ASSERT_TRUE(std::ranges::includes(present, chosen));
  const std::vector<double> factors = code.decoding(chosen);
  std::vector<double> times(workers);
  for (std::size_t i = 0; i < chosen.size(); ++i)
    for (const auto& term : code.terms_of(chosen[i])) times[term.share] += factors[i] * term.coefficient;
  for (const double x : times) ASSERT_NEAR(x, 1, 1e-12) << workers << " workers without " << missing;
}

TEST(GradientCodes, GiveTheSumFromEverySubset) {
  for (std::size_t workers = 2; workers <= 10; ++workers) {
    for (unsigned missing = 1; missing + 1 < 1U << workers; ++missing) {
      const auto tolerated = static_cast<std::size_t>(std::popcount(missing));
      const GradientCode cyclic("cyclic", workers, tolerated);
      ASSERT_EQ(cyclic.terms_of(0).size(), tolerated + 1);
      expect_every_share_once(cyclic, workers, missing);
      if (workers % (tolerated + 1) == 0) expect_every_share_once({"repetition", workers, tolerated}, workers, missing);
    }
  }
  EXPECT_TRUE(GradientCode("cyclic", 4, 1).sufficient(std::vector<std::size_t>{0, 3}).empty());
  EXPECT_TRUE(GradientCode("repetition", 4, 1).sufficient(std::vector<std::size_t>{0, 1}).empty());
  EXPECT_THROW(GradientCode("cyclic", 64, 20), core::InputError);
}

TEST(GradientCodes, TrainWithoutAWorkerAsWithAll) {
  TrainingOptions plain = small_run("allreduce");
  plain.gradients = 8;
  const std::size_t uneven = kRows - 1;
  const std::vector<double> expected = train(plain, "0", nullptr, kWorkers, {}, uneven).parameters;
  std::size_t silent = 0;
  for (const char* const code : {"repetition", "cyclic"}) {
    for (const std::string& servers : server_choices("sync")) {
      TrainingOptions options = with_silent_worker("sync", silent++ % kWorkers);
      options.coding = code;
      const std::vector<double> found = train(options, servers, nullptr, kWorkers, {}, uneven).parameters;
      for (std::size_t i = 0; i < found.size(); ++i) EXPECT_NEAR(found[i], expected[i], 1e-12) << code << servers;
    }
  }
}

TEST(BackupWorkers, LeaveTheStragglerOutOnAllServers) {
  for (const char* const strategy : {"sync", "local"}) {
    TrainingOptions options = with_silent_worker(strategy, 1);
    options.backups = 1;
    const Trained first = train(options, "all");
    EXPECT_EQ(first.report.measured.version_staleness.count(), 3 * 8 / steps_per_round(options));
    EXPECT_LT(first.loss, first.report.curve.front().loss * 0.7);
    EXPECT_EQ(train(options, server_choices(strategy).back()).parameters, first.parameters);
  }
}

TEST(BackupWorkers, EveryGradientIsUsedOrCountedAsDropped) {
  TrainingOptions options = small_run("sync");
  options.backups = 2;
  const Measurements measured = train(options, "all").report.measured;
  EXPECT_EQ(measured.version_staleness.count(), 2 * options.gradients);
  EXPECT_EQ(measured.dropped_gradients, measured.gradients - 2 * options.gradients);
}

TEST(Eviction, LetsTheOthersGoOn) {
  for (const char* const strategy : {"sync", "local", "ssp"}) {
    TrainingOptions options = with_silent_worker(strategy, 2);
    options.evict_after = 0.2;
    const Trained trained = train(options, server_choices(strategy).back());
    EXPECT_GE(trained.report.measured.evictions, 1U) << strategy;
    EXPECT_LT(trained.loss, trained.report.curve.front().loss * 0.8) << strategy;
  }
}

/// The meeting for a checkpoint ends the silent worker's gradient. It is evicted again only if it counts again.
TEST(Eviction, AWorkerThatComesBackCountsAgain) {
  for (const char* const strategy : {"sync", "ssp"}) {
    TrainingOptions options = with_silent_worker(strategy, 1);
    options.evict_after = 0.1;
    TrainingCheckpoints meetings({.directory = "", .every = 4, .memory = true}, kIdentity);
    const Measurements measured = train(options, "all", &meetings, 2).report.measured;
    EXPECT_GE(measured.evictions, 2U) << strategy;
    EXPECT_LE(measured.clock_lead.max(), options.staleness);
  }
}

} // namespace
} // namespace ps
