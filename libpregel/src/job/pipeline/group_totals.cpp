// Count, sum, minimum and maximum of each group (groups.hpp).
#include <algorithm>
#include <cmath>
#include <variant>

#include "columns.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/log.hpp"
#include "exact_terms.hpp"
#include "groups.hpp"
#include "io/results/result_rows.hpp"
#include "io/values/held_result.hpp"
#include "pregel/error.hpp"
#include "pregel/graph/item_exchange.hpp"
#include "rows_by_key.hpp"
#include "tables/fields.hpp"

namespace pregel::detail {
namespace {

/// Integers of either sign.
using WideInteger = tables::Integer;

/// Of some rows of a group. `Number` is double or WideInteger.
template <class Number>
struct PartialTotals {
  GlobalId key;
  Number sum, least, most;
};

/// By group.
template <class Number>
struct ColumnTotals {
  std::vector<Number> sums, least, most;
};

template <class Number>
void reduce_addends(std::vector<Number>& addends) {
  if constexpr (std::is_same_v<Number, double>) {
    reduce_to_exact_terms(addends);
  } else {
    for (std::size_t i = 1; i < addends.size(); ++i) addends.front() += addends[i];
    addends.resize(1);
  }
}

/// Members are collective.
class GroupTotals {
 public:
  GroupTotals(const core::Communicator& comm, std::span<const GlobalId> keys) : exchange_(comm), own_(keys) {
    struct Count {
      GlobalId key;
      std::uint64_t rows;
    };
    Requests requests(exchange_, own_.size(), [&](std::size_t group) { return keeper_of(own_.key(group), comm); });
    const std::span<const Count> arrived = requests.send([&](std::size_t group) {
      return Count{own_.key(group), own_.rows(group).size()};
    });
    const RowsByKey kept(arrived.size(), [&](std::size_t i) { return arrived[i].key; });
    std::vector<std::int64_t> counts(kept.size());
    for (std::size_t group = 0; group < kept.size(); ++group) {
      totals.ids.push_back(kept.key(group));
      for (const SortItem& item : kept.rows(group))
        counts[group] += static_cast<std::int64_t>(arrived[item.payload].rows);
    }
    totals.columns.push_back({"count", std::move(counts)});
  }

  void add_reals(const std::string& name, const std::vector<double>& values) {
    ColumnTotals<double> found = totals_of<double>(values, kMissingReal);
    totals.columns.push_back({name + "_sum", std::move(found.sums)});
    totals.columns.push_back({name + "_min", std::move(found.least)});
    totals.columns.push_back({name + "_max", std::move(found.most)});
  }

  template <class Integer>
  void add_integers(const std::string& name, const std::vector<Integer>& values, ResultContent content,
                    const std::string& type) {
    const ColumnTotals<WideInteger> found = totals_of<WideInteger>(values, kMissingInteger);
    if (content != ResultContent::time) totals.columns.push_back({name + "_sum", narrowed(name, found.sums)});
    for (const auto& [suffix, extremes] : {std::pair{"_min", &found.least}, {"_max", &found.most}}) {
      if (content == ResultContent::time)
        add_times(totals, name + suffix, narrowed(name, *extremes), type);
      else if (content == ResultContent::boolean)
        add_booleans(totals, name + suffix, narrowed(name, *extremes));
      else
        totals.columns.push_back({name + suffix, narrowed(name, *extremes)});
    }
  }

  ResultTable totals{};

 private:
  /// Local.
  template <class Number, class Value>
  [[nodiscard]] std::vector<PartialTotals<Number>> own_totals(const std::vector<Value>& values) const {
    std::vector<PartialTotals<Number>> partials;
    std::vector<Number> addends;
    for (std::size_t group = 0; group < own_.size(); ++group) {
      addends.clear();
      for (const SortItem& row : own_.rows(group)) {
        const Value value = values[row.payload];
        const bool is_missing = is_missing_value(value) || std::isnan(static_cast<double>(value));
        if (!is_missing) addends.push_back(static_cast<Number>(value) + Number{0}); // -0 becomes 0
      }
      if (addends.empty()) continue;
      const auto [least, most] = std::ranges::minmax(addends);
      reduce_addends(addends);
      for (const Number term : addends) partials.push_back({own_.key(group), term, least, most});
    }
    return partials;
  }

