// One stage of a network: numbers in, numbers out, and the way back.
//
// A layer owns no parameters: it is handed its part of the model's vector, and its part of the gradient. It may own
// scratch memory, which it keeps from batch to batch. Between layers a batch is a dense matrix, one row an example; an
// image's row holds its pixels row by row with the channels of a pixel next to each other ("channels last"), so that
// convolutions copy long runs and pooling works on whole registers of channels. A sequence's row holds its
// positions one after the other in the same way.
//
// A layer remembers nothing of a forward pass: several batches may be between their forward and backward pass.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "ps/detail/data/examples.hpp"

namespace ps {

/// A part of a layer's parameters.
struct LayerTensor {
  std::string name;
  std::vector<std::size_t> shape;
  std::size_t count = 0;
  std::size_t fan_in = 0; ///< inputs that an output sums over; 0 marks a bias, which starts at 0 and is not regularised
};

/// How a layer is cut into equal parts for tensor parallelism. A layer that is cut by `outputs`, any number that are
/// cut by `channels`, and one that is cut by `inputs` follow one another.
enum class Cut {
  none,     ///< every part computes all of it
  outputs,  ///< column-parallel: a part reads all inputs, and has a range of the last axis of each tensor
  channels, ///< no parameters: a part works on the channels that it is given
  inputs    ///< row-parallel: a part has a range of the weights' last axis but one; the parts' outputs are added up
};

template <class T>
class Layer {
 public:
  virtual ~Layer() = default;

  [[nodiscard]] virtual std::size_t inputs() const noexcept = 0;  ///< numbers a row
  [[nodiscard]] virtual std::size_t outputs() const noexcept = 0; ///< numbers a row
  /// In the order in which they lie in the layer's part of the vector. None for layers without parameters.
  [[nodiscard]] virtual std::vector<LayerTensor> tensors() const { return {}; }
  /// Multiplications and additions a row, forward; those of the backward pass are as many for the parameters' gradient
  /// and as many again for the input's.
  [[nodiscard]] virtual double flops() const noexcept { return 0; }
  /// Numbers of scratch memory, as far as they may exceed a few rows of inputs and outputs.
  [[nodiscard]] virtual std::size_t scratch() const noexcept { return 0; }
  [[nodiscard]] virtual bool accepts_sparse() const noexcept { return false; }
  /// A layer of the shape of one of so many `parts`; null if they cannot be equal. With Cut::none a layer like this one.
  [[nodiscard]] virtual std::unique_ptr<Layer> part(Cut cut, std::size_t parts) const = 0;

  /// Overwrites `output` (input.rows x outputs()).
  virtual void forward(std::span<const T> parameters, const Batch<T>& input, std::span<T> output) = 0;
  /// Given what forward() read and wrote and the gradient of the loss by its output: adds to `parameter_gradient`,
  /// overwrites `input_gradient` unless that is empty (the first layer's is not needed).
  virtual void backward(std::span<const T> parameters, const Batch<T>& input, std::span<const T> output,
                        std::span<const T> output_gradient, std::span<T> parameter_gradient,
                        std::span<T> input_gradient) = 0;

  /// If not 0, the gradient by the parameters can be had in pieces that are multiples of so many elements. backward()
  /// then leaves it out when `parameter_gradient` is empty.
  [[nodiscard]] virtual std::size_t piece_unit() const noexcept { return 0; }
  /// Adds to `piece` the elements from `first` on of that gradient.
  virtual void add_gradient_piece(const Batch<T>& /*input*/, std::span<const T> /*output_gradient*/,
                                  std::size_t /*first*/, std::span<T> /*piece*/) {}
};

} // namespace ps
