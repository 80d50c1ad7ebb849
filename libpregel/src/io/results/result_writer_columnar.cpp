// Results as Parquet or Arrow IPC: a row group for each stretch (result_stretches.hpp).
#include <algorithm>
#include <deque>
#include <variant>

#include "columns/column_making.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "graph/keys/per_thread.hpp"
#include "result_rows.hpp"
#include "result_writers.hpp"

namespace pregel {
namespace {

using tables::Cell;

/// Signed where the values allow it: Spark and others have no unsigned integers. Collective.
std::string integer_type(const core::Communicator& comm, std::uint64_t largest_here) {
  return core::all_reduce_value(comm, largest_here, core::Reduce::max) >> 63U == 0 ? "int64" : "uint64";
}

/// Collective.
std::string type_of(const core::Communicator& comm, const ResultColumn& values, const std::string& id_type) {
  if (const auto* const counts = std::get_if<std::vector<std::uint64_t>>(&values))
    return integer_type(comm, counts->empty() ? 0 : std::ranges::max(*counts));
  if (std::holds_alternative<std::vector<GlobalId>>(values)) return id_type;
  return std::holds_alternative<std::vector<double>>(values) ? "double" : "int64";
}

/// Collective.
std::string type_of(const core::Communicator& comm, const TableColumn& column) {
  if (column.type().name != "count") return column.type().name;
  return integer_type(comm, column.size() == 0 ? 0 : std::ranges::max(column.buffers().words.span));
}

/// Converts rows to cells, some thousand at a time. Members are local.
class RowsToCells {
 public:
  RowsToCells(const ResultTable& table, std::size_t width)
      : table_(&table), width_(width), first_(table.id_name.empty() ? 1 : 0) {}

  /// Row by row, until the next call.
  [[nodiscard]] std::span<const Cell> cells_of(const ResultRows& rows) {
    cells_.assign((rows.end - rows.begin) * width_, Cell());
    const std::vector<NamedColumn>& columns = rows.table.columns;
    names_.resize(1 + columns.size());
    spellings_.clear();
    if (first_ == 0) set_vertices(rows, 0);
    for (std::size_t c = 0; c < columns.size(); ++c) {
      if (const TableColumn* const typed = typed_column(rows.table, columns[c])) {
        set_column(rows, c + 1, [&](std::size_t row) {
          if (spellings_.empty() || !spellings_.back().empty()) spellings_.emplace_back();
          return detail::cell_in(*typed, row, spellings_.back());
        });
      } else if (table_->labels.contains(columns[c].name)) {
        set_column(rows, c + 1, [&](std::size_t row) { return Cell::of_text(*label_at(*table_, columns[c], row)); });
      } else if (std::holds_alternative<std::vector<GlobalId>>(columns[c].values)) {
        set_vertices(rows, c + 1);
      } else {
        const auto set = [&](const auto& values) {
          set_column(rows, c + 1, [&](std::size_t row) { return cell_for(values[row]); });
        };
        std::visit(set, columns[c].values);
      }
    }
    for (std::size_t c = columns.size() + 1; c < first_ + width_; ++c) {
      set_column(rows, c, [&](std::size_t row) {
        const std::optional<std::string_view> value = rows.carried_value(row, c - columns.size() - 1);
        return value ? Cell::of_text(*value) : Cell();
      });
    }
    return cells_;
  }

 private:
  template <class T>
  [[nodiscard]] static Cell cell_for(T value) noexcept {
    if (is_missing_value(value)) return {};
    if constexpr (std::is_same_v<T, double>)
      return Cell::of_real(value);
    else if constexpr (std::is_signed_v<T>)
      return Cell::of_integer(value);
    else
      return Cell::of_natural(static_cast<std::uint64_t>(value));
  }

  template <class CellAt>
  void set_column(const ResultRows& rows, std::size_t column, const CellAt& cell_at) {
    for (std::size_t row = rows.begin; row < rows.end; ++row)
      cells_[(row - rows.begin) * width_ + column - first_] = cell_at(row);
  }

  void set_vertices(const ResultRows& rows, std::size_t column) {
    const std::span<const GlobalId> ids = rows.vertices_in(column);
    if (rows.names == nullptr)
      return set_column(rows, column, [&](std::size_t row) { return cell_for(ids[row - rows.begin]); });
    if (rows.names->list().form == NameForm::signed_number) {
      positions_.resize(ids.size());
      rows.names->find(ids, positions_.data());
      return set_column(rows, column, [&](std::size_t row) {
        const std::uint32_t position = positions_[row - rows.begin];
        return position == kNoNumber ? Cell() : Cell::of_integer(signed_of(rows.names->list().words[position]));
      });
    }
    rows.names->copy_names(ids, names_[column]);
    set_column(rows, column, [&](std::size_t row) {
      return ids[row - rows.begin] == kNoVertex ? Cell() : Cell::of_text(names_[column][row - rows.begin]);
    });
  }

