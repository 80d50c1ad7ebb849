// The model of a GradientExchange: its gradients have been computed elsewhere.
#pragma once

#include <algorithm>
#include <functional>
#include <numeric>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "core/error.hpp"
#include "ps/detail/models/model.hpp"

namespace ps {

/// All functions are local.
template <class T>
class GivenGradients final : public Model<T> {
 public:
  /// `start` is read until a strategy has been made.
  GivenGradients(const std::vector<std::vector<std::size_t>>& shapes, std::span<const T> start) : start_(start) {
    std::size_t first = 0;
    for (const std::vector<std::size_t>& shape : shapes) {
      const std::size_t count = std::accumulate(shape.begin(), shape.end(), std::size_t{1}, std::multiplies<>());
      tensors_.push_back({std::to_string(tensors_.size()), shape, first, count});
      first += count;
    }
    if (first != start.size() || first == 0)
      throw core::InputError(
          fmt::format("the shapes have {} elements and the parameters {}; both need the same "
                      "number, at least 1",
                      first, start.size()));
  }

  /// The next gradient; empty for zeros.
  void give(std::span<const T> gradient) noexcept { given_ = gradient; }

  [[nodiscard]] const std::string& kind() const noexcept override { return kind_; }
  [[nodiscard]] std::span<const Tensor> tensors() const noexcept override { return tensors_; }
  [[nodiscard]] std::size_t parameter_count() const noexcept override { return start_.size(); }
  [[nodiscard]] std::size_t outputs() const noexcept override { return 0; }
  [[nodiscard]] double l2() const noexcept override { return 0; }
  [[nodiscard]] double flops_per_row() const noexcept override { return 0; }
  void initialise(std::span<T> parameters, std::uint64_t /*seed*/) const override {
    std::ranges::copy(start_, parameters.begin());
  }
  double loss_and_gradient(std::span<const T> /*parameters*/, const Batch<T>& /*batch*/, std::span<T> gradient,
                           const GradientReady& /*ready*/) override {
    std::fill(std::ranges::copy(given_, gradient.begin()).out, gradient.end(), T{0});
    return 0;
  }
  [[nodiscard]] Evaluation evaluate(std::span<const T> /*parameters*/, const Batch<T>& /*batch*/) override {
    return {};
  }
  void predict(std::span<const T> /*parameters*/, const Batch<T>& /*batch*/, std::span<T> /*output*/) override {}

 private:
  std::string kind_ = "given";
  std::vector<Tensor> tensors_;
  std::span<const T> start_, given_;
};

} // namespace ps
