#include <bit>
#include <cstdint>
#include <limits>
#include <span>
#include <vector>

#include <nlohmann/json.hpp>

#include "graph/cells.hpp"
#include "pregel/detail/engine/services/checkpointer.hpp"

namespace pregel {
namespace {

constexpr std::uint64_t kUnknown = std::numeric_limits<std::uint64_t>::max();

constexpr std::pair<const char*, std::uint64_t RunReport::*> kTraffic[] = {
    {"values_sent", &RunReport::values_sent},
    {"bytes_sent", &RunReport::bytes_sent},
    {"bytes_between_hosts", &RunReport::bytes_between_hosts}};

/// Calls column(name, member, a value of the stored type): one list for saving and loading, but for `delivered`.
void for_each_column(const auto& column) {
  column("superstep", &SuperstepReport::superstep, std::uint64_t{});
  column("active", &SuperstepReport::active, std::uint64_t{});
  column("sent", &SuperstepReport::sent, std::uint64_t{});
  column("wakeups", &SuperstepReport::wakeups, std::uint64_t{});
  column("compute_seconds", &SuperstepReport::compute_seconds, 0.0);
  column("exchange_seconds", &SuperstepReport::exchange_seconds, 0.0);
  column("wait_seconds", &SuperstepReport::wait_seconds, 0.0);
  column("mode", &SuperstepReport::mode, std::uint8_t{});
  column("all_published", &SuperstepReport::all_published, std::uint8_t{});
}

core::checkpoint::Table save_rows(const std::vector<SuperstepReport>& rows) {
  core::checkpoint::Table table("supersteps", rows.size());
  const auto add = [&]<class T>(const char* name, auto get, T) {
    std::vector<T> cells;
    for (const SuperstepReport& row : rows) cells.push_back(static_cast<T>(std::invoke(get, row)));
    table.add<T>(name, cells);
  };
  for_each_column(add);
  const auto delivered = [](const SuperstepReport& row) { return row.delivered.value_or(kUnknown); };
  add("delivered", delivered, kUnknown);
  return table;
}

std::vector<SuperstepReport> load_rows(const core::checkpoint::Table& table) {
  std::vector<SuperstepReport> rows(table.rows());
  if (rows.empty()) return rows;
  const auto read = [&]<class Member, class T>(const char* name, Member SuperstepReport::*member, T) {
    for (std::size_t i = 0; const T cell : cells_of<T>(table, name)) rows[i++].*member = static_cast<Member>(cell);
  };
  for_each_column(read);
  read("delivered", &SuperstepReport::delivered, kUnknown);
  for (SuperstepReport& row : rows)
    if (row.delivered == kUnknown) row.delivered.reset();
  return rows;
}

} // namespace

void save_report(const RunReport& report, bool with_supersteps, EngineState& state) {
  state.tables.push_back(save_rows(with_supersteps ? report.per_superstep : std::vector<SuperstepReport>()));
  // What is sent is counted by each rank: one row a rank, added up when the state is restored.
  core::checkpoint::Table& traffic = state.tables.emplace_back("traffic", 1);
  for (const auto& [name, sum] : kTraffic) traffic.add<std::uint64_t>(name, std::span(&(report.*sum), 1));

  nlohmann::json& aggregates = state.shared["aggregates"] = nlohmann::json::array();
  for (const auto& [name, value] : report.aggregates) aggregates.push_back({name, std::bit_cast<std::uint64_t>(value)});
}

void load_report(const EngineState& state, RunReport& report) {
  report.per_superstep.clear();
  for (const SuperstepReport& row : load_rows(core::checkpoint::require_table(state.tables, "supersteps")))
    report.add(row);
  const core::checkpoint::Table& traffic = core::checkpoint::require_table(state.tables, "traffic");
  for (const auto& [name, sum] : kTraffic) {
    const bool is_older = sum == &RunReport::bytes_between_hosts && !traffic.has(name);
    if (traffic.rows() == 0 || is_older) continue;
    for (const std::uint64_t count : cells_of<std::uint64_t>(traffic, name)) report.*sum += count;
  }
  for (const auto& entry : state.shared.at("aggregates"))
    report.aggregates.emplace_back(entry.at(0), std::bit_cast<double>(entry.at(1).get<std::uint64_t>()));
}

} // namespace pregel
