#include "pregel/detail/engine/services/run_report.hpp"

#include <algorithm>
#include <array>

#include <nlohmann/json.hpp>

#include "core/detail/clock.hpp"
#include "core/mpi/collectives.hpp"

namespace pregel {

const char* fold_mode_name(FoldMode mode) {
  switch (mode) {
    case FoldMode::none: return "none";
    case FoldMode::pull: return "pull";
    case FoldMode::push: return "push";
    case FoldMode::list: break;
  }
  return "list";
}

/// Adds the supersteps of `next` to `row`.
static void merge_rows(SuperstepReport& row, const SuperstepReport& next) {
  const auto is_known = [](const SuperstepReport& r) { return r.delivered || r.sent == 0; };
  if (is_known(row) && is_known(next))
    row.delivered = row.delivered.value_or(0) + next.delivered.value_or(0);
  else
    row.delivered.reset();
  row.active += next.active;
  row.sent += next.sent;
  row.wakeups += next.wakeups;
  row.compute_seconds += next.compute_seconds;
  row.exchange_seconds += next.exchange_seconds;
  row.wait_seconds += next.wait_seconds;
  row.all_published = row.all_published && next.all_published;
}

/// The last two rows are never merged, so an observer can read what the last superstep has added to the one before.
void RunReport::add(const SuperstepReport& row) {
  constexpr std::size_t kMostMergedRows = 2000;
  std::vector<SuperstepReport>& rows = per_superstep;
  rows.push_back(row);
  const auto length = [&](std::size_t i) { return rows[i + 1].superstep - rows[i].superstep; };
  const std::size_t count = rows.size();
  if (count > kSingleRows + 4 && length(count - 4) < length(kSingleRows)) {
    merge_rows(rows[count - 4], rows[count - 3]);
    rows.erase(rows.end() - 3);
  } else if (count == kSingleRows + kMostMergedRows + 2) {
    for (std::size_t pair = 0; pair < kMostMergedRows / 2; ++pair) {
      rows[kSingleRows + pair] = rows[kSingleRows + 2 * pair];
      merge_rows(rows[kSingleRows + pair], rows[kSingleRows + 2 * pair + 1]);
    }
    rows.erase(rows.begin() + kSingleRows + kMostMergedRows / 2, rows.end() - 2);
  }
}

std::uint64_t RunReport::messages_sent() const {
  std::uint64_t total = 0;
  for (const SuperstepReport& row : per_superstep) total += row.sent;
  return total;
}

std::optional<std::uint64_t> RunReport::messages_delivered() const {
  std::uint64_t total = 0;
  for (const SuperstepReport& row : per_superstep) {
    if (!row.delivered && row.sent != 0) return std::nullopt;
    total += row.delivered.value_or(0);
  }
  return total;
}

std::uint64_t RunReport::wakeups() const {
  std::uint64_t total = 0;
  for (const SuperstepReport& row : per_superstep) total += row.wakeups;
  return total;
}

std::uint64_t RunReport::vertex_computations() const {
  std::uint64_t total = 0;
  for (const SuperstepReport& row : per_superstep) total += row.active;
  return total;
}

void RunReport::reduce(const core::Communicator& comm) {
  const double largest = core::all_reduce_value(comm, compute_seconds, core::Reduce::max);
  std::array<double, 3> phases{compute_seconds, 0, 0};
  auto& [compute, exchange, wait] = phases;
  for (const SuperstepReport& row : per_superstep) {
    exchange += row.exchange_seconds;
    wait += row.wait_seconds;
  }
  core::all_reduce(comm, std::span<double>(phases), core::Reduce::sum);
  mean_seconds = {compute / comm.size(), exchange / comm.size(), wait / comm.size()};
  imbalance = mean_seconds.compute > 0 ? largest / mean_seconds.compute : 1;
  const core::Stopwatch two_rounds;
  slowest_rank =
      core::all_reduce_value(comm, compute_seconds == largest ? comm.rank() : comm.size(), core::Reduce::min);
  std::array<std::uint64_t, 3> volume{values_sent, bytes_sent, bytes_between_hosts};
  core::all_reduce(comm, std::span<std::uint64_t>(volume), core::Reduce::sum);
  round_seconds = two_rounds.seconds() / 2;
  values_sent = volume[0];
  bytes_sent = volume[1];
  bytes_between_hosts = volume[2];
  std::vector<double> times;
  times.reserve(per_superstep.size() * 3);
  for (const SuperstepReport& row : per_superstep)
    times.insert(times.end(), {row.compute_seconds, row.exchange_seconds, row.wait_seconds});
  core::all_reduce(comm, std::span<double>(times), core::Reduce::max);
  for (std::size_t i = 0; i < per_superstep.size(); ++i) {
    per_superstep[i].compute_seconds = times[3 * i];
    per_superstep[i].exchange_seconds = times[3 * i + 1];
    per_superstep[i].wait_seconds = times[3 * i + 2];
  }
}

nlohmann::json RunReport::to_json(bool with_rows) const {
  nlohmann::json rows = nlohmann::json::array();
  for (const SuperstepReport& row : std::span(per_superstep).first(with_rows ? per_superstep.size() : 0)) {
    rows.push_back({{"superstep", row.superstep},
                    {"active", row.active},
                    {"sent", row.sent},
                    {"delivered", row.delivered ? nlohmann::json(*row.delivered) : nlohmann::json(nullptr)},
                    {"wakeups", row.wakeups},
                    {"compute_seconds", row.compute_seconds},
                    {"exchange_seconds", row.exchange_seconds},
                    {"wait_seconds", row.wait_seconds},
                    {"mode", fold_mode_name(row.mode)}});
  }
  nlohmann::json named = nlohmann::json::object();
  for (const auto& [name, value] : aggregates) named[name] = value;
  const std::optional<std::uint64_t> delivered = messages_delivered();
  nlohmann::json confined;
  if (confined_recovery) {
    confined = {{"supersteps", confined_recovery->supersteps},
                {"vertices", confined_recovery->vertices},
                {"vertex_computations", confined_recovery->vertex_computations}};
  }
  return {{"run_seconds", run_seconds},
          {"supersteps", supersteps()},
          {"cut_short", cut_short},
          {"slower_method", slower_method.empty() ? nlohmann::json() : nlohmann::json(slower_method)},
          {"messages_sent", messages_sent()},
          {"messages_delivered", delivered ? nlohmann::json(*delivered) : nlohmann::json(nullptr)},
          {"values_sent", values_sent},
          {"bytes_sent", bytes_sent},
          {"bytes_between_hosts", bytes_between_hosts},
          {"confined_recovery", confined},
          {"wakeups", wakeups()},
          {"vertex_computations", vertex_computations()},
          {"imbalance", imbalance},
          {"slowest_rank", slowest_rank},
          {"rounds", rounds},
          {"round_seconds", round_seconds},
          {"mean_compute_seconds", mean_seconds.compute},
          {"mean_exchange_seconds", mean_seconds.exchange},
          {"mean_wait_seconds", mean_seconds.wait},
          {"aggregates", named},
          {"recoveries", nlohmann::json::array()},
          {"per_superstep", std::move(rows)}};
}

} // namespace pregel
