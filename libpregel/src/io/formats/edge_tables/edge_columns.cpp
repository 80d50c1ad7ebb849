#include "edge_columns.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <tuple>

#include <fmt/format.h>

#include "core/run/option_name.hpp"
#include "io/formats/plan_subjects.hpp"
#include "io/text/id_cells.hpp"
#include "kinds_of_ends.hpp"
#include "pregel/error.hpp"
#include "sampled_column.hpp"
#include "tables/decimal_commas.hpp"
#include "tables/fields.hpp"

namespace pregel {
namespace {

using tables::Basis, tables::Content, tables::Meaning;

class ColumnChooser {
 public:
  ColumnChooser(const tables::Table& table, const ReadOptions& options, const ColumnHints& hints)
      : table_(table),
        layout_(table.layout()),
        options_(options),
        hints_(hints),
        has_names_(layout_.has_header || layout_.has_dictionaries) {
    for (std::size_t i = 0; i < layout_.columns.size(); ++i) {
      const bool is_index = layout_.columns.size() > 2 && tables::is_frame_index(name(i));
      if (i != hints.taken && !is_index) free_.push_back(i);
    }
    beyond_ = std::max(layout_.columns.size(), hints.taken ? *hints.taken + 1 : 0);
  }

  EdgeColumns choose() {
    const std::vector<std::string>& chosen = options_.columns;
    if (!chosen.empty() && chosen.size() < (options_.weighted ? 3 : 2)) {
      refuse_on_all_ranks(core::option_name("columns") + " must name the source, the target and with " +
                          core::option_name("weighted") + " the weight");
    }
    choose_ends();
    // Columns behind the ends are more likely than those before.
    std::ranges::stable_partition(free_, [&](std::size_t i) { return i > std::max(found_.source, found_.target); });
    const bool chooses_weight = chosen.size() > 2 && options_.weighted;
    if (chooses_weight) found_.weight = take(table_.position_of(chosen[2]));
    if (!chooses_weight && hints_.konect) found_.weight = take_next();
    if (options_.weighted && (chooses_weight || hints_.konect))
      note(detail::kWeightColumn, found_.weight, Basis::stated);
    if (options_.time_column) find_time(*options_.time_column);
    if (!chooses_weight && !hints_.konect) find_weight();
    if (hints_.konect) found_.declares_weights = *hints_.konect && layout_.columns.size() > 2;
    require_columns();
    check_kinds();
    return found_;
  }

 private:
  [[nodiscard]] const std::string& name(std::size_t i) const { return layout_.columns[i].name; }
  [[nodiscard]] std::string title(std::size_t i) const { return column_title(layout_, i); }
  [[nodiscard]] bool is_stored(std::size_t i) const {
    return !layout_.columns[i].from_folders && !layout_.columns[i].is_range;
  }
  template <class Predicate>
  [[nodiscard]] std::vector<std::size_t> stored_and(const Predicate& holds) const {
    std::vector<std::size_t> columns;
    std::ranges::copy_if(free_, std::back_inserter(columns), [&](std::size_t i) { return is_stored(i) && holds(i); });
    return columns;
  }
  std::size_t take(std::size_t column) {
    std::erase(free_, column);
    return column;
  }
  std::size_t take_next() {
    const std::vector<std::size_t> left = stored_and([](std::size_t) { return true; });
    return left.empty() ? beyond_++ : take(left.front());
  }
  /// The `evidence` of a guess says what was taken.
  void note(const std::string& role, std::size_t column, Basis basis, std::string evidence = {},
            const std::string& readings = {}) {
    if (basis == Basis::guess)
      evidence +=
          fmt::format("; {} chooses the columns{}", core::option_name(role == "time" ? "time" : "columns"), readings);
    found_.plan.choose(role, title(column), basis, std::move(evidence));
  }

  void choose_ends() {
    Ends ends{0, 1, Basis::stated, ""};
    if (!options_.columns.empty()) {
      ends.source = table_.position_of(options_.columns[0]);
      ends.target = table_.position_of(options_.columns[1]);
    } else if (layout_.has_header && free_.size() >= 2 && !hints_.begins_with_ends) {
      ends = check_ends(table_, free_, find_ends(layout_, free_));
    } else if (!hints_.begins_with_ends) {
      ends = {take_next(), take_next(), Basis::only_sensible, "by position"};
    }
    found_.source = take(ends.source);
    found_.target = take(ends.target);
    std::string readings;
    if (ends.basis == Basis::guess)
      ends.evidence = fmt::format("edges are taken to lead from {} to {}", title(ends.source), title(ends.target));
    if (const auto& rival = ends.rival)
      readings = fmt::format(", as {},{} or {},{}", name(ends.source), name(ends.target), name((*rival)[0]),
                             name((*rival)[1]));
    note("source", ends.source, ends.basis, ends.evidence, readings);
    note("target", ends.target, ends.basis, ends.evidence, readings);
  }

