// The last steps of L-BFGS with the changes of the gradient that they caused, sharded as the weights are. The two-loop
// recursion runs on their dot products, so a direction takes one sum over the servers (Chen, Wang, Zhou, "Large-scale
// L-BFGS using MapReduce", NIPS 2014). A direction need not be exact, so the vectors have single precision.
#pragma once

#include <cstddef>
#include <deque>
#include <span>
#include <vector>

#include "strategies/passes/key_routes.hpp"

namespace ps::detail {

/// Functions are local unless said otherwise, and are called on all ranks.
class CurvatureHistory {
 public:
  struct Pair {
    core::UntouchedVector<float> step, change;
    /// The dot products of `change` with those of the older pairs and of this one; empty until they are needed.
    std::vector<double> with_steps, with_changes;
  };

  /// For `width` numbers under each key of `routes`, which must outlive it.
  CurvatureHistory(KeyRoutes& routes, std::size_t width) : routes_(routes), width_(width) {}

  /// The oldest first.
  [[nodiscard]] const std::deque<Pair>& pairs() const noexcept { return pairs_; }
  /// A new pair, whose vectors the caller fills. The oldest goes if there would be more than `most`.
  [[nodiscard]] Pair& add(std::size_t most);
  void clear();
  /// The same, and frees the memory.
  void release();

  /// Multiplies `gradient` by the inverse of the Hessian that the pairs imply. Directions that they do not tell of are
  /// multiplied by `factor`, which the newest pair renews. Collective.
  void apply_inverse(std::span<const float> gradient, double& factor, std::span<float> result);

 private:
  /// Fills in the dot products of new pairs. Returns those of `gradient` with the step and the change of each pair.
  [[nodiscard]] std::vector<double> take_products(std::span<const float> gradient);

  KeyRoutes& routes_;
  std::size_t width_;
  std::deque<Pair> pairs_;
  std::vector<Pair> spare_; // for their memory
};

} // namespace ps::detail
