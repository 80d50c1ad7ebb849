// Models spread over ranks against the same models on one rank, and the parts that plan a pipeline.

#include "strategies/parallel/grid.hpp"
#include "training_testing.hpp"

namespace ps {
namespace {

using namespace testing_support;

struct SpreadModel {
  ModelOptions model;
  std::string source;
};

/// Shares of two workers differ by a row; the perceptron's rows are sparse, and its last layer is not cut.
const std::vector<SpreadModel> kSpreadModels{
    {{.kind = "mlp", .shape = {}, .l2 = 0.01, .hidden = {32, 16, 8, 8}}, "synthetic:softmax,rows=41,nonzeros=5"},
    {{.kind = "cnn", .shape = {}}, "synthetic:images,rows=41,size=5"},
    {{.kind = "transformer", .shape = {}, .l2 = 0.01, .encoder = {2, 8, 4}}, "synthetic:sequences,rows=41,length=5"}};

Trained train_spread(const core::Communicator& comm, SpreadModel of, std::size_t workers,
                     const std::optional<ParallelOptions>& parallel, TrainingCheckpoints* checkpoints = nullptr) {
  TrainingOptions options = small_run("allreduce");
  options.batch = 7;
  options.gradients = 3;
  options.loss_every = 1;
  options.update = {.rule = "adam", .learning_rate = 0.01, .epsilon = 1e-4};
  options.parallel = parallel;
  const Roles roles = Roles::dedicated(comm.size(), workers, 0);
  const DataOptions source{.source = of.source, .labels = LabelKind::classes};
  const Dataset<double> data = load_dataset<double>(comm, source, roles.workers_of(comm.rank()), workers);
  of.model.shape = data.shape;
  const auto model = make_model<double>(of.model);
  const Examples<double> nothing;
  Trainer<double> trainer(comm, roles, options, *model, data, comm.rank() == 0 ? data.shares.front() : nothing);
  const TrainingReport report = trainer.run(checkpoints);
  return {report, {trainer.parameters().begin(), trainer.parameters().end()}};
}

void expect_same_training(const Trained& found, const Trained& expected) {
  ASSERT_EQ(found.report.curve.size(), 4U);
  for (std::size_t i = 0; i < 4; ++i) EXPECT_NEAR(found.report.curve[i].loss, expected.report.curve[i].loss, 1e-11);
  double differences = 0;
  for (std::size_t i = 0; i < expected.parameters.size(); ++i)
    differences += std::abs(found.parameters[i] - expected.parameters[i]);
  EXPECT_LT(differences, 1e-8);
}

TEST(ModelParallel, EveryCombinationTrainsAsOneRankDoes) {
  const core::Communicator alone = world().split(world().rank(), 0);
  const std::pair<std::size_t, ParallelOptions> cases[] = {
      {1, {.pipeline = 4, .micro_batches = 7, .schedule = PipelineSchedule::gpipe}},
      {1, {.tensor = 4, .recompute = true}},
      {1, {.pipeline = 2, .tensor = 2, .micro_batches = 3}},
      {2, {.pipeline = 2, .micro_batches = 3, .zero = 1, .recompute = true}},
      {2, {.tensor = 2, .micro_batches = 2, .zero = 2}},
      {4, {.zero = 2}}};
  for (const SpreadModel& of : kSpreadModels) {
    int number = 0;
    for (const auto& [workers, parallel] : cases) {
      SCOPED_TRACE(of.model.kind + " " + std::to_string(number++));
      const Trained spread = train_spread(world(), of, workers, parallel);
      if (world().rank() != 0) continue;
      expect_same_training(spread, train_spread(alone, of, workers, std::nullopt));
      EXPECT_TRUE(spread.parameters == train_spread(alone, of, workers, parallel).parameters);
    }
  }
}

TEST(ModelParallel, ResumesOnAnotherGridWithTheSameBits) {
  for (const SpreadModel& of : kSpreadModels) {
    const Directory directory;
    TrainingCheckpoints first({.directory = directory.path(), .every = 2}, kIdentity);
    first.prepare(world());
    const Trained whole = train_spread(world(), of, 2, ParallelOptions{1, 2, 2, PipelineSchedule::gpipe, 1}, &first);
    TrainingCheckpoints second({.directory = directory.path(), .resume = true}, kIdentity);
    const Trained resumed = train_spread(
        world(), of, 2, ParallelOptions{.pipeline = 2, .tensor = 2, .micro_batches = 2, .recompute = true}, &second);
    EXPECT_EQ(resumed.report.resumed_from, 2U);
    EXPECT_TRUE(resumed.parameters == whole.parameters) << of.model.kind;
  }
}

TEST(ModelParallel, RefusesWhatCannotBeCut) {
  const auto refusal = [](std::size_t model, const ParallelOptions& parallel) {
    return error_of([&] { (void)train_spread(world(), kSpreadModels[model], 1, parallel); });
  };
  EXPECT_NE(refusal(1, {.pipeline = 5}).find("at most 4 stages"), std::string::npos);
  EXPECT_NE(refusal(1, {.pipeline = 3, .tensor = 2}).find("at most 2 stages when"), std::string::npos);
  EXPECT_NE(refusal(2, {.tensor = 8}).find("layer1.attention cannot be cut into 8"), std::string::npos);
  EXPECT_NE(refusal(0, {.micro_batches = 8}).find("from 1 to the 7 rows"), std::string::npos);
}

TEST(ModelParallel, PlansByHand) {
  const auto written = [](PipelineSchedule schedule, std::size_t stage) {
    std::string text;
    for (const Turn& turn : turns_of(schedule, stage, 3, 4))
      text.append(turn.forward ? "F" : "B").append(std::to_string(turn.micro_batch));
    return text;
  };
  EXPECT_EQ(written(PipelineSchedule::gpipe, 2), "F0F1F2F3B0B1B2B3");
  EXPECT_EQ(written(PipelineSchedule::one_forward_one_backward, 0), "F0F1F2B0F3B1B2B3");
  EXPECT_EQ(written(PipelineSchedule::one_forward_one_backward, 2), "F0B0F1B1F2B2F3B3");
  EXPECT_EQ(balance_stages(std::vector{1.0, 1.0, 1.0, 5.0, 2.0, 2.0}, 3), (std::vector<std::size_t>{0, 3, 4, 6}));
  const Grid after_a_death = Grid::fit(2, {.pipeline = 4, .tensor = 2}, 15);
  EXPECT_EQ(std::tuple(after_a_death.data, after_a_death.stages, after_a_death.tensor), std::tuple(2U, 3U, 2U));
}

} // namespace
} // namespace ps