  const ResultTable* table_;
  std::size_t width_;
  std::size_t first_; // of the ids (0) and the columns, that the file has
  std::deque<std::string> spellings_;
  std::vector<Cell> cells_;
  std::vector<detail::StringPack> names_;
  std::vector<std::uint32_t> positions_;
};

/// As many as have threads, and fit into a bounded memory: a row group is held as arrays and as bytes, and the one before
/// waits to be written. Local.
std::size_t row_groups_at_a_time(std::size_t bytes_of_a_group, int threads) {
  constexpr std::size_t kBytesOfARank = std::size_t{64} << 20, kBytesOfAThread = std::size_t{8} << 20, kCopies = 3;
  const auto count = static_cast<std::size_t>(threads);
  const std::size_t group_bytes = kCopies * bytes_of_a_group;
  const std::size_t usual =
      std::clamp((kBytesOfARank + kBytesOfAThread * count) / group_bytes, std::min<std::size_t>(2, count), count);
  return std::clamp<std::size_t>(core::detail::bytes_for_a_part() / 4 / group_bytes, 1, usual);
}

} // namespace

std::string usual_id_type(const core::Communicator& comm, const NameDirectory* names, std::uint64_t largest_id) {
  if (names == nullptr) return integer_type(comm, largest_id);
  if (names->order() == NameOrder::signed_numbers) return "int64";
  const detail::StringPack& mine = names->local_list().texts; // names of a fixed form are ASCII
  bool is_text = true;
  for (std::size_t i = 0; i < mine.size() && is_text; ++i) is_text = tables::is_utf8(mine[i]);
  return core::all_reduce_value(comm, is_text ? 1 : 0, core::Reduce::min) != 0 ? "string" : "binary";
}

std::uint64_t write_columnar_results(const core::Communicator& comm, const ResultTable& table,
                                     const NameDirectory* names, const std::string& path, tables::ColumnarFormat format,
                                     const WriteOptions& options) {
  const auto without_vertex = std::ranges::lower_bound(table.ids, kNoVertex); // as the totals of rows without a group
  std::uint64_t largest =
      without_vertex == table.ids.begin() || table.id_name.empty() ? 0 : number(*std::prev(without_vertex));
  for (const NamedColumn& column : table.columns) {
    if (const auto* const ids = std::get_if<std::vector<GlobalId>>(&column.values); ids != nullptr && names == nullptr)
      for (const GlobalId id : *ids) largest = id == kNoVertex ? largest : std::max(largest, number(id));
  }
  const std::string id_type = options.id_type.empty() ? usual_id_type(comm, names, largest) : options.id_type;
  std::vector<tables::Column> columns;
  if (!table.id_name.empty()) columns.push_back({table.id_name, id_type});
  for (const NamedColumn& column : table.columns) {
    const TableColumn* const typed = typed_column(table, column);
    columns.push_back({column.name, typed != nullptr                     ? type_of(comm, *typed)
                                    : table.labels.contains(column.name) ? "string"
                                                                         : type_of(comm, column.values, id_type)});
  }
  for (const VertexColumns::Column& column : carried_columns(table, options))
    columns.push_back({column.name, column.type});

  const std::size_t row_bytes = bytes_of_a_row(comm, table, names, options.carried);
  const ResultStretches stretches(comm, table,
                                  std::clamp<std::size_t>(kBytesPerStretch / row_bytes, 1, kRowsPerStretch), names);
  const auto encoder = core::agree(comm, [&] { return make_encoder(format, columns); });
  tables::Output output(comm, path, *encoder);
  core::ThreadTeam alone(1);
  core::ThreadTeam& team = options.team != nullptr ? *options.team : alone;
  PerThread<RowsToCells> converters(team.size(), RowsToCells(table, columns.size()));
  const auto encode = [&](int thread, const ResultRows& rows) {
    const auto cells_of = [&](std::size_t begin, std::size_t end) {
      ResultRows some = rows;
      some.begin = rows.begin + begin;
      some.end = rows.begin + end;
      return converters[thread].cells_of(some);
    };
    return encoder->encode_rows(rows.end - rows.begin, cells_of);
  };
  const std::size_t at_a_time = row_groups_at_a_time(stretches.rows_per_stretch() * row_bytes, team.size());
  write_pieces(comm, stretches, names, options.carried, {~std::size_t{0}, at_a_time, encode}, team, output);
  return output.commit();
}

} // namespace pregel
