// write_graph(): a graph is written by the writer of its format, after what all formats want of it has been checked.
#include "io/formats/graph_writer.hpp"

#include <vector>

#include "columns/names/name_list.hpp"
#include "core/error.hpp"
#include "core/files/compression.hpp"
#include "core/mpi/agreement.hpp"
#include "format.hpp"
#include "io/results/result_writers.hpp"
#include "pregel/error.hpp"
#include "writing.hpp"

namespace pregel {
namespace {

/// InputError where `format` cannot hold this rank's part of the graph. Local.
void require_fit(const Writing& writing, const Format& format) {
  if (!format.is_text) core::require_plain_name(writing.path);
  if (format.numbers_from_one) {
    if (writing.names != nullptr)
      throw core::InputError("cannot write " + writing.path +
                             ": the format numbers its vertices and has no room for names");
    const DistributedGraph& graph = writing.graph;
    const bool compact = graph.vertex_count == 0 || graph.largest_id == graph.vertex_count;
    if (!compact || graph.find(GlobalId{0}))
      throw GraphError("vertices must be numbered from 1 before they are written in this format");
  }
  if (format.require_fit != nullptr) format.require_fit(writing);
}

} // namespace

void require_writable(const core::Communicator& comm, const DistributedGraph& graph) {
  if (graph.partitioner.kind() != PartitionKind::range && comm.size() > 1)
    throw GraphError("a graph is written from a partition by ranges");
  if (!graph.out_edges.built()) throw GraphError("a graph is written from its out-edges");
}

bool numbers_from_one(GraphFormat format) {
  return format != GraphFormat() && format.entry()->numbers_from_one;
}

std::span<const WrittenEnding> written_endings() {
  static const std::vector<WrittenEnding> all = [] {
    std::vector<WrittenEnding> endings;
    for (const Format& format : formats()) {
      for (const std::string_view ending : format.endings) endings.push_back({ending, GraphFormat(format)});
    }
    return endings;
  }();
  return all;
}

GraphFormat format_to_write(const std::string& path) {
  std::vector<std::string_view> endings;
  for (const WrittenEnding& written : written_endings()) endings.push_back(written.ending);
  core::require_supported_ending(path, "graphs", endings);
  const std::string_view name = core::without_compression_ending(path);
  for (const WrittenEnding& written : written_endings())
    if (tables::has_ending(name, written.ending)) return written.format;
  return format_named("edgelist");
}

std::uint64_t write_edge_list(const core::Communicator& comm, const DistributedGraph& graph, const std::string& header,
                              const std::string& path, const NameDirectory* names) {
  return write_graph(comm, graph, names, format_named("edgelist"), header, path);
}

void require_names_fit_list(const core::Communicator& comm, const NameDirectory& names, const std::string& path) {
  core::agree(comm, [&] {
    const detail::StringPack& mine = names.local_list().texts; // those of a fixed form fit
    for (std::size_t i = 0; i < mine.size(); ++i)
      if (!fits_column(mine[i], true)) refuse_name(path, mine[i], "a list of vertices has no other form");
  });
}

std::uint64_t write_vertex_list(const core::Communicator& comm, const DistributedGraph& graph, const std::string& path,
                                const NameDirectory* names) {
  require_writable(comm, graph);
  if (names != nullptr) require_names_fit_list(comm, *names, path);
  return write_vertex_lines(comm, graph, IdText(comm, graph, names), path);
}

std::uint64_t write_graph(const core::Communicator& comm, const DistributedGraph& graph, const NameDirectory* names,
                          GraphFormat format, const std::string& header, const std::string& path) {
  require_writable(comm, graph);
  if (format == GraphFormat()) format = format_to_write(path);
  const Format& entry = *format.entry();
  const IdText ids(comm, graph, entry.is_text && !entry.fetches_names ? names : nullptr);
  const Writing writing{comm, graph, names, ids, header, path};
  core::agree(comm, [&] { require_fit(writing, entry); });
  return entry.write(writing);
}

} // namespace pregel
