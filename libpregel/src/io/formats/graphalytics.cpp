// Graphalytics: edges in NAME.e, vertices in NAME.v, and what NAME.properties states about them. Here are the vertex
// file's place and the writer; table_reader.cpp reads the lines.
#include <algorithm>
#include <filesystem>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/files/compression.hpp"
#include "core/files/file_system.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/reading/compressed_stream.hpp"
#include "format.hpp"
#include "reading.hpp"
#include "writing.hpp"

namespace pregel {
namespace {

/// NAME.v or, if only that is there, the same compressed.
[[nodiscard]] std::optional<std::string> existing_vertex_file(const std::string& stem) {
  const std::string plain = stem + ".v";
  if (core::path_exists(plain)) return plain;
  for (const std::string_view ending : core::compression_endings()) {
    if (core::path_exists(plain + std::string(ending))) return plain + std::string(ending);
  }
  return std::nullopt;
}

} // namespace

std::optional<std::string> stem_of(std::string_view file) {
  file = core::unpacked_name(file);
  if (!file.ends_with(".e")) return std::nullopt;
  return std::string(file.substr(0, file.size() - 2));
}

std::optional<std::string> vertex_file_of(const ReadOptions& options) {
  if (options.vertex_file) return options.vertex_file;
  const Format* const asked_for = options.format.entry();
  if (asked_for != nullptr && asked_for->name != "graphalytics") return std::nullopt;
  const auto stem = stem_of(options.graph_file);
  if (auto found = stem ? existing_vertex_file(*stem) : std::nullopt) return found;
  if (asked_for == nullptr) return std::nullopt;
  return stem.value_or(options.graph_file) + ".v"; // is not there: the error shall name it
}

std::optional<std::string> find_vertex_file(const core::Communicator& comm, const ReadOptions& options) {
  if (options.vertex_file) return options.vertex_file;
  const std::string mine =
      core::agree(comm, [&] { return comm.rank() == 0 ? vertex_file_of(options).value_or("") : ""; });
  const std::string path = core::broadcast_string(comm, mine, 0);
  if (path.empty()) return std::nullopt;
  return path;
}

namespace {

/// The vertices and the properties are found beside NAME.e, so they have one name, compressed or not.
std::uint64_t write_graphalytics(const Writing& writing) {
  const DistributedGraph& graph = writing.graph;
  const std::string& path = writing.path;
  const std::string edges(core::without_compression_ending(path));
  if (!edges.ends_with(".e")) throw core::InputError("cannot write " + path + ": Graphalytics wants the name NAME.e");
  const std::string stem = edges.substr(0, edges.size() - 2);
  const std::string name = std::filesystem::path(stem).filename().string();
  std::uint64_t bytes = write_vertex_lines(writing.comm, graph, writing.ids, stem + ".v");
  bytes += write_in_rank_order(writing.comm, stem + ".properties", [&](TextBuffer& text, const auto& line_done) {
    if (writing.comm.rank() != 0) return;
    text.append(fmt::format(
        "graph.{0}.vertex-file = {0}.v\ngraph.{0}.edge-file = {1}\n"
        "graph.{0}.meta.vertices = {2}\ngraph.{0}.meta.edges = {3}\ngraph.{0}.directed = {4}\n",
        name, std::filesystem::path(path).filename().string(), graph.vertex_count, graph.edge_count, graph.directed));
    line_done();
  });
  return bytes + write_edge_lines(writing, writing.ids.named() ? comment_lines(kNamesFollow, "#") : "");
}

} // namespace

/// An edge list alone may be called .e, too: the vertex file decides.
Format graphalytics_format() {
  return {.name = "graphalytics",
          .endings = {".e"},
          .ending_decides = false,
          .read = read_edge_table,
          .dialect = tables::Dialect::list,
          .choices = {.vertex_file = true},
          .require_fit = [](const Writing& writing) { require_names_fit_columns(writing, true); },
          .write = write_graphalytics};
}

} // namespace pregel
