// Self-attention with several heads, without its two dense layers (Vaswani et al., "Attention is all you need", 2017):
//
//   O = softmax(Q·Kᵀ / sqrt(d)) · V      for each row and head; Q, K, V and O are positions x d
//
// A position of the input holds query, key and value of head 0, then those of head 1, and so on; so a range of the
// outputs of the dense layer before it is a range of heads. The probabilities are not kept but computed again on the
// way back (as by Dao et al., "FlashAttention", 2022). They lie with a key in each row and a query in each column: the
// sums of the softmax then run down the columns, a whole register of queries at a time, in one order in every build.
#pragma once

#include <vector>

#include "models/layers/layer.hpp"

namespace ps {

template <class T>
class Attention final : public Layer<T> {
 public:
  /// `head_width` is d.
  Attention(std::size_t positions, std::size_t heads, std::size_t head_width)
      : positions_(positions), heads_(heads), head_width_(head_width) {}

  [[nodiscard]] std::size_t inputs() const noexcept override { return 3 * outputs(); }
  [[nodiscard]] std::size_t outputs() const noexcept override { return positions_ * heads_ * head_width_; }
  [[nodiscard]] double flops() const noexcept override { return 4.0 * static_cast<double>(positions_ * outputs()); }
  [[nodiscard]] std::size_t scratch() const noexcept override { return 2 * positions_ * positions_; }
  [[nodiscard]] std::unique_ptr<Layer<T>> part(Cut cut, std::size_t parts) const override;

  void forward(std::span<const T> parameters, const Batch<T>& input, std::span<T> output) override;
  void backward(std::span<const T> parameters, const Batch<T>& input, std::span<const T> output,
                std::span<const T> output_gradient, std::span<T> parameter_gradient,
                std::span<T> input_gradient) override;

 private:
  /// Fills queries_ (divided by sqrt(d)), keys_, values_ and probabilities_ for the head that begins at `head`.
  void attend(const T* head);
  /// Turns scores_gradient_ from the gradient by the probabilities into that by the scores.
  void back_through_softmax();
  /// Copies d numbers of each position, which lie `stride` apart, times a factor.
  void gather(const T* from, std::size_t stride, T factor, std::vector<T>& to) const;
  /// The inverse, from result_.
  void scatter(T* to, std::size_t stride, T factor) const;
  [[nodiscard]] T scale() const;

  std::size_t positions_, heads_, head_width_;
  std::vector<T> queries_, keys_, values_, derivatives_, result_; // positions x d
  std::vector<T> probabilities_, scores_gradient_;                // keys x queries
  std::vector<T> of_query_;
};

extern template class Attention<float>;
extern template class Attention<double>;

} // namespace ps
