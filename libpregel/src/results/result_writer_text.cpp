// Text results: "id value [value…]" a line, ascending; as CSV or TSV with a header. Each round a rank formats its
// stretch in memory, the ranks tell each other the lengths, and each writes at its own place in the file
// (result_stretches.hpp).
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>

#include "core/files/atomic_file.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "result_writers.hpp"
#include "text/text_buffer.hpp"

namespace pregel {
namespace {

/// An unreachable vertex, or none: the field is empty in a table.
template <class T>
bool is_missing(T value) {
  if constexpr (std::is_same_v<T, double>)
    return value == std::numeric_limits<double>::infinity();
  else if constexpr (std::is_same_v<T, GlobalId>)
    return value == kNoVertex;
  else
    return std::is_signed_v<T> && value == std::numeric_limits<T>::max();
}

class RowFormat {
 public:
  explicit RowFormat(TextLayout layout)
      : is_table_(layout != TextLayout::plain),
        separator_(layout == TextLayout::csv   ? ','
                   : layout == TextLayout::tsv ? '\t'
                                               : ' ') {}

  [[nodiscard]] std::string header_of(const ResultTable& table) const {
    if (!is_table_) return "";
    std::string header = "id";
    for (const NamedColumn& column : table.columns) header += separator_ + column.name;
    return header + '\n';
  }

  /// `names` may be null.
  void append_rows(const ResultTable& rows, const TableNames* names, TextBuffer& text) const {
    for (std::size_t row = 0; row < rows.ids.size(); ++row) {
      if (names != nullptr)
        append_name(text, names->ids[row]);
      else
        text.append_number(number(rows.ids[row]));
      for (std::size_t c = 0; c < rows.columns.size(); ++c) {
        text.append(separator_);
        const std::vector<std::string>* const column_names = names == nullptr ? nullptr : &names->columns[c];
        std::visit([&](const auto& values) { append_value(text, values[row], column_names, row); },
                   rows.columns[c].values);
      }
      text.append('\n');
    }
  }

 private:
  void append_name(TextBuffer& text, std::string_view name) const {
    is_table_ ? text.append_quoted(name) : text.append(name);
  }

  template <class T>
  void append_value(TextBuffer& text, T value, const std::vector<std::string>* names, std::size_t row) const {
    if (is_table_ && is_missing(value)) return;
    if constexpr (std::is_same_v<T, GlobalId>) {
      if (names != nullptr) return append_name(text, (*names)[row]);
    }
    text.append_number(value);
  }

  bool is_table_;
  char separator_;
};

} // namespace

std::uint64_t write_text_results(const core::Communicator& comm, const ResultTable& table, const NameDirectory* names,
                                 const std::string& path, TextLayout layout, std::size_t rows_per_stretch) {
  const ResultStretches stretches(comm, table, rows_per_stretch);
  core::SharedAtomicFile file(comm, path);
  TextBuffer text;
  const RowFormat format(layout);
  const std::string header = format.header_of(table);
  if (!header.empty()) {
    core::agree(comm, [&] {
      if (comm.rank() == 0) file.write_at(std::as_bytes(std::span(header)), 0);
    });
  }
  std::uint64_t written = header.size();
  for (std::size_t round = 0; round < stretches.rounds(); ++round) {
    const ResultTable rows = stretches.stretch(round);
    std::optional<TableNames> row_names;
    if (names != nullptr) row_names = names_of_table(comm, *names, rows);
    core::agree(comm, [&] {
      text.clear();
      format.append_rows(rows, row_names ? &*row_names : nullptr, text);
    });

    const std::uint64_t length = text.view().size();
    const std::uint64_t before = core::exclusive_scan_sum(comm, length);
    core::agree(comm, [&] { file.write_at(std::as_bytes(std::span(text.view())), written + before); });
    file.flush();
    written += core::all_reduce_value(comm, length, core::Reduce::sum);
  }
  file.commit();
  return written;
}

} // namespace pregel
