// The graph of a table of edges in any form, with the table of vertices that may go with it.
#include <algorithm>
#include <array>
#include <deque>
#include <ranges>
#include <unordered_set>

#include <fmt/format.h>

#include "core/mpi/collectives.hpp"
#include "core/run/log.hpp"
#include "core/run/option_name.hpp"
#include "edge_table.hpp"
#include "format.hpp"
#include "pregel/error.hpp"
#include "reading.hpp"
#include "table_doubts.hpp"
#include "text/id_cells.hpp"

namespace pregel {
namespace {

/// What one thread notes of its rows, beside its ThreadShare.
class alignas(64) RowTaker {
 public:
  enum Count : std::size_t { negative, beyond_signed, skipped, undirected, further_words, counts };

  RowTaker(const EdgeTable& edges, ThreadShare& share) : edges_(edges), share_(share) {}

  /// `type`: the position of Gephi's column of directions, if it is read.
  void take_edges(const tables::Batch& batch, std::optional<std::size_t> type) {
    const bool weighted = edges_.options.weighted;
    weights_.clear();
    for (std::size_t row = 0; row < batch.size(); ++row) {
      if (skips(batch, row, weighted ? 3 : 2)) continue;
      add_id(batch, row, 0);
      add_id(batch, row, 1);
      weights_.push_back(weighted ? batch.real(row, 2, "weight") : 1);
      if (type) found[undirected] += is_undirected(batch.at(row, *type)) ? 1 : 0;
    }
    look_up_names();
    for (std::size_t i = 0; i < weights_.size(); ++i)
      share_.edges.append({GlobalId{ids_[2 * i]}, GlobalId{ids_[2 * i + 1]}}, weights_[i]);
    ids_.clear();
  }

  void take_vertices(const tables::Batch& batch) {
    for (std::size_t row = 0; row < batch.size(); ++row) {
      if (!skips(batch, row, 1)) add_id(batch, row, 0);
      found[further_words] += !batch.widths.empty() && batch.widths[row] > 1 ? 1 : 0;
    }
    look_up_names();
    for (const std::uint64_t id : std::exchange(ids_, {})) share_.vertices.push_back(GlobalId{id});
  }

  std::array<std::uint64_t, counts> found{};

 private:
  /// Whether one of the first `columns` cells is missing, and may be.
  bool skips(const tables::Batch& batch, std::size_t row, std::size_t columns) {
    std::size_t column = 0;
    while (column < columns && !is_missing(batch.at(row, column))) ++column;
    if (column == columns) [[likely]]
      return false;
    if (!edges_.options.skip_nulls)
      batch.refuse(row, column,
                   fmt::format("there is no {}; {} leaves such rows out", column == 2 ? "weight" : "vertex",
                               core::option_name("skip-nulls")));
    ++found[skipped];
    return true;
  }

  void add_id(const tables::Batch& batch, std::size_t row, std::size_t column) {
    if (edges_.names) {
      names_.push_back(
          name_at(batch, row, column, batch.at(row, column).is_text() ? unused_ : scratch_.emplace_back()));
      return;
    }
    const tables::Integer id = number_at(batch, row, column, !edges_.table.layout().is_list && !edges_.konect);
    found[negative] += id < 0 ? 1 : 0;
    found[beyond_signed] += id > std::numeric_limits<std::int64_t>::max() ? 1 : 0;
    ids_.push_back(static_cast<std::uint64_t>(id));
  }

  void look_up_names() {
    if (names_.empty()) return;
    ids_.resize(names_.size());
    share_.table.indices_of(names_, ids_);
    names_.clear();
    scratch_.clear();
  }

  const EdgeTable& edges_;
  ThreadShare& share_;
  std::vector<std::uint64_t> ids_; // of a batch, as the next three
  std::vector<double> weights_;
  std::vector<std::string_view> names_;
  std::deque<std::string> scratch_;
  std::string unused_;
};

/// Functions are collective.
class TableReader {
 public:
  TableReader(const Reading& reading, tables::Dialect dialect)
      : reading_(reading),
        edges_(reading.comm, reading.options, dialect),
        vertex_file_(find_vertex_file(reading.comm, reading.options).value_or("")),
        shares_(make_shares(reading, reading.options.weighted)) {
    for (ThreadShare& share : shares_) takers_.emplace_back(edges_, share);
  }

