#include "data/columns/table_plan.hpp"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "core/run/option_name.hpp"
#include "data/number_field.hpp"

namespace ps {
namespace {

using tables::Basis, tables::Cell;

std::string listed(const std::vector<std::string>& names) {
  constexpr std::size_t kShown = 8;
  std::string text;
  for (std::size_t i = 0; i < std::min(names.size(), kShown); ++i) text += (i == 0 ? "" : ", ") + in_quotes(names[i]);
  return names.size() > kShown ? fmt::format("{} and {} more", text, names.size() - kShown) : text;
}

/// A first line with numbers above all columns of numbers is more likely a row.
void doubt_header(const tables::Layout& layout, tables::Plan& plan) {
  std::size_t numeric = 0;
  for (const tables::Column& column : layout.columns) {
    if (column.from_folders || (column.seen != tables::Content::integer && column.seen != tables::Content::real))
      continue;
    if (!real_in(Cell::of_text(column.name))) return;
    ++numeric;
  }
  if (numeric == 0) return;
  plan.guess("header", fmt::format("line {}", layout.line),
             fmt::format("line {0} has numbers, and is taken to be a header; choose with {1} yes or {1} no",
                         layout.line, core::option_name("header")));
}

/// Such as postal codes.
bool has_codes(const tables::Layout& layout, const tables::Column& column) {
  const auto position = static_cast<std::size_t>(&column - layout.columns.data());
  return column.seen == tables::Content::text &&
         std::ranges::any_of(layout.sample, [&](const std::vector<std::string>& row) {
           return position < row.size() && row[position].size() > 2 && has_leading_zero(Cell::of_text(row[position]));
         });
}

void doubt_features(const tables::Layout& layout, const std::vector<std::string>& asked_categories,
                    const TableColumns& taken, tables::Plan& plan) {
  const std::set<std::string_view> features(taken.features.begin(), taken.features.end());
  const std::set<std::string_view> categories(taken.categories.begin(), taken.categories.end());
  const std::string ignore = core::option_name("ignore");
  for (const tables::Column& column : layout.columns) {
    if (!features.contains(column.name)) continue;
    const std::string name = in_quotes(column.name);
    if (tables::lower_case(column.name) == "id" && asked_categories.empty()) {
      plan.warnings.push_back(fmt::format("{} is taken as a feature; {} leaves it out", name, ignore));
    } else if (column.name.starts_with("Unnamed: ")) {
      plan.guess("feature", name,
                 fmt::format("{} is taken as a feature, but may number the rows; {} leaves it out", name, ignore));
    } else if (asked_categories.empty() && !categories.contains(column.name) && has_codes(layout, column)) {
      plan.guess("feature", name,
                 fmt::format("{} is taken as a number, though it has leading zeros; {} lists the columns of codes",
                             name, core::option_name("categories")));
    } else if (!column.lacking.empty()) {
      plan.guess("feature", name,
                 fmt::format("{}; it is missing in those rows, and {} leaves it out", column.lacking, ignore));
    }
  }
}

} // namespace

tables::Plan plan_of_training_table(const tables::Layout& layout, const DataOptions& options, const TableColumns& taken,
                                    bool has_label) {
  tables::Plan plan = layout.plan;
  const bool are_known = !options.columns.features.empty();
  if (layout.has_header && !layout.is_columnar && !options.states_header && !are_known) doubt_header(layout, plan);
  if (has_label)
    plan.choose("label", in_quotes(taken.label), options.columns.label.empty() ? Basis::only_sensible : Basis::stated);
  if (!taken.classes.empty())
    plan.choose("classes", listed(taken.classes), Basis::only_sensible, "the labels are text");
  if (!taken.weight.empty()) plan.choose("weight", in_quotes(taken.weight), Basis::stated);
  plan.choose("features", listed(taken.features), are_known ? Basis::stated : Basis::only_sensible);
  if (!taken.categories.empty())
    plan.choose("categories", listed(taken.categories),
                options.columns.categories.empty() ? Basis::only_sensible : Basis::stated);
  if (!are_known) doubt_features(layout, options.columns.categories, taken, plan);
  return plan;
}

} // namespace ps
