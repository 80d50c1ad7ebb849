#include <algorithm>
#include <cmath>
#include <vector>

#include "communities.hpp"
#include "core/detail/exact_sum.hpp"

namespace pregel {
namespace {

/// The sum of the weights, rounded once. Most sums of a few numbers, and all of whole ones, have no rounding on the
/// way.
double rounded_sum(std::span<const WeightedLabel> labels) {
  double sum = 0;
  double lost = 0; // zero if no addition was rounded (Knuth's two-sum)
  for (const WeightedLabel& item : labels) {
    const double next = sum + item.weight;
    const double added = next - sum;
    lost = std::max(lost, std::abs((sum - (next - added)) + (item.weight - added)));
    sum = next;
  }
  if (lost == 0 || labels.size() <= 2) return sum;
  core::ExactSum exact;
  for (const WeightedLabel& item : labels) exact.add(item.weight);
  return exact.value();
}

/// More than half of the weight, by a margin that no rounding fills.
bool has_clear_majority(std::span<const WeightedLabel> labels, GlobalId own) {
  double all = 0, same = 0;
  for (const WeightedLabel& item : labels) {
    all += item.weight;
    same += item.label == own ? item.weight : 0.0;
  }
  return std::isfinite(all) && same > 0.51 * all;
}

} // namespace

std::optional<GlobalId> heaviest_label(std::span<const WeightedLabel> labels, GlobalId own) {
  if (has_clear_majority(labels, own)) return own;
  thread_local std::vector<WeightedLabel> sorted;
  sorted.assign(labels.begin(), labels.end());
  std::ranges::sort(sorted, {}, &WeightedLabel::label);
  GlobalId best = sorted.front().label;
  double most = -1;
  for (std::size_t begin = 0, end = 0; begin < sorted.size(); begin = end) {
    for (end = begin + 1; end < sorted.size() && sorted[end].label == sorted[begin].label;) ++end;
    const double sum = rounded_sum(std::span(sorted).subspan(begin, end - begin));
    if (std::isinf(sum)) return std::nullopt;
    if (sum <= most) continue; // ascending: the smallest label of equal ones comes first
    most = sum;
    best = sorted[begin].label;
  }
  return best;
}

} // namespace pregel
