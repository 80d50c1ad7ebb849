// 3x3 convolution of images with several channels, as a matrix product (Chellapilla, Puri, Simard 2006, "im2col").
//
// The 3x3 pixels around an output pixel, channels included, are copied into a row of `patches`; that matrix times the
// weights (9·channels x filters) is the output. With channels last the row is three runs of memory, one for each row of
// pixels. Images are taken in groups whose patches stay in the second-level cache; the way back makes the patches anew
// instead of keeping them, which costs a tenth of the forward product and saves nine times the input's memory.
//
// Rectification and pooling follow a convolution and leave at least three of four derivatives zero. For images of many
// channels the way back therefore makes no patches, and visits only the other derivatives, with sums in registers.
//
// Padding `valid` gives an image smaller by 2 in both directions, `same` one of equal size, as if ringed with zeros.
#pragma once

#include <cstdint>
#include <vector>

#include "core/detail/threads/huge_vector.hpp"
#include "models/layers/layer.hpp"

namespace ps {

/// Pixels row by row, the channels of a pixel next to each other.
struct ImageShape {
  std::size_t rows = 0, columns = 0, channels = 1;
  [[nodiscard]] std::size_t size() const noexcept { return rows * columns * channels; }
};

enum class Padding { valid, same };

template <class T>
class Convolution final : public Layer<T> {
 public:
  /// With `valid` the image must have at least 3 rows and columns.
  Convolution(ImageShape input, std::size_t filters, Padding padding);

  [[nodiscard]] ImageShape output_shape() const noexcept { return output_; }
  [[nodiscard]] std::size_t inputs() const noexcept override { return input_.size(); }
  [[nodiscard]] std::size_t outputs() const noexcept override { return output_.size(); }
  [[nodiscard]] std::vector<LayerTensor> tensors() const override;
  [[nodiscard]] double flops() const noexcept override;
  [[nodiscard]] std::unique_ptr<Layer<T>> part(Cut cut, std::size_t parts) const override;

  void forward(std::span<const T> parameters, const Batch<T>& input, std::span<T> output) override;
  void backward(std::span<const T> parameters, const Batch<T>& input, std::span<const T> output,
                std::span<const T> output_gradient, std::span<T> parameter_gradient,
                std::span<T> input_gradient) override;

 private:
  /// A derivative that is not zero, and the place of the numbers that it multiplies.
  struct Term {
    std::uint32_t offset;
    T factor;
  };

  [[nodiscard]] std::size_t positions() const noexcept { return output_.rows * output_.columns; }
  [[nodiscard]] std::size_t patch() const noexcept { return 9 * input_.channels; }
  /// The image with its ring of zeros, if it has one; valid until the next call.
  [[nodiscard]] const T* padded(const T* image);
  /// Sets the gradient by an image to what add(gradient by the padded image) adds to zeros.
  template <class Add>
  void set_image_gradient(T* image, Add&& add);
  /// Images [first, first + count) of the input as a matrix of count·positions() rows of patch() numbers.
  void gather_patches(const T* images, std::size_t count);
  void gather_image(const T* image, T* patches) const;
  /// The gradient by the patches, added up to the gradient by the image.
  void scatter_padded(const T* patches, T* image) const;

  // Two ways to the gradients by the weights and, unless `below` is null, by the images.
  void back_by_products(const T* weights, const Batch<T>& input, const T* derivatives, T* gradient, T* below);
  void back_by_terms(const T* weights, const Batch<T>& input, const T* derivatives, T* gradient, T* below);
  /// Fills the lists of terms for one image.
  void list_terms(const T* derivatives);
  /// Where the patch of an output pixel begins in the padded image.
  [[nodiscard]] std::size_t corner_of(std::size_t position) const noexcept {
    return (position + position / output_.columns * 2) * padded_.channels;
  }

  ImageShape input_, padded_, output_; ///< padded_ equals input_ where nothing is padded
  std::size_t filters_;
  std::size_t group_; ///< images at once
  core::HugeVector<T> patches_, ringed_;
  std::vector<T> weights_by_filter_, gradient_by_filter_;           ///< filters_ x patch()
  std::vector<std::vector<Term>> terms_of_pixel_, terms_of_filter_; ///< with offsets into the weights; into the image
};

extern template class Convolution<float>;
extern template class Convolution<double>;

} // namespace ps
