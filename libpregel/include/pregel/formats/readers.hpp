// Graph files, read in parallel: each rank reads its share. Text is cut at line ends (text_lines.hpp); formats with a
// header have it read by every rank first. docs/reference/formats.md explains what each format holds and how it is recognised.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "core/threads/thread_team.hpp"
#include "pregel/detail/graph/input/graph_input.hpp"
#include "pregel/detail/io/formats/graph_format.hpp"
#include "tables/detail/text_options.hpp"

namespace pregel {

using tables::TableHeader, tables::TextLimits;

namespace detail {
class EdgeRowSink; // src/io/formats/edge_tables/edge_row_sink.hpp
}

/// number: 0 .. 2^64-2, or in a table -2^63 .. 2^63-1. text: any bytes but line ends and zero; blanks and tabs only where the format has quotes (csv).
enum class IdKind { number, text };

/// Which file a graph is read from, and what is known of its format.
struct ReadOptions {
  /// In any of the formats; text may be compressed (core/reading/compressed_stream.hpp). Edge lists and tables may come
  /// in parts (core/files/file_list.hpp).
  std::string graph_file;
  /// A list or table of all vertices; found beside a `.e` file when not given. For edge lists and tables.
  std::optional<std::string> vertex_file = {};
  GraphFormat format = {};          ///< automatic: found out from name and content
  IdKind ids = IdKind::number;      ///< whether vertices are numbers or names
  bool weighted = false;            ///< weights are required and read; else they are ignored and all weights are 1
  bool weights_if_declared = false; ///< also read where the file states that it has them, as by a column `weight`
  /// The direction that the user has given. Matrices that are stored by half are made whole for `true`.
  std::optional<bool> directed = {};
  // Of tables. With columns or a separator a file that nothing shows to be of another format is read as csv.
  std::vector<std::string> columns = {};       ///< source, target and weight by name, or by number from 1
  TableHeader header = TableHeader::automatic; ///< whether the first line names the columns
  char separator = '\0';  ///< a blank stands for any number of blanks and tabs; 0: told by the first lines
  TextLimits limits = {}; ///< buffer sizes
  /// Ids are names also where the file shows it: by the type of its columns, by its header, or by words as
  /// ids in its first rows.
  bool ids_if_declared = false;
  // Of edge lists, tables and GraphML.
  std::string where = {};                       ///< only rows that meet this are edges: "score>=0.9 and kind!='spam'"
  bool skip_nulls = false;                      ///< rows without an id or a weight are left out, not refused
  std::vector<std::string> vertex_columns = {}; ///< of `vertex_file`: that of the ids, then others for results
  /// Set for a graph with times, whose column then holds no weights. Empty: the one that is called so, else the next.
  std::optional<std::string> time_column = {};
  bool decimal_comma = false; ///< the numbers of the edges' text are written as 0,5 and 1.234,5
  bool bipartite = false;     ///< sources and targets are different kinds of ids; vertices get names such as "user:7"
  /// For the library: gets the columns that a program reads, in the same pass as the edges.
  std::shared_ptr<detail::EdgeRowSink> edge_rows = {};
  bool unquoted = false;     ///< in the edges' text, quotes are ordinary characters
  bool was_reported = false; ///< the file is read again, so its warnings are not logged again
  /// With `weights_if_declared`: the job measures lengths. A table's column of lengths is then read whatever its name, and
  /// a table is refused if some other column may hold them.
  bool weights_are_lengths = false;
  bool unipartite = false; ///< equal ids are one vertex, whatever kinds the table's columns suggest
};

/// Lines that tell how read_graph() would read the file: its plan, and the first edges. They come from the
/// first rows of a table; a file of another format is read if it is small. Throws as read_graph() does. Collective.
[[nodiscard]] std::vector<std::string> inspect_graph(const core::Communicator& comm, const ReadOptions& options);

/// False where read_graph() is sure to give numbers as ids, and no NameDirectory. Collective.
[[nodiscard]] bool may_have_names(const core::Communicator& comm, const ReadOptions& options);

/// Direction as told by `NAME.properties` beside `NAME.e` (graph.NAME.directed = true|false), if there is one. A file
/// that speaks of other graphs alone, as after renaming, counts where these agree. FileError for another value. Local.
[[nodiscard]] std::optional<bool> directed_by_properties(const std::string& graph_file);

/// What these properties say of the numbers of vertices and edges (graph.NAME.meta.vertices, .edges) that is not so in
/// `input`, as it was read: a sentence each. Collective.
[[nodiscard]] std::vector<std::string> wrong_properties(const core::Communicator& comm, const std::string& graph_file,
                                                        const GraphInput& input);

/// Reads the graph: every rank its share. A vertex file is read first. Throws FileError ("FILE:LINE: reason", the
/// same on all ranks) or InputError for files that cannot be opened. Which of several bad lines is named may depend on
/// the number of ranks. Collective. `team` parses on several threads.
[[nodiscard]] GraphInput read_graph(const core::Communicator& comm, const ReadOptions& options, core::ThreadTeam& team);

// How large a graph is going to be, before it is read: from a header, or a look at some pieces of the file. For telling
// what a run will take, and whether it can fit.

/// Headers are believed, as they are checked when the file is read; a list of edges is looked at in 64 places: the
/// number of edges from the length of lines, that of vertices from the largest id. InputError for a file that cannot be
/// opened. Collective.
[[nodiscard]] GraphSize size_of(const core::Communicator& comm, const ReadOptions& options);

} // namespace pregel
