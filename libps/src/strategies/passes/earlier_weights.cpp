#include "strategies/passes/earlier_weights.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "ps/models/sparse_model.hpp"
#include "strategies/passes/key_index.hpp"

namespace ps::detail {

EarlierWeights::EarlierWeights(const core::Communicator& comm, const EarlierModel& model, const KeyRoutes& routes,
                               std::span<const FeatureStatistics> features, Rows rows)
    : routes_(routes), rows_(std::move(rows)), width_(rows_.curvatures.size()), of_bias_(width_) {
  core::agree(comm, [&] {
    read(model);
    estimate_missing_evidence(features);
  });
  const auto bias = static_cast<std::size_t>(std::ranges::find(routes.keys(), kBiasKey) - routes.keys().begin());
  if (bias < routes.keys().size()) std::copy_n(&evidence_[bias * (width_ + 1)], width_, of_bias_.begin());
  core::all_reduce(comm, std::span(of_bias_), core::Reduce::sum); // all other ranks add zeros
}

void EarlierWeights::read(const EarlierModel& model) {
  constexpr std::size_t kAhead = 16;
  weights_.resize(routes_.keys().size() * width_);
  evidence_.resize(routes_.keys().size() * (width_ + 1));
  for (std::size_t shard = 0, held = 0; shard < routes_.shards(); ++shard) {
    if (!routes_.holds(shard)) continue;
    const std::size_t first = routes_.shard_bounds()[held], count = routes_.shard_bounds()[held + 1] - first;
    ++held;
    if (count == 0) continue;
    KeyIndex places;
    std::vector<std::uint32_t> numbers(count);
    places.reserve(count);
    places.number(routes_.keys().subspan(first, count), numbers.data());
    model.for_each_chunk(shard, routes_.shards(), [&](const EarlierRows& rows) {
      for (std::size_t i = 0; i < rows.keys.size(); ++i) {
        places.prefetch(rows.keys[std::min(i + kAhead, rows.keys.size() - 1)]);
        const std::optional<std::uint32_t> place = places.find(rows.keys[i]);
        if (!place) continue;
        std::copy_n(&rows.values[i * width_], width_, &weights_[(first + *place) * width_]);
        std::copy_n(&rows.evidence[i * (width_ + 1)], width_ + 1, &evidence_[(first + *place) * (width_ + 1)]);
      }
    });
  }
}

void EarlierWeights::estimate_missing_evidence(std::span<const FeatureStatistics> features) {
  constexpr double kRoundingOfScore = 1e-7;
  const auto is_zero = [](double x) { return x == 0; };
  const double all_outputs = std::accumulate(rows_.curvatures.begin(), rows_.curvatures.end(), 0.0);
  is_estimated.resize(features.size());
  for (std::size_t k = 0; k < features.size(); ++k) {
    const std::span<float> evidence = std::span(evidence_).subspan(k * (width_ + 1), width_ + 1);
    const double mean = features[k].mean,
                 mean_square = mean * mean + double{features[k].deviation} * features[k].deviation;
    const auto has_effect = [&](double weight) { return std::abs(weight) * std::sqrt(mean_square) > kRoundingOfScore; };
    const bool was_trained =
        routes_.keys()[k] == kBiasKey || std::ranges::any_of(weights().subspan(k * width_, width_), has_effect);
    is_estimated[k] = was_trained && std::ranges::all_of(evidence, is_zero);
    if (!is_estimated[k]) continue;
    for (std::size_t c = 0; c < width_; ++c)
      evidence[c] = static_cast<float>(rows_.earlier * rows_.curvatures[c] * mean_square);
    evidence[width_] = static_cast<float>(rows_.earlier * all_outputs * mean);
  }
}

double EarlierWeights::centre(std::size_t key) const noexcept {
  const double all_outputs = std::accumulate(of_bias_.begin(), of_bias_.end(), 0.0);
  return routes_.keys()[key] == kBiasKey || !(all_outputs > 0) ? 0
                                                               : evidence_[key * (width_ + 1) + width_] / all_outputs;
}

double EarlierWeights::precision(std::size_t key, std::size_t output) const noexcept {
  const double mean = centre(key);
  return std::max(0.0, evidence_[key * (width_ + 1) + output] - mean * mean * of_bias_[output]) / rows_.present;
}

/// The weights were optimal, so the slope of the earlier loss cancels that of the earlier penalty.
Prior EarlierWeights::make_prior(std::span<FeatureStatistics> features, double earlier_l2) const {
  Prior prior{{weights_.begin(), weights_.end()},
              core::UntouchedVector<float>(weights_.size()),
              core::UntouchedVector<float>(weights_.size())};
  for (std::size_t k = 0; k < features.size(); ++k) {
    FeatureStatistics& feature = features[k];
    for (std::size_t c = 0; c < width_; ++c) {
      const double penalised = double{feature.penalty_factor} * feature.penalty_factor * weights_[k * width_ + c];
      prior.slope[k * width_ + c] = static_cast<float>(-earlier_l2 * penalised);
      prior.precision[k * width_ + c] = static_cast<float>(precision(k, c));
    }
    feature.deviation = static_cast<float>(std::hypot(feature.deviation, feature.mean - centre(k)));
    feature.mean = centre(k);
  }
  return prior;
}

} // namespace ps::detail
