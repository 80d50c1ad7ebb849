// The decisions of L-BFGS, which all ranks make alike from sums: the length of a step, the penalty, and the end.
//
// A penalty is fitted in stages. Each trains without the held-out rows, from the weights of the stage before, with a
// penalty that is three times weaker or stronger. When the loss of the held-out rows stops falling, a last stage trains
// on all rows with the best penalty. The few columns of numbers beside many rare features keep the usual penalty if that is
// weaker, and theirs is relaxed further while it hides what they predict.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "strategies/passes/linear_share.hpp"

namespace ps::detail {

/// A point that a pass has evaluated.
struct EvaluatedPoint {
  PassSums sums{};
  double mean_loss = 0;               ///< sums.loss in the units of the objective, with a prior
  double squares = 0, magnitudes = 0; ///< of the weights
};

/// All of it is in a checkpoint. All functions are local.
struct PassControl {
  double l1 = 0, l2 = 0;
  double tolerance = 0;              ///< as PassOptions::tolerance
  bool holds_out = false;            ///< the penalty is being fitted
  double length = 0;                 ///< of the next step; 0: the weights have yet to be evaluated
  double factor = 1;                 ///< of CurvatureHistory::apply_inverse()
  EvaluatedPoint point{};            ///< of the weights
  double negligible = 0;             ///< an objective that is as good as none
  double first_held_out_loss = 0;    ///< before the first step
  std::vector<double> gains{};       ///< of the last steps of this stage
  std::vector<double> losses{};      ///< the mean of all rows, after each pass
  std::map<double, double> stages{}; ///< the held-out loss of each penalty
  bool has_ended = false;
  double most_l2_of_basis = -1; ///< negative: it has the penalty of the other keys
  double relaxation = 1;        ///< divides the penalty of the basis
  bool may_relax = false;
  double loss_before_relaxing = 0;
  bool needs_proof = false; ///< a stage ends only if ShardedWeights::Trial::most_gain is small too

  [[nodiscard]] double l2_of_basis() const noexcept {
    return (most_l2_of_basis < 0 ? l2 : std::min(l2, most_l2_of_basis)) / relaxation;
  }
  /// The stage goes on with a weaker penalty of the basis.
  void relax();
  /// Whether the last stage has followed relax(), and lowered the loss much. Near a clean split of classes, the curvature
  /// does not foresee that gain.
  [[nodiscard]] bool has_gained_by_relaxing(double least_gain) const;

  /// Whether the trial point becomes the weights. Sets the next `length`. `slope`: as ShardedWeights::Trial::slope.
  [[nodiscard]] bool accepts(const EvaluatedPoint& trial, double slope);
  /// Whether a step with this slope is not worth a pass.
  [[nodiscard]] bool has_settled(double slope, double most_gain) const;
  /// Begins the next stage, or sets `has_ended`.
  void end_stage();

  [[nodiscard]] nlohmann::json stored() const;
  /// Throws nlohmann::json::exception for another structure.
  [[nodiscard]] static PassControl from_stored(const nlohmann::json& json);

 private:
  [[nodiscard]] double objective(const EvaluatedPoint& at) const noexcept {
    return at.mean_loss + l2 / 2 * at.squares + l1 * at.magnitudes;
  }
};

} // namespace ps::detail
