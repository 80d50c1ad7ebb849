// Releases 0.1.0 and 0.2.0 stated no versions in a job's checkpoints. The states of 0.2.0 count as version 1, and so do
// those of 0.1.0 that were the same; the others count as version 0.
#include "migrations.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "core/files/file_system.hpp"
#include "core/mpi/collectives.hpp"
#include "engine/program/shares.hpp"
#include "graph/cells.hpp"
#include "io/stored/stored_versions.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"
#include "pregel/engine/serialization.hpp"

namespace pregel {
namespace {

using core::checkpoint::Part;
using core::checkpoint::Table;

Table without_column(const Table& table, std::string_view name) {
  Table rest(table.name(), table.rows());
  for (const core::checkpoint::Column& column : table.columns())
    if (column.name != name) rest.add_column(column);
  return rest;
}

/// PageRank sent its shares as doubles.
void convert_shares_to_units(Table& table) {
  if (!table.has("message")) return;
  std::vector<std::int64_t> units(table.rows());
  std::ranges::transform(cells_of<double>(table, "message"), units.begin(), units_of);
  table = without_column(table, "message");
  table.add<std::int64_t>("message", units);
}

/// The value of a vertex of a graph convolution in version 0.
struct SeparateRows {
  std::vector<double> row, next;

  template <class Archive>
  void serialize(Archive& archive, unsigned /*version*/) {
    archive& row& next;
  }
};

void join_convolution_rows(Table& table) {
  if (!table.has("value")) return;
  const auto* cell = reinterpret_cast<const char*>(table.column<std::uint8_t>("value").data());
  std::vector<std::uint64_t> lengths;
  std::vector<std::uint8_t> cells;
  for (const std::uint64_t length : table.counts("value")) {
    SeparateRows old;
    Serialized<SeparateRows>::read(std::string(cell, length), old);
    cell += length;
    old.next.insert(old.next.end(), old.row.begin(), old.row.end());
    const std::string joined = Serialized<std::vector<double>>::write(old.next);
    cells.insert(cells.end(), joined.begin(), joined.end());
    lengths.push_back(joined.size());
  }
  table = without_column(table, "value");
  table.add_list<std::uint8_t>("value", std::move(lengths), cells);
}

/// Louvain and Leiden labelled a vertex's node and community with 32 bits.
void widen_community_labels(Table& table) {
  if (!table.has("value")) return;
  std::vector<std::array<std::uint64_t, 2>> labels;
  for (const auto& [node, community] : cells_of<std::array<std::uint32_t, 2>>(table, "value"))
    labels.push_back({node, community});
  table = without_column(table, "value");
  table.add<std::array<std::uint64_t, 2>>("value", labels);
}

/// A vertex of HITS had three reals, of either precision.
void add_room_for_basis(Table& table) {
  if (!table.has("value")) return;
  const auto widen = [&]<class Real>(Real) {
    std::vector<std::array<Real, 4>> values;
    for (const auto& [hub, authority, sum] : cells_of<std::array<Real, 3>>(table, "value"))
      values.push_back({hub, authority, sum, 0});
    table = without_column(table, "value");
    table.add<std::array<Real, 4>>("value", values);
  };
  const auto old = std::ranges::find(table.columns(), "value", &core::checkpoint::Column::name);
  old->type.bytes == 3 * sizeof(float) ? widen(float{}) : widen(double{});
}

/// A vertex of toposort had the number of its missing predecessors beside its level.
void keep_levels_alone(Table& table) {
  if (!table.has("value")) return;
  std::vector<std::int64_t> levels;
  for (const auto& [level, missing] : cells_of<std::array<std::int64_t, 2>>(table, "value")) levels.push_back(level);
  table = without_column(table, "value");
  table.add<std::int64_t>("value", levels);
}

/// For a kernel that reads its older state itself.
void keep_as_it_is(Table& /*table*/) {}

/// A step from one version of a kernel's state to the next.
struct StateChange {
  std::string_view algorithm, variant;
  std::uint64_t from;
  void (*convert)(Table&);     ///< is given each table; null: the old state has no meaning for the new method
  const char* given = nullptr; ///< the change is for jobs with a text here; the states of others have no meaning
};

/// A step from version 1 or later needs a row only if it can be converted.
constexpr StateChange kStateChanges[] = {
    {"pagerank", "standard", 0, convert_shares_to_units},
    {"ppr", "standard", 0, convert_shares_to_units},
    {"gcn", "standard", 0, join_convolution_rows},
    {"gcn", "sage", 0, join_convolution_rows},
    {"wcc", "standard", 0, nullptr},
    {"coloring", "standard", 0, nullptr},
    {"matching", "standard", 0, nullptr},
    {"msf", "standard", 0, nullptr},
    {"random-walk", "standard", 0, nullptr},
    {"random-walk", "standard", 1, keep_as_it_is},
    {"sssp", "standard", 1, keep_as_it_is},
    {"sssp", "textbook", 1, keep_as_it_is},
    {"sssp", "standard", 2, keep_as_it_is},
    {"sssp", "textbook", 2, keep_as_it_is},
    {"bfs", "standard", 1, keep_as_it_is},
    {"kcore", "standard", 1, keep_as_it_is},
    {"kcore", "standard", 2, keep_as_it_is},
    {"bc", "standard", 1, keep_as_it_is},
    {"bc", "standard", 2, keep_as_it_is, "/job/--source"},
    {"bc", "standard", 3, keep_as_it_is},
    {"bc", "standard", 4, keep_as_it_is},
    {"edge-bc", "standard", 1, keep_as_it_is},
    {"biconnected", "standard", 1, keep_as_it_is},
    {"articulation", "standard", 1, keep_as_it_is},
    {"scc", "standard", 1, keep_as_it_is},
    {"hits", "standard", 1, add_room_for_basis},
    {"toposort", "standard", 1, keep_levels_alone},
    {"degree", "standard", 1, keep_as_it_is},
    {"classify", "standard", 1, keep_as_it_is},
    {"classify", "sage", 1, keep_as_it_is},
    {"louvain", "standard", 1, widen_community_labels},
    {"leiden", "standard", 1, widen_community_labels},
    {"vertex-program", "standard", 1, keep_as_it_is}, // superstep.pregel() of Python
};

/// What `document` has at a JSON pointer; null if nothing.
nlohmann::json entry_at(const nlohmann::json& document, const char* place) {
  const nlohmann::json::json_pointer pointer(place);
  return document.contains(pointer) ? document.at(pointer) : nlohmann::json();
}

std::uint64_t version_at(const nlohmann::json& meta, const char* place, std::uint64_t unstated) {
  const nlohmann::json version = entry_at(meta, place);
  return version.is_null() ? unstated : version.get<std::uint64_t>();
}

const StateChange* find_state_change(const nlohmann::json& meta, std::uint64_t from) {
  const nlohmann::json algorithm = entry_at(meta, "/job/algorithm"), variant = entry_at(meta, "/job/--variant");
  for (const StateChange& change : kStateChanges) {
    if (change.from == from && algorithm == nlohmann::json(change.algorithm) &&
        variant == nlohmann::json(change.variant) && (change.given == nullptr || entry_at(meta, change.given) != ""))
      return &change;
  }
  return nullptr;
}

/// The program pregel has always recorded --combiner, and --precision since 0.2.0.
std::uint64_t job_version_of(const nlohmann::json& meta) {
  const bool is_first = !entry_at(meta, "/job/--combiner").is_null() && entry_at(meta, "/job/--precision").is_null();
  return version_at(meta, "/format_version", is_first ? 1 : 2);
}

bool is_state_of(const nlohmann::json& meta, std::string_view algorithm, std::uint64_t version) {
  return entry_at(meta, "/job/algorithm") == nlohmann::json(algorithm) && state_version_of(meta) == version;
}

/// Whether no sum of the weights along a path is rounded. Collective.
bool has_small_whole_weights(const DistributedGraph& graph) {
  const double most = 0x1p53 / static_cast<double>(std::max<std::uint64_t>(1, graph.vertex_count));
  const ArcWeights& weights = graph.in_arcs.weights;
  bool are_all = true;
  for (std::size_t a = 0; are_all && a < weights.size(); ++a)
    are_all = std::trunc(weights[a]) == weights[a] && std::abs(weights[a]) <= most;
  return core::all_reduce_value(*graph.comm, are_all ? 1 : 0, core::Reduce::min) == 1;
}

} // namespace

void require_known_versions(const std::string& path, const nlohmann::json& meta, const nlohmann::json& job,
                            std::uint32_t state_version) {
  kStoredJob.require_known(path, job_version_of(meta));
  kStoredLog.require_known(path, version_at(meta, "/log/format_version", 1));
  kStoredSnapshot.require_known(path, version_at(meta, "/engine/phases/layout", 1));
  const nlohmann::json algorithm = entry_at(job, "/algorithm");
  if (algorithm != entry_at(meta, "/job/algorithm")) return; // it is refused as that of another job
  const std::string kind = algorithm.is_string() ? "state of " + algorithm.get<std::string>() : "program's state";
  core::require_known_version(path, kind, state_version_of(meta), state_version);
}

nlohmann::json migrated_source(const nlohmann::json& meta) {
  nlohmann::json source = meta.at("source");
  if (job_version_of(meta) > 1) return source;
  source["--header"] = source["--separator"] = "auto";
  if (std::ranges::count(source.value("--columns", ""), ',') == 2) source["--weighted"] = true; // implied since 0.2.0
  return source;
}

bool records_file_contents(const nlohmann::json& meta) {
  return job_version_of(meta) > 1;
}

std::uint64_t state_version_of(const nlohmann::json& meta) {
  return version_at(meta, "/state_version", job_version_of(meta) == 1 && find_state_change(meta, 0) != nullptr ? 0 : 1);
}

std::optional<StateMigration> find_state_migration(const nlohmann::json& meta, std::uint32_t state_version) {
  if (version_at(meta, "/engine/phases/layout", kStoredSnapshot.version) < kStoredSnapshot.version) return std::nullopt;
  std::vector<const StateChange*> steps;
  for (std::uint64_t version = state_version_of(meta); version < state_version; ++version) {
    steps.push_back(find_state_change(meta, version));
    if (steps.back() == nullptr || steps.back()->convert == nullptr) return std::nullopt;
  }
  return [steps](Part& part) {
    for (const StateChange* step : steps) std::ranges::for_each(part, step->convert);
  };
}

bool can_confirm_job_files(const nlohmann::json& meta) {
  return records_file_contents(meta) || is_state_of(meta, "aggregate", 1); // which compares its state with the values
}

bool misread_the_weights(const nlohmann::json& meta, const DistributedGraph& graph) {
  if (is_state_of(meta, "random-walk", 1)) return graph.weighted;
  const bool has_lengths = graph.directed ? graph.signed_weights : graph.weighted;
  return has_lengths && (is_state_of(meta, "bc", 3) || is_state_of(meta, "edge-bc", 1)) &&
         !has_small_whole_weights(graph);
}

bool had_another_form(const nlohmann::json& meta, bool is_directed) {
  return !is_directed && (is_state_of(meta, "biconnected", 1) || is_state_of(meta, "articulation", 1));
}

} // namespace pregel
