// The vertices with the largest values, for the few lines that a program prints at its end.
#include <algorithm>
#include <cmath>
#include <concepts>
#include <limits>
#include <span>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>

#include "core/mpi/collectives.hpp"
#include "pregel/results/results.hpp"

namespace pregel {
namespace {

/// Values keep their type: as doubles, ids and counts beyond 2^53 would be compared and printed wrongly.
template <class T>
struct Candidate {
  GlobalId id;
  T value;
};

/// False for what an unreachable vertex has, for "no vertex" and for what is no number.
bool has_value(double value) {
  return std::isfinite(value);
}
bool has_value(GlobalId id) {
  return id != kNoVertex;
}
template <std::integral T>
bool has_value(T value) {
  return std::is_unsigned_v<T> || value != std::numeric_limits<T>::max();
}

bool larger(GlobalId a, GlobalId b) {
  return b < a;
}
template <class T>
requires std::is_arithmetic_v<T>
bool larger(T a, T b) {
  return a > b;
}

template <class T>
void keep_largest(std::vector<Candidate<T>>& candidates, std::size_t count) {
  const std::size_t kept = std::min(count, candidates.size());
  std::partial_sort(candidates.begin(), candidates.begin() + static_cast<std::ptrdiff_t>(kept), candidates.end(),
                    [](const Candidate<T>& a, const Candidate<T>& b) {
                      if (larger(a.value, b.value)) return true;
                      return !larger(b.value, a.value) && a.id < b.id;
                    });
  candidates.resize(kept);
}

/// The candidates of all ranks; never many more than needed are held. Collective.
template <class T>
std::vector<Candidate<T>> largest_of(const core::Communicator& comm, const std::vector<GlobalId>& ids,
                                     const std::vector<T>& values, std::size_t count) {
  constexpr std::size_t kSpare = 4096;
  std::vector<Candidate<T>> candidates;
  for (std::size_t row = 0; row < ids.size(); ++row) {
    if (!has_value(values[row])) continue;
    candidates.push_back({ids[row], values[row]});
    if (candidates.size() - std::min(count, candidates.size()) == kSpare) keep_largest(candidates, count);
  }
  keep_largest(candidates, count);
  candidates = core::all_gather_varying(comm, std::span<const Candidate<T>>(candidates));
  keep_largest(candidates, count);
  return candidates;
}

std::vector<std::string> texts_of(const core::Communicator& comm, const NameDirectory* names,
                                  const std::vector<GlobalId>& ids) {
  if (names != nullptr) return names->names_of(comm, ids);
  std::vector<std::string> texts;
  for (const GlobalId id : ids) texts.push_back(std::to_string(number(id)));
  return texts;
}

template <class T>
std::vector<TopVertex> lines_of(const core::Communicator& comm, const NameDirectory* names,
                                const std::vector<Candidate<T>>& candidates) {
  std::vector<GlobalId> ids, values;
  for (const Candidate<T>& candidate : candidates) {
    ids.push_back(candidate.id);
    if constexpr (std::is_same_v<T, GlobalId>) values.push_back(candidate.value);
  }
  const std::vector<std::string> labels = texts_of(comm, names, ids), value_names = texts_of(comm, names, values);
  std::vector<TopVertex> lines;
  for (std::size_t i = 0; i < candidates.size(); ++i) {
    if constexpr (std::is_same_v<T, GlobalId>)
      lines.push_back({labels[i], value_names[i]});
    else
      lines.push_back({labels[i], fmt::format("{}", candidates[i].value)});
  }
  return lines;
}

} // namespace

std::vector<TopVertex> top_vertices(const core::Communicator& comm, const ResultTable& table,
                                    const NameDirectory* names, std::size_t count, std::size_t column) {
  if (table.columns.empty()) return {};
  return std::visit(
      [&](const auto& values) { return lines_of(comm, names, largest_of(comm, table.ids, values, count)); },
      table.columns[column].values);
}

} // namespace pregel