  GraphInput read() {
    if (!vertex_file_.empty()) read_vertices();
    read_edges();
    std::array<std::uint64_t, RowTaker::counts> found{};
    for (const RowTaker& taker : takers_) std::ranges::transform(found, taker.found, found.begin(), std::plus());
    core::all_reduce(reading_.comm, std::span<std::uint64_t>(found), core::Reduce::sum);
    if (found[RowTaker::negative] != 0 && found[RowTaker::beyond_signed] != 0)
      refuse_on_all_ranks(reading_.options.graph_file + ": some ids are negative and others above 2^63-1; give " +
                          core::option_name("ids") + " string");
    const bool is_signed = found[RowTaker::negative] != 0;
    if (is_signed) name_signed_ids();
    GraphInput input = join(reading_, std::move(shares_), edges_.names || is_signed,
                            is_signed ? NameOrder::signed_numbers : NameOrder::bytewise);
    if (edges_.konect) apply_konect_header(*edges_.konect, input);
    if (!vertex_file_.empty()) require_listed(input);

    const auto rows = core::all_reduce_value<std::uint64_t>(reading_.comm, input.edges.size(), core::Reduce::sum);
    std::vector<std::string> doubts = doubts_about(reading_.comm, edges_, rows, input.names.get());
    if (const std::uint64_t count = found[RowTaker::skipped]; count != 0)
      doubts.push_back(
          fmt::format("{} row{} with a null {} skipped", count, count == 1 ? "" : "s", count == 1 ? "was" : "were"));
    if (const std::uint64_t count = found[RowTaker::undirected]; count == rows && rows != 0)
      input.directed = false;
    else if (count != 0)
      doubts.push_back(
          fmt::format("{} of {} edges are called undirected, and all are taken as directed; {} or {} settles it", count,
                      rows, core::option_name("directed"), core::option_name("undirected")));
    for (const std::string& doubt : doubts) warn(reading_.options.graph_file, doubt);
    if (found[RowTaker::further_words] != 0 && takes_first_words_)
      warn(vertex_file_, "only the first word of a line is taken as a name; put names with blanks in double quotes");
    reading_.notes = {.guessed = edges_.table.layout().guessed,
                      .columns = edges_.describe_columns(),
                      .id_type = id_type_,
                      .unread_weights = edges_.columns.declares_weights && !reading_.options.weighted};
    return input;
  }

 private:
  void warn(const std::string& file, const std::string& doubt) const {
    if (reading_.comm.rank() == 0) core::log_warning(fmt::format("warning: {}: {}", file, doubt));
  }
  [[nodiscard]] RowTaker& taker(int thread) { return takers_[static_cast<std::size_t>(thread)]; }

  /// Ids keep their type if all of their columns have the same, and they are read as what they are. Local.
  void note_type(const tables::Table& table, std::size_t position) {
    if (position >= table.layout().columns.size()) return;
    const tables::Column& column = table.layout().columns[position];
    const bool is_kept = column.content == (edges_.names ? tables::Content::text : tables::Content::integer);
    const bool is_first = !std::exchange(has_type_, true);
    id_type_ = is_kept && (is_first || column.type == id_type_) ? column.type : "";
  }

  void read_vertices() {
    const tables::Table table = open_vertex_table(reading_.comm, vertex_file_, reading_.options.vertex_columns,
                                                  edges_.names, reading_.options.limits);
    tables::Scan scan{.columns = {id_column_of(table)}, .roles = {"vertex"}};
    note_type(table, scan.columns.front());
    if (!table.layout().doubt.empty()) warn(vertex_file_, table.layout().doubt);
    takes_first_words_ = edges_.names && table.source().dialect != tables::Dialect::list &&
                         !table.layout().has_header && reading_.options.vertex_columns.empty();
    scan.take = [&](int thread, const tables::Batch& batch) { taker(thread).take_vertices(batch); };
    if (!edges_.names && scan.columns.front() == 0 && edges_.table.layout().is_list)
      scan.take_lines = [&](int thread, std::string_view lines) {
        return load_vertex_lines(lines, of_thread(shares_, thread));
      };
    table.scan(reading_.team, scan);
  }

  void read_edges() {
    tables::Scan scan = edges_.scan();
    note_type(edges_.table, edges_.columns.source);
    note_type(edges_.table, edges_.columns.target);
    std::optional<std::size_t> type;
    if (const auto column = reading_.options.directed ? std::nullopt : column_of_directions(edges_.table.layout())) {
      type = scan.columns.size();
      scan.columns.push_back(*column);
    }
    scan.take = [&](int thread, const tables::Batch& batch) { taker(thread).take_edges(batch, type); };
    const bool is_plain = std::ranges::equal(scan.columns, std::views::iota(std::size_t{0}, scan.roles.size()));
    if (is_plain && !edges_.names && scan.where.empty())
      scan.take_lines = [&](int thread, std::string_view lines) {
        return load_edge_lines(lines, of_thread(shares_, thread));
      };
    edges_.table.scan(reading_.team, scan);
  }

