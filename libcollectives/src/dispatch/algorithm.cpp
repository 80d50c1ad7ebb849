#include "collectives/detail/algorithm.hpp"

#include <algorithm>
#include <cstdlib>
#include <limits>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "algorithms/table.hpp"
#include "core/error.hpp"
#include "core/files/input_files.hpp"
#include "core/files/stored_version.hpp"

namespace collectives {
namespace {

/// Tables of releases 0.1 and 0.2 state no version and are read as version 1; those of 0.1 have no "op".
constexpr std::uint64_t kTuningVersion = 1;

/// A whole number from a table: any other value would be converted, not refused.
template <class T>
T number_from(const nlohmann::json& object, const char* key, std::uint64_t least, std::uint64_t most) {
  const nlohmann::json& value = object.at(key);
  if (!value.is_number_unsigned() || value.get<std::uint64_t>() < least || value.get<std::uint64_t>() > most)
    throw core::InputError(fmt::format("{} {}: not a whole number from {} to {}", key, value.dump(), least, most));
  return value.get<T>();
}

TuningRow row_from(const nlohmann::json& row) {
  constexpr std::uint64_t kMostBytes = std::numeric_limits<std::size_t>::max();
  TuningRow result{number_from<std::size_t>(row, "bytes", 0, kMostBytes),
                   algorithm_named(row.at("algorithm").get<std::string>())};
  if (row.contains("segment_bytes"))
    result.segment_bytes = number_from<std::size_t>(row, "segment_bytes", 0, kMostBytes);
  if (row.contains("channels")) result.channels = number_from<int>(row, "channels", 0, kMostChannels);
  return result;
}

/// How unlike two node layouts are; those that do not share memory in the same way are not comparable.
int distance(const NodeLayout& a, const NodeLayout& b) noexcept {
  return 1000 * std::abs(a.nodes - b.nodes) + std::abs(a.ranks - b.ranks);
}
bool comparable(const NodeLayout& a, const NodeLayout& b) noexcept {
  return a.shared_memory == b.shared_memory && (a.nodes == 1) == (b.nodes == 1);
}

} // namespace

std::string_view name_of(Algorithm algorithm) {
  return detail::row_of(algorithm).name;
}

const AlgorithmTraits& traits_of(Algorithm algorithm) {
  return detail::row_of(algorithm).traits;
}

bool offers(Algorithm algorithm, Collective collective) {
  return algorithm == kAutomatic || detail::row_of(algorithm).start_of(collective) != nullptr;
}

Collective collective_named(std::string_view name) {
  std::string plain(name), known;
  std::erase(plain, '_');
  for (const CollectiveTraits& traits : kCollectives) {
    if (traits.name == plain) return traits.collective;
    known += fmt::format("{}{}", known.empty() ? "" : ", ", traits.name);
  }
  throw core::InputError(fmt::format("unknown collective '{}': one of {}", name, known));
}

Algorithm algorithm_named(std::string_view name) {
  if (name == "ring") name = "chunked_ring";
  if (name == "tree") name = "binomial_trees";
  if (name == "naive") name = "naive_ring";
  if (name == "auto") name = "automatic";
  const std::vector<detail::AlgorithmRow>& table = detail::algorithm_table();
  std::string known;
  for (std::size_t number = 0; number < table.size(); ++number) {
    if (table[number].name == name) return Algorithm(number);
    known += fmt::format("{}{}", known.empty() ? "" : ", ", table[number].name);
  }
  throw core::InputError(fmt::format("unknown all-reduce algorithm '{}': one of {}", name, known));
}

std::span<const Algorithm> all_algorithms() {
  static const std::vector<Algorithm> all = [] {
    std::vector<Algorithm> algorithms;
    for (std::size_t number = 1; number < detail::algorithm_table().size(); ++number) algorithms.emplace_back(number);
    return algorithms;
  }();
  return all;
}

void TuningTable::set(const NodeLayout& node_layout, std::vector<TuningRow> rows, Collective collective) {
  std::erase_if(entries_,
                [&](const Entry& entry) { return entry.node_layout == node_layout && entry.collective == collective; });
  if (!rows.empty()) entries_.push_back({node_layout, std::move(rows), collective});
}

TuningRow TuningTable::choose(const NodeLayout& node_layout, std::size_t bytes, Collective collective) const {
  const Entry* nearest = nullptr;
  for (const Entry& entry : entries_) {
    if (entry.collective != collective || !comparable(entry.node_layout, node_layout)) continue;
    if (nearest == nullptr || distance(entry.node_layout, node_layout) < distance(nearest->node_layout, node_layout))
      nearest = &entry;
  }
  if (nearest == nullptr) {
    const bool is_half = collective == Collective::reduce_scatter || collective == Collective::all_gather;
    return is_half ? choose(node_layout, bytes) : TuningRow{bytes, kAutomatic, 0, 0};
  }
  for (const TuningRow& row : nearest->rows) {
    if (bytes <= row.bytes) return row;
  }
  return nearest->rows.back();
}

TuningTable TuningTable::from_file(const std::string& path) {
  std::string text;
  try {
    core::require_regular_file(path);
    text = core::read_small_file(path);
  } catch (const core::InputError& error) {
    throw core::InputError(fmt::format("{}: cannot be read: {}", path, error.what()));
  }
  return from_json(text, path);
}

TuningTable TuningTable::from_json(const std::string& text, const std::string& name) {
  TuningTable table;
  try {
    const auto document = nlohmann::json::parse(text);
    if (document.contains("format_version")) {
      const auto version = number_from<std::uint64_t>(document, "format_version", 1, UINT64_MAX);
      core::require_known_version(name, "tuning table", version, kTuningVersion);
    }
    for (const auto& entry : document.at("tuning")) {
      constexpr std::uint64_t kMostRanks = 1U << 20;
      const NodeLayout node_layout{number_from<int>(entry, "ranks", 1, kMostRanks),
                                   number_from<int>(entry, "nodes", 1, kMostRanks), entry.at("shared_memory")};
      std::vector<TuningRow> rows;
      for (const auto& row : entry.at("rows")) rows.push_back(row_from(row));
      if (!std::is_sorted(rows.begin(), rows.end(), [](const auto& a, const auto& b) { return a.bytes < b.bytes; }))
        throw core::InputError("rows are not in ascending order of bytes");
      table.set(node_layout, std::move(rows), collective_named(entry.value("op", "allreduce")));
    }
  } catch (const core::NewerVersionError&) {
    throw;
  } catch (const nlohmann::json::exception& error) {
    throw core::InputError(fmt::format("{}: not a tuning table: {}", name, error.what()));
  } catch (const core::InputError& error) {
    throw core::InputError(fmt::format("{}: not a tuning table: {}", name, error.what()));
  }
  return table;
}

std::string TuningTable::to_json() const {
  nlohmann::ordered_json document;
  document["format_version"] = kTuningVersion;
  document["tuning"] = nlohmann::ordered_json::array();
  for (const Entry& entry : entries_) {
    nlohmann::ordered_json rows = nlohmann::ordered_json::array();
    for (const TuningRow& row : entry.rows) {
      rows.push_back({{"bytes", row.bytes},
                      {"algorithm", name_of(row.algorithm)},
                      {"segment_bytes", row.segment_bytes},
                      {"channels", row.channels}});
    }
    document["tuning"].push_back({{"op", name_of(entry.collective)},
                                  {"ranks", entry.node_layout.ranks},
                                  {"nodes", entry.node_layout.nodes},
                                  {"shared_memory", entry.node_layout.shared_memory},
                                  {"rows", std::move(rows)}});
  }
  return document.dump(2);
}

} // namespace collectives
