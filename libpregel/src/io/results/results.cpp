#include "pregel/results/results.hpp"

#include <algorithm>
#include <span>
#include <tuple>
#include <variant>

#include "core/mpi/collectives.hpp"

namespace pregel {
namespace {

struct Row {
  GlobalId from, to;
  double weight;
};

void keep_heaviest(std::vector<Row>& rows, std::size_t count) {
  const std::size_t kept = std::min(count, rows.size());
  std::partial_sort(rows.begin(), rows.begin() + static_cast<std::ptrdiff_t>(kept), rows.end(),
                    [](const Row& a, const Row& b) {
                      if (a.weight != b.weight) return a.weight > b.weight;
                      return std::tie(a.from, a.to) < std::tie(b.from, b.to);
                    });
  rows.resize(kept);
}

} // namespace

std::vector<TopEdge> top_edges(const core::Communicator& comm, const ResultTable& table, const NameDirectory* names,
                               std::size_t count) {
  const auto& ends = std::get<std::vector<GlobalId>>(table.columns.front().values);
  std::vector<Row> rows;
  const auto add_rows = [&](const auto& weights) {
    for (std::size_t i = 0; i < table.ids.size(); ++i)
      rows.push_back({table.ids[i], ends[i], static_cast<double>(weights[i])});
  };
  std::visit(add_rows, table.columns.back().values);
  keep_heaviest(rows, count);
  rows = core::all_gather_varying(comm, std::span<const Row>(rows));
  keep_heaviest(rows, count);

  std::vector<GlobalId> ids;
  for (const Row& row : rows) ids.insert(ids.end(), {row.from, row.to});
  std::vector<std::string> words;
  if (names != nullptr)
    words = names->names_of(comm, ids);
  else
    for (const GlobalId id : ids) words.push_back(std::to_string(number(id)));
  std::vector<TopEdge> edges;
  for (std::size_t i = 0; i < rows.size(); ++i) edges.push_back({words[2 * i], words[2 * i + 1], rows[i].weight});
  return edges;
}

} // namespace pregel
