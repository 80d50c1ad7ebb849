// The forward and the backward pass of a micro-batch through the layers of one stage.
//
// Tensor parallelism is Megatron's (Shoeybi et al., 2019, figure 3): the parts of a column-parallel layer read the same
// input, those of the row-parallel layer behind it read their own channels, and one all-reduce adds their outputs. On
// the way back one all-reduce adds the gradients by the column-parallel layer's input. Both add in the order of parts.
//
// With recomputation only the input of each block is kept, and the backward pass runs the block again (Chen, Xu, Zhang,
// Guestrin, "Training deep nets with sublinear memory cost", 2016).
//
// A buffer of activations holds, part by part and within a part lane by lane, a matrix with a row for each example.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "collectives/all_reduce.hpp"
#include "strategies/parallel/model_slice.hpp"
#include "strategies/parallel/sharded_optimiser.hpp"

namespace ps {

/// Buffers that are used again. All functions are local.
template <class T>
class BufferPool {
 public:
  /// Its content is arbitrary.
  [[nodiscard]] std::vector<T> take(std::size_t count);
  /// `buffer`, which may be empty, is empty afterwards.
  void give(std::vector<T>& buffer);
  /// Of all buffers that were ever made, which are all still there.
  [[nodiscard]] std::uint64_t bytes() const noexcept { return bytes_; }

 private:
  std::multimap<std::size_t, std::vector<T>> free_; // by size
  std::uint64_t bytes_ = 0;
};

/// Functions are collective over the tensor ranks of the stage, and backward() also over its data ranks.
template <class T>
class StagePasses {
 public:
  /// A micro-batch between its two passes.
  struct InFlight {
    std::size_t rows = 0;                 ///< of each lane
    std::vector<Batch<T>> examples{};     ///< by lane; the input of the first stage
    std::vector<std::vector<T>> values{}; ///< the input of each step, and the output of the last
  };

  /// `comm`: the tensor ranks of the stage. The references must outlive it.
  StagePasses(const TrainingSite<T>& site, const core::Communicator& comm, const ModelSlice<T>& slice,
              ShardedOptimiser<T>& optimiser, BufferPool<T>& pool);

  /// `input`, from the pool, is empty in the first stage. Afterwards the output is values.back().
  void forward(std::span<const T> parameters, InFlight& flight, std::vector<T> input);
  /// `gradient`, from the pool, is that by the output; returns that by the input, none in the first stage. Gives the
  /// flight's buffers back.
  [[nodiscard]] std::vector<T> backward(std::span<const T> parameters, InFlight& flight, std::vector<T> gradient);

 private:
  using Step = typename ModelSlice<T>::Step;

  void forward_step(std::span<const T> parameters, InFlight& flight, std::size_t s);
  [[nodiscard]] std::vector<T> backward_step(std::span<const T> parameters, const InFlight& flight, std::size_t s,
                                             std::span<const T> gradient);
  void add_gradient_in_pieces(const InFlight& flight, std::size_t s, std::size_t part, std::span<const T> gradient);
  /// The sum over all parts of all ranks, in the place of this rank's addends.
  void add_parts(std::vector<T>& addends);
  [[nodiscard]] Batch<T> input_of(const InFlight& flight, std::size_t s, std::size_t part, std::size_t lane) const;
  /// The matrix of `size` numbers of a part and a lane, in a buffer that may have one part for all.
  template <class Number>
  [[nodiscard]] std::span<Number> matrix_in(std::span<Number> buffer, std::size_t size, std::size_t part,
                                            std::size_t lane) const {
    return buffer.empty() ? buffer : buffer.subspan((part * lanes_ + lane) * size % buffer.size(), size);
  }

  TrainingSite<T> site_;
  std::span<const Step> steps_;
  std::size_t parts_, lanes_;
  ShardedOptimiser<T>* optimiser_;
  BufferPool<T>* pool_;
  collectives::AllReducer reducer_;
  collectives::WorkerLayout layout_; // of the parts
};

extern template class BufferPool<float>;
extern template class BufferPool<double>;
extern template class StagePasses<float>;
extern template class StagePasses<double>;

} // namespace ps
