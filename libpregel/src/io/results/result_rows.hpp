// The rows of a result in pieces, which threads encode side by side.
#pragma once

#include <cstddef>
#include <limits>
#include <string>
#include <type_traits>
#include <vector>

#include "pregel/results/results.hpp"
#include "result_columns.hpp"
#include "result_stretches.hpp"
#include "tables/output.hpp"

namespace pregel {

/// Some rows of a stretch with all that is written for them. Rows are numbered as in `table`. Members are local.
struct ResultRows {
  const ResultTable& table;
  std::size_t begin, end;
  const FetchedNames* names;          ///< null without a directory
  const VertexColumns::Rows& carried; ///< from row `first_carried` on
  std::size_t first_carried;

  /// Of the ids (0) or of a column (from 1 on); empty if that column has no vertices.
  [[nodiscard]] std::span<const GlobalId> vertices_in(std::size_t column) const noexcept;
  /// Their names, for each of these; none without a directory. `packs` keeps its memory for the next rows.
  void copy_names(std::vector<detail::StringPack>& packs) const;
  [[nodiscard]] std::optional<std::string_view> carried_value(std::size_t row, std::size_t column) const noexcept {
    return carried.value(row - first_carried, column);
  }
};

struct PieceEncoding {
  std::size_t most_rows;        ///< of a piece; no piece crosses a stretch
  std::size_t pieces_at_a_time; ///< about
  /// On any thread. The piece must own its bytes.
  core::FunctionRef<tables::Piece(int thread, const ResultRows&)> encode;
};

/// Encodes all rows on the threads of `team`, and appends them to `output` while the next are encoded. `names` and `carried`
/// may be null. Collective.
void write_pieces(const core::Communicator& comm, const ResultStretches& stretches, const NameDirectory* names,
                  const VertexColumns* carried, const PieceEncoding& encoding, core::ThreadTeam& team,
                  tables::Output& output);

/// No stretch has more than about so many bytes, unless one row has.
inline constexpr std::size_t kBytesPerStretch = std::size_t{16} << 20;
/// On average, with its names and its carried values, either of which may be null. It does not depend on the ranks. Collective.
[[nodiscard]] std::size_t bytes_of_a_row(const core::Communicator& comm, const ResultTable& table,
                                         const NameDirectory* names, const VertexColumns* carried);

/// The carried columns, each under a name that the result does not have. Local.
[[nodiscard]] std::vector<VertexColumns::Column> carried_columns(const ResultTable& table, const WriteOptions& options);

/// The text of a row of `column`, which is a stretch of `table`; null if that column has no labels. Local.
[[nodiscard]] inline const std::string* label_at(const ResultTable& table, const NamedColumn& column, std::size_t row) {
  const auto labels = table.labels.find(column.name);
  if (labels == table.labels.end()) return nullptr;
  return &labels->second.at(static_cast<std::size_t>(std::get<std::vector<std::int64_t>>(column.values)[row]));
}

/// An unreachable vertex, or none: a table has an empty field or a null for it.
template <class T>
[[nodiscard]] bool is_missing_value(T value) noexcept {
  if constexpr (std::is_same_v<T, double>)
    return value == std::numeric_limits<double>::infinity();
  else if constexpr (std::is_same_v<T, GlobalId>)
    return value == kNoVertex;
  else
    return std::is_signed_v<T> && value == std::numeric_limits<T>::max();
}

} // namespace pregel