  /// Collective.
  void check_kinds() {
    if (!layout_.has_header || hints_.begins_with_ends) return;
    found_.kinds = columns_of_kinds(layout_.columns, {found_.source, found_.target});
    if (doubt_kinds_in_first_rows(table_, found_, options_, found_.plan)) found_.kinds.reset();
  }

  void find_time(const std::string& chosen) {
    if (!chosen.empty()) {
      found_.time = take(table_.position_of(chosen));
      note("time", *found_.time, Basis::stated);
      return;
    }
    std::vector<std::size_t> likely = columns_called(layout_, free_, Meaning::time);
    if (likely.empty() && has_names_)
      likely = stored_and([&](std::size_t i) { return layout_.columns[i].likely_content() == Content::time; });
    if (likely.empty() && has_names_)
      likely = stored_and([&](std::size_t i) { return !means(name(i), Meaning::weight); });
    if (likely.empty() && has_names_) table_.refuse("no column is left for the times");
    found_.time = likely.empty() ? take_next() : take(likely.front());
    if (likely.size() > 1)
      note("time", *found_.time, Basis::guess, "times are taken from " + title(*found_.time));
    else
      note("time", *found_.time, Basis::only_sensible);
  }

  [[nodiscard]] bool has_numbers(std::size_t i) const {
    const tables::Column& column = layout_.columns[i];
    const Content content =
        column.content == Content::text && column.seen != Content::unknown ? column.seen : column.likely_content();
    return content == Content::integer || content == Content::real || content == Content::unknown;
  }

  [[nodiscard]] bool has_decimal_commas(std::size_t i) const {
    return decimal_commas_in(layout_, i) == tables::DecimalCommas::certain;
  }

  void note_unused_numbers() {
    std::vector<std::size_t> amounts = stored_and([&](std::size_t i) {
      const bool is_amount = tables::names_length(name(i)) || tables::names_quantity(name(i)) ||
                             layout_.columns[i].likely_content() == Content::real;
      return is_amount && (has_numbers(i) || has_decimal_commas(i)) && !means(name(i), Meaning::time);
    });
    std::ranges::stable_partition(amounts, [&](std::size_t i) { return tables::names_length(name(i)); });
    if (!amounts.empty()) note(detail::kUnusedNumbers, amounts.front(), Basis::stated, "weights were not asked for");
  }

  /// If the first of the `likely` columns has mostly zeros or ids, or says when something was, an amount goes before it.
  /// Collective.
  void prefer_amounts(std::vector<std::size_t>& likely) const {
    const std::vector<std::vector<std::string>> values = table_.first_values_of(likely);
    std::set<std::size_t> dates, zeros;
    for (std::size_t i = 0; i < likely.size(); ++i) {
      const SampledColumn column(values[i]);
      const bool is_amount =
          tables::names_quantity(name(likely[i])) && !tables::lower_case(name(likely[i])).ends_with("time");
      if (tables::names_calendar_unit(name(likely[i])) || (column.has_epoch_times() && !is_amount))
        dates.insert(likely[i]);
      if (column.is_mostly_zero()) zeros.insert(likely[i]);
    }
    const std::size_t first = likely.front();
    if (!dates.contains(first) && !zeros.contains(first) && !tables::names_ids(name(first))) return;
    std::ranges::stable_sort(likely, {}, [&](std::size_t i) {
      return std::tuple(dates.contains(i), !tables::names_quantity(name(i)), zeros.contains(i),
                        tables::names_ids(name(i)));
    });
  }

