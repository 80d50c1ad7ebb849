// The columns that a vertex program reads. Their rows go to the owners of their vertices when the graph has been built, so
// columns follow any partition. The reader of the graph keeps the rows of the edges if it is told to (ReadOptions::edge_rows).
// Otherwise, as after a recovery, it reads the table once more.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "pregel/formats/readers.hpp"
#include "pregel/graph/distributed_graph.hpp"
#include "pregel/values/field_types.hpp"

namespace pregel::detail {

struct WantedColumn {
  std::string name;   ///< in the table, or its number
  std::string option; ///< that chooses another, if there is one
  FieldType type;
};

/// A table in memory.
struct GivenRows {
  std::vector<GlobalId> ids;        ///< of the vertex, or of both ends, of each row
  std::vector<std::string> names;   ///< in a graph with names, `ids` are positions in these
  std::vector<double> weights;      ///< of each edge
  std::vector<std::uint64_t> cells; ///< row by row; a text has its position in `texts`
  std::vector<std::string> texts;
  int shares = 1; ///< the number of ranks whose rows add up to the table; with 1, each has all
};

struct WantedColumns {
  ReadOptions edge_table;
  std::string vertex_table, id_column;
  bool may_list_others = false; ///< the table of vertices may have some that the graph has left out
  bool both_ways = false;       ///< each edge of a directed graph has two arcs
  bool reads_in_edges = true;   ///< else in-edges get cells only where they also serve as the out-edges
  std::vector<WantedColumn> of_vertices, of_edges;
  std::optional<GivenRows> given_vertices, given_edges; ///< instead of the files, whose names then serve for messages
};

/// A row of cells for each local vertex, each entry of in_arcs, and each of out_edges.
struct TypedColumns {
  core::UntouchedVector<std::uint64_t> vertices, in_edges;
  core::UntouchedVector<std::uint64_t> out_edges; ///< empty where arcs lead both ways, as the in-edges are the same
  std::vector<std::string> categories;            ///< of all ranks, ascending
};

/// InputError for a column that is missing, or whose type or first rows do not fit. Collective.
void check_columns(const core::Communicator& comm, const WantedColumns& wanted);
/// `names` may be null. InputError with the line of the first cell that does not fit. Collective.
[[nodiscard]] TypedColumns read_columns(const DistributedGraph& graph, const NameDirectory* names,
                                        const WantedColumns& wanted, core::ThreadTeam& team);

} // namespace pregel::detail
