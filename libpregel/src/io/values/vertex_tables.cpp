#include "io/values/vertex_tables.hpp"

#include <algorithm>
#include <deque>
#include <filesystem>
#include <numeric>

#include "core/detail/threads/memory_budget.hpp"
#include "core/files/file_list.hpp"
#include "core/input_versions.hpp"
#include "core/mpi/agreement.hpp"
#include "core/phases.hpp"
#include "core/reading/table_record.hpp"
#include "core/threads/interruption.hpp"
#include "exchange/string_exchange.hpp"
#include "id_rows.hpp"
#include "io/formats/reading.hpp"
#include "io/formats/xml/graphml.hpp"
#include "io/text/id_cells.hpp"
#include "io/values/table_readers.hpp"
#include "tables/fields.hpp"
#include "text_type.hpp"

namespace pregel {
namespace {

bool is_regular(const std::string& path) {
  std::error_code error;
  return std::filesystem::is_regular_file(path, error);
}

/// The first rank reads them. Collective.
VertexColumns read_node_columns(const core::Communicator& comm, const std::string& path,
                                std::span<const std::string> wanted, const NameDirectory* names) {
  const NodeAttributes nodes =
      core::agree(comm, [&] { return comm.rank() == 0 ? read_node_attributes(path, wanted) : NodeAttributes(); });
  std::vector<VertexColumns::Column> columns = nodes.columns;
  columns.resize(core::broadcast_value<std::uint64_t>(comm, columns.size(), 0));
  for (VertexColumns::Column& column : columns)
    column = {core::broadcast_string(comm, column.name, 0), core::broadcast_string(comm, column.type, 0)};
  std::vector<GlobalId> ids(nodes.ids.size());
  if (names != nullptr)
    ids = names->ids_of(comm, nodes.ids);
  else
    std::ranges::transform(nodes.ids, ids.begin(),
                           [](const std::string& id) { return GlobalId{parse_count(id).value_or(number(kNoVertex))}; });
  return {comm, std::move(columns), ids, nodes.rows};
}

/// What a thread keeps of the carried columns: packs of rows, of which the full ones may move to disk.
struct CarriedShare {
  std::vector<TextType> types;
  std::deque<StringPack> packs{};

