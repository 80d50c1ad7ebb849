// A model of one's own for ps::Trainer: a line that outliers hardly move (Huber's loss). It gets every strategy.
//   mpirun -n RANKS with_a_model [STRATEGY]
#include <algorithm>
#include <cmath>
#include <iomanip>
#include <iostream>

#include "core/run/runtime.hpp"
#include "ps/trainer.hpp"

class RobustLine final : public ps::Model<double> {
 public:
  using Parameters = std::span<const double>; // slope and height at 0

  [[nodiscard]] const std::string& kind() const noexcept override { return kind_; }
  [[nodiscard]] std::span<const ps::Tensor> tensors() const noexcept override { return {&tensor_, 1}; }
  [[nodiscard]] std::size_t parameter_count() const noexcept override { return 2; }
  [[nodiscard]] std::size_t outputs() const noexcept override { return 1; }
  [[nodiscard]] double l2() const noexcept override { return 0; }
  [[nodiscard]] double flops_per_row() const noexcept override { return 8; }
  void initialise(std::span<double> line, std::uint64_t /*seed*/) const override { std::ranges::fill(line, 0); }

  double loss_and_gradient(Parameters line, const ps::Batch<double>& batch, std::span<double> gradient,
                           const ps::GradientReady& /*ready*/) override {
    const auto rows = static_cast<double>(batch.rows);
    gradient[0] = gradient[1] = 0;
    for (std::size_t row = 0; row < batch.rows; ++row) {
      const double pull = std::clamp(error(line, batch, row), -kLimit, kLimit) / rows;
      gradient[0] += pull * batch.dense[row];
      gradient[1] += pull;
    }
    return evaluate(line, batch).loss_sum / rows;
  }
  [[nodiscard]] ps::Evaluation evaluate(Parameters line, const ps::Batch<double>& batch) override {
    ps::Evaluation sum{.rows = batch.rows};
    for (std::size_t row = 0; row < batch.rows; ++row) {
      const double size = std::abs(error(line, batch, row)), near = std::min(size, kLimit);
      sum.loss_sum += near * (size - near / 2);
    }
    return sum;
  }
  void predict(Parameters line, const ps::Batch<double>& batch, std::span<double> output) override {
    for (std::size_t row = 0; row < batch.rows; ++row) output[row] = line[0] * batch.dense[row] + line[1];
  }

 private:
  static constexpr double kLimit = 0.1; // of an error that counts by its square
  static double error(Parameters line, const ps::Batch<double>& batch, std::size_t row) {
    return line[0] * batch.dense[row] + line[1] - batch.labels[row];
  }

  std::string kind_ = "robust line";
  ps::Tensor tensor_{"line", {2}, 0, 2};
};

core::ExitCode run(const core::Communicator& world, int argc, char** argv) {
  constexpr std::size_t kRows = 100; // of each rank, on y = 3 x + 1 but for one
  ps::Dataset<double> data;
  data.shape = {.rows = kRows * static_cast<std::size_t>(world.size()), .features = 1};
  ps::Examples<double>& mine = data.shares.emplace_back();
  mine.rows = kRows;
  mine.features = 1;
  for (std::size_t row = 0; row < kRows; ++row) {
    mine.dense.push_back(std::sin(static_cast<double>(row + kRows * static_cast<std::size_t>(world.rank()))));
    mine.labels.push_back(row == 0 ? 1000 : 3 * mine.dense.back() + 1);
  }

  ps::TrainingOptions options;
  options.strategy = argc > 1 ? argv[1] : "sync";
  options.gradients = 2000;
  const bool has_servers = ps::find_strategy(options.strategy).needs_servers;
  const ps::Roles roles = ps::Roles::parse(has_servers ? "all" : "0", world.size(), 0); // a worker on each rank
  RobustLine model;
  const ps::Examples<double> no_sample;
  ps::Trainer<double> trainer(world, roles, options, model, data, no_sample);
  (void)trainer.run();
  const std::span<const double> line = trainer.parameters();
  if (world.rank() == 0) std::cout << std::setprecision(2) << "y = " << line[0] << " x + " << line[1] << '\n';
  return core::ExitCode::success;
}

int main(int argc, char** argv) {
  return core::run_driver("with_a_model", argc, argv, run);
}
