// What the library knows of a format of graph files. Each format describes itself in a file of its own, in a function
// NAME_format() that table.cpp lists; reading, writing, recognising and measuring files walk that table.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "pregel/detail/graph/input/graph_input.hpp"
#include "pregel/formats/readers.hpp"
#include "tables/table.hpp"

namespace pregel {

struct Reading; // reading.hpp
struct Writing; // writing.hpp

/// An entry of the table.
struct Format {
  std::string_view name = {};                 ///< as format_named() takes it
  std::vector<std::string_view> endings = {}; ///< of the names of its files, read and written, each with its point

  // How a file is recognised if the user does not name its format. Every format is asked the first question before any
  // is asked the second.

  /// Whether the text that begins with `bytes` (kSignatureBytes, or all of a shorter one) can only be of this format.
  /// Asked before files of formats that are not read are refused.
  bool (*has_signature)(std::string_view bytes) = nullptr;
  /// Whether one of the endings is enough. False where files of other formats have the same ones.
  bool ending_decides = true;
  /// Whether the first line of data can only be of this format; `fields` are not empty. Vertices are numbers here:
  /// among names anything may be one.
  bool (*has_first_line)(const std::vector<std::string_view>& fields) = nullptr;
  std::string_view comment = {}; ///< the word that begins a comment before the data, beside # and %

  // Reading.

  /// Reads this rank's share. Throws as read_graph() does. Collective.
  GraphInput (*read)(const Reading& reading) = nullptr;
  /// Of edge lists and tables, which may come in parts and be filtered: how their text is divided.
  std::optional<tables::Dialect> dialect = {};
  /// Vertices, edges and direction as the file's first bytes or its tags tell them; nothing where they are not what they should be.
  /// Null: the size is estimated. Local.
  std::optional<GraphSize> (*size_in_header)(const std::string& path) = nullptr;
  bool lists_neighbours = false;   ///< for the estimate: a line is a vertex and its neighbours, and no single edge
  FormatChoices choices = {};      ///< what the user can say of a file in this format
  bool describes_vertices = false; ///< it may have names, and be its own table of vertices

  // Writing.

  bool is_text = true;           ///< may be compressed, and holds names as text
  bool numbers_from_one = false; ///< vertices are 1 .. n and have no names
  bool fetches_names = false;    ///< `write` fetches names itself, and does not use Writing::ids
  /// InputError where the format cannot hold this rank's part of the graph. Null: it holds every graph. Local.
  void (*require_fit)(const Writing& writing) = nullptr;
  /// Writes the graph and returns the bytes written by all ranks. Collective.
  std::uint64_t (*write)(const Writing& writing) = nullptr;
};

/// All formats, in the order of the help. Local.
[[nodiscard]] const std::vector<Format>& formats();

/// The format that the options ask for, or that the file's name and first bytes tell. A list of edges is an edge list
/// here, also where a vertex file makes it Graphalytics (find_vertex_file). Collective: rank 0 looks.
[[nodiscard]] const Format& recognise_format(const core::Communicator& comm, const ReadOptions& options);

} // namespace pregel
