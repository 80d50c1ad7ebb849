#include "strategies/passes/sharded_weights.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "core/mpi/agreement.hpp"
#include "ps/error.hpp"
#include "ps/models/sparse_model.hpp"
#include "strategies/passes/key_index.hpp"

namespace ps::detail {
namespace {

constexpr const char* kTableOfPasses = "passes";

} // namespace

ShardedWeights::ShardedWeights(KeyRoutes& routes, Problem problem, std::span<const FeatureStatistics> features)
    : routes_(routes),
      problem_(std::move(problem)),
      width_(problem_.curvatures.size()),
      features_(features),
      weights_(features_.size() * width_, 0.0),
      gradient_(weights_.size(), 0.0),
      trial_(weights_.size()),
      trial_gradient_(weights_.size()),
      units_(weights_.size()),
      slopes_(weights_.size()),
      ascent_(weights_.size()),
      history_(routes, width_) {}

template <class Visit>
[[gnu::always_inline]] inline void ShardedWeights::for_each_weight(std::size_t begin, std::size_t end,
                                                                   Visit visit) const {
  if (width_ == 1) {
    for (std::size_t k = begin; k < end; ++k) visit(k, features_[k], 0);
    return;
  }
  for (std::size_t k = begin; k < end; ++k)
    for (std::size_t c = 0; c < width_; ++c) visit(k * width_ + c, features_[k], c);
}

void ShardedWeights::start_from(Prior prior) {
  weights_ = prior.start;
  restart(0);
  double unused_factor = 1;
  const std::vector<double> shifts = try_step(0, unused_factor).shifts;
  const auto bias = static_cast<std::size_t>(std::ranges::find(routes_.keys(), kBiasKey) - routes_.keys().begin());
  for (std::size_t c = 0; bias < features_.size() && c < width_; ++c) {
    weights_[bias * width_ + c] += shifts[c];
    prior.start[bias * width_ + c] += shifts[c];
  }
  prior_ = std::move(prior);
}

void ShardedWeights::restart(double l2) {
  l2_ = l2;
  history_.clear();
  for (std::size_t k = 0; k < features_.size(); ++k) {
    const double variance = double{features_[k].deviation} * features_[k].deviation;
    const double of_penalty = l2 * features_[k].penalty_factor * features_[k].penalty_factor;
    for (std::size_t c = 0; c < width_; ++c)
      units_[k * width_ + c] = static_cast<float>(
          1 / std::sqrt(problem_.curvatures[c] * variance + of_penalty + precision_of(k * width_ + c)));
  }
}

/// At a weight of zero, the L1 penalty cancels as much of the gradient as it can.
void ShardedWeights::find_slopes() {
  for_each_weight(0, features_.size(), [&, l1 = problem_.l1](std::size_t i, Feature feature, std::size_t) {
    double slope = gradient_[i] + l2_ * feature.penalty_factor * feature.penalty_factor * weights_[i];
    if (l1 != 0) {
      const double bound = l1 * feature.penalty_factor;
      slope += weights_[i] != 0 ? std::copysign(bound, weights_[i]) : -std::clamp(slope, -bound, bound);
    }
    slopes_[i] = static_cast<float>(slope * units_[i]);
  });
}

/// The objective is at least as curved as the penalty and the prior, however the features are correlated.
double ShardedWeights::most_gain_of(std::size_t weight, Feature feature) const noexcept {
  constexpr double kLeastCurvature = 1e-6; // in the units, where there is no penalty
  const double certain = l2_ * feature.penalty_factor * feature.penalty_factor + precision_of(weight);
  const double curvature = feature.penalty_factor == 0 ? 1 : certain * units_[weight] * units_[weight];
  return double{slopes_[weight]} * slopes_[weight] / (2 * std::max(curvature, kLeastCurvature));
}

ShardedWeights::Trial ShardedWeights::try_step(double length, double& factor) {
  if (length != 0) {
    find_slopes();
    history_.apply_inverse(slopes_, factor, ascent_);
  }
  enum Sum : std::size_t { kSquares, kMagnitudes, kSlope, kPrior, kMostGain, kFirstShift };
  const std::span<const std::size_t> bounds = routes_.shard_bounds();
  std::vector<double> by_shard;
  for (std::size_t shard = 0; shard + 1 < bounds.size(); ++shard) {
    double squares = 0, magnitudes = 0, slope = 0, prior = 0, most_gain = 0;
    std::vector<double> shifts(width_);
    for_each_weight(bounds[shard], bounds[shard + 1], [&](std::size_t i, Feature feature, std::size_t output) {
      double step = length == 0 ? 0 : -length * ascent_[i];
      double weight = weights_[i] + step * units_[i];
      const bool keeps_orthant = problem_.l1 != 0 && feature.penalty_factor != 0;
      if (keeps_orthant && weight * (weights_[i] != 0 ? weights_[i] : -slopes_[i]) <= 0) {
        weight = 0;
        step = -weights_[i] / units_[i];
      }
      trial_[i] = weight;
      const double penalised = feature.penalty_factor * weight;
      squares += penalised * penalised;
      magnitudes += std::abs(penalised);
      slope += step * slopes_[i];
      shifts[output] += feature.mean * weight;
      if (problem_.bounds_gain) most_gain += most_gain_of(i, feature);
      if (prior_.start.empty()) return;
      const double distance = weight - prior_.start[i], penalised_start = feature.penalty_factor * prior_.start[i];
      prior += distance * (prior_.slope[i] + distance * prior_.precision[i] / 2);
      squares -= penalised_start * penalised_start;
    });
    by_shard.insert(by_shard.end(), {squares, magnitudes, slope, prior, most_gain});
    by_shard.insert(by_shard.end(), shifts.begin(), shifts.end());
  }
  const std::vector<double> sums = routes_.sum_over_shards(by_shard, kFirstShift + width_);
  return {sums[kSquares], sums[kMagnitudes], sums[kSlope],
          sums[kPrior],   sums[kMostGain],   {sums.begin() + kFirstShift, sums.end()}};
}

void ShardedWeights::accept(std::span<const double> bias_gradient, bool has_moved) {
  CurvatureHistory::Pair* const pair = has_moved ? &history_.add(problem_.most_pairs) : nullptr;
  const double per_row = 1 / problem_.rows;
  for_each_weight(0, features_.size(), [&](std::size_t i, Feature feature, std::size_t output) {
    double gradient = (trial_gradient_[i] - feature.mean * bias_gradient[output]) * per_row;
    if (!prior_.start.empty()) gradient += prior_.slope[i] + prior_.precision[i] * (trial_[i] - prior_.start[i]);
    if (pair != nullptr) {
      const double step = trial_[i] - weights_[i];
      const double change = gradient - gradient_[i] + l2_ * feature.penalty_factor * feature.penalty_factor * step;
      const bool is_held_at_zero = problem_.l1 != 0 && step == 0;
      pair->step[i] = static_cast<float>(step) / units_[i];
      pair->change[i] = is_held_at_zero ? 0 : static_cast<float>(change * units_[i]);
    }
    gradient_[i] = gradient;
  });
  weights_.swap(trial_);
}

double ShardedWeights::gain_without_penalty(std::span<const std::size_t> places) {
  const std::span<const std::size_t> bounds = routes_.shard_bounds();
  std::vector<double> by_shard(bounds.size() - 1);
  for (const std::size_t place : places) {
    const auto shard = static_cast<std::size_t>(std::ranges::upper_bound(bounds, place) - bounds.begin()) - 1;
    for_each_weight(place, place + 1, [&](std::size_t i, Feature feature, std::size_t output) {
      const double slope = gradient_[i] / feature.deviation;
      by_shard[shard] += slope * slope / (2 * problem_.curvatures[output]);
    });
  }
  return routes_.sum_over_shards(by_shard, 1).front();
}

core::checkpoint::Table ShardedWeights::save() const {
  const std::size_t keys = features_.size();
  core::checkpoint::Table table(kTableOfPasses, keys);
  table.add<std::uint64_t>("key", routes_.keys());
  table.add_list<double>("weights", std::vector<std::uint64_t>(keys, width_), weights_);
  table.add_list<double>("gradient", std::vector<std::uint64_t>(keys, width_), gradient_);
  core::checkpoint::Column history{"history", core::checkpoint::element_type<float>(), true,
                                   core::checkpoint::Bytes(2 * pairs() * weights_.size() * sizeof(float)),
                                   std::vector<std::uint64_t>(keys, 2 * pairs() * width_)};
  auto* next = reinterpret_cast<float*>(history.data.data());
  for (std::size_t i = 0; i < weights_.size(); ++i) {
    for (const CurvatureHistory::Pair& pair : history_.pairs()) {
      *next++ = pair.step[i];
      *next++ = pair.change[i];
    }
  }
  table.add_column(std::move(history));
  return table;
}

void ShardedWeights::restore(const core::Communicator& comm, std::span<const core::checkpoint::Part> parts,
                             std::size_t pairs) {
  std::vector<int> owners;
  const core::checkpoint::Table read = core::agree(comm, [&] {
    std::vector<core::checkpoint::Table> tables;
    for (const core::checkpoint::Part& part : parts)
      if (const core::checkpoint::Table* const found = find_table(part, kTableOfPasses)) tables.push_back(*found);
    core::checkpoint::Table rows = core::checkpoint::concatenate(std::move(tables));
    if (rows.rows() == 0) return rows;
    for (const std::uint64_t key : rows.column<std::uint64_t>("key")) owners.push_back(routes_.owner_of(key));
    return rows;
  });
  const core::checkpoint::Table mine = core::checkpoint::redistribute(comm, read, owners);
  core::agree(comm, [&] { take_rows(mine, pairs); });
}

void ShardedWeights::take_rows(const core::checkpoint::Table& rows, std::size_t pairs) {
  const auto require = [](bool holds) {
    if (!holds) throw PsError("the stored state of lbfgs is not that of these rows and this model");
  };
  require(rows.rows() == features_.size() && pairs <= kMostPairs);
  std::vector<CurvatureHistory::Pair*> added(pairs);
  for (CurvatureHistory::Pair*& pair : added) pair = &history_.add(pairs);
  if (features_.empty()) return;
  const std::span<const double> weights = rows.column<double>("weights");
  const std::span<const double> gradient = rows.column<double>("gradient");
  const std::span<const float> history = rows.column<float>("history");
  require(weights.size() == weights_.size() && gradient.size() == weights_.size());
  require(history.size() == 2 * pairs * weights_.size());

  KeyIndex stored;
  for (const std::uint64_t key : rows.column<std::uint64_t>("key")) stored.number_of(key);
  require(stored.keys().size() == rows.rows());
  for_each_weight(0, features_.size(), [&](std::size_t i, Feature, std::size_t output) {
    const std::size_t from = stored.number_of(routes_.keys()[i / width_]) * width_ + output;
    require(from < weights.size());
    weights_[i] = weights[from];
    gradient_[i] = gradient[from];
    for (std::size_t p = 0; p < pairs; ++p) {
      added[p]->step[i] = history[2 * (from * pairs + p)];
      added[p]->change[i] = history[2 * (from * pairs + p) + 1];
    }
  });
}

} // namespace ps::detail