  template <class Number, class Value>
  [[nodiscard]] ColumnTotals<Number> totals_of(const std::vector<Value>& values, Number missing) {
    const std::vector<PartialTotals<Number>> partials = own_totals<Number>(values);
    Requests requests(exchange_, partials.size(),
                      [&](std::size_t i) { return keeper_of(partials[i].key, exchange_.comm()); });
    const auto arrived = requests.send([&](std::size_t i) { return partials[i]; });
    const RowsByKey kept(arrived.size(), [&](std::size_t i) { return arrived[i].key; });

    const std::vector<Number> none(totals.ids.size(), missing);
    ColumnTotals<Number> found{none, none, none};
    std::vector<Number> terms;
    for (std::size_t group = 0, row = 0; group < kept.size(); ++group) {
      while (totals.ids[row] != kept.key(group)) ++row;
      terms.clear();
      for (const SortItem& item : kept.rows(group)) {
        const PartialTotals<Number>& partial = arrived[item.payload];
        found.least[row] = terms.empty() ? partial.least : std::min(found.least[row], partial.least);
        found.most[row] = terms.empty() ? partial.most : std::max(found.most[row], partial.most);
        terms.push_back(partial.sum);
      }
      if constexpr (std::is_same_v<Number, double>) {
        found.sums[row] = rounded_sum(terms);
      } else {
        reduce_addends(terms);
        found.sums[row] = terms.front() == missing ? missing + 1 : terms.front(); // too large either way
      }
    }
    return found;
  }

  [[nodiscard]] std::vector<std::int64_t> narrowed(const std::string& name, const std::vector<WideInteger>& numbers) {
    return core::agree(exchange_.comm(), [&] {
      std::vector<std::int64_t> narrow;
      narrow.reserve(numbers.size());
      for (const WideInteger value : numbers) {
        if (narrow.emplace_back(static_cast<std::int64_t>(value)) != value)
          throw core::InputError("a total of the column " + tables::in_quotes(name) +
                                 " does not fit a signed integer of 64 bits");
      }
      return narrow;
    });
  }

  ItemExchange exchange_;
  RowsByKey own_;
};

/// One typing error, a code such as 007 or a decimal comma keeps a column of numbers text. Collective.
void warn_of_numbers_in_texts(const core::Communicator& comm, const std::string& name, const TextColumn& texts) {
  std::int64_t numbers = 0, others = 0;
  for (std::string text : texts.cells) {
    if (text.empty() || is_word_for_null(tables::Cell::of_text(text))) continue;
    std::erase(text, ',');
    const tables::Cell cell = tables::Cell::of_text(text);
    ++(real_in(cell) || instant_in(cell) ? numbers : others);
  }
  numbers = core::all_reduce_value(comm, numbers, core::Reduce::sum);
  others = core::all_reduce_value(comm, others, core::Reduce::sum);
  if (numbers == 0 || numbers < others || comm.rank() != 0) return;
  core::log_warning("warning: the column " + tables::in_quotes(name) +
                    " has no totals, because it holds texts, though " + (others == 0 ? "all" : "many") +
                    " of them look like numbers or times; convert it, or select the other columns");
}

} // namespace

ResultTable totals_of_groups(const core::Communicator& comm, const ResultTable& table, std::span<const GlobalId> keys) {
  GroupTotals groups(comm, keys);
  for (const NamedColumn& column : table.columns) {
    const ResultContent content = content_of(table, column);
    const std::string type = table.texts.contains(column.name) ? table.texts.at(column.name).type : "";
    if (type == "uint64")
      refuse_on_all_ranks("a total of the column " + tables::in_quotes(column.name) +
                          " does not fit a signed integer of 64 bits");
    if (type == "string") warn_of_numbers_in_texts(comm, column.name, table.texts.at(column.name));
    if (content == ResultContent::vertex || content == ResultContent::text) continue;
    if (content == ResultContent::real)
      groups.add_reals(column.name, std::get<std::vector<double>>(column.values));
    else if (const auto* const integers = std::get_if<std::vector<std::int64_t>>(&column.values))
      groups.add_integers(column.name, *integers, content, type);
    else
      groups.add_integers(column.name, std::get<std::vector<std::uint64_t>>(column.values), content, type);
  }
  return std::move(groups.totals);
}

} // namespace pregel::detail
