// Start values from a list or a table. Owners look at the ids, and the rank that read a bad one says where it stands.
#include <algorithm>
#include <cmath>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include <fmt/format.h>

#include "checked_values.hpp"
#include "collectives/routed_exchange.hpp"
#include "core/error.hpp"
#include "pregel/results/results.hpp"
#include "pregel/text/fields.hpp"
#include "pregel/values/value_rows.hpp"
#include "tables/column_names.hpp"
#include "vertex_ids.hpp"

namespace pregel {
namespace {

enum class Fault : std::uint64_t { unknown, repeated };

/// What an owner answers.
struct FaultyId {
  std::uint64_t id;
  Fault fault;
};
using Faults = std::unordered_map<std::uint64_t, Fault>;

struct Answer {
  int asker;
  FaultyId what;
};

/// The owners' findings about the ids that this rank has read. Collective.
[[nodiscard]] Faults ask_owners(const core::Communicator& comm, const DistributedGraph& graph,
                                const std::vector<GlobalId>& vertices) {
  constexpr int kNobody = -1;
  std::vector<int> first_asker(graph.local_count, kNobody);
  std::vector<Answer> answers;
  auto ask = collectives::produce_each(vertices, [&](auto& push, GlobalId id) { push(graph.owner(id), number(id)); });
  collectives::routed_exchange<std::uint64_t>(comm, ask, [&](int asker, std::span<const std::uint64_t> ids) {
    for (const std::uint64_t id : ids) {
      const std::optional<LocalId> v = graph.find(GlobalId{id});
      if (!v) {
        answers.push_back({asker, {id, Fault::unknown}});
      } else if (int& first = first_asker[index(*v)]; first == kNobody) {
        first = asker;
      } else { // the first of its lines may have been read by either
        answers.push_back({first, {id, Fault::repeated}});
        answers.push_back({asker, {id, Fault::repeated}});
      }
    }
  });

  Faults mine;
  if (core::all_reduce_value<std::uint64_t>(comm, answers.size(), core::Reduce::sum) == 0) return mine;
  auto answer =
      collectives::produce_each(answers, [](auto& push, const Answer& given) { push(given.asker, given.what); });
  collectives::routed_exchange<FaultyId>(comm, answer, [&](int, std::span<const FaultyId> items) {
    for (const FaultyId& item : items) mine.emplace(item.id, item.fault);
  });
  return mine;
}

[[nodiscard]] std::string reason_for(std::string_view vertex, Fault fault) {
  return in_quotes(vertex) + (fault == Fault::unknown ? " is not a vertex of the graph" : " is listed more than once");
}

/// The values in a list or table, with this rank's share of its rows. Functions are collective.
class ValueTable {
 public:
  /// `whole_rows`: all columns but that of the ids, each finite; else one.
  ValueTable(const core::Communicator& comm, const std::string& path, const NameDirectory* names, bool whole_rows,
             const ValueCheck& check = {}, bool is_earlier = false)
      : table_(comm, {.name = path,
                      .keys = 1,
                      .names = has_text_ids(names),
                      .quoted_lists = names != nullptr,
                      .content = "values"}),
        vertices_(names) {
    tables::Scan scan{.columns = choose_columns(whole_rows), .roles = {"vertex", "value"}};
    const std::size_t announced = is_earlier ? width_in_word2vec_header() : 0;
    while (scan.columns.size() <= announced) scan.columns.push_back(scan.columns.size());
    rows.width = scan.columns.size() - 1;
    scan.take = [&](int, const tables::Batch& batch) {
      for (std::size_t row = 0; row < batch.size(); ++row) {
        if (announced != 0 && batch.widths[row] == 2) continue;
        if (check.accepts != nullptr && !check.accepts(real_in(batch.at(row, 1)).value_or(std::nan(""))))
          batch.refuse(row, 1, check.reason);
        take_row(batch, row, whole_rows);
      }
    };
    core::ThreadTeam team(1); // a row a vertex: small beside the graph
    plan = layout().plan;
    plan.append(table_.scan(team, scan).plan);
    rows.ids = vertices_.resolve(comm);
    if (!is_earlier) refuse_first_of({{number(kNoVertex), Fault::unknown}});
  }

  [[nodiscard]] const tables::Layout& layout() const noexcept { return table_.layout(); }
  /// Refuses the first row with one of these ids, if there is one.
  void refuse_first_of(const Faults& faults) const {
    std::optional<tables::Fault> first;
    for (std::size_t i = 0; i < rows.ids.size(); ++i) {
      const auto found = faults.find(number(rows.ids[i]));
      if (found != faults.end() && (!first || places_[i] < first->place))
        first = {places_[i], reason_for(vertices_.word(i), found->second)};
    }
    table_.refuse_first(first);
  }

  ValueRows rows;
  tables::Plan plan;

