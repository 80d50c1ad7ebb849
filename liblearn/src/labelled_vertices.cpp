#include "labelled_vertices.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <numeric>
#include <optional>
#include <set>
#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/error.hpp"
#include "core/mpi/agreement.hpp"
#include "core/reading/table_record.hpp"
#include "core/run/option_name.hpp"
#include "data/hashed_columns.hpp"
#include "formats/reading.hpp"
#include "pregel/exchange/deliver.hpp"
#include "tables/column_names.hpp"
#include "values/vertex_ids.hpp"

namespace learn {
namespace {

using pregel::GlobalId;

constexpr std::size_t kMostClasses = 65536;

/// Rows on the rank that has read them.
struct ReadRows {
  struct Head {
    GlobalId vertex;
    std::int32_t label;
    Split split;
  };
  struct Feature {
    GlobalId vertex;
    LabelledVertices::Entry entry; // not a number where it is missing
  };

  std::size_t width = 0;
  std::vector<std::string> classes;
  std::vector<Head> heads;
  std::vector<Feature> features;
};

Split split_at(const tables::Batch& batch, std::size_t row, std::size_t column) {
  static const std::map<std::string, Split> splits{
      {"train", Split::train},      {"training", Split::train}, {"validation", Split::validation},
      {"valid", Split::validation}, {"val", Split::validation}, {"dev", Split::validation},
      {"test", Split::test},        {"testing", Split::test}};
  if (ps::is_missing(batch.at(row, column))) return Split::none;
  std::string scratch;
  const std::string word = tables::lower_case(core::trimmed(text_of(batch.at(row, column), scratch)));
  if (!splits.contains(word))
    batch.refuse(row, column, tables::in_quotes(word) + " is not train, validation, test or none");
  return splits.at(word);
}

/// Numbers the classes of all ranks, by value if all are whole numbers, else bytewise. `mine` has this rank's numbers.
void agree_on_classes(const core::Communicator& comm, const std::map<std::string, std::int32_t>& mine, ReadRows& rows) {
  std::string text;
  for (const auto& entry : mine) text.append(entry.first).push_back('\n');
  const std::vector<char> all = core::all_gather_varying<char>(comm, text);
  std::istringstream lines(std::string(all.begin(), all.end()));
  std::set<std::string> words;
  for (std::string word; std::getline(lines, word);) words.insert(word);
  rows.classes.assign(words.begin(), words.end());
  const auto value_of = [](const std::string& word) { return integer_in(tables::Cell::of_text(word)); };
  if (std::ranges::all_of(words, [&](const std::string& word) { return value_of(word).has_value(); }))
    std::ranges::stable_sort(rows.classes, {}, value_of);
  std::vector<std::int32_t> agreed(mine.size());
  for (std::size_t c = 0; c < rows.classes.size(); ++c)
    if (const auto own = mine.find(rows.classes[c]); own != mine.end())
      agreed[static_cast<std::size_t>(own->second)] = static_cast<std::int32_t>(c);
  for (ReadRows::Head& head : rows.heads)
    if (head.label >= 0) head.label = agreed[static_cast<std::size_t>(head.label)];
}

/// Those of the id, the label and the split, which is the label's if there is none; then those of the features.
std::vector<std::size_t> choose_columns(const tables::Table& table, const pregel::AlgorithmOptions& options) {
  const std::vector<tables::Column>& all = table.layout().columns;
  const std::size_t label = table.position_of(std::string(options[kLabelColumn]));
  const auto is_split = [](const tables::Column& column) { return tables::lower_case(column.name) == "split"; };
  const bool has_split = options.texts.contains("split") || std::ranges::any_of(all, is_split);
  std::vector<std::size_t> columns{pregel::id_column_of(table), label,
                                   has_split ? table.position_of(std::string(options[kSplitColumn])) : label};
  std::set<std::size_t> taken(columns.begin(), columns.end());
  std::istringstream ignored{std::string(options[kIgnoredColumns])};
  for (std::string name; std::getline(ignored, name, ',');) taken.insert(table.position_of(name));
  for (std::size_t c = 0; c < all.size(); ++c) {
    if (taken.contains(c) || all[c].is_range || tables::is_frame_index(all[c].name)) continue;
    using tables::Content;
    table.require_content(c, {Content::integer, Content::real, Content::boolean, Content::text},
                          "a feature; " + core::option_name("ignore") + " leaves it out");
    columns.push_back(c);
  }
  if (columns.size() == 3) table.refuse("no column has features; the vectors of embed can serve as such");
  return columns;
}

ReadRows read_table(const core::Communicator& comm, const pregel::AlgorithmOptions& options) {
  if (options.vertex_table.empty()) throw core::InputError("classify needs a table of vertices");
  const std::vector<std::string> chosen(options.id_column.empty() ? 0 : 1, options.id_column);
  const tables::Table table =
      pregel::open_vertex_table(comm, options.vertex_table, chosen, pregel::has_text_ids(options.names));
  tables::Scan scan{.columns = choose_columns(table, options), .roles = {"vertex"}};
  ReadRows rows;
  rows.width = scan.columns.size() - 3;
  pregel::VertexIds vertices(options.names);
  std::map<std::string, std::int32_t> classes;
  std::string scratch;
  scan.take = [&](int, const tables::Batch& batch) {
    for (std::size_t row = 0; row < batch.size(); ++row) {
      if (pregel::is_missing(batch.at(row, 0))) continue; // the graph's reader has refused or counted it
      vertices.add(batch, row, 0);
      const GlobalId position{rows.heads.size()}; // until the ids are resolved
      const std::string label(core::trimmed(text_of(batch.at(row, 1), scratch)));
      const bool is_known = !label.empty() && tables::lower_case(label) != "nan";
      const Split split = scan.columns[2] != scan.columns[1] ? split_at(batch, row, 2)
                          : is_known                         ? Split::train
                                                             : Split::none;
      if (!is_known && (split == Split::train || split == Split::validation))
        batch.refuse(row, 1, "the label is missing");
      if (classes.size() > kMostClasses || label.find('\n') != std::string::npos)
        batch.refuse(row, 1, fmt::format("labels are at most {} classes, each named in one line", kMostClasses));
      rows.heads.push_back(!is_known
                               ? ReadRows::Head{position, -1, Split::none}
                               : ReadRows::Head{position, classes.emplace(label, classes.size()).first->second, split});
      for (std::uint32_t c = 0; c < rows.width; ++c) {
        const tables::Cell& cell = batch.at(row, c + 3);
        const std::optional<double> value = ps::number_in(cell);
        if (value ? !(std::abs(*value) <= std::numeric_limits<float>::max()) : !ps::is_missing(cell))
          batch.refuse(row, c + 3,
                       fmt::format("{} is not a finite number; {} leaves a column out",
                                   tables::in_quotes(text_of(cell, scratch)), core::option_name("ignore")));
        if (value != 0) rows.features.push_back({position, {c, static_cast<float>(value.value_or(NAN))}});
      }
    }
  };
  core::ThreadTeam team(1);
  table.scan(team, scan);
  const std::vector<GlobalId> ids = vertices.resolve(comm);
  for (ReadRows::Head& head : rows.heads) head.vertex = ids[number(head.vertex)];
  for (ReadRows::Feature& feature : rows.features) feature.vertex = ids[number(feature.vertex)];
  agree_on_classes(comm, classes, rows);
  return rows;
}

ReadRows take_rows(const core::Communicator& comm, const pregel::ValueRows& given) {
  ReadRows rows;
  std::int32_t largest = -1;
  core::agree(comm, [&] {
    if (given.width < 3) throw core::InputError("a vertex needs features, a label and a split");
    rows.width = given.width - 2;
    for (std::size_t i = 0; i < given.ids.size(); ++i) {
      const std::span<const double> row = given.row(i);
      const double label = row[rows.width], split = row.back();
      if (!(label >= -1 && label < kMostClasses && split >= 0 && split <= 3))
        throw core::InputError(fmt::format("{} is no label, or {} no split", label, split));
      largest = std::max(largest, static_cast<std::int32_t>(label));
      rows.heads.push_back(
          {given.ids[i], static_cast<std::int32_t>(label), label < 0 ? Split::none : static_cast<Split>(split)});
      for (std::uint32_t c = 0; c < rows.width; ++c)
        if (row[c] != 0) rows.features.push_back({given.ids[i], {c, static_cast<float>(row[c])}});
    }
  });
  largest = core::all_reduce_value(comm, largest, core::Reduce::max);
  for (std::int32_t label = 0; label <= largest; ++label) rows.classes.push_back(std::to_string(label));
  return rows;
}

LabelledVertices bring_to_owners(const pregel::DistributedGraph& graph, ReadRows rows) {
  LabelledVertices mine{rows.width,
                        std::move(rows.classes),
                        std::vector<std::int32_t>(graph.local_count, -1),
                        std::vector<Split>(graph.local_count),
                        std::vector<std::size_t>(graph.local_count + std::size_t{1}),
                        {}};
  const auto owner_of = [&](const auto& item) { return graph.owner(item.vertex); };
  std::vector<char> has_row(graph.local_count);
  pregel::deliver(*graph.comm, rows.heads, owner_of, [&](std::span<const ReadRows::Head> heads) {
    for (const ReadRows::Head& head : heads) {
      const std::optional<pregel::LocalId> v = graph.find(head.vertex);
      if (!v || std::exchange(has_row[index(*v)], 1) != 0)
        throw core::InputError("the table of vertices has several rows for a vertex, or one that the graph lacks");
      mine.labels[index(*v)] = head.label;
      mine.splits[index(*v)] = head.split;
    }
  });
  std::vector<ReadRows::Feature> features = pregel::delivered(*graph.comm, std::exchange(rows.features, {}), owner_of);
  for (ReadRows::Feature& feature : features)
    feature.vertex = GlobalId{pregel::LocalLookup(graph, feature.vertex).result(graph)};
  std::ranges::sort(features, {}, [](const ReadRows::Feature& f) { return std::pair(f.vertex, f.entry.column); });
  for (const ReadRows::Feature& feature : features) {
    ++mine.row_begin[number(feature.vertex) + 1];
    mine.entries.push_back(feature.entry);
  }
  std::partial_sum(mine.row_begin.begin(), mine.row_begin.end(), mine.row_begin.begin());
  return mine;
}

void standardise_columns(const core::Communicator& comm, LabelledVertices& vertices) {
  const std::size_t width = vertices.width, count = vertices.labels.size();
  std::vector<LabelledVertices::Entry> all(count * width);
  ps::ColumnMoments moments(width);
  for (std::size_t v = 0; v < count; ++v) {
    for (std::size_t e = vertices.row_begin[v]; e < vertices.row_begin[v + 1]; ++e)
      all[v * width + vertices.entries[e].column].value = vertices.entries[e].value;
  }
  for (std::size_t e = 0; e < all.size(); ++e) {
    all[e].column = static_cast<std::uint32_t>(e % width);
    if (!std::isnan(all[e].value)) moments.add(all[e].column, all[e].value);
  }
  std::vector<double> means, factors;
  moments.finish(comm, means, factors);
  for (auto& [column, value] : all)
    value = std::isnan(value) ? 0 : static_cast<float>((value - means[column]) * factors[column]);
  vertices.entries = std::move(all);
  for (std::size_t v = 0; v <= count; ++v) vertices.row_begin[v] = v * width;
}

void normalise_rows(const core::Communicator& comm, LabelledVertices& vertices) {
  std::vector<float> largest(vertices.width, std::numeric_limits<float>::min());
  for (auto& [column, value] : vertices.entries) {
    if (std::isnan(value)) value = 0;
    largest[column] = std::max(largest[column], std::abs(value));
  }
  core::all_reduce(comm, std::span(largest), core::Reduce::max);
  for (std::size_t v = 0; v < vertices.labels.size(); ++v) {
    const auto row =
        std::span(vertices.entries).subspan(vertices.row_begin[v], vertices.row_begin[v + 1] - vertices.row_begin[v]);
    float sum = std::numeric_limits<float>::min();
    for (auto& [column, value] : row) sum += std::abs(value /= largest[column]);
    for (auto& entry : row) entry.value /= sum;
  }
}

} // namespace

LabelledVertices read_labelled_vertices(const pregel::DistributedGraph& graph,
                                        const pregel::AlgorithmOptions& options) {
  const core::Communicator& comm = *graph.comm;
  LabelledVertices vertices = bring_to_owners(
      graph, options.start_rows.width != 0 ? take_rows(comm, options.start_rows) : read_table(comm, options));
  const auto to_train =
      core::all_reduce_value(comm, std::ranges::count(vertices.splits, Split::train), core::Reduce::sum);
  if (to_train == 0 || vertices.classes.size() < 2)
    throw core::InputError(fmt::format("classify needs two classes and a vertex to train on; there are {} and {}",
                                       vertices.classes.size(), to_train));
  const std::uint64_t nonzeros =
      core::all_reduce_value<std::uint64_t>(comm, vertices.entries.size(), core::Reduce::sum);
  4 * nonzeros >= graph.vertex_count* vertices.width ? standardise_columns(comm, vertices)
                                                     : normalise_rows(comm, vertices);
  return vertices;
}

} // namespace learn
