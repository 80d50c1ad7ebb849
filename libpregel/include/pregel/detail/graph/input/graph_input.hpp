// What readers and generators hand to the graph builder: one rank's share of the edges, in no particular order, and of
// the vertices that exist beyond the edges' endpoints.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "pregel/detail/graph/input/edge_blocks.hpp"
#include "pregel/detail/graph/input/types.hpp"
#include "tables/detail/plan.hpp"

namespace pregel {

class NameDirectory; // pregel/graph/name_directory.hpp

/// What a reader has found out beside the edges; the same on every rank.
struct ReadNotes {
  std::string columns{};      ///< which it took, as "source 'left', target 'right'"; empty where there is no choice
  std::string id_type{};      ///< of the ids in a Parquet or Arrow file, as Arrow calls it; else empty
  tables::Plan plan{};        ///< how the file was read, and why
  tables::Plan vertex_plan{}; ///< the same of the table of vertices
  std::optional<tables::RowCounts> rows{};        ///< of a list, a table, or the edges of GraphML
  std::optional<tables::RowCounts> vertex_rows{}; ///< of the table of vertices
};

/// One rank's share of a graph that has been read or generated, but not built.
struct GraphInput {
  EdgeBlocks edges;                           ///< this rank's share; each input edge is on exactly one rank
  std::vector<GlobalId> vertices;             ///< this rank's share of the listed vertices (may repeat)
  std::uint64_t contiguous_vertices = 0;      ///< so many ids from contiguous_first on exist; the same on every rank
  std::uint64_t contiguous_first = 0;         ///< 0 for generators, 1 for formats that number from 1
  std::optional<bool> directed;               ///< as the file declares, if it does; the same on every rank
  std::shared_ptr<const NameDirectory> names; ///< only with string ids or negative ones: GlobalId -> name
  std::string description; ///< file or generator spec, for messages and the stamp; the same on every rank
  ReadNotes notes{};       ///< of read_graph()

  /// The same again, for a second graph of it: the builder consumes its input. Local.
  [[nodiscard]] GraphInput copy() const {
    return {edges.copy(), vertices, contiguous_vertices, contiguous_first, directed, names, description, notes};
  }
};

/// The expected size of a graph.
struct GraphSize {
  std::uint64_t vertices = 0;   ///< isolated ones included, where they are known
  std::uint64_t edges = 0;      ///< as listed, before clean-up
  bool weighted = false;        ///< edges will have weights
  bool exact = false;           ///< else an estimate
  std::optional<bool> directed; ///< as a header declares
  std::string source;           ///< where the numbers come from, in words
  /// The most that the reader of a rank holds at once and cannot put on disk, beside its usual buffers.
  std::uint64_t reader_bytes = 0;
};

/// What happens to loops (u,u).
enum class SelfLoops { keep, drop };
/// What happens to repeated edges. `drop` keeps one of them, with the smallest weight; in an undirected graph u v and v
/// u are the same edge.
enum class MultiEdges { keep, drop };

} // namespace pregel
