#include "typed_columns.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "arc_cells.hpp"
#include "core/detail/phases.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/log.hpp"
#include "formats/reading.hpp"
#include "given_share.hpp"
#include "graph/row_delivery.hpp"
#include "id_rows.hpp"
#include "pregel/text/fields.hpp"
#include "pregel/values/vertex_tables.hpp"
#include "text/id_cells.hpp"

namespace pregel::detail {
namespace {

tables::Table vertex_table_of(const core::Communicator& comm, const WantedColumns& wanted, bool has_names) {
  return open_vertex_table(comm, wanted.vertex_table,
                           wanted.id_column.empty() ? std::vector<std::string>() : std::vector{wanted.id_column},
                           has_names);
}

/// The word for the smallest of the ranks' `id`; nothing if all have kNoVertex. Collective.
std::optional<std::string> first_word(const core::Communicator& comm, const NameDirectory* names, GlobalId id) {
  id = GlobalId{core::all_reduce_value(comm, number(id), core::Reduce::min)};
  if (id == kNoVertex) return std::nullopt;
  return in_quotes(names != nullptr ? names->names_of(comm, {&id, 1}).front() : std::to_string(number(id)));
}

/// This rank's share of a table of vertices.
struct VertexCellRows {
  std::vector<GlobalId> ids{};
  std::vector<std::uint64_t> cells{}; ///< row by row
  ColumnTexts texts{};
};

/// Members are collective.
class ColumnReader {
 public:
  ColumnReader(const DistributedGraph& graph, const NameDirectory* names, const WantedColumns& wanted,
               core::ThreadTeam& team)
      : graph_(graph), comm_(*graph.comm), names_(names), wanted_(wanted), team_(team) {}

  TypedColumns read() {
    VertexCellRows vertices;
    if (wanted_.given_vertices)
      vertices = take_vertices(*wanted_.given_vertices);
    else if (!wanted_.of_vertices.empty())
      vertices = scan_vertices();
    EdgeRows edges;
    if (wanted_.given_edges)
      edges = GivenShare(comm_, *wanted_.given_edges, wanted_.of_edges).edge_rows(names_, graph_.weighted, team_);
    else if (!wanted_.of_edges.empty())
      edges = rows_of_edge_table();

    TypedColumns columns;
    columns.categories = unite_texts(comm_, vertices.texts, edges.texts);
    vertices.texts.place_among(columns.categories);
    vertices.texts.renumber(wanted_.of_vertices, vertices.cells, wanted_.of_vertices.size());
    edges.texts.place_among(columns.categories);
    team_.for_blocks(edges.pieces.size(), kPiecesOfAThread, [&](int, std::size_t begin, std::size_t end) {
      for (std::size_t p = begin; p < end; ++p)
        edges.texts.renumber(wanted_.of_edges, edges.pieces[p].cells, edges.stride);
    });
    if (!wanted_.of_vertices.empty()) columns.vertices = cells_of_vertices(vertices);
    if (!wanted_.of_edges.empty()) add_cells_of_edges(edges, columns);
    return columns;
  }

 private:
  static constexpr std::size_t kRowsOfAPiece = 1024, kPiecesOfAThread = 64;

  VertexCellRows take_vertices(const GivenRows& given) {
    const GivenShare share(comm_, given, wanted_.of_vertices);
    VertexCellRows rows{share.ids(names_, 1), {share.cells().begin(), share.cells().end()}, share.texts(team_)};
    if (wanted_.may_list_others) return rows;
    const std::optional<std::size_t> unknown = find_unknown(graph_, rows.ids);
    core::agree(comm_, [&] {
      if (unknown)
        throw core::InputError(
            fmt::format("{}: {} is not a vertex of the graph", wanted_.vertex_table, in_quotes(share.word(*unknown))));
    });
    return rows;
  }

