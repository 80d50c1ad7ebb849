#include <algorithm>
#include <filesystem>
#include <fstream>
#include <limits>
#include <optional>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/files/file_list.hpp"
#include "core/files/input_files.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/parse_integer.hpp"
#include "core/reading/compressed_stream.hpp"
#include "core/reading/input_file.hpp"
#include "edge_tables/edge_table.hpp"
#include "format.hpp"
#include "pregel/formats/readers.hpp"
#include "reading.hpp"

namespace pregel {
namespace {

constexpr std::uint64_t kUnknown = std::numeric_limits<std::uint64_t>::max();

/// A file of edges, looked at here and there.
struct Samples {
  std::uint64_t bytes = 0, lines = 0, words = 0, largest_id = 0;
  bool ids_are_numbers = true;
};

/// Counts the whole lines of `text`: words, and in the first two columns the largest number.
void count_lines(std::string_view text, Samples& samples) {
  for (std::size_t begin = 0, end = 0; (end = text.find('\n', begin)) != std::string_view::npos; begin = end + 1) {
    const std::string_view line = text.substr(begin, end - begin);
    samples.bytes += line.size() + 1;
    if (line.empty() || line[0] == '#' || line[0] == '%') continue;
    ++samples.lines;
    std::uint64_t column = 0;
    for (std::size_t at = line.find_first_not_of(" \t,;\r"); at != std::string_view::npos; ++column, ++samples.words) {
      const std::size_t stop = std::min(line.find_first_of(" \t,;\r", at), line.size());
      if (column < 2) {
        const auto id = core::parse_integer<std::uint64_t>(line.substr(at, stop - at));
        if (!id)
          samples.ids_are_numbers = false;
        else
          samples.largest_id = std::max(samples.largest_id, *id);
      }
      at = line.find_first_not_of(" \t,;\r", stop);
    }
  }
}

/// 64 pieces of a plain file, spread evenly; a piece begins at a line.
Samples sample_plain(const std::string& path, std::uint64_t size, std::uint64_t piece = 16384) {
  constexpr std::uint64_t kPieces = 64;
  Samples samples;
  std::ifstream in;
  in.rdbuf()->pubsetbuf(nullptr, 0); // reads no more than the pieces
  in.open(path, std::ios::binary);
  std::string text;
  const std::uint64_t pieces = size <= kPieces * piece ? 1 : kPieces;
  for (std::uint64_t i = 0; i < pieces; ++i) {
    in.clear();
    in.seekg(static_cast<std::streamoff>(size / pieces * i));
    text.resize(pieces == 1 ? size : piece);
    in.read(text.data(), static_cast<std::streamsize>(text.size()));
    text.resize(static_cast<std::size_t>(in.gcount()));
    const std::size_t first = i == 0 ? 0 : text.find('\n') + 1; // npos + 1 is 0: one long line
    count_lines(std::string_view(text).substr(first), samples);
  }
  return samples;
}

std::uint64_t lines_of_file(const std::string& path) {
  std::error_code error;
  const std::uint64_t size = std::filesystem::file_size(path, error);
  if (error) return kUnknown;
  const Samples samples = sample_plain(path, size);
  return samples.bytes == 0 ? 0 : samples.lines * std::max(size, samples.bytes) / samples.bytes;
}

GraphSize estimate(const ReadOptions& options, const Format& format) {
  const std::string path = tables::first_part(options.graph_file);
  const std::vector<std::string> parts = core::files_named(options.graph_file);
  std::error_code error;
  core::require_regular_file(path); // reading a pipe would take from its reader
  const std::string vertex_file = options.vertex_file ? tables::first_part(*options.vertex_file) : "";
  const bool counts_vertices = options.vertex_file == vertex_file && tables::is_plain_text(vertex_file);
  if (auto known = format.size_in_header != nullptr ? format.size_in_header(path) : std::nullopt) {
    known->exact = true;
    if (known->source.empty()) known->source = "the file's header";
    return *known;
  }
  std::uint64_t size = std::filesystem::file_size(path, error);
  if (error) throw core::InputError("cannot open " + path + ": " + error.message());
  double times_first = 0; // all parts are taken to be like the first
  for (const std::string& part : parts)
    times_first +=
        static_cast<double>(core::InputFile(part).size()) / static_cast<double>(std::max<std::uint64_t>(size, 1));
  GraphSize graph;
  Samples samples;
  if (core::is_compressed(core::InputFile(path))) {
    TextHead head(path);
    std::string text = head.first_bytes(std::size_t{1} << 18);
    constexpr std::uint64_t kUsualRatio = 4; // of numbers by gzip
    if (text.size() == (std::size_t{1} << 18))
      size *= kUsualRatio;
    else
      size = text.size();
    count_lines(text, samples);
    graph.source = "the beginning of the file, assuming 4:1 compression";
  } else {
    samples = sample_plain(path, size, parts.size() == 1 ? 16384 : 512);
    graph.source = "samples of the file";
  }
  const double all =
      samples.bytes == 0 ? 0 : times_first * static_cast<double>(size) / static_cast<double>(samples.bytes);
  const auto scaled = [&](std::uint64_t count) {
    return static_cast<std::uint64_t>(all * static_cast<double>(count) + 0.5);
  };
  graph.edges = format.lists_neighbours ? scaled(samples.words - samples.lines) : scaled(samples.lines);
  // Ids beyond what the edges could name are no count of vertices; then degree 16 is as good as any.
  graph.vertices = format.lists_neighbours                                               ? scaled(samples.lines)
                   : samples.ids_are_numbers && samples.largest_id < 2 * graph.edges + 1 ? samples.largest_id + 1
                                                                                         : graph.edges / 16 + 1;
  if (counts_vertices) graph.vertices = std::min(lines_of_file(vertex_file), kUnknown - 1);
  if (graph.edges == 0) graph.vertices = counts_vertices ? graph.vertices : 0;
  return graph;
}

/// Of Parquet and Arrow. Collective.
GraphSize size_of_columnar(const core::Communicator& comm, const ReadOptions& options) {
  const EdgeTable edges = open_edge_table(comm, options);
  const std::uint64_t rows = edges.table.layout().rows, held = edges.table.reader_bytes(edges.scan());
  return {rows == 0 ? 0 : rows / 16 + 1, rows, options.weighted, false, std::nullopt, "the number of rows", held};
}

} // namespace

GraphSize size_of(const core::Communicator& comm, const ReadOptions& options) {
  const Format& format = recognise_format(comm, options);
  if (format.dialect && !format.is_text) return size_of_columnar(comm, options);
  GraphSize size = core::agree(comm, [&] { return comm.rank() == 0 ? estimate(options, format) : GraphSize(); });
  size.vertices = core::broadcast_value(comm, size.vertices, 0);
  size.edges = core::broadcast_value(comm, size.edges, 0);
  size.reader_bytes = core::broadcast_value(comm, size.reader_bytes, 0);
  size.exact = core::broadcast_value(comm, std::uint32_t{size.exact}, 0) != 0;
  const int direction = core::broadcast_value(comm, size.directed ? (*size.directed ? 1 : 0) : -1, 0);
  if (direction >= 0) size.directed = direction == 1;
  size.source = core::broadcast_string(comm, size.source, 0);
  const bool has_weights = core::broadcast_value(comm, std::uint32_t{size.weighted}, 0) != 0;
  size.weighted = options.weighted || (options.weights_if_declared && has_weights);
  return size;
}

} // namespace pregel
