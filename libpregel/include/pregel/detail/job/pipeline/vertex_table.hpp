// Typed columns with a row for some vertices, distributed over the ranks: what one step of a job hands to the next.
//
//   const VertexTable best = ranks.top_per_group(3, communities);
//   ranks.totals(communities).write("communities.parquet");
//
// Rows are matched by vertex, also between tables of different graphs. No operation brings all rows or all groups to one
// rank, and each gives the same rows and bits on any number of ranks. Missing values are those of results.hpp.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "core/threads/thread_team.hpp"
#include "pregel/results/results.hpp"

namespace pregel {

/// What the ids of a graph stand for.
struct VertexNaming {
  std::shared_ptr<const NameDirectory> names{}; ///< null where the ids are the user's numbers
  std::string id_type{};                        ///< as LoadedGraph::id_type
};

/// Which rows a join keeps.
enum class JoinKind {
  left, ///< all of the first table
  inner ///< those whose vertex is in both
};

/// It never changes, and copies share their rows. Members are collective unless marked Local, and throw InputError on all
/// ranks for a column that is missing or of the wrong type.
class VertexTable {
 public:
  /// `rows` are this rank's, of any vertices, in ascending order. `comm` and `team` must outlive the table. Local.
  VertexTable(const core::Communicator& comm, core::ThreadTeam& team, VertexNaming naming, ResultTable rows);
  /// The same for rows that are shared. Local.
  VertexTable(const core::Communicator& comm, core::ThreadTeam& team, VertexNaming naming,
              std::shared_ptr<const ResultTable> rows);

  /// This rank's. Local.
  [[nodiscard]] const ResultTable& rows() const noexcept { return *rows_; }
  /// The same, to be kept. Local.
  [[nodiscard]] const std::shared_ptr<const ResultTable>& shared_rows() const noexcept { return rows_; }
  /// Of its ids, and of its columns of vertices. Local.
  [[nodiscard]] const VertexNaming& naming() const noexcept { return naming_; }
  /// Its ranks. Local.
  [[nodiscard]] const core::Communicator& comm() const noexcept { return *comm_; }
  /// The threads of its operations. Local.
  [[nodiscard]] core::ThreadTeam& team() const noexcept { return *team_; }
  /// The number of rows on all ranks.
  [[nodiscard]] std::uint64_t count() const;

  /// These columns, in this order. Local.
  [[nodiscard]] VertexTable select(const std::vector<std::string>& columns) const;
  /// With another name for one column. Local.
  [[nodiscard]] VertexTable rename(const std::string& column, const std::string& name) const;
  /// The rows that meet a condition as ReadOptions::where has it: "rank > 0.01 and country = 'NZ'". `id` is the vertex.
  [[nodiscard]] VertexTable where(const std::string& condition) const;
  /// With the columns of `other`, which has at most one row for a vertex. A name that is taken gets the suffix _2. A
  /// column of vertices becomes one of their names if this table's graph lacks some of them.
  [[nodiscard]] VertexTable join(const VertexTable& other, JoinKind kind = JoinKind::left) const;
  /// With these columns of a table of vertices in a file, or with all of them. Its other vertices are ignored.
  /// `id_column` is empty for the usual one.
  [[nodiscard]] VertexTable join_file(const std::string& path, const std::vector<std::string>& columns = {},
                                      const std::string& id_column = {}) const;

  // The group of a vertex is its value in the first column of `by`: a vertex, a whole number or a text. The vertices
  // without one form a group too.

  /// The `count` rows of each group with the largest values in `column`, or else in the first one. Ties go to the smaller
  /// vertex, and rows without a value are left out. The group and `place`, from 1, are added as columns.
  [[nodiscard]] VertexTable top_per_group(std::uint64_t count, const VertexTable& by,
                                          const std::string& column = {}) const;
  /// A row for each group, whose vertex is the group. It has `count`, and NAME_sum, NAME_min and NAME_max for each column of
  /// numbers; times have no sum. Missing values and NaN are left out, and sums are exact before they are rounded.
  [[nodiscard]] VertexTable totals(const VertexTable& by) const;

  /// As write_results(). It sets the type of ids and the team in `options`.
  void write(const std::string& path, WriteOptions options = {}) const;

 private:
  [[nodiscard]] VertexTable with_rows(ResultTable rows) const;

  const core::Communicator* comm_;
  core::ThreadTeam* team_;
  VertexNaming naming_;
  std::shared_ptr<const ResultTable> rows_;
};

} // namespace pregel
