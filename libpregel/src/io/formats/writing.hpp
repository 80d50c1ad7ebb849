// What the writers of all formats share. A writer is a function from a Writing to the bytes written, named in its
// format's entry (format.hpp). Text is written in the order of the ranks (rank_order_writer.hpp), which is that of the
// vertices.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "io/text/rank_order_writer.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"
#include "pregel/graph/name_directory.hpp"

namespace pregel {

/// How ids look: numbers, or the names that they stand for.
class IdText {
 public:
  /// Fetches the names of all ids that this rank writes, if there are names. Collective.
  IdText(const core::Communicator& comm, const DistributedGraph& graph, const NameDirectory* names);

  void append(TextBuffer& text, GlobalId id) const {
    if (ids_.empty())
      text.append_number(number(id));
    else
      text.append(name_of(id));
  }
  /// Only of ids that this rank writes, and with names.
  [[nodiscard]] std::string_view name_of(GlobalId id) const {
    return names_[static_cast<std::size_t>(std::lower_bound(ids_.begin(), ids_.end(), id) - ids_.begin())];
  }
  /// The same on every rank.
  [[nodiscard]] bool named() const noexcept { return named_; }

 private:
  bool named_;
  std::vector<GlobalId> ids_; // ascending
  std::vector<std::string> names_;
};

/// What a writer gets. The graph has its out-edges and lies in ranges.
struct Writing {
  const core::Communicator& comm;
  const DistributedGraph& graph;
  const NameDirectory* names; ///< of string ids, or null
  const IdText& ids;          ///< with these names where the format is text
  const std::string& header;  ///< lines for a comment that comes first
  const std::string& path;
};

/// GraphError unless the graph lies in ranges and has its out-edges. Local.
void require_writable(const core::Communicator& comm, const DistributedGraph& graph);

/// Calls visit(target, weight) for the edges that are written at `vertex`, ascending by target: an undirected edge at
/// its smaller end.
template <class Visit>
void for_each_edge_at(const DistributedGraph& graph, LocalId vertex, const Visit& visit) {
  const Rows<GlobalId>& rows = graph.out_edges;
  const GlobalId source = graph.id_of(vertex);
  for (std::uint64_t e = rows.offsets[index(vertex)]; e < rows.offsets[index(vertex) + std::size_t{1}]; ++e) {
    if (!graph.directed && rows.entries[e] < source) continue; // the other end has it
    visit(rows.entries[e], rows.weights[e]);
  }
}

/// Calls visit(source, target, weight) for this rank's edges, ascending by source, then target, an undirected edge
/// once, with source <= target.
template <class Visit>
void for_each_edge(const DistributedGraph& graph, const Visit& visit) {
  for (const LocalId vertex : graph.ascending) {
    const GlobalId source = graph.id_of(vertex);
    for_each_edge_at(graph, vertex, [&](GlobalId target, double weight) { visit(source, target, weight); });
  }
}

/// The lines of `header`, each behind `sign` and a blank.
[[nodiscard]] std::string comment_lines(std::string_view header, std::string_view sign);
/// Appends `separator` and the weight.
void append_weight(TextBuffer& text, char separator, double weight);
/// Appends `source target`, as numbers.
void append_edge(TextBuffer& text, GlobalId source, GlobalId target);

/// A comment for files that are nothing but names. These could begin as a file of another format begins, with `{"` for
/// one; a comment before them states that they do not.
inline constexpr std::string_view kNamesFollow = "names of vertices";

/// Writes `beginning`, then `source target [weight]` for each edge. Collective. In edge_list.cpp, like the next one.
std::uint64_t write_edge_lines(const Writing& writing, std::string_view beginning);
/// Writes a vertex a line, ascending, those without edges included. Collective.
std::uint64_t write_vertex_lines(const core::Communicator& comm, const DistributedGraph& graph, const IdText& ids,
                                 const std::string& path);

// What a format has no room for is refused before anything is written: a file that reads back as another graph would be
// found much later, or never. These functions are for Format::require_fit. They are local and throw InputError.

/// For columns separated by blanks: no name may look like several columns or, at the beginning of a line, like a
/// comment. `lists_vertices`: each vertex begins a line, not only the sources of edges.
void require_names_fit_columns(const Writing& writing, bool lists_vertices);
/// For weights that are integers from `least` on; `format` is its name in the message.
void require_whole_weights(const Writing& writing, const char* format, double least);

} // namespace pregel
