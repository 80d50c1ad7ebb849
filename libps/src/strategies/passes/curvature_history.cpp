#include "strategies/passes/curvature_history.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "models/layers/products.hpp"

namespace ps::detail {
namespace {

/// So many numbers of each vector are worked on at a time, in the cache.
constexpr std::size_t kCachedNumbers = 2048;

} // namespace

CurvatureHistory::Pair& CurvatureHistory::add(std::size_t most) {
  if (pairs_.size() >= most) {
    spare_.push_back(std::move(pairs_.front()));
    pairs_.pop_front();
    for (Pair& pair : pairs_) {
      if (pair.with_steps.empty()) continue;
      pair.with_steps.erase(pair.with_steps.begin());
      pair.with_changes.erase(pair.with_changes.begin());
    }
  }
  Pair& pair = pairs_.emplace_back();
  if (!spare_.empty()) {
    pair.step = std::move(spare_.back().step);
    pair.change = std::move(spare_.back().change);
    spare_.pop_back();
  }
  pair.step.resize(routes_.keys().size() * width_);
  pair.change.resize(pair.step.size());
  return pair;
}

void CurvatureHistory::clear() {
  std::ranges::move(pairs_, std::back_inserter(spare_));
  pairs_.clear();
}

void CurvatureHistory::release() {
  pairs_.clear();
  spare_.clear();
}

std::vector<double> CurvatureHistory::take_products(std::span<const float> gradient) {
  struct Product {
    const float* left;
    const float* right;
    double* result;
  };
  std::vector<double> with_gradient(2 * pairs_.size());
  std::vector<Product> products;
  for (std::size_t j = 0; j < pairs_.size(); ++j) {
    Pair& pair = pairs_[j];
    products.push_back({gradient.data(), pair.step.data(), &with_gradient[2 * j]});
    products.push_back({gradient.data(), pair.change.data(), &with_gradient[2 * j + 1]});
    if (!pair.with_steps.empty()) continue;
    pair.with_steps.resize(j + 1);
    pair.with_changes.resize(j + 1);
    for (std::size_t i = 0; i <= j; ++i) {
      products.push_back({pair.change.data(), pairs_[i].step.data(), &pair.with_steps[i]});
      products.push_back({pair.change.data(), pairs_[i].change.data(), &pair.with_changes[i]});
    }
  }
  if (products.empty()) return with_gradient;

  const std::span<const std::size_t> bounds = routes_.shard_bounds();
  std::vector<double> by_shard((bounds.size() - 1) * products.size());
  for (std::size_t shard = 0; shard + 1 < bounds.size(); ++shard) {
    const std::size_t end = bounds[shard + 1] * width_;
    for (std::size_t first = bounds[shard] * width_; first < end; first += kCachedNumbers) {
      double* sum = &by_shard[shard * products.size()];
      for (const Product& product : products)
        *sum++ += dot_product(std::min(kCachedNumbers, end - first), product.left + first, product.right + first);
    }
  }
  const std::vector<double> sums = routes_.sum_over_shards(by_shard, products.size());
  for (std::size_t i = 0; i < sums.size(); ++i) *products[i].result = sums[i];
  return with_gradient;
}

void CurvatureHistory::apply_inverse(std::span<const float> gradient, double& factor, std::span<float> result) {
  const std::vector<double> with_gradient = take_products(gradient);
  const std::size_t count = pairs_.size();
  std::vector<double> inverse_curvatures(count); // 0 leaves out a pair that rounding has spoilt
  for (std::size_t i = 0; i < count; ++i) {
    if (!(pairs_[i].with_steps[i] > 0 && pairs_[i].with_changes[i] > 0)) continue;
    inverse_curvatures[i] = 1 / pairs_[i].with_steps[i];
    factor = pairs_[i].with_steps[i] / pairs_[i].with_changes[i];
  }

  // The result is factor * (gradient - Σ of_changes[i] * change[i]) + Σ of_steps[i] * step[i].
  std::vector<double> of_changes(count), of_steps(count);
  for (std::size_t i = count; i-- > 0;) {
    double product = with_gradient[2 * i];
    for (std::size_t j = i + 1; j < count; ++j) product -= of_changes[j] * pairs_[j].with_steps[i];
    of_changes[i] = inverse_curvatures[i] * product;
  }
  for (std::size_t i = 0; i < count; ++i) {
    double product = with_gradient[2 * i + 1];
    for (std::size_t j = 0; j < count; ++j)
      product -= of_changes[j] * pairs_[std::max(i, j)].with_changes[std::min(i, j)];
    product *= factor;
    for (std::size_t j = 0; j < i; ++j) product += of_steps[j] * pairs_[i].with_steps[j];
    of_steps[i] = of_changes[i] - inverse_curvatures[i] * product;
  }

  for (std::size_t first = 0; first < result.size(); first += kCachedNumbers) {
    const std::size_t length = std::min(kCachedNumbers, result.size() - first);
    std::fill_n(&result[first], length, 0.0F);
    add_multiple(length, static_cast<float>(factor), &gradient[first], &result[first]);
    for (std::size_t i = 0; i < count; ++i) {
      add_multiple(length, static_cast<float>(-factor * of_changes[i]), &pairs_[i].change[first], &result[first]);
      add_multiple(length, static_cast<float>(of_steps[i]), &pairs_[i].step[first], &result[first]);
    }
  }
}

} // namespace ps::detail
