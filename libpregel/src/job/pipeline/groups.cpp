#include "groups.hpp"

#include <algorithm>
#include <cmath>
#include <variant>

#include "columns.hpp"
#include "core/mpi/collectives.hpp"
#include "io/values/held_result.hpp"
#include "pregel/error.hpp"
#include "row_finder.hpp"
#include "tables/fields.hpp"

namespace pregel::detail {
namespace {

bool on_any_rank(const core::Communicator& comm, bool holds) {
  return core::all_reduce_value(comm, holds ? 1 : 0, core::Reduce::max) != 0;
}

/// word_at(row) is empty for a row without a group.
template <class WordAt>
Grouping groups_by_word(const VertexTable& by, NameOrder order, const WordAt& word_at) {
  std::vector<StringPack> words(1);
  std::vector<std::size_t> rows;
  for (std::size_t row = 0; row < by.rows().ids.size(); ++row) {
    if (const auto& word = word_at(row); !word.empty()) {
      words.front().add(word);
      rows.push_back(row);
    }
  }
  std::vector<GlobalId> ids;
  NameDirectory names = NameDirectory::from_packs(by.comm(), std::move(words), order, by.team(), ids);
  Grouping groups{std::vector(by.rows().ids.size(), kNoVertex), {std::make_shared<NameDirectory>(std::move(names))}};
  for (std::size_t i = 0; i < rows.size(); ++i) groups.keys[rows[i]] = ids[i];
  return groups;
}

Grouping groups_by_number(const VertexTable& by, const std::vector<std::int64_t>& numbers) {
  if (on_any_rank(by.comm(), std::ranges::any_of(numbers, [](std::int64_t group) { return group < 0; }))) {
    return groups_by_word(by, NameOrder::signed_numbers, [&](std::size_t row) {
      return numbers[row] == kMissingInteger ? "" : std::to_string(numbers[row]);
    });
  }
  Grouping groups;
  groups.keys.reserve(numbers.size());
  for (const std::int64_t group : numbers)
    groups.keys.push_back(group == kMissingInteger ? kNoVertex : GlobalId{static_cast<std::uint64_t>(group)});
  return groups;
}

/// pandas makes reals of integers once one is missing.
std::vector<std::int64_t> whole_numbers_in(const VertexTable& by, const NamedColumn& column) {
  std::vector<std::int64_t> numbers;
  bool has_others = false;
  for (const double value : std::get<std::vector<double>>(column.values)) {
    const bool is_whole = std::abs(value) < tables::kFirstInexactInteger && value == std::trunc(value);
    has_others = has_others || !(is_whole || value == kMissingReal || std::isnan(value));
    numbers.push_back(is_whole ? static_cast<std::int64_t>(value) : kMissingInteger);
  }
  if (on_any_rank(by.comm(), has_others))
    refuse_on_all_ranks("the column " + tables::in_quotes(column.name) +
                        " has fractions; a group is a vertex, a whole number or a text");
  return numbers;
}

} // namespace

Grouping groups_in(const VertexTable& by) {
  const ResultTable& table = by.rows();
  const NamedColumn& column = column_called(table, "");
  const ResultContent content = content_of(table, column);
  if (content == ResultContent::vertex) return {std::get<std::vector<GlobalId>>(column.values), by.naming()};
  if (content == ResultContent::real) return groups_by_number(by, whole_numbers_in(by, column));
  if (content != ResultContent::integer) {
    return groups_by_word(by, NameOrder::bytewise,
                          [&](std::size_t row) -> const std::string& { return text_in_row(table, column, row); });
  }
  if (const auto* const numbers = std::get_if<std::vector<std::int64_t>>(&column.values))
    return groups_by_number(by, *numbers);
  Grouping groups;
  for (const std::uint64_t group : std::get<std::vector<std::uint64_t>>(column.values))
    groups.keys.push_back(GlobalId{group});
  return groups;
}

Grouping groups_of(const VertexTable& table, const VertexTable& by) {
  Grouping groups = groups_in(by);
  groups.keys = RowFinder(by, table.rows().ids, table.naming().names.get()).fetch(groups.keys, kNoVertex);
  return groups;
}

} // namespace pregel::detail