  void find_weight() {
    std::vector<std::size_t> likely =
        stored_and([&](std::size_t i) { return tables::lower_case(name(i)) == "weight"; });
    if (likely.empty()) likely = columns_called(layout_, free_, Meaning::weight);
    found_.declares_weights = !likely.empty();
    if (likely.empty()) likely = columns_called(layout_, free_, Meaning::measure);
    const bool is_named = !likely.empty();
    if (!is_named && has_names_) {
      likely = stored_and([&](std::size_t i) {
        return has_numbers(i) && !means(name(i), Meaning::row) && !means(name(i), Meaning::time);
      });
    }
    if (!options_.weighted && !found_.declares_weights && has_names_) note_unused_numbers();
    if (options_.weighted && !is_named && likely.size() > 1) prefer_amounts(likely);
    // Attributes come in no order, so the only number among them may be anything.
    const bool is_attribute = hints_.begins_with_ends || layout_.has_dictionaries;
    if (likely.empty() && is_attribute && options_.weighted) refuse_without_weights();
    // Beside a column that is called time, that may be the time of travel, and the other one a key.
    const auto is_rival = [&](std::size_t i) {
      return (has_numbers(i) || has_decimal_commas(i)) && !means(name(i), Meaning::row);
    };
    const bool has_rivals =
        !is_named && !likely.empty() && !tables::names_quantity(name(likely.front())) &&
        (stored_and(is_rival).size() > 1 || tables::lower_case(name(likely.front())).ends_with("id"));
    const bool is_doubtful = likely.size() > 1 || (!is_named && has_names_ && (likely.empty() || is_attribute));
    found_.weight = likely.empty() ? take_next() : take(likely.front());
    if (!options_.weighted) return;
    if (is_doubtful || has_rivals)
      note(detail::kWeightColumn, found_.weight, Basis::guess, "weights are taken from " + title(found_.weight));
    else
      note(detail::kWeightColumn, found_.weight, Basis::only_sensible, is_named ? "the usual name" : "");
  }

  [[noreturn]] void refuse_without_weights() const {
    std::string others;
    for (const std::size_t i : free_) others += (others.empty() ? ", only " : ", ") + title(i);
    table_.refuse(
        fmt::format("edges have no attribute \"weight\" and none with numbers{}; {} source,target,NAME chooses one",
                    others.substr(0, 300), core::option_name("columns")));
  }

  void require_columns() const {
    const std::size_t last =
        std::max({found_.source, found_.target, options_.weighted ? found_.weight : 0, found_.time.value_or(0)});
    const auto unnamed = std::ranges::count(layout_.columns, "", &tables::Column::name);
    if (!layout_.is_list && last >= layout_.columns.size() && unnamed > 1)
      table_.refuse(fmt::format("{} columns have no name; if this line is a title, remove it", unnamed));
    if (!layout_.is_list && last >= layout_.columns.size()) {
      table_.refuse(fmt::format("expected {} columns or more{}; found {}", last + 1,
                                layout_.is_columnar ? "" : ", separated by comma, semicolon, tab or blanks",
                                layout_.columns.size()));
    }
    for (const std::size_t end : {found_.source, found_.target}) {
      if (end < layout_.columns.size() && !layout_.columns[end].lacking.empty())
        refuse_on_all_ranks(layout_.columns[end].lacking);
      require_ids(table_, end);
    }
    if (options_.weighted)
      table_.require_content(found_.weight, {Content::integer, Content::real, Content::text}, "a weight");
    if (found_.time)
      table_.require_content(*found_.time, {Content::time, Content::integer, Content::real, Content::text}, "a time");
  }

  const tables::Table& table_;
  const tables::Layout& layout_;
  const ReadOptions& options_;
  const ColumnHints& hints_;
  bool has_names_;
  std::vector<std::size_t> free_; // columns that are not taken yet
  std::size_t beyond_;            // the next position behind all columns
  EdgeColumns found_;
};

} // namespace

EdgeColumns choose_edge_columns(const tables::Table& table, const ReadOptions& options, const ColumnHints& hints) {
  return ColumnChooser(table, options, hints).choose();
}

std::string column_title(const tables::Layout& layout, std::size_t column) {
  const bool has_name = column < layout.columns.size() &&
                        (layout.has_header || layout.columns[column].name != std::to_string(column + 1));
  return has_name ? tables::in_quotes(layout.columns[column].name) : fmt::format("column {}", column + 1);
}

std::vector<std::size_t> columns_called(const tables::Layout& layout, const std::vector<std::size_t>& candidates,
                                        Meaning meaning) {
  std::vector<std::size_t> stored, of_folders;
  for (const std::size_t i : candidates)
    if (means(layout.columns[i].name, meaning)) (layout.columns[i].from_folders ? of_folders : stored).push_back(i);
  return stored.empty() ? of_folders : stored;
}

} // namespace pregel
