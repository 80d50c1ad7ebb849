// Each model learns: plain gradient descent in a loop, without any of the training library.
#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <filesystem>
#include <ostream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/mpi/communicator.hpp"
#include "core/random.hpp"
#include "ps/detail/data/dataset.hpp"
#include "ps/detail/models/model.hpp"

namespace ps {
namespace {

const core::Communicator& world() {
  static const core::Communicator comm = core::Communicator::world();
  return comm;
}

template <class T>
Dataset<T> load(DataOptions options) {
  const std::vector<std::size_t> mine{0};
  return load_dataset<T>(world(), options, mine, 1);
}

/// Mini-batch descent with a new order of the rows in each epoch. `rms` divides by a running mean of squares.
template <class T>
std::vector<T> descend(Model<T>& model, const Examples<T>& rows, int epochs, std::size_t batch, double rate,
                       bool rms = false) {
  std::vector<T> parameters(model.parameter_count()), gradient(parameters.size()), squares(parameters.size());
  model.initialise(parameters, 1);
  std::vector<std::size_t> order(rows.rows);
  for (std::size_t i = 0; i < order.size(); ++i) order[i] = i;
  BatchBuilder<T> builder;
  for (int epoch = 0; epoch < epochs; ++epoch) {
    core::CounterRandom random(7, static_cast<std::uint64_t>(epoch));
    for (std::size_t i = order.size(); i > 1; --i) std::swap(order[i - 1], order[random.below(i)]);
    for (std::size_t first = 0; first < order.size(); first += batch) {
      const std::size_t count = std::min(batch, order.size() - first);
      const Batch<T> some = builder.gather(rows, std::span<const std::size_t>(order).subspan(first, count));
      (void)model.loss_and_gradient(parameters, some, gradient);
      for (std::size_t i = 0; i < parameters.size(); ++i) {
        T step = gradient[i];
        if (rms) {
          squares[i] = T(0.9) * squares[i] + T(0.1) * step * step;
          step /= std::sqrt(squares[i]) + T(1e-7);
        }
        parameters[i] -= static_cast<T>(rate) * step;
      }
    }
  }
  return parameters;
}

template <class T>
ModelOptions options_for(const std::string& kind, const Dataset<T>& data) {
  ModelOptions options;
  options.kind = kind;
  options.shape = data.shape;
  return options;
}

template <class T>
double accuracy(const Evaluation& evaluation, const Dataset<T>& data) {
  EXPECT_EQ(evaluation.rows, data.shape.rows);
  return static_cast<double>(evaluation.correct) / static_cast<double>(evaluation.rows);
}

TEST(Learning, RidgeFindsTheTrueParameters) {
  const auto data = load<double>({.source = "synthetic:ridge,rows=4000,features=8,noise=0.1,seed=3"});
  const auto model = make_model<double>(options_for("ridge", data));
  const auto found = descend(*model, data.shares[0], 5, 20, 0.02);
  ASSERT_EQ(data.optimum.size(), found.size());
  for (std::size_t i = 0; i < found.size(); ++i) EXPECT_NEAR(found[i], data.optimum[i], 0.05) << i;
  EXPECT_NEAR(model->evaluate(data.optimum, data.shares[0].view()).loss_sum / 4000, 0.005, 0.0005) << "noise² / 2";
}

TEST(Learning, LogisticFindsTheTrueParametersOnSparseRows) {
  DataOptions options{.source = "synthetic:logistic,rows=40000,features=12,nonzeros=6,noise=1,seed=2"};
  options.labels = LabelKind::binary;
  const auto data = load<double>(options);
  ASSERT_TRUE(data.shares[0].is_sparse());
  const auto model = make_model<double>(options_for("logistic", data));
  const auto found = descend(*model, data.shares[0], 6, 50, 0.1);
  for (std::size_t i = 0; i < found.size(); ++i) EXPECT_NEAR(found[i], data.optimum[i], 0.25) << i;
  const double best = model->evaluate(data.optimum, data.shares[0].view()).loss_sum;
  EXPECT_NEAR(model->evaluate(found, data.shares[0].view()).loss_sum / best, 1, 0.01);
}

TEST(Learning, SoftmaxComesCloseToTheTrueParameters) {
  DataOptions options{.source = "synthetic:softmax,rows=20000,features=10,classes=4,seed=2"};
  options.labels = LabelKind::classes;
  const auto data = load<double>(options);
  const auto model = make_model<double>(options_for("softmax", data));
  const auto found = descend(*model, data.shares[0], 5, 50, 0.2);
  const double best = model->evaluate(data.optimum, data.shares[0].view()).loss_sum;
  EXPECT_NEAR(model->evaluate(found, data.shares[0].view()).loss_sum / best, 1, 0.02);
}

TEST(Learning, NetworksOnSyntheticImages) {
  DataOptions options{.source = "synthetic:images,rows=1500,size=12,classes=6,noise=0.2,seed=4"};
  options.labels = LabelKind::classes;
  const auto data = load<float>(options);
  options.test_part = true;
  const auto test = load<float>(options);
  EXPECT_EQ(test.shape.rows, 300u);
  // At a rate of 1e-3 the cnn's accuracy swings between 0.88 and 0.99 with the epoch and with the order of additions.
  for (const auto& [kind, rate] : {std::pair{"mlp", 1e-3}, {"cnn", 5e-4}}) {
    const auto model = make_model<float>(options_for(kind, data));
    const auto found = descend(*model, data.shares[0], 10, 20, rate, true);
    EXPECT_GT(accuracy(model->evaluate(found, test.shares[0].view()), test), 0.95) << kind;
  }
}

/// Empty where there is no real data.
std::filesystem::path real_data(const std::string& name) {
  const char* const directory = std::getenv("SUPERSTEP_TEST_DATA");
  if (directory == nullptr) return {};
  const std::filesystem::path path = std::filesystem::path(directory) / name;
  return std::filesystem::exists(path) ? path : std::filesystem::path();
}

struct RealCase {
  std::string kind, train, test;
  LabelKind labels;
  int epochs;
  std::size_t batch;
  double rate;
  bool rms;
  double least_accuracy;
};

void PrintTo(const RealCase& real, std::ostream* out) {
  *out << real.kind << " on " << real.train;
}

class RealData : public testing::TestWithParam<RealCase> {};
// What numpy reached in the settings of the data's own notes: digits 0.909 after 20 epochs, a9a 0.850, agaricus 0.997.
INSTANTIATE_TEST_SUITE_P(
    Learning, RealData,
    testing::Values(RealCase{"logistic", "libsvm/a9a", "libsvm/a9a.t", LabelKind::binary, 2, 100, 0.2, false, 0.845},
                    RealCase{"logistic", "libsvm/agaricus.txt.train", "libsvm/agaricus.txt.test", LabelKind::binary, 8,
                             100, 0.5, false, 0.99},
                    RealCase{"softmax", "digits/train-images-idx3-ubyte.gz", "digits/t10k-images-idx3-ubyte.gz",
                             LabelKind::classes, 3, 50, 0.2, false, 0.89},
                    RealCase{"mlp", "digits/train-images-idx3-ubyte.gz", "digits/t10k-images-idx3-ubyte.gz",
                             LabelKind::classes, 2, 20, 1e-3, true, 0.92},
                    RealCase{"softmax", "digits/digits8x8/train-images-idx3-ubyte",
                             "digits/digits8x8/t10k-images-idx3-ubyte", LabelKind::classes, 20, 32, 0.5, false, 0.90},
                    RealCase{"cnn", "digits/digits8x8/train-images-idx3-ubyte",
                             "digits/digits8x8/t10k-images-idx3-ubyte", LabelKind::classes, 8, 20, 1e-3, true, 0.93}),
    [](const auto& of) { return of.param.kind + "_" + std::to_string(of.index); });

TEST_P(RealData, ReachesTheExpectedAccuracy) {
  const RealCase& real = GetParam();
  const std::filesystem::path train = real_data(real.train), held_out = real_data(real.test);
  if (train.empty() || held_out.empty()) GTEST_SKIP() << "no " << real.train << " in $SUPERSTEP_TEST_DATA";
  DataOptions options{.source = train.string()};
  options.labels = real.labels;
  const auto data = load<float>(options);
  options.source = held_out.string();
  options.features = data.shape.features;
  options.classes = data.shape.classes;
  const auto test = load<float>(options);
  const auto model = make_model<float>(options_for(real.kind, data));
  const auto found = descend(*model, data.shares[0], real.epochs, real.batch, real.rate, real.rms);
  const double reached = accuracy(model->evaluate(found, test.shares[0].view()), test);
  RecordProperty("accuracy", std::to_string(reached));
  EXPECT_GT(reached, real.least_accuracy);
}

} // namespace
} // namespace ps
