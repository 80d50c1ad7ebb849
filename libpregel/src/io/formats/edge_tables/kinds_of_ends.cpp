#include "kinds_of_ends.hpp"

#include <algorithm>
#include <compare>
#include <functional>
#include <set>

#include <fmt/format.h>

#include "core/mpi/collectives.hpp"
#include "core/random.hpp"
#include "core/run/option_name.hpp"

namespace pregel {
namespace {

/// As hashes.
struct IdAndKind {
  std::uint64_t id, kind;
  friend auto operator<=>(const IdAndKind&, const IdAndKind&) = default;
};

std::uint64_t hash_of(std::string_view text) {
  return core::mix64(std::hash<std::string_view>()(text));
}

/// The two ends of a bipartite graph have different ids.
std::uint64_t hash_of_id(std::string_view id, std::size_t end, const ReadOptions& options) {
  return core::mix64(hash_of(id) + (options.bipartite ? end : 0));
}

bool has_id_of_two_kinds(const std::set<IdAndKind>& seen) {
  return std::ranges::adjacent_find(seen, {}, &IdAndKind::id) != seen.end();
}

std::vector<std::size_t> ends_and_kinds(const EdgeColumns& columns) {
  const std::array<std::size_t, 2> kinds = columns.kinds.value_or(std::array<std::size_t, 2>{});
  return {columns.source, columns.target, kinds[0], kinds[1]};
}

void add_doubt(const tables::Layout& layout, const EdgeColumns& columns, const ReadOptions& options,
               tables::Plan& plan) {
  const std::vector<std::size_t> all = ends_and_kinds(columns);
  std::string warning = fmt::format("equal ids are taken as one vertex, whatever {} and {} say; make the ids unique",
                                    column_title(layout, all[2]), column_title(layout, all[3]));
  if (!options.bipartite)
    warning += fmt::format(", or keep sources and targets apart with {}", core::option_name("bipartite"));
  if (options.columns.empty())
    plan.guess("id spaces", "one", fmt::format("{}; {} confirms the ids", warning, core::option_name("columns")));
  else if (!names_data_set(layout.columns[all[2]].name))
    plan.warnings.push_back(warning);
}

} // namespace

bool doubt_kinds_in_first_rows(const tables::Table& table, const EdgeColumns& columns, const ReadOptions& options,
                               tables::Plan& plan) {
  if (!columns.kinds || !options.where.empty()) return false;
  const std::vector<std::vector<std::string>> values = table.first_values_of(ends_and_kinds(columns));
  std::set<IdAndKind> seen;
  for (std::size_t row = 0; row < values.front().size(); ++row) {
    for (std::size_t end = 0; end < 2; ++end) {
      const std::string &id = values[end][row], &kind = values[2 + end][row];
      if (!id.empty() && !kind.empty() && !is_word_for_null(tables::Cell::of_text(kind)))
        seen.insert({hash_of_id(id, end, options), hash_of(kind)});
    }
  }
  if (!has_id_of_two_kinds(seen)) return false;
  add_doubt(table.layout(), columns, options, plan);
  return true;
}

void doubt_kinds_in_all_rows(const core::Communicator& comm, core::ThreadTeam& team, const tables::Table& table,
                             const EdgeColumns& columns, const ReadOptions& options, std::uint64_t rows,
                             tables::Plan& plan) {
  constexpr std::uint64_t kSampledRows = 32768;
  if (!columns.kinds) return;
  const std::uint64_t largest = ~std::uint64_t{0} / (rows / kSampledRows + 1); // of the hashes in the sample
  std::vector<std::set<IdAndKind>> of_threads(static_cast<std::size_t>(team.size()));
  const auto take = [&](int thread, const tables::Batch& batch) {
    std::string scratch;
    for (std::size_t row = 0; row < batch.size(); ++row) {
      for (std::size_t end = 0; end < 2; ++end) {
        if (batch.at(row, end).is_null() || batch.at(row, 2 + end).is_null() ||
            is_word_for_null(batch.at(row, 2 + end)))
          continue;
        const std::uint64_t id = hash_of_id(text_of(batch.at(row, end), scratch), end, options);
        if (id <= largest)
          of_threads[static_cast<std::size_t>(thread)].insert({id, hash_of(text_of(batch.at(row, 2 + end), scratch))});
      }
    }
  };
  table.scan(team, {.columns = ends_and_kinds(columns), .where = options.where, .take = take, .any_order = true});
  std::set<IdAndKind> seen;
  for (std::set<IdAndKind>& some : of_threads) seen.merge(some);
  const std::vector<IdAndKind> mine(seen.begin(), seen.end());
  for (const IdAndKind one : core::all_gather_varying(comm, std::span(mine))) seen.insert(one);
  if (has_id_of_two_kinds(seen)) add_doubt(table.layout(), columns, options, plan);
}

} // namespace pregel
