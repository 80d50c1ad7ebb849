// Rows to their owners. The rows are sorted by owner once (a stable counting sort); then each column is gathered in
// that order and exchanged. Ranks need not hold anything of a table, so they first agree on what its columns are.
#include <cstring>
#include <iterator>
#include <numeric>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "core/detail/checkpoint/table.hpp"
#include "core/error.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"

namespace core::checkpoint {
namespace {

bool says_nothing(const Table& table) noexcept {
  return table.rows() == 0 && table.columns().empty();
}

/// Throws unless the tables have the same columns in the same order.
void require_same_columns(const Table& a, const Table& b) {
  const auto refuse = [&](const std::string& why) {
    throw Error(fmt::format("parts of table {} do not fit together: {}", a.name(), why));
  };
  if (a.name() != b.name()) refuse(fmt::format("one is called {}", b.name()));
  if (a.columns().size() != b.columns().size())
    refuse(fmt::format("one has {} columns, another {}", a.columns().size(), b.columns().size()));
  for (std::size_t i = 0; i < a.columns().size(); ++i) {
    const Column &x = a.columns()[i], &y = b.columns()[i];
    if (!same_description(x, y))
      refuse(fmt::format("column {} ({}{}) against {} ({}{})", x.name, describe(x.type), x.is_list ? ", lists" : "",
                         y.name, describe(y.type), y.is_list ? ", lists" : ""));
  }
}

/// A table of the same name and columns without rows.
Table without_rows(const Table& table) {
  if (table.name().empty()) return {};
  Table result(table.name(), 0);
  for (const Column& column : table.columns()) result.add_column({column.name, column.type, column.is_list, {}, {}});
  return result;
}

/// What all ranks call the table and its columns: the description of the first rank that has one. Nothing when no rank
/// has. Throws on all ranks when another rank has a different one. Collective.
std::optional<Table> agree_on_columns(const Communicator& comm, const Table& mine) {
  const int speaker = all_reduce_value(comm, says_nothing(mine) ? comm.size() : comm.rank(), Reduce::min);
  if (speaker == comm.size()) return std::nullopt;
  Bytes block;
  if (comm.rank() == speaker) block = pack({without_rows(mine)});
  block.resize(broadcast_value<std::uint64_t>(comm, block.size(), speaker));
  broadcast(comm, std::span(block), speaker);
  return agree(comm, [&] {
    Table description = std::move(unpack(block).at(0));
    if (!says_nothing(mine)) require_same_columns(description, mine);
    return description;
  });
}

/// Copies one element; the usual sizes without a call.
void copy_element(std::byte* to, const std::byte* from, std::size_t bytes) noexcept {
  switch (bytes) {
    case 1: *to = *from; break;
    case 4: std::memcpy(to, from, 4); break;
    case 8: std::memcpy(to, from, 8); break;
    default: std::memcpy(to, from, bytes);
  }
}

Bytes elements_in_order(const Column& column, std::span<const std::size_t> row_order) {
  const std::size_t bytes = column.type.bytes;
  Bytes sorted(column.data.size());
  const std::byte* const from = column.data.data();
  for (std::byte* to = sorted.data(); const std::size_t row : row_order)
    copy_element(std::exchange(to, to + bytes), from + row * bytes, bytes);
  return sorted;
}

std::vector<std::uint64_t> counts_in_order(const Column& column, std::span<const std::size_t> row_order) {
  std::vector<std::uint64_t> sorted(row_order.size());
  for (std::size_t i = 0; i < row_order.size(); ++i) sorted[i] = column.counts[row_order[i]];
  return sorted;
}

Bytes lists_in_order(const Column& column, std::span<const std::size_t> row_order) {
  const std::size_t bytes = column.type.bytes;
  std::vector<std::size_t> begin(column.counts.size());
  std::exclusive_scan(column.counts.begin(), column.counts.end(), begin.begin(), std::size_t{0});
  Bytes sorted(column.data.size());
  std::size_t written = 0;
  for (const std::size_t row : row_order) {
    const std::size_t length = column.counts[row] * bytes;
    if (length > 0) std::memcpy(&sorted[written], &column.data[begin[row] * bytes], length);
    written += length;
  }
  return sorted;
}

/// Entries for each rank, when `counts` are those of rows sorted by owner.
std::vector<std::size_t> entries_for(std::span<const std::uint64_t> counts, std::span<const std::size_t> rows_for) {
  std::vector<std::size_t> entries(rows_for.size());
  auto next = counts.begin();
  for (std::size_t rank = 0; rank < rows_for.size(); ++rank) {
    const auto end = next + static_cast<std::ptrdiff_t>(rows_for[rank]);
    entries[rank] = std::reduce(next, end, std::size_t{0});
    next = end;
  }
  return entries;
}

Bytes exchange_elements(const Communicator& comm, const Bytes& sorted, std::size_t bytes,
                        const ExchangeCounts& counts) {
  Bytes received(counts.receive_total * bytes);
  detail::all_to_all_varying(comm, sorted.data(), received.data(), counts,
                             bytes == 1 ? MPI_BYTE : bytes_datatype(bytes), bytes);
  return received;
}

Column exchange_column(const Communicator& comm, const Column& description, const Column* mine,
                       std::span<const std::size_t> row_order, const ExchangeCounts& rows) {
  Column result{description.name, description.type, description.is_list, {}, {}};
  const std::size_t bytes = description.type.bytes;
  Bytes sorted;
  if (!description.is_list) {
    if (mine != nullptr) sorted = elements_in_order(*mine, row_order);
    result.data = exchange_elements(comm, sorted, bytes, rows);
    return result;
  }
  std::vector<std::uint64_t> counts;
  if (mine != nullptr) {
    counts = counts_in_order(*mine, row_order);
    sorted = lists_in_order(*mine, row_order);
  }
  result.counts.resize(rows.receive_total);
  all_to_all_varying<std::uint64_t>(comm, counts.data(), result.counts.data(), rows);
  ExchangeCounts entries;
  entries.update(comm, entries_for(counts, rows.send_counts));
  result.data = exchange_elements(comm, sorted, bytes, entries);
  return result;
}

template <class Vector>
void append(Vector& to, const Vector& from) {
  to.insert(to.end(), from.begin(), from.end());
}

} // namespace

Redistribution::Redistribution(const Communicator& comm, std::span<const int> owner_of_row)
    : comm_(comm), row_order_(owner_of_row.size()) {
  std::vector<std::size_t> rows_for(static_cast<std::size_t>(comm.size()));
  agree(comm, [&] {
    for (const int owner : owner_of_row) {
      if (owner < 0 || owner >= comm.size())
        throw Error(fmt::format("a row is meant for rank {} of {}", owner, comm.size()));
      ++rows_for[static_cast<std::size_t>(owner)];
    }
  });
  rows_.update(comm, rows_for);
  std::vector<std::size_t> next = rows_.send_offsets;
  for (std::size_t row = 0; row < owner_of_row.size(); ++row)
    row_order_[next[static_cast<std::size_t>(owner_of_row[row])]++] = row;
}

Table Redistribution::move(const Table& mine) const {
  const std::optional<Table> description = agree_on_columns(comm_, mine);
  agree(comm_, [&] {
    if (row_order_.size() != mine.rows())
      throw Error(fmt::format("table {}: {} owners for {} rows", mine.name(), row_order_.size(), mine.rows()));
  });
  if (!description) return mine;
  Table result(description->name(), rows_.receive_total);
  for (std::size_t i = 0; i < description->columns().size(); ++i) {
    const Column* const own = mine.columns().empty() ? nullptr : &mine.columns()[i];
    result.add_column(exchange_column(comm_, description->columns()[i], own, row_order_, rows_));
  }
  return result;
}

Table redistribute(const Communicator& comm, const Table& mine, std::span<const int> owner_of_row) {
  return Redistribution(comm, owner_of_row).move(mine);
}

Table concatenate(std::vector<Table> tables) {
  if (tables.empty()) return {};
  Table nothing = without_rows(tables.front());
  std::erase_if(tables, says_nothing);
  if (tables.empty()) return nothing;
  if (tables.size() == 1) return std::move(tables.front());
  std::size_t rows = 0;
  for (const Table& table : tables) {
    require_same_columns(tables.front(), table);
    rows += table.rows();
  }
  Table result(tables.front().name(), rows);
  for (std::size_t i = 0; i < tables.front().columns().size(); ++i) {
    const Column& first = tables.front().columns()[i];
    Column whole{first.name, first.type, first.is_list, {}, {}};
    std::size_t bytes = 0;
    for (const Table& table : tables) bytes += table.columns()[i].data.size();
    whole.data.reserve(bytes);
    if (first.is_list) whole.counts.reserve(rows);
    for (const Table& table : tables) {
      append(whole.data, table.columns()[i].data);
      append(whole.counts, table.columns()[i].counts);
    }
    result.add_column(std::move(whole));
  }
  return result;
}

} // namespace core::checkpoint
