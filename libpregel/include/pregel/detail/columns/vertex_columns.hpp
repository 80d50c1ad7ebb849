// Columns of a table of vertices that are carried into results.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/detail/function_ref.hpp"
#include "core/mpi/communicator.hpp"
#include "pregel/detail/graph/input/types.hpp"
#include "pregel/detail/graph/string_pack.hpp"

namespace pregel {

/// Values as text, distributed by id, whatever the graph's partition. read_vertex_columns() makes them. The communicator
/// must be the same in all calls.
class VertexColumns {
 public:
  /// One of them.
  struct Column {
    std::string name; ///< as in its table
    std::string type; ///< as Arrow calls it; empty for a column of a text file
  };

  /// The values of some vertices. All members are local.
  class Rows {
   public:
    /// `rows` are made by pack().
    explicit Rows(detail::PickedStrings rows = {}) : rows_(std::move(rows)) {}
    /// Nothing for a null, and for a vertex that the table does not have.
    [[nodiscard]] std::optional<std::string_view> value(std::size_t row, std::size_t column) const noexcept;
    /// Whether the table has the vertex, and any column.
    [[nodiscard]] bool has(std::size_t row) const noexcept { return !rows_[row].empty(); }
    /// The number of vertices.
    [[nodiscard]] std::size_t size() const noexcept { return rows_.size(); }

   private:
    detail::PickedStrings rows_;
  };

  /// Replaces `row` by the values value_at(0 .. count-1), each of which must stay until the next call. InputError for a
  /// row of 2 GiB or more. Local.
  static void pack(std::string& row, std::size_t count,
                   core::FunctionRef<std::optional<std::string_view>(std::size_t)> value_at);

  /// `rows[i]` belongs to `ids[i]`, on any rank. Collective.
  VertexColumns(const core::Communicator& comm, std::vector<Column> columns, std::span<const GlobalId> ids,
                const detail::StringPack& rows);

  /// The same on all ranks. Local.
  [[nodiscard]] const std::vector<Column>& columns() const noexcept { return columns_; }
  /// The smallest id that has several rows; kNoVertex if there is none. Local, and the same on all ranks.
  [[nodiscard]] GlobalId repeated() const noexcept { return repeated_; }
  /// Of a packed row on average. Local, and the same for any number of ranks.
  [[nodiscard]] std::uint64_t row_bytes() const noexcept { return row_bytes_; }
  /// Of any ids. Collective.
  [[nodiscard]] Rows rows_of(const core::Communicator& comm, std::span<const GlobalId> ids,
                             core::ThreadTeam& team) const;

 private:
  std::vector<Column> columns_;
  std::vector<std::pair<GlobalId, std::size_t>> index_; // ascending, into rows_
  detail::StringPack rows_;
  GlobalId repeated_ = kNoVertex;
  std::uint64_t row_bytes_ = 0;
};

} // namespace pregel
