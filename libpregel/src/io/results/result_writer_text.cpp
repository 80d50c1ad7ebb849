// Text results: "id value [value…]" a line, ascending; as CSV or TSV with a header. The threads of a rank
// format its stretches in memory, and each rank writes at its own place in the file (result_stretches.hpp).
#include <algorithm>
#include <deque>
#include <mutex>
#include <string>
#include <string_view>
#include <variant>

#include <fmt/format.h>

#include "core/mpi/agreement.hpp"
#include "graph/keys/per_thread.hpp"
#include "io/text/text_buffer.hpp"
#include "result_rows.hpp"
#include "result_writers.hpp"
#include "tables/output.hpp"

namespace pregel {
namespace {

/// What one thread is formatting.
struct Lines {
  TextBuffer text;
  std::vector<detail::StringPack> names; ///< by ResultRows::copy_names()
  std::vector<const TableColumn*> typed; ///< of each column of the rows, or null
  std::string scratch;
};

/// Buffers that pieces own until they are written. Used again, their pages are touched once. Members are local, for any
/// thread.
class SpareBuffers {
 public:
  /// Moves `text` into a piece, and replaces it by an empty buffer. This must outlive the piece.
  [[nodiscard]] tables::Piece piece_of(TextBuffer& text) {
    const std::scoped_lock lock(mutex_);
    if (unused_.empty()) unused_.push_back(&buffers_.emplace_back());
    TextBuffer* const kept = unused_.back();
    unused_.pop_back();
    std::swap(*kept, text);
    text.clear();
    return {kept->view(), "", std::shared_ptr<TextBuffer>(kept, [this](TextBuffer* written) { give_back(written); })};
  }

 private:
  void give_back(TextBuffer* buffer) {
    const std::scoped_lock lock(mutex_);
    unused_.push_back(buffer);
  }

  std::recursive_mutex mutex_; // a shared_ptr that cannot be made gives its buffer back at once
  std::deque<TextBuffer> buffers_;
  std::vector<TextBuffer*> unused_;
};

class RowFormat final : public tables::Framing {
 public:
  RowFormat(TextLayout layout, const ResultTable& table, const NameDirectory* names, const WriteOptions& options,
            std::uint64_t rows)
      : table_(table),
        rows_(rows),
        is_table_(layout != TextLayout::plain),
        guards_(!options.raw_names),
        separator_(layout == TextLayout::csv   ? ','
                   : layout == TextLayout::tsv ? '\t'
                                               : ' '),
        none_(names != nullptr && names->order() == NameOrder::signed_numbers ? "none" : "-1") {
    for (const NamedColumn& column : table.columns) titles_.push_back(column.name);
    for (const VertexColumns::Column& column : carried_columns(table, options)) titles_.push_back(column.name);
  }

  [[nodiscard]] std::string head() const override {
    if (!is_table_) return table_.has_vectors && rows_ != 0 ? fmt::format("{} {}\n", rows_, titles_.size()) : "";
    Lines header;
    header.text.append(table_.id_name);
    for (const std::string& title : titles_) {
      if (!header.text.view().empty()) header.text.append(separator_);
      append_name(header, title);
    }
    return std::string(header.text.view()) + '\n';
  }

  void append_row(const ResultRows& rows, std::size_t row, Lines& lines) const {
    const std::vector<NamedColumn>& columns = rows.table.columns;
    const bool has_ids = !table_.id_name.empty();
    if (has_ids) append_value(lines, rows.table.ids[row], rows, 0, row);
    for (std::size_t c = 0; c < titles_.size(); ++c) {
      if (has_ids || c != 0) lines.text.append(separator_);
      if (c < columns.size() && lines.typed[c] != nullptr)
        append_cell(lines, *lines.typed[c], row);
      else if (const std::string* const label = c < columns.size() ? label_at(table_, columns[c], row) : nullptr)
        append_name(lines, *label);
      else if (c < columns.size())
        std::visit([&](const auto& values) { append_value(lines, values[row], rows, c + 1, row); }, columns[c].values);
      else if (const std::optional<std::string_view> value = rows.carried_value(row, c - columns.size()))
        append_name(lines, *value);
    }
    lines.text.append('\n');
  }

 private:
  void append_name(Lines& lines, std::string_view name) const {
    if (!is_table_) return lines.text.append(name);
    if (!guards_) return lines.text.append_quoted(name);
    lines.text.append_guarded(name);
  }

  void append_cell(Lines& lines, const TableColumn& column, std::size_t row) const {
    if (is_table_ && column.is_null(row)) return;
    if (column.kind() == ColumnKind::real) return lines.text.append_number(column.real(row));
    if (column.kind() == ColumnKind::integer && !is_gap(column, row))
      return lines.text.append_number(column.integer(row));
    const std::string_view text = column.spelled(row, lines.scratch);
    if (!is_table_ && (text.empty() || text.find_first_of(" \t\r\n") != text.npos))
      lines.text.append(tables::json_string(text));
    else
      append_name(lines, text);
  }

  template <class T>
  void append_value(Lines& lines, T value, const ResultRows& rows, std::size_t column, std::size_t row) const {
    if (is_table_ && is_missing_value(value)) return;
    if constexpr (std::is_same_v<T, GlobalId>) {
      if (rows.names != nullptr)
        return append_name(lines, value == kNoVertex ? none_ : lines.names[column][row - rows.begin]);
    }
    lines.text.append_number(value);
  }

  const ResultTable& table_;
  std::uint64_t rows_; // of the file; 0 in a folder
  bool is_table_, guards_;
  char separator_;
  std::string_view none_;
  std::vector<std::string> titles_; // of the columns behind the id
};

} // namespace

std::uint64_t write_text_results(const core::Communicator& comm, const ResultTable& table, const NameDirectory* names,
                                 const std::string& path, TextLayout layout, std::size_t rows_per_stretch,
                                 const WriteOptions& options) {
  const std::size_t row_bytes = bytes_of_a_row(comm, table, names, options.carried);
  const ResultStretches stretches(comm, table,
                                  std::clamp<std::size_t>(kBytesPerStretch / row_bytes, 1, rows_per_stretch), names);
  const RowFormat format(layout, table, names, options, tables::names_folder(path) ? 0 : stretches.total_rows());
  core::ThreadTeam alone(1);
  core::ThreadTeam& team = options.team != nullptr ? *options.team : alone;
  SpareBuffers buffers;
  tables::Output output(comm, path, format);
  PerThread<Lines> lines(team.size());
  const auto encode = [&](int thread, const ResultRows& rows) {
    rows.copy_names(lines[thread].names);
    lines[thread].typed.clear();
    for (const NamedColumn& column : rows.table.columns)
      lines[thread].typed.push_back(typed_column(rows.table, column));
    for (std::size_t row = rows.begin; row < rows.end; ++row) format.append_row(rows, row, lines[thread]);
    return buffers.piece_of(lines[thread].text);
  };
  constexpr std::size_t kCellsOfAPiece = 8192, kBytesOfAPiece = 1 << 20, kPiecesOfAThread = 4;
  const std::size_t piece_rows = std::min(kCellsOfAPiece / (table.columns.size() + 1), kBytesOfAPiece / row_bytes);
  const PieceEncoding encoding{std::max<std::size_t>(1, piece_rows),
                               kPiecesOfAThread * static_cast<std::size_t>(team.size()), encode};
  write_pieces(comm, stretches, names, options.carried, encoding, team, output);
  return output.commit();
}

} // namespace pregel