  /// Local.
  void name_signed_ids() {
    reading_.team.run([&](int thread) {
      ThreadShare& share = of_thread(shares_, thread);
      const auto named = [&](GlobalId id) {
        const fmt::format_int text(static_cast<std::int64_t>(number(id)));
        return to_id(std::string_view(text.data(), text.size()), share.table);
      };
      for (GlobalId& vertex : share.vertices) vertex = named(vertex);
      EdgeBlocks edges(share.edges.weighted()); // in half the room
      const auto add = [&](Edge edge, double weight) {
        edges.append({named(edge.source), named(edge.target)}, weight);
      };
      while (share.edges.consume(EdgeBlocks::kEdgesPerBlock, add)) {
      }
      share.edges = std::move(edges);
    });
  }

  void apply_konect_header(const KonectHeader& konect, GraphInput& input) const {
    input.directed = konect.directed;
    if (!konect.bipartite) return;
    const auto [first, second] = edges_.target_is_second_side() ? std::pair{&Edge::source, &Edge::target}
                                                                : std::pair{&Edge::target, &Edge::source};
    std::uint64_t of_first = 0, of_second = 0;
    input.edges.for_each([&, first = first, second = second](Edge edge, double) {
      of_first = std::max(of_first, number(edge.*first));
      of_second = std::max(of_second, number(edge.*second));
    });
    const std::uint64_t offset =
        offset_of_second_side(reading_.comm, reading_.options.graph_file, konect, of_first, of_second);
    input.edges.transform([offset, second = second](Edge edge) {
      edge.*second = GlobalId{number(edge.*second) + offset};
      return edge;
    });
  }

  /// Reads the edges once more if need be, for the first row with an end that is not listed.
  void require_listed(const GraphInput& input) const {
    const auto unlisted = unlisted_endpoints(reading_.comm, input.vertices, input.edges);
    if (core::all_reduce_value<std::uint64_t>(reading_.comm, unlisted.size(), core::Reduce::sum) == 0) return;
    std::vector<GlobalId> ids;
    std::vector<std::string> words;
    for (const std::uint64_t id : unlisted) {
      ids.push_back(GlobalId{id});
      words.push_back(std::to_string(id));
    }
    if (input.names) words = input.names->names_of(reading_.comm, ids);
    const std::unordered_set<std::string> refused(words.begin(), words.end());
    tables::Scan scan = edges_.scan();
    scan.take = [&](int, const tables::Batch& batch) {
      std::string scratch;
      for (std::size_t row = 0; row < batch.size(); ++row) {
        for (std::size_t end = 0; end < 2 && !is_missing(batch.at(row, 0)) && !is_missing(batch.at(row, 1)); ++end) {
          const std::string word = edges_.names ? std::string(name_at(batch, row, end, scratch))
                                                : fmt::to_string(number_at(batch, row, end, true));
          if (refused.contains(word))
            batch.refuse(row, end, in_quotes(word) + " is not listed in the vertex file " + vertex_file_);
        }
      }
    };
    edges_.table.scan(reading_.team, scan);
    refuse_on_all_ranks(
        fmt::format("{}: not all ends of its edges are listed in {}", reading_.options.graph_file, vertex_file_));
  }

  const Reading& reading_;
  EdgeTable edges_;
  std::string vertex_file_; // empty if there is none
  ThreadShares shares_;
  std::deque<RowTaker> takers_;
  std::string id_type_;
  bool has_type_ = false, takes_first_words_ = false;
};

} // namespace

tables::Table open_vertex_table(const core::Communicator& comm, const std::string& name,
                                const std::vector<std::string>& columns, bool names, const TextLimits& limits) {
  const bool is_graphalytics = tables::has_ending(name, ".v");
  return {comm,
          {.name = name,
           .dialect = is_graphalytics ? tables::Dialect::list : tables::Dialect::by_name,
           .header = is_graphalytics ? TableHeader::no : TableHeader::automatic,
           .chosen = columns,
           .keys = 1,
           .names = names,
           .content = "vertices",
           .limits = limits}};
}

GraphInput read_edge_table(const Reading& reading) {
  return TableReader(reading, reading.format.dialect.value_or(tables::Dialect::list)).read();
}

} // namespace pregel
