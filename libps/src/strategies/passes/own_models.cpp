#include "strategies/passes/own_models.hpp"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/random.hpp"
#include "ps/detail/strategies/training/training_options.hpp"

namespace ps::detail {
namespace {

constexpr std::size_t kTrialRows = 16, kTrialFeatures = 3;

/// Their values grow from row to row, so that a loss that differs only for large errors shows.
template <class T>
Examples<T> trial_rows(std::size_t classes, core::CounterRandom& random) {
  Examples<T> rows;
  rows.features = kTrialFeatures;
  rows.row_begin.push_back(0);
  for (; rows.rows < kTrialRows; ++rows.rows) {
    for (std::size_t feature = 0; feature < kTrialFeatures; ++feature) {
      rows.keys.push_back(feature);
      rows.values.push_back(static_cast<T>(random.normal() * static_cast<double>(1 + rows.rows)));
    }
    rows.row_begin.push_back(rows.keys.size());
    rows.labels.push_back(static_cast<T>(rows.rows % classes));
  }
  return rows;
}

template <class T>
bool has_built_in_gradient(SparseModel<T>& model) {
  const std::size_t outputs = model.outputs(), classes = std::max<std::size_t>(2, outputs);
  if (model.width() != outputs || model.common_rows() != 0) return false;
  const auto built_in = make_sparse_model<T>(
      {.kind = model.kind(), .shape = {.features = kTrialFeatures, .classes = classes}, .scaling = model.scaling()});
  if (built_in->width() != outputs) return false;
  core::CounterRandom random(1, 1);
  const Examples<T> rows = trial_rows<T>(classes, random);
  std::vector<T> parameters((kTrialFeatures + 1) * outputs), found(parameters.size()), wanted(parameters.size());
  for (T& weight : parameters) weight = static_cast<T>(random.normal());
  const GradientReady ignored = [](std::size_t, std::size_t) {};
  (void)model.loss_and_gradient(parameters, rows.view(), found, ignored);
  (void)built_in->loss_and_gradient(parameters, rows.view(), wanted, ignored);
  return std::ranges::equal(found, wanted, [](T a, T b) { return !(std::abs(a - b) > 1e-3 * (1 + std::abs(b))); });
}

} // namespace

template <class T>
void require_built_in_gradient(SparseModel<T>& model) {
  if (has_built_in_gradient(model)) return;
  throw core::InputError(fmt::format(
      "{} trains only the built-in {}, and this model has another gradient; train it with sgd, adagrad or ftrl",
      kWholePassRule, model.kind()));
}

template void require_built_in_gradient(SparseModel<float>&);
template void require_built_in_gradient(SparseModel<double>&);

} // namespace ps::detail
