// What one rank has of a network: the layers of its stage, and of those that are cut its parts.
//
// Its parameters are one vector: layer by layer, and within a layer part by part. Every part of a row-parallel layer
// has a bias, as the whole layer has; only that of part 0 is real, and the others stay zero.
//
// Layers form blocks, which are never divided between stages and are recomputed as a whole. A block begins at a layer
// with parameters, unless a residual connection or a pair of column- and row-parallel layers is open there.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "models/network.hpp"
#include "strategies/parallel/grid.hpp"

namespace ps {

/// All functions are local.
template <class T>
class ModelSlice {
 public:
  /// One layer of the stage.
  struct Step {
    std::unique_ptr<Layer<T>> layer; ///< of the shape of a part
    Cut cut;                         ///< none where the run has one part
    std::size_t residual;            ///< as in NamedLayer
    std::size_t parts;               ///< that this rank computes: 1 of a layer that is not cut
    std::size_t first, count;        ///< its first parameter in the slice; the parameters of a part
    std::size_t whole_first;         ///< its first parameter in the network
    bool begins_block;
  };

  /// Parameters that follow one another both in the slice and in the network.
  struct Run {
    std::size_t first, whole_first, count;
    bool is_weight; ///< it is regularised
    bool is_copy;   ///< a tensor rank before this one has it too
  };

  /// The slice at `place`. InputError if the network cannot be cut as the options say, whatever the grid is.
  ModelSlice(const Network<T>& network, const ParallelOptions& options, const Grid& grid, Grid::Place place);

  [[nodiscard]] std::span<const Step> steps() const noexcept { return steps_; }
  [[nodiscard]] std::size_t parameter_count() const noexcept { return parameter_count_; }
  /// This rank's parts, ascending.
  [[nodiscard]] std::span<const std::size_t> parts() const noexcept { return parts_; }

  /// Visits all real parameters, in ascending order of the slice.
  void for_each_run(const std::function<void(const Run&)>& visit) const;
  /// Copies from a vector of the network's length into `into`, which begins at parameter `begin` of the slice.
  void take_from(std::span<const T> whole, std::span<T> into, std::size_t begin = 0) const;
  /// Sets the biases that are not real to zero.
  void clear_unreal(std::span<T> parameters) const;

 private:
  void runs_of_part(const Step& step, std::size_t local, const std::function<void(const Run&)>& visit) const;

  std::size_t all_parts_;
  std::vector<std::size_t> parts_;
  std::vector<Step> steps_;
  std::size_t parameter_count_ = 0;
};

extern template class ModelSlice<float>;
extern template class ModelSlice<double>;

} // namespace ps
