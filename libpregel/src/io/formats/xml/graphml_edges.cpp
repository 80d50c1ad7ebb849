#include "graphml_edges.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/option_name.hpp"
#include "io/formats/edge_tables/row_taker.hpp"
#include "io/text/id_cells.hpp"

namespace pregel {
namespace {

bool has_attribute_weight(const tables::Table& table) {
  return std::ranges::any_of(table.layout().columns,
                             [](const tables::Column& column) { return lower_case(column.name) == "weight"; });
}

ReadOptions with_weights(ReadOptions options, bool weighted) {
  options.weighted = weighted;
  return options;
}

} // namespace

GraphmlEdges::GraphmlEdges(const core::Communicator& comm, const ReadOptions& options)
    : file(core::agree(comm,
                       [&] {
                         return comm.rank() == 0
                                    ? std::make_unique<const GraphmlFile>(options.graph_file, options.limits)
                                    : nullptr;
                       })),
      rows(core::agree(
          comm, [&] { return file ? std::make_shared<const GraphmlRows>(*file, GraphmlRows::Of::edges) : nullptr; })),
      table(comm, {.name = options.graph_file}, rows ? rows->columns() : std::vector<tables::Column>(), rows),
      weighted(options.weighted ||
               (options.weights_if_declared && options.columns.empty() && has_attribute_weight(table))),
      columns(choose_edge_columns(table, with_weights(options, weighted), {.begins_with_ends = true})),
      comm_(comm),
      options_(options) {}

tables::ScanResult GraphmlEdges::scan(const std::function<void(const Row&)>& take) const {
  enum Count : std::size_t { skipped, without_weight };
  std::array<std::uint64_t, 2> counts{};
  tables::Scan scan{.columns = {columns.source, columns.target}, .where = options_.where};
  if (weighted) scan.columns.push_back(columns.weight);
  scan.take = [&](int, const tables::Batch& batch) {
    std::string unused;
    for (std::size_t row = 0; row < batch.size(); ++row) {
      const bool lacks_weight = weighted && is_missing_number(batch.at(row, 2));
      if (options_.skip_nulls && (is_missing(batch.at(row, 0)) || is_missing(batch.at(row, 1)) || lacks_weight)) {
        ++counts[skipped];
        continue;
      }
      Row edge{static_cast<std::size_t>(batch.places[row]), name_at(batch, row, 0, unused),
               name_at(batch, row, 1, unused), 1};
      if (weighted && batch.at(row, 2).is_null()) {
        ++counts[without_weight];
      } else if (weighted) {
        const std::string_view text = without_space(batch.at(row, 2).text());
        std::string scratch;
        if (!read_weight(text, edge.weight, scratch))
          rows->refuse_value(edge.number, columns.weight, tables::why_not_a_real(text, "weight"));
      }
      take(edge);
    }
  };
  core::ThreadTeam team(1);
  tables::ScanResult found = table.scan(team, scan);
  core::all_reduce(comm_, std::span<std::uint64_t>(counts), core::Reduce::sum);
  note_null_rows(counts[skipped], found.rows, found.plan);
  if (counts[without_weight] != 0) {
    found.plan.guess(
        "no weight", "1",
        fmt::format("{} of {} edges have no {}, and get the weight 1; {} leaves them out", counts[without_weight],
                    found.rows.used(), column_title(table.layout(), columns.weight), core::option_name("skip-nulls")));
  }
  return found;
}

} // namespace pregel