 private:
  /// 0 unless the first line has the numbers of rows and of values.
  [[nodiscard]] std::size_t width_in_word2vec_header() const {
    const std::vector<std::vector<std::string>>& lines = layout().sample;
    const bool has_one = layout().is_list && lines.size() > 1 && lines[0].size() == 2 && lines[1].size() > 2 &&
                         lines[0][1] == std::to_string(lines[1].size() - 1);
    return has_one ? lines[1].size() - 1 : 0;
  }

  [[nodiscard]] std::vector<std::size_t> choose_columns(bool whole_rows) const {
    const std::vector<tables::Column>& all = layout().columns;
    std::vector<std::size_t> columns{id_column_of(table_)};
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (i == columns.front() || all[i].from_folders || all[i].is_range || tables::is_frame_index(all[i].name))
        continue;
      columns.insert(!whole_rows && tables::lower_case(all[i].name) == "value" ? columns.begin() + 1 : columns.end(),
                     i);
    }
    if (columns.size() == 1 && !layout().is_list) table_.refuse("expected a column of vertices and one of values");
    if (columns.size() == 1) columns.push_back(all.size() + (all.empty() ? 1 : 0));
    if (!whole_rows) columns.resize(2);
    for (const std::size_t column : std::span(columns).subspan(1))
      table_.require_content(column, {tables::Content::integer, tables::Content::real, tables::Content::text},
                             "a value");
    return columns;
  }

  void take_row(const tables::Batch& batch, std::size_t row, bool whole_rows) {
    vertices_.add(batch, row, 0);
    places_.push_back(batch.places[row]);
    const std::size_t found = whole_rows && !batch.widths.empty() ? batch.widths[row] - std::size_t{1} : rows.width;
    for (std::size_t c = 1; c <= std::min(found, rows.width); ++c)
      rows.values.push_back(batch.real(row, c, "value", !whole_rows));
    if (found != rows.width)
      batch.refuse(row, 0,
                   fmt::format("expected {} value{} as in the first line, found {}", rows.width,
                               rows.width == 1 ? "" : "s", found));
  }

  tables::Table table_;
  VertexIds vertices_;
  std::vector<tables::Place> places_;
};

} // namespace

std::vector<std::pair<GlobalId, double>> read_values(const core::Communicator& comm, const std::string& path,
                                                     const NameDirectory* names) {
  return read_checked_values(comm, path, names, {});
}

std::vector<std::pair<GlobalId, double>> read_checked_values(const core::Communicator& comm, const std::string& path,
                                                             const NameDirectory* names, const ValueCheck& check) {
  const ValueTable table(comm, path, names, false, check);
  tables::report(comm, path, table.plan);
  std::vector<std::pair<GlobalId, double>> values;
  for (const GlobalId id : table.rows.ids) values.emplace_back(id, table.rows.values[values.size()]);
  return values;
}

void require_values_of(const core::Communicator& comm, const std::string& path, const NameDirectory* names,
                       const DistributedGraph& graph, const std::vector<std::pair<GlobalId, double>>& values) {
  std::vector<GlobalId> ids;
  for (const auto& [id, value] : values) ids.push_back(id);
  const Faults faults = ask_owners(comm, graph, ids);
  if (core::all_reduce_value<std::uint64_t>(comm, faults.size(), core::Reduce::sum) == 0) return;
  ValueTable(comm, path, names, false).refuse_first_of(faults); // each rank gets the rows that it had before
  throw core::InputError("cannot read " + path + ": it changed while it was read");
}

ValueRows read_earlier_rows(const core::Communicator& comm, const std::string& path, const NameDirectory* names,
                            const DistributedGraph& graph) {
  ValueTable table(comm, path, names, true, {}, true);
  std::vector<GlobalId> named = table.rows.ids;
  std::erase(named, kNoVertex);
  const Faults faults = ask_owners(comm, graph, named);
  Faults repeated = faults;
  std::erase_if(repeated, [](const auto& fault) { return fault.second == Fault::unknown; });
  table.refuse_first_of(repeated);
  ValueRows kept{table.rows.width, {}, {}};
  for (std::size_t i = 0; i < table.rows.ids.size(); ++i) {
    if (table.rows.ids[i] == kNoVertex || faults.contains(number(table.rows.ids[i]))) continue;
    kept.ids.push_back(table.rows.ids[i]);
    kept.values.insert(kept.values.end(), table.rows.row(i).begin(), table.rows.row(i).end());
  }
  if (core::all_reduce_value<std::uint64_t>(comm, kept.ids.size(), core::Reduce::sum) == 0)
    throw core::InputError("cannot read " + path + ": it has no vertex of this graph");
  return kept;
}

ValueRows read_value_rows(const core::Communicator& comm, const std::string& path, const NameDirectory* names,
                          const DistributedGraph& graph) {
  ValueTable table(comm, path, names, true);
  tables::report(comm, path, table.plan);
  table.refuse_first_of(ask_owners(comm, graph, table.rows.ids));
  if (core::all_reduce_value<std::uint64_t>(comm, table.rows.ids.size(), core::Reduce::sum) == 0)
    throw core::InputError("cannot read " + path + ": it has no line with values");
  return std::move(table.rows);
}

} // namespace pregel
