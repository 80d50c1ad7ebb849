#include "sampled_ids.hpp"

#include <algorithm>

#include "core/reading/table_record.hpp"
#include "tables/cell.hpp"

namespace pregel {

bool is_word(std::string_view field) {
  const tables::Cell cell = tables::Cell::of_text(field);
  if (field.starts_with("0x") && is_long_code(cell)) return true;
  return field.find_first_not_of("0123456789., ") != std::string_view::npos && !real_in(cell) &&
         !is_word_for_null(cell);
}

void SampledIds::add_row(const std::vector<std::string_view>& ids) {
  const std::size_t words_before = words_;
  for (const std::string_view field : ids) {
    const std::string_view id = core::trimmed(field);
    if (id.empty()) continue;
    const tables::Cell cell = tables::Cell::of_text(id);
    ++all_;
    shortest_ = std::min(shortest_, id.size());
    if (has_leading_zero(cell) && integer_in(cell)) longest_padded_ = std::max(longest_padded_, id.size());
    if (integer_in(cell).value_or(0) < 0) different_negatives_.insert(id);
    if (!is_word(id)) continue;
    ++words_;
    different_words_.insert(id);
  }
  rows_of_numbers_ += words_ == words_before ? 1 : 0;
  rows_of_words_ += words_ == words_before + ids.size() ? 1 : 0;
}

std::string SampledIds::evidence_of_names() const {
  if (words_ != 0 && (rows_of_numbers_ == 0 || 2 * words_ >= all_ || different_words_.size() >= kFewestOddIds))
    return "the first rows have non-numeric ids";
  return longest_padded_ > shortest_ ? "leading zeros tell ids apart" : "";
}

} // namespace pregel
