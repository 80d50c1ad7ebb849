#include "ps/detail/strategies/training/loss_monitor.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include <fmt/format.h>

#include "core/run/status.hpp"
#include "ps/detail/strategies/training/trained_model.hpp"

namespace ps {
namespace {

constexpr double kLeastPause = 1e-3;  // seconds between two questions for the version
constexpr double kLeastGrowth = 1e-3; // of the time from point to point, so that the curve of a month has 16,000
constexpr double kShareOfTime = 0.05; // that evaluations may take
constexpr double kHopeless = 1e6;     // times the first loss

} // namespace

bool has_diverged(double loss, double loss_at_start) noexcept {
  constexpr double kTiny = 1e-300; // of a run that begins without a loss
  return !std::isfinite(loss) || loss > kHopeless * std::max(loss_at_start, kTiny);
}

template <class T>
LossMonitor<T>::LossMonitor(Model<T>& model, const Examples<T>& sample, const TrainingOptions& options)
    : model_(&model),
      sample_(&sample),
      target_(options.target_loss),
      every_(options.loss_every),
      progress_(options.progress),
      judges_divergence_(options.strategy != "federated" || options.federated.privacy.noise_multiplier == 0) {}

template <class T>
void LossMonitor<T>::reset(std::vector<LossPoint> curve_before) {
  curve_ = std::move(curve_before);
  last_version_.reset();
  reached_.reset();
  diverged_ = false;
  start(0);
}

template <class T>
void LossMonitor<T>::start(double seconds_before) {
  before_ = seconds_before;
  watch_ = core::Stopwatch();
}

template <class T>
bool LossMonitor<T>::may_look() noexcept {
  if (!watches() || wants_stop()) return false;
  if (last_version_ && every_ == 0) {
    const double pause = std::max(last_cost_ * (1 / kShareOfTime - 1), seconds() * kLeastGrowth);
    if (since_look_.seconds() < pause || since_asked_.seconds() < kLeastPause) return false;
  }
  since_asked_.lap();
  return true;
}

template <class T>
bool LossMonitor<T>::due(std::uint64_t version) const noexcept {
  if (!watches() || wants_stop()) return false;
  return !last_version_ || version >= *last_version_ + std::max<std::uint64_t>(every_, 1);
}

template <class T>
void LossMonitor<T>::look(std::uint64_t version, std::uint64_t gradients, std::span<const T> parameters,
                          double reading) {
  const core::Stopwatch evaluating;
  const Evaluation found = TrainedModel<T>(*model_, parameters).evaluate(*sample_);
  const double cost = evaluating.seconds();
  record(version, gradients, found, cost);
  last_cost_ += reading;
}

template <class T>
void LossMonitor<T>::record(std::uint64_t version, std::uint64_t gradients, const Evaluation& found, double cost) {
  const LossPoint point{std::max(before_, seconds() - cost), gradients,
                        found.loss_sum / static_cast<double>(found.rows)};
  curve_.push_back(point);
  diverged_ = judges_divergence_ && has_diverged(point.loss, curve_.front().loss);
  if (target_ && point.loss <= *target_) reached_ = point;
  if (progress_) core::update_status("gradient", gradients, fmt::format("loss {:.6g}", point.loss));
  last_version_ = version;
  last_cost_ = cost;
  since_look_.lap();
}

template <class T>
void LossMonitor<T>::count(std::uint64_t gradients) {
  if (progress_) core::update_status("gradient", gradients, {});
  since_counted_.lap();
}

template class LossMonitor<float>;
template class LossMonitor<double>;

} // namespace ps
