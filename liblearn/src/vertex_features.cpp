#include "vertex_features.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <span>

#include "core/mpi/collectives.hpp"
#include "data/hashed_columns.hpp"

namespace learn {
namespace {

using RawEntry = VertexRows<double>::Entry;

std::span<const RawEntry> row_of(const VertexRows<double>& rows, std::size_t v) {
  return std::span(rows.entries).subspan(rows.row_begin[v], rows.row_begin[v + 1] - rows.row_begin[v]);
}

/// Calls visit(column, number) for each column of numbers, also where the row has a zero, but not where it has a gap.
template <class Visit>
void for_each_number(const FeaturePreparation& preparation, std::span<const RawEntry> row, const Visit& visit) {
  auto entry = row.begin();
  for (std::uint32_t c = 0; c < preparation.names.size(); ++c) {
    const double number = entry != row.end() && entry->column == c ? (entry++)->value : 0;
    if (preparation.categories[c].empty() && !std::isnan(number)) visit(c, number);
  }
}

/// In two passes, so that a large offset costs no precision. Collective.
void fit_moments(const core::Communicator& comm, const VertexRows<double>& rows, FeaturePreparation& preparation) {
  preparation.centres.assign(preparation.names.size(), 0);
  for (int pass = 0; pass < 2; ++pass) {
    ps::ColumnMoments moments(preparation.names.size());
    for (std::size_t v = 0; v + 1 < rows.row_begin.size(); ++v) {
      for_each_number(preparation, row_of(rows, v),
                      [&](std::uint32_t c, double number) { moments.add(c, number - preparation.centres[c]); });
    }
    std::vector<double> means;
    moments.finish(comm, means, preparation.factors);
    if (pass == 0) preparation.centres = means;
  }
}

} // namespace

std::size_t FeaturePreparation::inputs() const noexcept {
  std::size_t count = names.size();
  for (const std::vector<std::string>& texts : categories) count += texts.size();
  return count;
}

void FeaturePreparation::fit(const core::Communicator& comm, const VertexRows<double>& rows) {
  const auto is_number = [&](const RawEntry& entry) { return categories[entry.column].empty(); };
  const auto nonzeros = static_cast<std::uint64_t>(std::ranges::count_if(rows.entries, is_number));
  const auto columns = static_cast<std::uint64_t>(std::ranges::count_if(categories, &std::vector<std::string>::empty));
  const std::uint64_t numbers = columns * (rows.row_begin.size() - 1);
  standardises = 4 * core::all_reduce_value(comm, nonzeros, core::Reduce::sum) >=
                 core::all_reduce_value(comm, numbers, core::Reduce::sum);
  if (standardises) return fit_moments(comm, rows, *this);
  centres.assign(names.size(), std::numeric_limits<float>::min());
  for (const auto& [column, value] : rows.entries)
    if (!std::isnan(value)) centres[column] = std::max(centres[column], std::abs(value));
  core::all_reduce(comm, std::span(centres), core::Reduce::max);
}

VertexRows<float> FeaturePreparation::apply(const VertexRows<double>& rows) const {
  std::vector<std::uint32_t> first_input{static_cast<std::uint32_t>(names.size())}; // of each column's categories
  for (const std::vector<std::string>& texts : categories)
    first_input.push_back(first_input.back() + static_cast<std::uint32_t>(texts.size()));
  VertexRows<float> inputs{{0}, {}};
  for (std::size_t v = 0; v + 1 < rows.row_begin.size(); ++v) {
    const std::span<const RawEntry> row = row_of(rows, v);
    if (standardises) {
      for_each_number(*this, row, [&](std::uint32_t c, double number) {
        inputs.entries.push_back({c, static_cast<float>((number - centres[c]) * factors[c])});
      });
    } else {
      float sum = std::numeric_limits<float>::min();
      for (const auto& [c, number] : row) {
        // A column that training has seen only zeros in has no scale.
        if (!categories[c].empty() || std::isnan(number) || centres[c] <= std::numeric_limits<float>::min()) continue;
        inputs.entries.push_back({c, static_cast<float>(number) / static_cast<float>(centres[c])});
        sum += std::abs(inputs.entries.back().value);
      }
      for (auto& entry : std::span(inputs.entries).subspan(inputs.row_begin.back())) entry.value /= sum;
    }
    for (const auto& [c, place] : row)
      if (!categories[c].empty()) inputs.entries.push_back({first_input[c] + static_cast<std::uint32_t>(place) - 1, 1});
    inputs.row_begin.push_back(inputs.entries.size());
  }
  return inputs;
}

} // namespace learn
