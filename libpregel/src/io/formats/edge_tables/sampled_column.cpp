#include "sampled_column.hpp"

#include <algorithm>
#include <functional>
#include <optional>

#include "sampled_ids.hpp"

namespace pregel {

SampledColumn::SampledColumn(const std::vector<std::string>& cells) : rows_(cells.size()) {
  constexpr std::size_t kShortestHash = 16;
  numbers_.reserve(cells.size());
  for (const std::string& text : cells) {
    const tables::Cell cell = tables::Cell::of_text(text);
    if (text.empty() || is_word_for_null(cell)) continue;
    values_.insert(text);
    has_words_ = has_words_ || is_word(text);
    zeros_ += real_in(cell) == 0.0 ? 1U : 0U;
    if (const std::optional<tables::Ticks> number = time_in(cell)) numbers_.push_back(*number);
  }
  if (numbers_.size() != rows_) numbers_.clear();
  if (values_.empty()) return;
  const std::size_t length = values_.begin()->size();
  const auto has_that_length = [length](const std::string& value) { return value.size() == length; };
  if (has_words_ && length >= kShortestHash && std::ranges::all_of(values_, has_that_length)) fixed_length_ = length;
}

bool SampledColumn::ascends() const {
  return !numbers_.empty() && std::ranges::is_sorted(numbers_);
}

bool SampledColumn::has_epoch_times() const {
  constexpr tables::Ticks k1980 = 315'532'800 * tables::kTicksAUnit, k2100 = 4'102'444'800 * tables::kTicksAUnit;
  if (numbers_.empty()) return false;
  const auto [least, most] = std::ranges::minmax(numbers_);
  for (const tables::Ticks units : {1, 1'000, 1'000'000, 1'000'000'000})
    if (least >= k1980 * units && most <= k2100 * units) return true;
  return false;
}

bool SampledColumn::is_mostly_zero() const {
  return 2 * zeros_ > rows_;
}

bool SampledColumn::is_like(const SampledColumn& other) const noexcept {
  return has_words_ == other.has_words_ &&
         (fixed_length_ == other.fixed_length_ || std::min(fixed_length_, other.fixed_length_) == 0);
}

double SampledColumn::share_in(const SampledColumn& other) const {
  const auto shared =
      std::ranges::count_if(values_, [&](const std::string& value) { return other.values_.contains(value); });
  return static_cast<double>(shared) / static_cast<double>(std::max<std::size_t>(values_.size(), 1));
}

double SampledColumn::overlap(const SampledColumn& other) const {
  return std::min(share_in(other), other.share_in(*this));
}

bool SampledColumn::never_exceeds(const SampledColumn& other) const {
  return !numbers_.empty() && std::ranges::equal(numbers_, other.numbers_, std::less_equal());
}

} // namespace pregel
