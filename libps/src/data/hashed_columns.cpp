#include "data/hashed_columns.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>

#include "core/mpi/collectives.hpp"
#include "core/reading/table_record.hpp"

namespace ps {
namespace {

/// "1,71" or "1,200.5": meant as a number, so it is to be refused as one rather than taken for a category.
bool has_digits_and_commas(const tables::Cell& cell) {
  std::string scratch;
  const std::string_view text = core::trimmed(text_of(cell, scratch));
  return text.find(',') != text.npos && text.find_first_not_of("0123456789,.+-") == text.npos;
}

} // namespace

std::optional<double> number_in(const tables::Cell& cell) {
  if (const std::optional<double> value = real_in(cell)) return value;
  const std::optional<bool> truth = truth_in(cell);
  return truth ? std::optional<double>(*truth) : std::nullopt;
}

bool is_missing(const tables::Cell& cell) {
  constexpr std::array<std::string_view, 7> kWords{"", "na", "n/a", "nan", "null", "none", "?"};
  std::string scratch;
  const std::string_view text = core::trimmed(text_of(cell, scratch));
  return text.size() <= 4 && std::ranges::count(kWords, tables::lower_case(text)) != 0;
}

std::vector<char> find_categories(const core::Communicator& comm, const tables::Table& table,
                                  const std::vector<std::size_t>& columns) {
  constexpr std::size_t kRows = 1000;
  std::vector<std::int64_t> more_numbers(columns.size()); // than words
  std::size_t rows = 0;
  tables::Place first = std::numeric_limits<tables::Place>::max();
  const auto take = [&](int, const tables::Batch& batch) {
    for (std::size_t row = 0; row < batch.size(); ++row) {
      first = std::min(first, batch.places[row]);
      for (std::size_t c = 0; c < columns.size(); ++c) {
        const tables::Cell& cell = batch.at(row, c);
        more_numbers[c] += number_in(cell) || has_digits_and_commas(cell) ? 2 : is_missing(cell) ? 0 : -1;
      }
      if (++rows == kRows) throw tables::Enough();
    }
  };
  const auto has_no_rows = [&] { return core::all_reduce_value(comm, rows, core::Reduce::max) == 0; };
  core::ThreadTeam team(1);
  if (!columns.empty()) table.scan(team, {.columns = columns, .take = take, .after_round = has_no_rows});
  if (first != core::all_reduce_value(comm, first, core::Reduce::min)) std::ranges::fill(more_numbers, 0);
  core::all_reduce(comm, std::span(more_numbers), core::Reduce::sum);
  std::vector<char> categories(columns.size());
  for (std::size_t c = 0; c < columns.size(); ++c) {
    const tables::Content content = table.layout().columns[columns[c]].content;
    const bool may_be_text = content == tables::Content::text || content == tables::Content::unknown;
    categories[c] = static_cast<char>(may_be_text && more_numbers[c] <= 0);
  }
  return categories;
}

void ColumnMoments::finish(const core::Communicator& comm, std::vector<double>& means, std::vector<double>& factors) {
  constexpr std::size_t kWords = core::ExactSum::kWords;
  std::vector<std::int64_t> words(sums_.size() * kWords);
  const auto words_of = [&](std::size_t sum) { return std::span(words).subspan(sum * kWords).first<kWords>(); };
  for (std::size_t s = 0; s < sums_.size(); ++s) sums_[s].store(words_of(s));
  core::all_reduce(comm, std::span(words), core::Reduce::sum);
  core::all_reduce(comm, std::span(counts_), core::Reduce::sum);
  for (std::size_t s = 0; s < sums_.size(); ++s) sums_[s].load(words_of(s));
  means.clear();
  factors.clear();
  for (std::size_t c = 0; c < counts_.size(); ++c) {
    const auto count = static_cast<double>(std::max<std::uint64_t>(1, counts_[c]));
    const double mean = sums_[2 * c].value() / count, variance = sums_[2 * c + 1].value() / count - mean * mean;
    means.push_back(mean);
    factors.push_back(variance > 1e-15 * mean * mean ? 1 / std::sqrt(variance) : 0);
  }
}

} // namespace ps