  VertexCellRows scan_vertices() {
    const std::size_t width = wanted_.of_vertices.size();
    const tables::Table table = vertex_table_of(comm_, wanted_, has_text_ids(names_));
    IdScan request{{.columns = {id_column_of(table)}, .roles = {"vertex"}}};
    CellConverter converter(table, request.scan, wanted_.of_vertices, team_.size());
    if (wanted_.may_list_others) // the graph's reader has refused or counted the rows without an id
      request.skips = [&](const tables::Batch& batch, std::size_t row) { return lacks_id(batch.at(row, 0), names_); };
    PerThread<std::vector<std::uint64_t>> cells(team_.size());
    request.take = [&](int thread, const tables::Batch& batch, std::span<const std::uint32_t> rows) {
      const std::size_t before = cells[thread].size();
      cells[thread].resize(before + rows.size() * width);
      converter.convert(thread, batch, rows, cells[thread].data() + before, width);
    };
    IdRows rows(comm_, table, request, names_, team_);
    converter.judge_times(comm_);
    if (!wanted_.may_list_others) {
      rows.plan.append(table.layout().plan);
      tables::report(comm_, wanted_.vertex_table, rows.plan);
      std::optional<tables::Fault> fault;
      if (const std::optional<std::size_t> i = find_unknown(graph_, rows.ids))
        fault = {rows.places[*i], in_quotes(rows.word(*i)) + " is not a vertex of the graph"};
      table.refuse_first(fault);
    }
    return {std::move(rows.ids), rows.in_order(std::move(cells), width, team_), converter.take_texts(team_)};
  }

  EdgeRows rows_of_edge_table() {
    if (auto* const keeper = dynamic_cast<EdgeRowKeeper*>(wanted_.edge_table.edge_rows.get())) {
      if (std::optional<EdgeRows> kept = keeper->take_rows(comm_)) return std::move(*kept);
    }
    const auto keeper = std::make_shared<EdgeRowKeeper>(wanted_.of_edges, team_);
    ReadOptions options = wanted_.edge_table;
    options.edge_rows = keeper;
    read_edge_rows_again(comm_, options, names_, team_);
    return keeper->take_rows(comm_).value(); // NOLINT(bugprone-unchecked-optional-access): all ranks have just read
  }

  core::UntouchedVector<std::uint64_t> cells_of_vertices(const VertexCellRows& rows) {
    const RowCells format(wanted_.of_vertices.size());
    const std::size_t width = format.width();
    core::UntouchedVector<std::uint64_t> cells(graph_.local_count * width, kMissingCell);
    std::vector<std::uint8_t> counts(graph_.local_count); // of rows, up to 2
    const auto make = [&](std::size_t piece, std::vector<AddressedRow>& made) {
      for (std::size_t row = piece * kRowsOfAPiece; row < std::min((piece + 1) * kRowsOfAPiece, rows.ids.size()); ++row)
        made.push_back({rows.ids[row], {}, format.word_for(&rows.cells[row * width])});
    };
    const auto take = [&](int, LocalId v, std::span<const SortItem> own) {
      counts[index(v)] = own.size() == 1 ? 1 : 2;
      for (std::size_t c = 0; c < width; ++c) cells[index(v) * width + c] = format.cell_in(own.front().payload, c);
    };
    deliver_rows(graph_, (rows.ids.size() + kRowsOfAPiece - 1) / kRowsOfAPiece, format, make, take, team_);
    GlobalId absent = kNoVertex, repeated = kNoVertex;
    for (std::size_t v = 0; v < graph_.local_count; ++v) {
      if (counts[v] > 1) repeated = std::min(repeated, graph_.id_at(v));
      if (counts[v] == 0) absent = std::min(absent, graph_.id_at(v));
    }
    if (const auto word = first_word(comm_, names_, repeated))
      refuse_on_all_ranks(fmt::format("{}: vertex {} is listed more than once", wanted_.vertex_table, *word));
    const std::optional<std::string> word = first_word(comm_, names_, absent);
    for (const WantedColumn& column : wanted_.of_vertices) {
      if (word && !column.type.may_be_missing)
        refuse_on_all_ranks(fmt::format("{}: vertex {} has no row, and so no {}, which only an optional column allows",
                                        wanted_.vertex_table, *word, in_quotes(column.name)));
    }
    return cells;
  }

