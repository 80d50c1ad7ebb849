// The types of columns, and moving their cells.
#include "pregel/detail/columns/table_column.hpp"

#include <algorithm>
#include <limits>
#include <numeric>

#include "column_making.hpp"
#include "core/error.hpp"
#include "core/parse_integer.hpp"
#include "exchange/string_exchange.hpp"

namespace pregel {

ColumnType::ColumnType(std::string arrow_name) : name(std::move(arrow_name)) {
  constexpr int kMostDigits = 38;
  const auto number_behind = [&](std::string_view sign) {
    const std::size_t first = name.find(sign) + sign.size();
    return core::parse_integer<int>(name.substr(first, name.find_first_of(",)", first) - first)).value_or(-1);
  };
  if (name == "uint64" || name == "count") {
    kind = ColumnKind::natural;
  } else if (name.starts_with("int") || name.starts_with("uint")) {
    kind = ColumnKind::integer;
  } else if (name == "double" || name == "float") {
    kind = ColumnKind::real;
  } else if (name.starts_with("date") || name.starts_with("timestamp[")) {
    kind = ColumnKind::time;
    const char letter = name[name.find('[') + 1];
    unit = letter == 'n' ? 1 : letter == 'u' ? 1'000 : letter == 'm' ? 1'000'000 : 1'000'000'000;
    if (name.starts_with("date")) unit *= 86'400;
  } else if (name.starts_with("decimal") && number_behind("(") <= kMostDigits && number_behind(", ") >= 0) {
    kind = ColumnKind::decimal;
    scale = number_behind(", ");
  } else if (name == "bool" || name == "vertex") {
    kind = name == "bool" ? ColumnKind::boolean : ColumnKind::vertex;
  } else if (name.starts_with("list<")) {
    kind = ColumnKind::list;
  }
}

std::string ColumnType::zone() const {
  const std::size_t mark = name.find("tz=");
  return kind != ColumnKind::time || mark == std::string::npos ? "" : name.substr(mark + 3, name.size() - mark - 4);
}

ColumnType ColumnType::element() const {
  const std::size_t first = name.find('<') + 1;
  return ColumnType(name.substr(first, name.size() - first - 1));
}

SharedWords::SharedWords(core::UntouchedVector<std::uint64_t> own) {
  const auto kept = std::make_shared<const core::UntouchedVector<std::uint64_t>>(std::move(own));
  span = *kept;
  owner = kept;
}

std::string_view TableColumn::text(std::size_t row) const {
  if (kind() != ColumnKind::text) refuse_call("text");
  return (*buffers_.texts)[row];
}

double TableColumn::integer_as_real(std::size_t row) const {
  if (kind() == ColumnKind::natural) return static_cast<double>(word(row));
  if (kind() != ColumnKind::integer && kind() != ColumnKind::boolean) refuse_call("real");
  return static_cast<double>(integer(row));
}

void TableColumn::refuse_call(const char* function) const {
  throw core::InputError(std::string(function) + "() cannot read a column of the type " + type_.name);
}

namespace {

/// Where each of so many lists begins, and the end.
template <class LengthAt>
SharedWords offsets_of_lists(std::size_t rows, core::ThreadTeam& team, const LengthAt& length_at) {
  auto offsets = detail::for_all_rows(
      rows + 1, team, [&](std::size_t end) -> std::uint64_t { return end == 0 ? 0 : length_at(end - 1); });
  std::partial_sum(offsets.begin(), offsets.end(), offsets.begin());
  return SharedWords(std::move(offsets));
}

std::uint64_t length_of_list(const TableColumn& lists, std::size_t row) {
  return lists.word(row + 1) - lists.word(row);
}

template <class T>
core::UntouchedVector<T> exchanged_cells(const core::Communicator& comm, const T* cells,
                                         std::span<const std::size_t> counts, std::size_t width = 1) {
  std::vector<std::size_t> elements(counts.begin(), counts.end());
  for (std::size_t& count : elements) count *= width;
  core::ExchangeCounts exchange;
  exchange.update(comm, elements);
  core::UntouchedVector<T> arrived(exchange.receive_total);
  core::all_to_all_varying(comm, cells, arrived.data(), exchange);
  return arrived;
}

} // namespace

TableColumn TableColumn::taken(std::span<const std::uint32_t> rows, core::ThreadTeam& team) const {
  Buffers made{rows.size(), detail::mask_of(rows.size(), team,
                                            [&](std::size_t i) { return rows[i] != kNoRow && !is_null(rows[i]); })};
  if (kind() == ColumnKind::text) {
    const auto text_at = [&](std::size_t i) { return rows[i] == kNoRow ? std::string_view("") : text(rows[i]); };
    made.texts = std::make_shared<const detail::StringPack>(detail::StringPack::of(rows.size(), team, text_at));
  } else if (kind() == ColumnKind::list) {
    made.words = offsets_of_lists(
        rows.size(), team, [&](std::size_t i) { return rows[i] == kNoRow ? 0 : length_of_list(*this, rows[i]); });
    detail::RowPositions inner(made.words.span.back());
    for (std::size_t i = 0; i < rows.size(); ++i) {
      if (rows[i] != kNoRow)
        std::iota(inner.data() + made.words.span[i], inner.data() + made.words.span[i + 1], word(rows[i]));
    }
    made.elements = std::make_shared<const TableColumn>(buffers_.elements->taken(inner, team));
  } else {
    const unsigned shift = kind() == ColumnKind::decimal ? 1 : 0;
    const auto word_at = [rows, shift, words = buffers_.words.span, blank = detail::blank_of(kind())](std::size_t i) {
      const std::uint32_t row = rows[i >> shift];
      return row == kNoRow ? blank : words[std::size_t{row} << shift | (i & shift)];
    };
    made.words = SharedWords(detail::for_all_rows(rows.size() << shift, team, word_at));
  }
  return {type_, std::move(made)};
}

std::uint64_t detail::blank_of(ColumnKind kind) noexcept {
  if (kind == ColumnKind::real) return std::bit_cast<std::uint64_t>(std::numeric_limits<double>::quiet_NaN());
  return kind == ColumnKind::time ? std::uint64_t{1} << 63U : kind == ColumnKind::vertex ? number(kNoVertex) : 0;
}

TableColumn detail::concatenated(std::span<const TableColumn> pieces, core::ThreadTeam& team) {
  if (pieces.size() == 1) return pieces.front();
  const ColumnType& type = pieces.front().type();
  core::UntouchedVector<std::uint8_t> has_value;
  core::UntouchedVector<std::uint64_t> words;
  StringPack texts;
  std::vector<TableColumn> elements;
  for (const TableColumn& piece : pieces) {
    for (std::size_t row = 0; row < piece.size(); ++row) {
      has_value.push_back(piece.is_null(row) ? 0 : 1);
      if (type.kind == ColumnKind::text) texts.add(piece.text(row));
      if (type.kind == ColumnKind::list) words.push_back(length_of_list(piece, row));
    }
    if (type.kind == ColumnKind::list)
      elements.push_back(*piece.buffers().elements);
    else
      words.insert(words.end(), piece.buffers().words.span.begin(), piece.buffers().words.span.end());
  }
  const auto is_present = [&](std::size_t row) { return has_value[row] != 0; };
  if (type.kind == ColumnKind::text) return column_of_texts(type, std::move(texts), team, is_present);
  TableColumn::Buffers made{has_value.size(), mask_of(has_value.size(), team, is_present)};
  if (type.kind == ColumnKind::list) {
    made.words = offsets_of_lists(made.size, team, [&](std::size_t row) { return words[row]; });
    made.elements = std::make_shared<const TableColumn>(concatenated(elements, team));
  } else {
    made.words = SharedWords(std::move(words));
  }
  return {type, std::move(made)};
}

TableColumn detail::exchanged(const core::Communicator& comm, const TableColumn& column,
                              std::span<const std::size_t> counts, core::ThreadTeam& team) {
  if (comm.size() == 1) return column;
  const TableColumn::Buffers& own = column.buffers();
  TableColumn::Buffers made;
  if (column.kind() == ColumnKind::text) {
    made.texts = std::make_shared<const StringPack>(exchange_strings(comm, *own.texts, counts).strings);
    made.size = made.texts->size();
  } else if (column.kind() == ColumnKind::list) {
    const auto sent = for_all_rows(column.size(), team, [&](std::size_t row) { return length_of_list(column, row); });
    const auto lengths = exchanged_cells(comm, sent.data(), counts);
    std::vector<std::size_t> inner;
    for (std::size_t first = 0; const std::size_t count : counts) {
      inner.push_back(column.word(first + count) - column.word(first));
      first += count;
    }
    made.size = lengths.size();
    made.words = offsets_of_lists(made.size, team, [&](std::size_t row) { return lengths[row]; });
    made.elements = std::make_shared<const TableColumn>(exchanged(comm, *own.elements, inner, team));
  } else {
    const std::size_t width = column.kind() == ColumnKind::decimal ? 2 : 1;
    made.words = SharedWords(exchanged_cells(comm, own.words.span.data(), counts, width));
    made.size = made.words.span.size() / width;
  }
  if (on_any_rank(comm, column.has_nulls())) {
    const auto sent =
        for_all_rows(column.size(), team, [&](std::size_t row) { return std::uint8_t{column.is_null(row)}; });
    const auto is_null = exchanged_cells(comm, sent.data(), counts);
    made.mask = mask_of(made.size, team, [&](std::size_t row) { return is_null[row] == 0; });
  }
  return {column.type(), std::move(made)};
}

} // namespace pregel
