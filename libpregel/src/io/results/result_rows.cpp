#include "result_rows.hpp"

#include <algorithm>
#include <set>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/phases.hpp"

namespace pregel {

std::span<const GlobalId> ResultRows::vertices_in(std::size_t column) const noexcept {
  const auto* const ids =
      column == 0 ? &table.ids : std::get_if<std::vector<GlobalId>>(&table.columns[column - 1].values);
  return ids == nullptr || (column == 0 && table.id_name.empty()) ? std::span<const GlobalId>()
                                                                  : std::span(*ids).subspan(begin, end - begin);
}

void ResultRows::copy_names(std::vector<detail::StringPack>& packs) const {
  if (names == nullptr) return packs.clear();
  packs.resize(1 + table.columns.size());
  for (std::size_t column = 0; column < packs.size(); ++column) names->copy_names(vertices_in(column), packs[column]);
}

/// The rounds from `first` to `last`-1 of a pass. Collective.
static void write_rounds(const core::Communicator& comm, const HeldStretches& held, std::size_t first, std::size_t last,
                         const VertexColumns* carried, const PieceEncoding& encoding, core::ThreadTeam& team,
                         tables::Output& output) {
  const std::size_t first_row = held.bounds[first], row_count = held.bounds[last] - first_row;
  VertexColumns::Rows carried_rows;
  if (carried != nullptr)
    carried_rows = carried->rows_of(comm, std::span(held.rows().ids).subspan(first_row, row_count), team);
  std::vector<ResultRows> tasks;
  std::vector<std::size_t> firsts{0}; // of each round among the tasks
  for (std::size_t round = first; round < last; ++round) {
    for (std::size_t begin = held.bounds[round], end = 0; begin < held.bounds[round + 1]; begin = end) {
      end = begin + std::min(encoding.most_rows, held.bounds[round + 1] - begin);
      tasks.push_back({held.rows(), begin, end, held.names ? &*held.names : nullptr, carried_rows, first_row});
    }
    firsts.push_back(tasks.size());
  }
  std::vector<tables::Piece> pieces(tasks.size());
  core::agree(comm, [&] {
    team.for_blocks(tasks.size(), 1, [&](int thread, std::size_t task, std::size_t) {
      (void)output.write_next();
      pieces[task] = encoding.encode(thread, tasks[task]);
    });
    output.write_placed();
  });
  output.flush();
  for (std::size_t r = 0; r + 1 < firsts.size(); ++r)
    output.place(std::span(pieces).subspan(firsts[r], firsts[r + 1] - firsts[r]));
  core::detail::add_work(row_count);
}

void write_pieces(const core::Communicator& comm, const ResultStretches& stretches, const NameDirectory* names,
                  const VertexColumns* carried, const PieceEncoding& encoding, core::ThreadTeam& team,
                  tables::Output& output) {
  const std::size_t pieces_of_a_round = (stretches.rows_per_stretch() - 1) / encoding.most_rows + 1;
  const std::size_t rounds_at_a_time = core::all_reduce_value<std::uint64_t>(
      comm, (encoding.pieces_at_a_time + pieces_of_a_round - 1) / pieces_of_a_round, core::Reduce::min);
  for (std::size_t pass = 0; pass < stretches.passes(); ++pass) {
    const HeldStretches held = stretches.fetch(pass, names, team);
    core::detail::expect_work(stretches.passes() * held.bounds.back());
    core::detail::add_work(pass * held.bounds.back());
    for (std::size_t round = 0; round < held.rounds(); round += rounds_at_a_time)
      write_rounds(comm, held, round, std::min(round + rounds_at_a_time, held.rounds()), carried, encoding, team,
                   output);
  }
}

/// Of texts, and of the elements of lists.
static std::uint64_t bytes_beside_words(const TableColumn& column) {
  const TableColumn::Buffers& buffers = column.buffers();
  if (buffers.elements) return sizeof(std::uint64_t) * buffers.elements->size() + bytes_beside_words(*buffers.elements);
  return buffers.texts ? buffers.texts->bytes.size() : 0;
}

std::size_t bytes_of_a_row(const core::Communicator& comm, const ResultTable& table, const NameDirectory* names,
                           const VertexColumns* carried) {
  const auto sum = [&](std::uint64_t here) { return core::all_reduce_value(comm, here, core::Reduce::sum); };
  std::uint64_t texts = 0, of_vertices = table.id_name.empty() ? 0 : 1;
  for (const NamedColumn& column : table.columns) {
    const TableColumn* const typed = typed_column(table, column);
    if (typed != nullptr) texts += bytes_beside_words(*typed);
    if (typed == nullptr && std::holds_alternative<std::vector<GlobalId>>(column.values)) ++of_vertices;
  }
  texts = sum(texts);
  std::uint64_t bytes =
      sizeof(GlobalId) * (1 + table.columns.size()) + texts / std::max<std::uint64_t>(1, sum(table.ids.size()));
  if (names != nullptr && names->size() != 0) {
    constexpr std::uint64_t kLettersOfAKey = 36; // of a UUID
    const detail::NameList& list = names->local_list();
    bytes += of_vertices * (sum(list.texts.bytes.size() + kLettersOfAKey * list.wide_words.size()) / names->size());
  }
  return carried == nullptr ? bytes : bytes + carried->row_bytes() + sizeof(std::uint32_t) * carried->columns().size();
}

std::vector<VertexColumns::Column> carried_columns(const ResultTable& table, const WriteOptions& options) {
  std::vector<VertexColumns::Column> columns;
  if (options.carried == nullptr) return columns;
  std::set<std::string> taken{table.id_name};
  for (const NamedColumn& column : table.columns) taken.insert(column.name);
  for (VertexColumns::Column column : options.carried->columns()) {
    while (!taken.insert(column.name).second) column.name = "vertex_" + column.name;
    columns.push_back(column);
  }
  return columns;
}

} // namespace pregel