  void add_cells_of_edges(const EdgeRows& rows, TypedColumns& columns) {
    bool has_merged_rows = false;
    const auto cells_of = [&](ArcList list) {
      ArcCells found = cells_of_arcs(graph_, list, rows, wanted_.of_edges.size(), team_);
      if (const auto word = first_word(comm_, names_, found.unmatched))
        refuse_on_all_ranks(fmt::format(
            "{}: the edges of vertex {} are not the rows with its id; columns need a table with one kind of "
            "ids, which does not change",
            wanted_.edge_table.graph_file, *word));
      has_merged_rows = has_merged_rows || found.has_merged_rows;
      return std::move(found.cells);
    };
    const bool both_ways = wanted_.both_ways || !graph_.directed;
    const bool has_out_edges = !both_ways && graph_.out_edges.built();
    if (wanted_.reads_in_edges || !has_out_edges)
      columns.in_edges = cells_of(both_ways ? ArcList::in_arcs_both_ways : ArcList::in_arcs);
    if (has_out_edges) columns.out_edges = cells_of(ArcList::out_edges);
    if (core::all_reduce_value(comm_, has_merged_rows ? 1 : 0, core::Reduce::max) != 0 && comm_.rank() == 0)
      core::log_warning("warning: " + wanted_.edge_table.graph_file +
                        ": repeated edges are merged, and keep the columns of one of their rows");
  }

  const DistributedGraph& graph_;
  const core::Communicator& comm_;
  const NameDirectory* names_;
  const WantedColumns& wanted_;
  core::ThreadTeam& team_;
};

/// Converts the first rows, but for those that lack one of the columns of `scan`. Collective.
void check_first_rows(const tables::Table& table, tables::Scan scan, const std::vector<WantedColumn>& columns) {
  const std::size_t keys = scan.columns.size();
  CellConverter converter(table, scan, columns, 1);
  scan.sample_rows = tables::kSampledRows;
  scan.take = [&](int thread, const tables::Batch& batch) {
    std::vector<std::uint32_t> rows;
    for (std::uint32_t row = 0; row < batch.size(); ++row)
      if (std::ranges::none_of(std::span(&batch.at(row, 0), keys), is_missing_number)) rows.push_back(row);
    std::vector<std::uint64_t> cells(rows.size() * columns.size());
    converter.convert(thread, batch, rows, cells.data(), columns.size());
  };
  core::ThreadTeam alone(1);
  table.scan(alone, scan);
}

} // namespace

void check_columns(const core::Communicator& comm, const WantedColumns& wanted) {
  if (!wanted.of_edges.empty()) {
    const EdgeTable edges = open_edge_table(comm, wanted.edge_table);
    check_first_rows(edges.table, edges.scan(), wanted.of_edges);
  }
  if (!wanted.of_vertices.empty()) {
    // The kind of the ids is not known yet. Columns are chosen by number where there is no header.
    const bool has_numbers = std::ranges::all_of(
        wanted.of_vertices, [](const WantedColumn& column) { return parse_count(column.name).has_value(); });
    const tables::Table table = vertex_table_of(comm, wanted, !has_numbers);
    check_first_rows(table, {.columns = {id_column_of(table)}, .roles = {"vertex"}}, wanted.of_vertices);
  }
}

TypedColumns read_columns(const DistributedGraph& graph, const NameDirectory* names, const WantedColumns& wanted,
                          core::ThreadTeam& team) {
  if (wanted.of_vertices.empty() && wanted.of_edges.empty()) return {};
  const core::detail::InPhase phase(core::detail::Phase::columns);
  return ColumnReader(graph, names, wanted, team).read();
}

} // namespace pregel::detail
