// The best rows of each group (groups.hpp).
#include <algorithm>
#include <bit>
#include <cmath>
#include <optional>
#include <tuple>
#include <variant>

#include "groups.hpp"
#include "io/results/result_rows.hpp"
#include "io/values/held_result.hpp"
#include "pregel/error.hpp"
#include "pregel/graph/item_exchange.hpp"
#include "rows_by_key.hpp"
#include "tables/fields.hpp"

namespace pregel::detail {
namespace {

struct Candidate {
  GlobalId key;
  std::uint64_t order; // ascends as the value descends
  GlobalId vertex;
  std::uint64_t position; // of its row, or among the arrivals

  friend bool operator<(const Candidate& a, const Candidate& b) noexcept {
    return std::tie(a.order, a.vertex, a.position) < std::tie(b.order, b.vertex, b.position);
  }
};

/// Nothing for a missing value.
template <class Value>
std::optional<std::uint64_t> descending_order_of(Value value) {
  constexpr std::uint64_t kSign = std::uint64_t{1} << 63U;
  if (is_missing_value(value)) return std::nullopt;
  if constexpr (std::is_same_v<Value, double>) {
    if (std::isnan(value)) return std::nullopt;
    const auto bits = std::bit_cast<std::uint64_t>(value + 0.0); // -0 becomes 0
    return (bits & kSign) != 0 ? bits : ~(bits | kSign);
  } else {
    return ~(static_cast<std::uint64_t>(value) ^ (std::is_signed_v<Value> ? kSign : 0));
  }
}

void keep_best(std::vector<Candidate>& candidates, std::uint64_t count) {
  const std::size_t kept = std::min<std::uint64_t>(count, candidates.size());
  std::partial_sort(candidates.begin(), candidates.begin() + static_cast<std::ptrdiff_t>(kept), candidates.end());
  candidates.resize(kept);
}

/// This rank's best of each group. Local.
template <class Value>
std::vector<Candidate> own_candidates(std::span<const GlobalId> ids, const std::vector<Value>& values,
                                      std::span<const GlobalId> keys, std::uint64_t count) {
  const RowsByKey groups(keys);
  std::vector<Candidate> all, of_group;
  for (std::size_t group = 0; group < groups.size(); ++group) {
    of_group.clear();
    for (const SortItem& row : groups.rows(group))
      if (const std::optional<std::uint64_t> order = descending_order_of(values[row.payload]))
        of_group.push_back({groups.key(group), *order, ids[row.payload], row.payload});
    keep_best(of_group, count);
    all.insert(all.end(), of_group.begin(), of_group.end());
  }
  return all;
}

/// The place of each. Local.
std::vector<std::int64_t> places_of_arrivals(std::span<const Candidate> arrived, std::uint64_t count) {
  const RowsByKey groups(arrived.size(), [&](std::size_t i) { return arrived[i].key; });
  std::vector<std::int64_t> places(arrived.size());
  std::vector<Candidate> of_group;
  for (std::size_t group = 0; group < groups.size(); ++group) {
    of_group.clear();
    for (const SortItem& item : groups.rows(group))
      of_group.emplace_back(arrived[item.payload]).position = item.payload;
    keep_best(of_group, count);
    for (std::int64_t place = 0; const Candidate& best : of_group) places[best.position] = ++place;
  }
  return places;
}

} // namespace

std::vector<std::int64_t> places_in_groups(const core::Communicator& comm, const ResultTable& table,
                                           const NamedColumn& column, std::span<const GlobalId> keys,
                                           std::uint64_t count) {
  const ResultContent content = content_of(table, column);
  if (content == ResultContent::vertex || content == ResultContent::text)
    refuse_on_all_ranks("the best rows are chosen by numbers, and the column " + tables::in_quotes(column.name) +
                        " holds " + (content == ResultContent::vertex ? "vertices" : "texts"));
  const std::vector<Candidate> own =
      std::visit([&](const auto& values) { return own_candidates(table.ids, values, keys, count); }, column.values);
  ItemExchange exchange(comm);
  Requests requests(exchange, own.size(), [&](std::size_t i) { return keeper_of(own[i].key, comm); });
  const std::vector<std::int64_t> of_arrivals =
      places_of_arrivals(requests.send([&](std::size_t i) { return own[i]; }), count);
  std::vector<std::int64_t> places(table.ids.size());
  requests.reply([&](std::size_t j) { return of_arrivals[j]; },
                 [&](std::size_t i, std::int64_t place) { places[own[i].position] = place; });
  return places;
}

} // namespace pregel::detail
