#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <unordered_map>
#include <utility>
#include <variant>

#include <nlohmann/json.hpp>

#include "column_summary.hpp"
#include "core/mpi/collectives.hpp"
#include "core/parse_json.hpp"
#include "pregel/detail/exchange/deliver.hpp"
#include "pregel/results/results.hpp"

namespace pregel {
namespace {

using nlohmann::json;

constexpr std::size_t kLargest = 10;
/// Rows of features have hundreds of columns.
constexpr std::size_t kMostColumns = 3;

/// [{NAME: the row's id, "value": …}]. Collective.
json largest(const core::Communicator& comm, const ResultTable& table, std::size_t column, const NameDirectory* names,
             const char* name, const char* value) {
  json rows = json::array();
  for (const TopVertex& top : top_vertices(comm, table, names, kLargest, column))
    rows.push_back({{name, top.vertex}, {value, core::detail::parse_json(top.value)}});
  return rows;
}

json summarise_values(const core::Communicator& comm, const ResultTable& table, const NameDirectory* names) {
  json columns = json::array();
  std::size_t left_out = 0;
  for (std::size_t c = 0; c < table.columns.size(); ++c) {
    const auto& [name, values] = table.columns[c];
    if (std::holds_alternative<std::vector<GlobalId>>(values)) continue;
    if (columns.size() == kMostColumns) {
      ++left_out;
      continue;
    }
    json column = summarise_column(comm, values);
    column["name"] = name;
    column.erase("total");
    column["largest"] = largest(comm, table, c, names, "vertex", "value");
    columns.push_back(std::move(column));
  }
  return {{"columns", columns}, {"columns_left_out", left_out}};
}

/// How many vertices have each label; a label's count is on one rank.
struct GroupSizes {
  ResultTable groups;        // id: the label
  std::uint64_t without = 0; // vertices without a label, on all ranks
};

/// Collective.
GroupSizes group_sizes(const core::Communicator& comm, const std::vector<GlobalId>& labels) {
  std::unordered_map<GlobalId, std::uint64_t> mine{{kNoVertex, 0}};
  for (const GlobalId label : labels) ++mine[label];
  const std::uint64_t without = mine.extract(kNoVertex).mapped();
  GroupSizes sizes;
  sizes.without = core::all_reduce_value(comm, without, core::Reduce::sum);
  std::vector<std::uint64_t> counts;
  for (const auto& [label, count] : sums_by_id(comm, mine)) {
    sizes.groups.ids.push_back(label);
    counts.push_back(count);
  }
  sizes.groups.columns = {{"size", std::move(counts)}};
  return sizes;
}

/// Collective.
json summarise_groups(const core::Communicator& comm, const std::vector<GlobalId>& labels, const NameDirectory* names) {
  const GroupSizes sizes = group_sizes(comm, labels);
  const auto& counts = std::get<std::vector<std::uint64_t>>(sizes.groups.columns.front().values);
  std::array<std::uint64_t, 2> totals{counts.size(), static_cast<std::uint64_t>(std::ranges::count(counts, 1U))};
  core::all_reduce(comm, std::span<std::uint64_t>(totals), core::Reduce::sum);
  json summary{{"groups", totals[0]},
               {"singletons", totals[1]},
               {"without_group", sizes.without},
               {"largest", largest(comm, sizes.groups, 0, names, "group", "size")}};
  json spread = summarise_column(comm, sizes.groups.columns.front().values);
  if (totals[0] != 0) summary["sizes"] = std::move(spread);
  return summary;
}

json summarise_matching(const core::Communicator& comm, const std::vector<GlobalId>& partners) {
  std::uint64_t free = static_cast<std::uint64_t>(std::ranges::count(partners, kNoVertex));
  std::array<std::uint64_t, 2> totals{free, partners.size() - free};
  core::all_reduce(comm, std::span<std::uint64_t>(totals), core::Reduce::sum);
  return {{"edges", totals[1] / 2}, {"matched", totals[1]}, {"free", totals[0]}};
}

json summarise_edges(const core::Communicator& comm, const ResultTable& table) {
  json weights = summarise_column(comm, table.columns.back().values);
  json summary{{"column", table.columns.back().name},
               {"edges", weights.at("count")},
               {"total_weight", weights.value("total", json(0))}};
  if (weights.at("count") != 0) summary["weights"] = std::move(weights);
  return summary;
}

const std::vector<GlobalId>& labels_of(const NamedColumn& column) {
  return std::get<std::vector<GlobalId>>(column.values);
}

} // namespace

json summarise_results(const core::Communicator& comm, const ResultTable& table, const NameDirectory* names,
                       ResultKind kind) {
  static const std::vector<GlobalId> none; // a walk of no steps has no columns
  json summary;
  switch (kind) {
    case ResultKind::values: summary = summarise_values(comm, table, names); break;
    case ResultKind::groups: summary = summarise_groups(comm, labels_of(table.columns.front()), names); break;
    case ResultKind::walks:
      summary = summarise_groups(comm, table.columns.empty() ? none : labels_of(table.columns.back()), names);
      break;
    case ResultKind::matching: summary = summarise_matching(comm, labels_of(table.columns.front())); break;
    case ResultKind::edges: summary = summarise_edges(comm, table); break;
  }
  static constexpr std::array<const char*, 5> kNames{"values", "groups", "walks", "matching", "edges"};
  summary["kind"] = kNames[static_cast<std::size_t>(kind)];
  summary["rows"] = core::all_reduce_value(comm, std::uint64_t{table.ids.size()}, core::Reduce::sum);
  return summary;
}

} // namespace pregel
