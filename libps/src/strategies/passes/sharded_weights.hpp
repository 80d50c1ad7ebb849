// The servers' side of L-BFGS for a linear model: the weights of their keys, and the steps from there.
//
// Two changes of variables let the method converge in few passes. Features are centred: the stored bias is the score of
// the mean row, which keeps the rows sparse. And each weight is measured in units of its curvature at the start, so that
// rare features move as fast as frequent ones. With an L1 penalty, a step stays in the orthant in which it begins (Andrew,
// Gao, "Scalable training of L1-regularized log-linear models", ICML 2007).
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "core/detail/checkpoint/table.hpp"
#include "strategies/passes/curvature_history.hpp"
#include "strategies/passes/feature_basis.hpp"
#include "strategies/passes/key_routes.hpp"

namespace ps::detail {

/// Functions are local unless said otherwise, and are called on all ranks.
class ShardedWeights {
 public:
  /// Of any history. A stored one may be longer than Problem::most_pairs, and then keeps its length.
  static constexpr std::size_t kMostPairs = 50;

  struct Problem {
    double rows;                    ///< of all workers
    std::vector<double> curvatures; ///< of a row's loss at the start, by output
    double l1;
    std::size_t most_pairs; ///< of the history
    bool bounds_gain;       ///< Trial::most_gain is wanted
  };
  /// What is known of a trial point before its pass.
  struct Trial {
    double squares, magnitudes; ///< the sums that the penalties multiply
    double slope;               ///< the change of the objective that its gradient predicts
    double prior;               ///< its value
    double most_gain;           ///< no step from the weights lowers the objective by more
    std::vector<double> shifts; ///< by output: to be subtracted from the stored bias
  };

  /// All zero. `features`: by the keys of `routes`. Both must outlive it.
  ShardedWeights(KeyRoutes& routes, Problem problem, std::span<const FeatureStatistics> features);

  /// The weights become the prior's start, and Trial::squares count from theirs. Before the first step. Collective.
  void start_from(Prior prior);
  /// Frees the history for good.
  void end_steps() { history_.release(); }
  /// Forgets the history, and goes on with this L2 penalty.
  void restart(double l2);
  [[nodiscard]] std::size_t pairs() const noexcept { return history_.pairs().size(); }

  /// Makes trial() the point after `length` times the quasi-Newton step; with 0, the weights themselves. `factor`: as for
  /// CurvatureHistory::apply_inverse(). Collective.
  [[nodiscard]] Trial try_step(double length, double& factor);
  [[nodiscard]] std::span<double> trial() noexcept { return trial_; }
  /// For the sum of the workers' gradients at trial().
  [[nodiscard]] std::span<double> trial_gradient() noexcept { return trial_gradient_; }
  /// The trial point becomes the weights. `bias_gradient`: the part of that sum, which all servers need.
  void accept(std::span<const double> bias_gradient, bool has_moved);
  /// An estimate of how far the mean loss would fall without the penalty on the keys at these places, which ascend, if their features are uncorrelated. Collective.
  [[nodiscard]] double gain_without_penalty(std::span<const std::size_t> places);

  /// The table `passes` of a checkpoint: a row for each key, with the lists `weights`, `gradient` and `history`.
  [[nodiscard]] core::checkpoint::Table save() const;
  /// After restart(). PsError on all ranks unless the tables have just the keys of the rows. Collective.
  void restore(const core::Communicator& comm, std::span<const core::checkpoint::Part> parts, std::size_t pairs);

 private:
  using Feature = FeatureStatistics;

  /// Calls visit(index of the weight, its feature, its output) for the keys begin .. end-1.
  template <class Visit>
  void for_each_weight(std::size_t begin, std::size_t end, Visit visit) const;
  [[nodiscard]] double precision_of(std::size_t weight) const noexcept {
    return prior_.precision.empty() ? 0 : prior_.precision[weight];
  }
  [[nodiscard]] double most_gain_of(std::size_t weight, Feature feature) const noexcept;
  void find_slopes();
  void take_rows(const core::checkpoint::Table& rows, std::size_t pairs);

  KeyRoutes& routes_;
  Problem problem_;
  std::size_t width_;
  double l2_ = 0;
  std::span<const Feature> features_;                // by key
  core::UntouchedVector<double> weights_, gradient_; // the latter of the mean loss and the prior, without the penalties
  core::UntouchedVector<double> trial_, trial_gradient_;
  core::UntouchedVector<float> units_;      // of the weights, for the history and the next two
  core::HugeVector<float> slopes_, ascent_; // of the objective; the negative of a step
  Prior prior_;                             // may be empty
  CurvatureHistory history_;
};

} // namespace ps::detail
