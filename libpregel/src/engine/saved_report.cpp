#include <bit>
#include <cstdint>
#include <limits>
#include <span>
#include <vector>

#include <nlohmann/json.hpp>

#include "pregel/engine/checkpointer.hpp"
#include "pregel/graph/cells.hpp"

namespace pregel {
namespace {

constexpr std::uint64_t kUnknown = std::numeric_limits<std::uint64_t>::max();

/// Calls field(name, member access as uint64 or double) for each column: one list for both directions.
template <class Field>
void for_each_count(Field&& field) {
  field("superstep", &SuperstepReport::superstep);
  field("active", &SuperstepReport::active);
  field("sent", &SuperstepReport::sent);
  field("wakeups", &SuperstepReport::wakeups);
}
template <class Field>
void for_each_time(Field&& field) {
  field("compute_seconds", &SuperstepReport::compute_seconds);
  field("exchange_seconds", &SuperstepReport::exchange_seconds);
  field("wait_seconds", &SuperstepReport::wait_seconds);
}

template <class T, class Get>
void add(core::checkpoint::Table& table, const char* name, const std::vector<SuperstepReport>& rows, Get&& get) {
  std::vector<T> cells;
  cells.reserve(rows.size());
  for (const SuperstepReport& row : rows) cells.push_back(static_cast<T>(get(row)));
  table.add<T>(name, std::span<const T>(cells));
}

core::checkpoint::Table save_rows(const std::vector<SuperstepReport>& rows) {
  core::checkpoint::Table table("supersteps", rows.size());
  for_each_count([&](const char* name, auto member) {
    add<std::uint64_t>(table, name, rows, [&](const SuperstepReport& row) { return row.*member; });
  });
  for_each_time([&](const char* name, auto member) {
    add<double>(table, name, rows, [&](const SuperstepReport& row) { return row.*member; });
  });
  add<std::uint64_t>(table, "delivered", rows, [](const auto& row) { return row.delivered.value_or(kUnknown); });
  add<std::uint8_t>(table, "mode", rows, [](const auto& row) { return row.mode; });
  add<std::uint8_t>(table, "all_published", rows, [](const auto& row) { return row.all_published ? 1 : 0; });
  return table;
}

std::vector<SuperstepReport> load_rows(const core::checkpoint::Table& table) {
  std::vector<SuperstepReport> rows(table.rows());
  if (rows.empty()) return rows;
  for_each_count([&](const char* name, auto member) {
    const std::span<const std::uint64_t> cells = cells_of<std::uint64_t>(table, name);
    for (std::size_t i = 0; i < rows.size(); ++i) rows[i].*member = cells[i];
  });
  for_each_time([&](const char* name, auto member) {
    const std::span<const double> cells = cells_of<double>(table, name);
    for (std::size_t i = 0; i < rows.size(); ++i) rows[i].*member = cells[i];
  });
  const std::span<const std::uint64_t> delivered = cells_of<std::uint64_t>(table, "delivered");
  const std::span<const std::uint8_t> mode = cells_of<std::uint8_t>(table, "mode");
  const std::span<const std::uint8_t> all_published = cells_of<std::uint8_t>(table, "all_published");
  for (std::size_t i = 0; i < rows.size(); ++i) {
    if (delivered[i] != kUnknown) rows[i].delivered = delivered[i];
    rows[i].mode = static_cast<FoldMode>(mode[i]);
    rows[i].all_published = all_published[i] != 0;
  }
  return rows;
}

} // namespace

void save_report(const RunReport& report, bool with_supersteps, EngineState& state) {
  state.tables.push_back(save_rows(with_supersteps ? report.per_superstep : std::vector<SuperstepReport>()));
  // What is sent is counted by each rank: one row a rank, added up when the state is restored.
  core::checkpoint::Table traffic("traffic", 1);
  traffic.add<std::uint64_t>("values_sent", std::span(&report.values_sent, 1));
  traffic.add<std::uint64_t>("bytes_sent", std::span(&report.bytes_sent, 1));
  traffic.add<std::uint64_t>("bytes_between_hosts", std::span(&report.bytes_between_hosts, 1));
  state.tables.push_back(std::move(traffic));

  nlohmann::json& aggregates = state.shared["aggregates"] = nlohmann::json::array();
  for (const auto& [name, value] : report.aggregates) aggregates.push_back({name, std::bit_cast<std::uint64_t>(value)});
}

void load_report(const EngineState& state, RunReport& report) {
  report.per_superstep = load_rows(core::checkpoint::require_table(state.tables, "supersteps"));
  const core::checkpoint::Table& traffic = core::checkpoint::require_table(state.tables, "traffic");
  if (traffic.rows() > 0) {
    const auto values_sent = cells_of<std::uint64_t>(traffic, "values_sent");
    const auto bytes_sent = cells_of<std::uint64_t>(traffic, "bytes_sent");
    for (const std::uint64_t values : values_sent) report.values_sent += values;
    for (const std::uint64_t bytes : bytes_sent) report.bytes_sent += bytes;
  }
  if (traffic.has("bytes_between_hosts")) { // older checkpoints lack it
    for (const std::uint64_t bytes : cells_of<std::uint64_t>(traffic, "bytes_between_hosts"))
      report.bytes_between_hosts += bytes;
  }
  for (const auto& entry : state.shared.at("aggregates"))
    report.aggregates.emplace_back(entry.at(0), std::bit_cast<double>(entry.at(1).get<std::uint64_t>()));
}

} // namespace pregel
