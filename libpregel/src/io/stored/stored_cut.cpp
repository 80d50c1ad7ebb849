#include "stored_cut.hpp"

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "graph/cells.hpp"
#include "prepared_arrays.hpp"

namespace pregel {
namespace {

using core::checkpoint::Part;
using core::checkpoint::require_table;
using core::checkpoint::Table;

void add_pieces(const char* name, std::span<const VertexCut::Piece> pieces, Part& part) {
  std::vector<GlobalId> hubs(pieces.size());
  std::vector<std::uint64_t> numbers(pieces.size());
  std::ranges::transform(pieces, hubs.begin(), &VertexCut::Piece::hub);
  std::ranges::transform(pieces, numbers.begin(), &VertexCut::Piece::number);
  Table& table = part.emplace_back(name, pieces.size());
  table.add<GlobalId>("hub", hubs);
  table.add<std::uint64_t>("number", numbers);
}

std::vector<VertexCut::Piece> pieces_in(const Table& table) {
  const std::span<const GlobalId> hubs = cells_of<GlobalId>(table, "hub");
  const std::span<const std::uint64_t> numbers = table.column<std::uint64_t>("number");
  std::vector<VertexCut::Piece> pieces(hubs.size());
  for (std::size_t i = 0; i < pieces.size(); ++i) pieces[i] = {hubs[i], numbers[i]};
  return pieces;
}

std::vector<std::size_t> piece_offsets_in(const Table& peers, const char* column, std::size_t ranks,
                                          std::size_t pieces) {
  const std::span<const std::uint64_t> offsets = peers.column<std::uint64_t>(column);
  if (offsets.size() != ranks + 1 || offsets.front() != 0 || offsets.back() != pieces ||
      !std::ranges::is_sorted(offsets))
    refuse_arrays("the pieces of each rank");
  return {offsets.begin(), offsets.end()};
}

} // namespace

void add_cut_tables(const VertexCut& cut, Part& part) {
  add_pieces("held", cut.held, part);
  add_pieces("awaited", cut.awaited, part);
  Table& peers = part.emplace_back("piece_peers", cut.held_offsets.size());
  peers.add<std::uint64_t>("held", cut.held_offsets);
  peers.add<std::uint64_t>("awaited", cut.awaited_offsets);
  Table& counts = part.emplace_back("cut", 1);
  counts.add<std::uint64_t>("hubs", std::span(&cut.hub_count, 1));
  counts.add<std::uint64_t>("sending_ranks", std::span(&cut.sending_ranks, 1));
}

void read_cut_tables(const Part& part, std::size_t ranks, VertexCut& cut) {
  cut.held = pieces_in(require_table(part, "held"));
  cut.awaited = pieces_in(require_table(part, "awaited"));
  cut.held_offsets = piece_offsets_in(require_table(part, "piece_peers"), "held", ranks, cut.held.size());
  cut.awaited_offsets = piece_offsets_in(require_table(part, "piece_peers"), "awaited", ranks, cut.awaited.size());
  const Table& counts = require_table(part, "cut");
  if (counts.rows() != 1 || cut.held.size() > require_table(part, "vertices").rows()) refuse_arrays("the vertex cut");
  cut.hub_count = counts.column<std::uint64_t>("hubs").front();
  cut.sending_ranks = counts.column<std::uint64_t>("sending_ranks").front();
}

void move_pieces_to_cut(DistributedGraph& graph) {
  Rows<Slot>&rows = graph.in_arcs, &pieces = graph.cut.arcs;
  const std::uint64_t first = rows.offsets[graph.local_count];
  pieces.offsets.assign(rows.offsets.begin() + graph.local_count, rows.offsets.end());
  for (std::uint64_t& offset : pieces.offsets) offset -= first;
  pieces.entries.assign(rows.entries.begin() + static_cast<std::ptrdiff_t>(first), rows.entries.end());
  pieces.weights.resize(graph.weighted ? pieces.entries.size() : 0);
  for (std::size_t a = 0; a < pieces.weights.size(); ++a) pieces.weights.set(a, rows.weights[first + a]);
  rows.offsets.resize(graph.local_count + std::size_t{1});
  rows.entries.resize(first);
  if (graph.weighted) rows.weights.resize(first);
  for (const VertexCut::Piece& piece : graph.cut.awaited)
    if (!graph.find(piece.hub)) refuse_arrays("the hub of a piece");
}

} // namespace pregel
