#include "strategies/passes/pass_control.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <numeric>

#include <nlohmann/json.hpp>

namespace ps::detail {
namespace {

/// The gain of single steps varies much, so the end is judged by several.
constexpr std::size_t kJudgedSteps = 4;

} // namespace

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(PassSums, loss, held_out_loss, correct)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(EvaluatedPoint, sums, mean_loss, squares, magnitudes)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(PassControl, l1, l2, tolerance, holds_out, length, factor, point, negligible,
                                   first_held_out_loss, gains, losses, stages, has_ended, most_l2_of_basis, relaxation,
                                   may_relax, needs_proof, loss_before_relaxing)

bool PassControl::accepts(const EvaluatedPoint& trial, double slope) {
  constexpr double kSufficientGain = 1e-4; // of what the slope promises (Armijo)
  constexpr double kLeastShrinking = 0.5, kMostShrinking = 0.02;
  constexpr double kNegligibleShare = 1e-6;
  if (length != 0) {
    const double gain = objective(point) - objective(trial);
    if (!(slope < 0 && gain >= -kSufficientGain * slope)) {
      const double to_vertex = slope / (2 * (gain + slope)); // of the parabola through both points
      length *= slope < 0 && std::isfinite(to_vertex) ? std::clamp(to_vertex, kMostShrinking, kLeastShrinking)
                                                      : kLeastShrinking / 2;
      return false;
    }
    gains.push_back(gain);
    if (gains.size() > kJudgedSteps) gains.erase(gains.begin());
  }
  if (negligible == 0) negligible = kNegligibleShare * objective(trial);
  if (losses.empty()) first_held_out_loss = trial.sums.held_out_loss;
  point = trial;
  length = 1;
  return true;
}

bool PassControl::has_settled(double slope, double most_gain) const {
  constexpr double kProvenShare = 0.02;
  constexpr double kRounding = 1e-15;
  constexpr double kToleranceOfStages = 3e-3; // the choice of the penalty is no finer
  if (length == 0) return false;
  const double size = std::max(objective(point), negligible);
  if (!(std::abs(slope) > kRounding * size)) return true;
  if (length != 1 || (needs_proof && most_gain > kProvenShare * size)) return false;
  const double recent_gain = std::accumulate(gains.begin(), gains.end(), std::abs(slope));
  const bool has_stages = holds_out || !stages.empty();
  if (has_stages && relaxation > 1) return gains.size() == kJudgedSteps && recent_gain <= kToleranceOfStages * size;
  if (holds_out) return !gains.empty() && std::abs(slope) <= kToleranceOfStages * size;
  if (!stages.empty()) return !gains.empty() && gains.back() + std::abs(slope) <= kToleranceOfStages * size;
  return gains.size() == kJudgedSteps && recent_gain <= tolerance * size;
}

bool PassControl::has_gained_by_relaxing(double least_gain) const {
  constexpr double kShareOfLoss = 0.03;
  return loss_before_relaxing - point.mean_loss >
         std::max(least_gain, kShareOfLoss * std::max(point.mean_loss, negligible));
}

void PassControl::relax() {
  constexpr double kRatio = 10, kMostRelaxation = 1e6;
  loss_before_relaxing = point.mean_loss;
  relaxation *= kRatio;
  may_relax = relaxation < kMostRelaxation;
  gains.clear();
  length = 1;
}

void PassControl::end_stage() {
  constexpr double kRatio = 3;
  // Near the best penalty the loss is flat. A further stage is tried if the last has gained one of these shares.
  constexpr double kShareOfLoss = 0.01, kShareOfAllGains = 0.04, kLeastShareOfLoss = 5e-4;
  constexpr std::size_t kMostStages = 10;
  gains.clear();
  loss_before_relaxing = 0;
  if (!holds_out) {
    has_ended = true;
    return;
  }
  stages[l2] = point.sums.held_out_loss;
  const auto best = std::ranges::min_element(stages, {}, [](const auto& stage) { return stage.second; });
  const double least_gain = std::clamp(kShareOfAllGains * (first_held_out_loss - best->second),
                                       kLeastShareOfLoss * best->second, kShareOfLoss * best->second);
  const auto is_beaten = [&](auto neighbour) {
    return stages.size() < kMostStages && neighbour->second - best->second > least_gain;
  };
  length = 1;
  if (stages.size() == 1 || (best == stages.begin() && is_beaten(std::next(best)))) {
    l2 = best->first / kRatio;
  } else if (std::next(best) == stages.end() && is_beaten(std::prev(best))) {
    l2 = best->first * kRatio;
  } else {
    l2 = best->first;
    holds_out = false;
    length = 0;
  }
}

nlohmann::json PassControl::stored() const {
  return *this;
}

PassControl PassControl::from_stored(const nlohmann::json& json) {
  const nlohmann::json defaults = PassControl();
  nlohmann::json complete = json;
  for (const char* const key :
       {"most_l2_of_basis", "relaxation", "may_relax", "needs_proof", "loss_before_relaxing"}) // new in version 6
    complete.emplace(key, defaults.at(key));
  return complete.get<PassControl>();
}

} // namespace ps::detail