  void add(std::string_view row) {
    constexpr std::size_t kBytesOfAPack = 2 * core::kHugePage;
    if (packs.empty()) packs.emplace_back();
    if (core::UntouchedVector<char>& bytes = packs.back().bytes; bytes.size() + row.size() > kBytesOfAPack) {
      core::detail::allow_on_disk(bytes, std::min(bytes.capacity(), kBytesOfAPack));
      packs.emplace_back().bytes.reserve(kBytesOfAPack);
    }
    packs.back().add(row);
  }
};

/// Room for so many rows, on disk if memory is short. Local.
StringPack pack_with_room(std::size_t rows, std::size_t bytes) {
  StringPack pack;
  pack.offsets.reserve(rows + 1);
  const core::detail::OnDiskIfShort on_disk;
  pack.bytes.reserve(bytes);
  return pack;
}

/// Of the threads' rows, in the order of the table. Local.
StringPack rows_in_order(const IdRows& ids, PerThread<CarriedShare> shares) {
  PerThread<std::vector<std::pair<std::size_t, const StringPack*>>> firsts(shares.size()); // the first row of each pack
  std::size_t bytes = 0;
  for (int thread = 0; thread < shares.size(); ++thread) {
    for (std::size_t first = 0; const StringPack& pack : shares[thread].packs) {
      firsts[thread].emplace_back(std::exchange(first, first + pack.size()), &pack);
      bytes += pack.bytes.size();
    }
  }
  StringPack rows = pack_with_room(ids.size(), bytes);
  for (const IdRows::Run& run : ids.runs()) {
    core::interruption_point();
    for (std::size_t row = run.first_of_thread; row < run.first_of_thread + run.count; ++row) {
      const auto [first, pack] =
          *std::prev(std::ranges::upper_bound(firsts[run.thread], row, {}, [](const auto& one) { return one.first; }));
      rows.add((*pack)[row - first]);
    }
  }
  core::detail::allow_on_disk(rows.bytes);
  return rows;
}

/// The same rows, with nulls for words such as NA in the columns whose types want that. Local.
StringPack without_words_for_null(StringPack packed, std::span<const TextType> types) {
  std::vector<std::size_t> places(packed.size());
  std::iota(places.begin(), places.end(), std::size_t{0});
  StringPack cleaned = pack_with_room(packed.size(), packed.bytes.size());
  const VertexColumns::Rows rows({std::move(packed), places});
  std::string row;
  for (const std::size_t place : places) {
    VertexColumns::pack(row, types.size(), [&](std::size_t c) {
      const std::optional<std::string_view> value = rows.value(place, c);
      const bool is_null = value && types[c].has_words_for_null() && is_word_for_null(tables::Cell::of_text(*value));
      return is_null ? std::nullopt : value;
    });
    cleaned.add(row);
  }
  return cleaned;
}

} // namespace

VertexColumns read_vertex_columns(const core::Communicator& comm, const std::string& path,
                                  const std::vector<std::string>& columns, const NameDirectory* names) {
  core::ThreadTeam alone(1);
  return detail::read_vertex_columns(comm, path, columns, names, alone);
}

VertexColumns detail::read_vertex_columns(const core::Communicator& comm, const std::string& path,
                                          const std::vector<std::string>& columns, const NameDirectory* names,
                                          core::ThreadTeam& team) {
  const core::detail::InputScope scope(comm, {path});
  const auto is_graphml = [&] {
    return comm.rank() == 0 && is_regular(path) && begins_graphml(TextHead(path).first_bytes(kSignatureBytes));
  };
  if (core::broadcast_value(comm, core::agree(comm, is_graphml), 0) && !columns.empty())
    return read_node_columns(comm, path, columns, names);
  tables::Table table = open_vertex_table(comm, path, columns, has_text_ids(names));
  tables::Scan scan{.columns = {id_column_of(table)}, .roles = {"vertex"}, .spells_lists = true};
  std::vector<VertexColumns::Column> kept;
  for (std::size_t i = 1; i < columns.size(); ++i) {
    const std::size_t position = scan.columns.emplace_back(table.position_of(columns[i]));
    kept.push_back({table.layout().columns[position].name, declared_type(table, position)});
  }
  constexpr std::uint64_t kRoomForAThread = 48 << 20; // it takes a quarter of that for rows and for pages of the file
  const core::detail::FewerThreads fewer(team, kRoomForAThread);
  const core::detail::InPhase phase(core::detail::Phase::columns);
  PerThread<CarriedShare> shares(team.size(), {std::vector<TextType>(kept.size())});
  // The graph's reader has refused or counted the rows without an id.
  const auto skips = [&](const tables::Batch& batch, std::size_t row) { return lacks_id(batch.at(row, 0), names); };
  const auto take = [&](int thread, const tables::Batch& batch, std::span<const std::uint32_t> taken) {
    std::string packed, scratch;
    for (const std::uint32_t row : taken) {
      VertexColumns::pack(packed, kept.size(), [&](std::size_t c) {
        const tables::Cell& cell = batch.at(row, c + 1);
        if (kept[c].type.empty() && cell.is_text()) shares[thread].types[c].add(cell.text());
        return cell.is_null() ? std::nullopt : std::optional(text_of(cell, scratch));
      });
      shares[thread].add(packed);
    }
  };
  const IdRows vertices(comm, table, {.scan = scan, .skips = skips, .take = take}, names, team);
  std::vector<TextType> types(kept.size());
  for (std::size_t c = 0; c < kept.size(); ++c) {
    for (int thread = 0; thread < team.size(); ++thread) types[c].merge(shares[thread].types[c]);
    if (kept[c].type.empty()) kept[c].type = types[c].decide(comm);
  }
  StringPack rows = rows_in_order(vertices, std::move(shares));
  if (std::ranges::any_of(types, &TextType::has_words_for_null)) rows = without_words_for_null(std::move(rows), types);

  const std::vector<GlobalId>& ids = vertices.ids;
  VertexColumns found(comm, std::move(kept), ids, rows);
  const auto first = static_cast<std::size_t>(std::ranges::find(ids, found.repeated()) - ids.begin());
  const bool is_here = found.repeated() != kNoVertex && first < ids.size();
  table.refuse_first(is_here
                         ? std::optional(tables::Fault{vertices.places[first], tables::in_quotes(vertices.word(first)) +
                                                                                   " is listed more than once"})
                         : std::nullopt);
  return found;
}

} // namespace pregel
