// A run that is stopped and goes on, on the same ranks or with other servers, against one that was never stopped.
#include "ps/detail/strategies/training/training_checkpoints.hpp"

#include <csignal>
#include <filesystem>
#include <memory>
#include <utility>

#include "core/files/own_files.hpp"
#include "core/run/option_name.hpp"
#include "interrupting_model.hpp"
#include "strategies/training/checkpoint_timer.hpp"
#include "strategies/training/stored_versions.hpp"
#include "training_testing.hpp"

namespace ps {
namespace {

using namespace testing_support;

class ResumedStrategy : public ::testing::TestWithParam<std::string> {};

TEST_P(ResumedStrategy, GoesOnFromACheckpoint) {
  TrainingOptions options = small_run(GetParam());
  options.update.rule = "adam"; // two states and a step count
  options.update.learning_rate = 0.02;
  options.gradients = 24;
  const std::vector<std::string> choices = server_choices(GetParam());
  const Trained undisturbed = train(options, choices.front());
  for (const std::string& servers : choices) {
    const Directory directory;
    TrainingCheckpoints first({.directory = directory.path(), .every = 8}, kIdentity);
    first.prepare(world());
    options.gradients = 16; // as if killed between 16 and 24
    (void)train(options, servers, &first);
    EXPECT_EQ(first.written().size(), 1U);
    options.gradients = 24;
    TrainingCheckpoints second({.directory = directory.path(), .every = 8, .resume = true}, kIdentity);
    second.prepare(world());
    const Trained resumed = train(options, choices.front(), &second);
    EXPECT_EQ(resumed.report.resumed_from, 8U);
    EXPECT_EQ(resumed.report.measured.gradients, kWorkers * 24) << "those before the checkpoint count too";
    EXPECT_EQ(resumed.report.gradients_here, kWorkers * 16);
    if (!depends_on_time(GetParam())) {
      EXPECT_EQ(resumed.parameters, undisturbed.parameters) << servers;
    }
    EXPECT_LT(resumed.loss, 2 * undisturbed.loss + 0.1);
  }
}

TEST_P(ResumedStrategy, SavesByTheClock) {
  const std::string servers = server_choices(GetParam()).back();
  TrainingOptions options = small_run(GetParam());
  options.local_steps = 2;
  options.gradients = 10 * steps_per_round(options);
  const Trained undisturbed = train(options, servers);
  const Directory directory;
  TrainingCheckpoints first({.directory = directory.path(), .seconds = 1e-9}, kIdentity); // always due
  first.prepare(world());
  const Trained paused = train(options, servers, &first);
  EXPECT_GE(first.written().size(), 2U);
  TrainingCheckpoints second({.directory = directory.path(), .resume = true}, kIdentity);
  const Trained resumed = train(options, servers, &second);
  EXPECT_TRUE(resumed.report.resumed_from.has_value());
  for (const Trained* const trained : {&paused, &resumed}) {
    EXPECT_EQ(trained->report.measured.gradients, kWorkers * options.gradients);
    EXPECT_TRUE(depends_on_time(GetParam()) || trained->parameters == undisturbed.parameters);
  }
}

TEST_P(ResumedStrategy, StopsOnASignalAndGoesOn) {
  const std::string servers = server_choices(GetParam()).back();
  TrainingOptions options = small_run(GetParam());
  options.gradients = 400;
  options.pace.gradient_seconds = 0.002; // the last is far away when a rank asks to stop
  const Directory directory;
  TrainingCheckpoints first({.directory = directory.path()}, kIdentity);
  first.prepare(world());
  int gradients = 0;
  const auto signalled = [&gradients](std::unique_ptr<Model<double>> model) {
    auto interrupting = std::make_unique<Interrupting>(std::move(model));
    interrupting->before_gradient = [&gradients] {
      if (++gradients == 40) std::raise(SIGUSR1);
    };
    return interrupting;
  };
  try {
    (void)train(options, servers, &first, kWorkers, signalled);
    ADD_FAILURE() << "was not stopped";
  } catch (const core::Error& error) {
    EXPECT_EQ(error.exit_code(), core::ExitCode::requeue) << error.what();
  }
  ASSERT_EQ(first.written().size(), 1U);
  const auto step = first.written()[0].at("step").get<std::uint64_t>();
  EXPECT_GT(step, 0U);
  EXPECT_LT(step, 400U);

  options.pace.gradient_seconds = 0;
  TrainingCheckpoints second({.directory = directory.path(), .resume = true}, kIdentity);
  const Trained resumed = train(options, servers, &second);
  EXPECT_EQ(resumed.report.resumed_from, step);
  EXPECT_EQ(resumed.report.measured.gradients, kWorkers * 400);
  if (!depends_on_time(GetParam())) {
    EXPECT_EQ(resumed.parameters, train(options, servers).parameters);
  }
}

TEST_P(ResumedStrategy, GoesOnWithAnotherNumberOfWorkers) {
  const std::string servers = server_choices(GetParam()).back();
  for (const std::size_t workers : {2, 8}) {
    TrainingOptions options = small_run(GetParam());
    if (find_strategy(GetParam()).reads("compress")) options.compression = "sign";
    const Directory directory;
    TrainingCheckpoints first({.directory = directory.path(), .every = 16}, {{"--workers", kWorkers}});
    first.prepare(world());
    (void)train(options, servers, &first);
    TrainingCheckpoints second({.directory = directory.path(), .resume = true, .elastic = true},
                               {{"--workers", workers}});
    options.gradients = 24 * kWorkers / workers;
    const Trained resumed = train(options, servers, &second, workers);
    EXPECT_EQ(resumed.report.gradients_here, 8 * kWorkers) << "the rows that were left";
    EXPECT_LT(resumed.loss, resumed.report.curve.front().loss / 2);
  }
}

INSTANTIATE_TEST_SUITE_P(All, ResumedStrategy, ::testing::ValuesIn(strategy_names()),
                         [](const auto& test) { return test.param; });

TEST(TrainingCheckpoints, ComeEveryMinuteUnlessTheyAreExpensive) {
  nlohmann::json written = nlohmann::json::array();
  EXPECT_EQ(seconds_until_checkpoint({.directory = "d"}, written), 60);
  written.push_back({{"seconds", 10}});
  EXPECT_EQ(seconds_until_checkpoint({.directory = "d"}, written), 500);
  EXPECT_EQ(seconds_until_checkpoint({.directory = "d", .every = 5}, written), 0);
}

TEST(TrainingCheckpoints, GossipStopsAfterOneSlowRoundAndKeepsThatCheckpoint) {
  const Directory directory;
  TrainingOptions options = small_run("gossip");
  options.pace.gradient_seconds = 0.26;
  std::size_t left = 2 * Roles::parse("0", world().size(), kWorkers).workers_of(0).size();
  const auto signalled = [&left](std::unique_ptr<Model<double>> model) {
    auto interrupting = std::make_unique<Interrupting>(std::move(model));
    interrupting->before_gradient = [&left] {
      if (--left == 0) std::raise(SIGUSR1);
    };
    return interrupting;
  };
  const core::StopRequest request; // the second run is asked to stop before it begins
  for (const std::size_t writes : {1U, 0U}) {
    TrainingCheckpoints checkpoints({.directory = directory.path(), .resume = true}, kIdentity);
    checkpoints.prepare(world());
    EXPECT_NE(error_of([&] { (void)train(options, "0", &checkpoints, kWorkers, signalled); }).find("from step 2,"),
              std::string::npos);
    EXPECT_EQ(checkpoints.written().size(), writes);
  }
}

/// Writes the newest checkpoint again with another version; 1 is that of the releases that stated none.
void restate_version(const core::checkpoint::Store& store, std::uint64_t version) {
  core::checkpoint::Restored found = store.read_latest(world()).value();
  EXPECT_EQ(found.meta.at(kStateVersionKey), kStateVersion);
  found.meta[kStateVersionKey] = version;
  if (version == 1) found.meta.erase(kStateVersionKey);
  (void)store.write(world(), found.number, found.parts.at(0), found.meta);
}

TEST(TrainingCheckpoints, OfALaterReleaseAreRefusedAndKept) {
  const Directory directory;
  TrainingCheckpoints first({.directory = directory.path(), .every = 8}, kIdentity);
  first.prepare(world());
  (void)train(small_run("sync"), "all", &first);
  const core::checkpoint::Store store(directory.path(), "step", 0);
  restate_version(store, 99);
  if (world().rank() == 0) {
    std::filesystem::create_directory(store.path_of(24));
    core::claim_file(store.index_path_of(24));
  }
  TrainingCheckpoints second({.directory = directory.path(), .resume = true}, kIdentity);
  const std::string refusal = store.path_of(16) + ": the training state has format version 99";
  EXPECT_NE(error_of([&] { second.prepare(world()); }).find(refusal), std::string::npos);
  EXPECT_NE(error_of([&] { (void)second.restore(world()); }).find(refusal), std::string::npos);
  EXPECT_EQ(store.committed().size(), 2U);
  EXPECT_EQ(store.incomplete().size(), 1U);
}

TEST(TrainingCheckpoints, WithPublicDropOutsGoOnWithoutEpsilon) {
  const Directory directory;
  TrainingOptions options = small_run("federated");
  options.federated = {.participation = 0.5, .drop_out_rate = 0.3, .privacy = {.clip = 1, .noise_multiplier = 2}};
  const auto has_epsilon = [&] {
    TrainingCheckpoints checkpoints({.directory = directory.path(), .every = 16, .resume = true}, kIdentity);
    checkpoints.prepare(world());
    options.gradients += 16;
    return train(options, "all", &checkpoints).report.findings.at("federated").at("epsilon").is_number();
  };
  EXPECT_TRUE(has_epsilon());
  EXPECT_TRUE(has_epsilon());
  restate_version(core::checkpoint::Store(directory.path(), "step", 0), 1);
  EXPECT_FALSE(has_epsilon());
  EXPECT_FALSE(has_epsilon()) << "later checkpoints remember it";
}

TEST(TrainingCheckpoints, WithoutTheContentOfTheirTopologyGetAWarning) {
  const std::string option = core::option_name("topology"), content = content_key(option);
  for (const bool is_file : {false, true}) {
    core::checkpoint::Restored state;
    state.meta["run"][option] = is_file ? "edges.txt" : "ring";
    EXPECT_NE(migrate_state("saved", state, {{option, "moved.txt"}, {content, "8 bytes"}}).empty(), is_file);
    EXPECT_EQ(state.meta["run"][content], is_file ? "8 bytes" : "");
  }
}

TEST(TrainingCheckpoints, RefuseAnotherRun) {
  const Directory directory;
  TrainingCheckpoints first({.directory = directory.path(), .every = 8}, kIdentity);
  first.prepare(world());
  (void)train(small_run("sync"), "all", &first);
  TrainingCheckpoints other({.directory = directory.path(), .resume = true}, {{"--seed", 2}});
  EXPECT_NE(error_of([&] { (void)other.restore(world()); }).find("--seed was 1, now it is 2"), std::string::npos);
  TrainingCheckpoints fresh({.directory = directory.path()}, kIdentity);
  EXPECT_NE(error_of([&] { fresh.prepare(world()); }).find("--resume"), std::string::npos);
}

/// Another model means other classes and another batch too: what the user has changed is the model.
TEST(TrainingCheckpoints, NameTheModelBeforeWhatFollowsFromIt) {
  const Directory directory;
  const nlohmann::json ridge = {{"--batch", 32}, {"classes of --data", 0}, {"model", "ridge"}, {"--table", "dense"}};
  TrainingCheckpoints first({.directory = directory.path(), .every = 8}, ridge);
  first.prepare(world());
  (void)train(small_run("sync"), "all", &first);
  const nlohmann::json logistic = {
      {"--batch", 64}, {"classes of --data", 2}, {"model", "logistic"}, {"--table", "dense"}};
  const TrainingCheckpoints other({.directory = directory.path(), .resume = true}, logistic);
  EXPECT_NE(error_of([&] { (void)other.restore(world()); }).find("model was ridge, now it is logistic"),
            std::string::npos);
  nlohmann::json sparse = ridge;
  sparse["--table"] = "sparse";
  const TrainingCheckpoints same_model({.directory = directory.path(), .resume = true}, sparse);
  EXPECT_NE(error_of([&] { (void)same_model.restore(world()); }).find("--table was dense, now it is sparse"),
            std::string::npos);
}

TEST(TrainingCheckpoints, AFullDiskIsAWarningUnlessTheyAreRequired) {
  for (const bool required : {false, true}) {
    const Directory directory;
    TrainingCheckpoints checkpoints({.directory = directory.path(), .every = 8, .required = required}, kIdentity);
    checkpoints.prepare(world());
    if (world().rank() == 0) core::checkpoint::fail_write_after(3);
    const std::string error = error_of([&] { (void)train(small_run("allreduce"), "0", &checkpoints); });
    EXPECT_EQ(error != "no error", required) << error;
    EXPECT_EQ(checkpoints.written().size(), required ? 0U : 1U);
  }
}

TEST(TrainingCheckpoints, WithoutAnyARunBegins) {
  const Directory directory;
  TrainingCheckpoints checkpoints({.directory = directory.path() + "/new", .resume = true}, kIdentity);
  checkpoints.prepare(world());
  EXPECT_FALSE(train(small_run("sync"), "all", &checkpoints).report.resumed_from.has_value());
  checkpoints.complete(world());
  EXPECT_TRUE(std::filesystem::exists(directory.path() + "/new/completed"));
}

} // namespace
} // namespace ps
