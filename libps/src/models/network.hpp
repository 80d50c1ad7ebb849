// The one class behind ps::Model: layers in a row, and a loss at the end. A linear model is a network of one dense
// layer.
//
// Training keeps the outputs of all layers of a batch for the way back. Evaluation and prediction go through the rows
// in pieces of kPieceRows, so that a test set of any size needs the memory of one piece.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/detail/threads/huge_vector.hpp"
#include "models/layers/layer.hpp"
#include "models/losses.hpp"
#include "ps/detail/models/model.hpp"

namespace ps {

enum class Start { zero, he_normal };

template <class T>
struct NamedLayer {
  std::string name; ///< put before the names of its tensors: "conv1"; may be empty
  std::unique_ptr<Layer<T>> layer;
  Cut cut = Cut::none; ///< for tensor parallelism
  /// If not 0, a residual connection spans so many layers, this dense one being the last: the input of the first is
  /// added to this one's output. Such spans do not overlap, and do not begin at the network's first layer.
  std::size_t residual = 0;
};

template <class T>
class Network final : public Model<T> {
 public:
  Network(std::string kind, std::vector<NamedLayer<T>> layers, std::unique_ptr<Loss<T>> loss, double l2, Start start,
          ModelScaling scaling = {});

  [[nodiscard]] const std::string& kind() const noexcept override { return kind_; }
  [[nodiscard]] std::span<const Tensor> tensors() const noexcept override { return tensors_; }
  [[nodiscard]] std::size_t parameter_count() const noexcept override { return parameter_count_; }
  [[nodiscard]] std::size_t outputs() const noexcept override { return stages_.back().layer->outputs(); }
  [[nodiscard]] double l2() const noexcept override { return l2_; }
  [[nodiscard]] ModelScaling scaling() const override { return scaling_; }
  [[nodiscard]] double flops_per_row() const noexcept override;

  void initialise(std::span<T> parameters, std::uint64_t seed) const override;
  double loss_and_gradient(std::span<const T> parameters, const Batch<T>& batch, std::span<T> gradient,
                           const GradientReady& ready) override;
  [[nodiscard]] Evaluation evaluate(std::span<const T> parameters, const Batch<T>& batch) override;
  void predict(std::span<const T> parameters, const Batch<T>& batch, std::span<T> output) override;

  /// The most that it takes to train on batches of so many rows, and to evaluate so many.
  [[nodiscard]] double scratch_bytes(std::size_t batch, std::size_t evaluated) const noexcept;

  /// From now on initialise() gives these, whatever the seed.
  void start_at(std::span<const double> parameters) { first_parameters_.assign(parameters.begin(), parameters.end()); }

  /// A layer in its place.
  struct Stage : NamedLayer<T> {
    std::size_t first = 0, count = 0; ///< its part of the parameter vector
    core::HugeVector<T> output{};
  };
  /// For those who spread the network over ranks.
  [[nodiscard]] std::span<const Stage> layers() const noexcept { return stages_; }
  [[nodiscard]] const Loss<T>& loss() const noexcept { return *loss_; }

 private:
  void check(std::span<const T> parameters, const Batch<T>& batch) const;
  /// Scores of the batch (rows x outputs), kept in the last stage.
  std::span<T> forward(std::span<const T> parameters, const Batch<T>& batch);
  void backward(std::span<const T> parameters, const Batch<T>& batch, std::span<T> gradient,
                const GradientReady& ready);
  /// What stage `s` reads.
  [[nodiscard]] Batch<T> input_of(std::size_t s, const Batch<T>& batch) const;
  /// The factor of the penalty on a parameter of tensor `t`.
  [[nodiscard]] double penalty_of(std::size_t t, std::size_t parameter) const;
  [[nodiscard]] double regularisation(std::span<const T> parameters) const;
  void add_regularisation(const Stage& stage, std::span<const T> parameters, std::span<T> gradient) const;

  std::string kind_;
  std::vector<Stage> stages_;
  std::unique_ptr<Loss<T>> loss_;
  double l2_;
  Start start_;
  std::vector<T> first_parameters_;
  ModelScaling scaling_;
  std::vector<Tensor> tensors_;
  std::vector<std::size_t> fan_in_; ///< of each tensor; 0 for biases
  std::size_t parameter_count_ = 0;
  core::HugeVector<T> output_gradient_, input_gradient_; ///< of the stage at work, on the way back
  core::HugeVector<T> residual_gradient_;                ///< on its way around the layers of a residual connection
};

extern template class Network<float>;
extern template class Network<double>;

} // namespace ps
