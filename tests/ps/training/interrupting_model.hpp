// A model that calls a test back while it is trained.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include "ps/detail/models/model.hpp"

namespace ps::testing_support {

/// A model that does something of its own beside what it is for.
class Interrupting final : public Model<double> {
 public:
  std::function<void(Evaluation&)> after_evaluation;
  std::function<void()> before_gradient;

  explicit Interrupting(std::unique_ptr<Model<double>> model) : model_(std::move(model)) {}
  [[nodiscard]] const std::string& kind() const noexcept override { return model_->kind(); }
  [[nodiscard]] std::span<const Tensor> tensors() const noexcept override { return model_->tensors(); }
  [[nodiscard]] std::size_t parameter_count() const noexcept override { return model_->parameter_count(); }
  [[nodiscard]] std::size_t outputs() const noexcept override { return model_->outputs(); }
  [[nodiscard]] double l2() const noexcept override { return model_->l2(); }
  [[nodiscard]] double flops_per_row() const noexcept override { return model_->flops_per_row(); }
  void initialise(std::span<double> parameters, std::uint64_t seed) const override {
    model_->initialise(parameters, seed);
  }
  double loss_and_gradient(std::span<const double> parameters, const Batch<double>& batch, std::span<double> gradient,
                           const GradientReady& ready) override {
    if (before_gradient) before_gradient();
    return model_->loss_and_gradient(parameters, batch, gradient, ready);
  }
  Evaluation evaluate(std::span<const double> parameters, const Batch<double>& batch) override {
    Evaluation found = model_->evaluate(parameters, batch);
    if (after_evaluation) after_evaluation(found);
    return found;
  }
  void predict(std::span<const double> parameters, const Batch<double>& batch, std::span<double> output) override {
    model_->predict(parameters, batch, output);
  }

 private:
  std::unique_ptr<Model<double>> model_;
};

} // namespace ps::testing_support
