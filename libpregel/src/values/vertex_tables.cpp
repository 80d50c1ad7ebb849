#include "pregel/values/vertex_tables.hpp"

#include <algorithm>
#include <deque>
#include <filesystem>
#include <numeric>
#include <sstream>

#include "carried_types.hpp"
#include "core/detail/phases.hpp"
#include "core/files/file_list.hpp"
#include "core/files/input_files.hpp"
#include "core/mpi/agreement.hpp"
#include "core/reading/table_record.hpp"
#include "core/threads/detail/memory_budget.hpp"
#include "core/threads/interruption.hpp"
#include "formats/reading.hpp"
#include "formats/xml/graphml.hpp"
#include "graph/string_exchange.hpp"
#include "id_rows.hpp"
#include "pregel/values/detail/table_readers.hpp"
#include "tables/column_names.hpp"
#include "tables/decimal_commas.hpp"
#include "text/id_cells.hpp"

namespace pregel {
namespace {

bool is_regular(const std::string& path) {
  std::error_code error;
  return std::filesystem::is_regular_file(path, error);
}

/// Local.
bool is_table(const std::string& path) {
  if (core::names_parts(path)) return true;
  if (!is_regular(path)) return false;
  const std::string bytes = TextHead(path).first_bytes(kSignatureBytes);
  return tables::begins_parquet(bytes) || tables::begins_arrow(bytes) || tables::has_ending(path, ".csv") ||
         tables::has_ending(path, ".tsv");
}

/// For the first rank to read. Collective.
tables::Table small_vertex_table(const core::Communicator& comm, const std::string& path, bool names) {
  return {comm,
          {.name = path, .keys = 1, .names = names, .usually_headed = !names, .content = "vertices"},
          comm.rank() == 0};
}

/// pandas writes a Series of weights with the vertices as its index. Collective.
std::size_t column_of_listed_ids(const tables::Table& table) {
  const std::vector<tables::Column>& columns = table.layout().columns;
  const bool is_series =
      columns.size() == 2 && tables::is_frame_index(columns[0].name) &&
      (means(columns[1].name, tables::Meaning::weight) || means(columns[1].name, tables::Meaning::measure));
  return is_series ? 0 : id_column_of(table);
}

/// Collective.
std::optional<std::size_t> column_of_vertex_weights(const tables::Table& table, tables::Plan& plan) {
  const std::vector<tables::Column>& columns = table.layout().columns;
  if (const std::optional<std::size_t> named = only_column(columns, tables::Meaning::weight)) return named;
  if (const std::optional<std::size_t> named = table.find("value")) return named;
  if (!table.layout().has_header && columns.size() == 2) return 1;
  const std::size_t ids = column_of_listed_ids(table);
  std::vector<std::size_t> numbers;
  for (std::size_t i = 0; i < columns.size(); ++i) {
    const tables::Content content = columns[i].likely_content();
    const bool has_numbers = content == tables::Content::integer || content == tables::Content::real ||
                             decimal_commas_in(table.layout(), i) == tables::DecimalCommas::certain;
    if (i != ids && (has_numbers || means(columns[i].name, tables::Meaning::measure)) &&
        !tables::is_frame_index(columns[i].name))
      numbers.push_back(i);
  }
  if (numbers.empty()) return std::nullopt;
  if (numbers.size() > 1) table.refuse("several columns may hold the weights: call one weight, or leave them out");
  const std::string title = in_quotes(columns[numbers.front()].name);
  plan.guess("weight", title, "weights are taken from " + title + "; call it weight, or leave it out");
  return numbers.front();
}

/// Collective.
void warn_of_other_id_columns(const tables::Table& table, tables::Plan& plan) {
  const tables::Layout& layout = table.layout();
  if (layout.columns.size() < 2) return;
  const tables::Column& taken = layout.columns[column_of_listed_ids(table)];
  const bool is_named = means(taken.name, tables::Meaning::vertex);
  const auto may_have_ids = [&](const tables::Column& column) {
    return &column != &taken &&
           (means(column.name, tables::Meaning::vertex) ||
            (!is_named && (means(column.name, tables::Meaning::source) || tables::is_frame_index(column.name))));
  };
  if (std::ranges::any_of(layout.columns, may_have_ids))
    plan.warnings.push_back("the vertices are taken from " + in_quotes(taken.name) +
                            "; to choose, name exactly one column id, vertex or node");
  if (!layout.has_header && layout.sample.size() == 1)
    plan.warnings.emplace_back("only the first field of its one row is a vertex; give each vertex a row");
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
  std::vector<CarriedType> types;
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
StringPack without_words_for_null(StringPack packed, std::span<const CarriedType> types) {
  std::vector<std::size_t> places(packed.size());
  std::iota(places.begin(), places.end(), std::size_t{0});
  StringPack cleaned = pack_with_room(packed.size(), packed.bytes.size());
  const VertexColumns::Rows rows({std::move(packed), places});
  std::string row;
  for (const std::size_t place : places) {
    row.clear();
    for (std::size_t c = 0; c < types.size(); ++c) {
      const std::optional<std::string_view> value = rows.value(place, c);
      const bool is_null = value && types[c].has_words_for_null() && is_word_for_null(tables::Cell::of_text(*value));
      VertexColumns::append_value(row, is_null ? std::nullopt : value);
    }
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
  using tables::Content;
  const auto is_graphml = [&] {
    return comm.rank() == 0 && is_regular(path) && begins_graphml(TextHead(path).first_bytes(kSignatureBytes));
  };
  if (core::broadcast_value(comm, core::agree(comm, is_graphml), 0) && !columns.empty())
    return read_node_columns(comm, path, columns, names);
  const tables::Table table = open_vertex_table(comm, path, columns, has_text_ids(names));
  tables::Scan scan{.columns = {id_column_of(table)}, .roles = {"vertex"}};
  std::vector<VertexColumns::Column> kept;
  for (std::size_t i = 1; i < columns.size(); ++i) {
    const std::size_t position = scan.columns.emplace_back(table.position_of(columns[i]));
    table.require_content(position, {Content::text, Content::integer, Content::real, Content::boolean, Content::time},
                          "carried into a result");
    kept.push_back({table.layout().columns[position].name, table.layout().columns[position].type});
  }
  constexpr std::uint64_t kRoomForAThread = 48 << 20; // it takes a quarter of that for rows and for pages of the file
  const core::detail::FewerThreads fewer(team, kRoomForAThread);
  const core::detail::InPhase phase(core::detail::Phase::columns);
  PerThread<CarriedShare> shares(team.size(), {std::vector<CarriedType>(kept.size())});
  // The graph's reader has refused or counted the rows without an id.
  const auto skips = [&](const tables::Batch& batch, std::size_t row) { return lacks_id(batch.at(row, 0), names); };
  const auto take = [&](int thread, const tables::Batch& batch, std::span<const std::uint32_t> taken) {
    std::string packed, scratch;
    for (const std::uint32_t row : taken) {
      packed.clear();
      for (std::size_t c = 0; c < kept.size(); ++c) {
        const tables::Cell& cell = batch.at(row, c + 1);
        VertexColumns::append_value(packed, cell.is_null() ? std::nullopt : std::optional(text_of(cell, scratch)));
        if (kept[c].type.empty() && cell.is_text()) shares[thread].types[c].add(cell.text());
      }
      shares[thread].add(packed);
    }
  };
  const IdRows vertices(comm, table, {.scan = scan, .skips = skips, .take = take}, names, team);
  std::vector<CarriedType> types(kept.size());
  for (std::size_t c = 0; c < kept.size(); ++c) {
    for (int thread = 0; thread < team.size(); ++thread) types[c].merge(shares[thread].types[c]);
    if (kept[c].type.empty()) kept[c].type = types[c].decide(comm, path, kept[c].name);
  }
  StringPack rows = rows_in_order(vertices, std::move(shares));
  if (std::ranges::any_of(types, &CarriedType::has_words_for_null))
    rows = without_words_for_null(std::move(rows), types);

  const std::vector<GlobalId>& ids = vertices.ids;
  VertexColumns found(comm, std::move(kept), ids, rows);
  const auto first = static_cast<std::size_t>(std::ranges::find(ids, found.repeated()) - ids.begin());
  const bool is_here = found.repeated() != kNoVertex && first < ids.size();
  table.refuse_first(is_here ? std::optional(tables::Fault{vertices.places[first], in_quotes(vertices.word(first)) +
                                                                                       " is listed more than once"})
                             : std::nullopt);
  return found;
}

std::optional<std::vector<std::string>> read_vertex_ids(const core::Communicator& comm, const std::string& path,
                                                        bool names) {
  if (!core::broadcast_value(comm, core::agree(comm, [&] { return comm.rank() == 0 && is_table(path); }), 0))
    return std::nullopt;
  const tables::Table table = small_vertex_table(comm, path, names);
  StringPack words;
  std::string scratch;
  const auto take = [&](int, const tables::Batch& batch) {
    for (std::size_t row = 0; row < batch.size(); ++row) {
      const std::string_view word = name_at(batch, row, 0, scratch);
      words.add(names ? word : core::trimmed(word));
    }
  };
  core::ThreadTeam team(1);
  tables::Plan plan = table.layout().plan;
  warn_of_other_id_columns(table, plan);
  plan.append(table.scan(team, {.columns = {column_of_listed_ids(table)}, .roles = {"vertex"}, .take = take}).plan);
  tables::report(comm, path, plan);
  words = gather_strings(comm, words);
  std::vector<std::string> all(words.size());
  for (std::size_t i = 0; i < all.size(); ++i) all[i] = words[i];
  return all;
}

std::vector<double> read_vertex_weights(const core::Communicator& comm, const std::string& path, bool names) {
  tables::Table table = small_vertex_table(comm, path, names);
  tables::Plan plan;
  const std::optional<std::size_t> column = column_of_vertex_weights(table, plan);
  if (!column) return {};
  if (decimal_commas_in(table.layout(), *column) == tables::DecimalCommas::certain) table.use_decimal_commas(*column);
  tables::report(comm, path, plan);
  std::vector<double> weights;
  const auto take = [&](int, const tables::Batch& batch) {
    for (std::size_t row = 0; row < batch.size(); ++row) weights.push_back(batch.real(row, 1, "weight of the seed"));
  };
  core::ThreadTeam team(1);
  table.scan(team, {.columns = {column_of_listed_ids(table), *column}, .roles = {"vertex", "weight"}, .take = take});
  return core::all_gather_varying(comm, std::span<const double>(weights));
}

std::vector<std::string> read_small_text(const std::string& path) {
  std::vector<std::string> lines;
  if (is_regular(path)) {
    TextHead head(path);
    require_text(head, path);
    while (std::optional<HeadLine> line = head.next()) lines.push_back(std::move(line->text));
    return lines;
  }
  std::istringstream text(core::read_small_file(path));
  for (std::string line; std::getline(text, line);) {
    if (lines.empty() && line.starts_with(core::kByteOrderMark)) line.erase(0, core::kByteOrderMark.size());
    if (line.ends_with('\r')) line.pop_back();
    lines.push_back(line);
  }
  return lines;
}

} // namespace pregel
