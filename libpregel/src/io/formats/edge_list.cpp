// Edge lists (edge_list.hpp): the fast path for lines of numbers, the same lines written, and why a line is refused.
// table_reader.cpp reads all else about them.
#include "io/formats/edge_list.hpp"

#include <array>
#include <span>
#include <utility>
#include <vector>

#include "format.hpp"
#include "reading.hpp"
#include "tables/text_lines.hpp"
#include "writing.hpp"

namespace pregel {
namespace {

[[nodiscard]] const char* name_of(Column column) {
  switch (column) {
    case Column::vertex: return "vertex";
    case Column::source: return "source";
    case Column::target: return "target";
    case Column::weight: return "weight";
    case Column::value: return "value";
  }
  return "column";
}

/// Null-terminated copy with padding, as the field parsers need it.
template <class Parse>
[[nodiscard]] bool accepts(std::string_view field, Parse&& parse) {
  std::string copy(field);
  copy += '\n';
  copy.append(tables::kFieldPadding, '\0');
  return parse(copy.data()) != nullptr;
}

/// Empty when the field is what it should be.
[[nodiscard]] std::string why_not_column(std::string_view field, Column column, bool names) {
  std::uint64_t id = 0;
  double number = 0;
  switch (column) {
    case Column::weight:
      if (accepts(field, [&](const char* p) { return tables::parse_weight(p, number); })) return {};
      return tables::why_not_a_weight(field, "weight");
    case Column::value:
      if (accepts(field, [&](const char* p) { return tables::parse_value(p, number); })) return {};
      return tables::why_not_a_weight(field, "value");
    default:
      if (names || accepts(field, [&](const char* p) { return tables::parse_field(p, id); })) return {};
      return tables::why_not_an_id(field);
  }
}

} // namespace

std::string why_not_columns(std::string_view line, std::initializer_list<Column> columns, bool names) {
  const std::vector<std::string_view> fields = tables::split_columns(line);
  std::size_t index = 0;
  for (const Column column : columns) {
    if (index == fields.size()) break;
    if (std::string reason = why_not_column(fields[index], column, names); !reason.empty()) return reason;
    ++index;
  }
  std::string expected;
  for (const Column column : columns) {
    if (!expected.empty()) expected += ' ';
    expected += name_of(column);
  }
  std::string reason = "expected '" + expected + "', found " + std::to_string(fields.size()) +
                       (fields.size() == 1 ? " column" : " columns");
  const std::size_t separator = line.find_first_of(",;|");
  if (separator != std::string_view::npos) {
    reason += " (columns must be separated by blanks or tabs, not by '";
    reason += line[separator];
    reason += "')";
  }
  return reason;
}

namespace {

template <bool kWeighted>
[[nodiscard, gnu::flatten]] std::optional<tables::BadLine> load_edges(std::string_view lines, ThreadShare& share) {
  constexpr std::size_t kAtATime = 256, kColumns = kWeighted ? 3 : 2;
  std::array<Edge, kAtATime> edges;
  std::array<double, kAtATime> weights;
  std::size_t count = 0;
  const auto append = [&] { share.edges.append(std::span(edges).first(std::exchange(count, 0)), weights); };
  std::string_view others = lines;
  std::array<std::uint64_t, kAtATime * kColumns> numbers; // plain lines need no call for each edge
  for (; (count = take_plain_lines<kColumns>(others, numbers)) != 0; append()) {
    for (std::size_t i = 0; i < count; ++i) {
      edges[i] = {GlobalId{numbers[i * kColumns]}, GlobalId{numbers[i * kColumns + 1]}};
      if constexpr (kWeighted) weights[i] = static_cast<std::int32_t>(numbers[i * kColumns + 2]);
    }
  }
  auto bad = parse_edge_lines<std::uint64_t, kWeighted>(others,
                                                        [&](std::uint64_t source, std::uint64_t target, double weight) {
                                                          edges[count] = {GlobalId{source}, GlobalId{target}};
                                                          if constexpr (kWeighted) weights[count] = weight;
                                                          if (++count == kAtATime) append();
                                                          return true;
                                                        });
  append();
  if (bad) bad->offset += lines.size() - others.size();
  return bad;
}

} // namespace

std::optional<tables::BadLine> load_edge_lines(std::string_view lines, ThreadShare& share) {
  return share.edges.weighted() ? load_edges<true>(lines, share) : load_edges<false>(lines, share);
}

std::optional<tables::BadLine> load_vertex_lines(std::string_view lines, ThreadShare& share) {
  return parse_vertex_lines<std::uint64_t>(lines, [&](std::uint64_t vertex) {
    share.vertices.push_back(GlobalId{vertex});
    return true;
  });
}

std::uint64_t write_edge_lines(const Writing& writing, std::string_view beginning) {
  return write_in_rank_order(writing.comm, writing.path, [&](TextBuffer& text, const auto& line_done) {
    if (writing.comm.rank() == 0) text.append(beginning);
    for_each_edge(writing.graph, [&](GlobalId source, GlobalId target, double weight) {
      writing.ids.append(text, source);
      text.append(' ');
      writing.ids.append(text, target);
      if (writing.graph.weighted) append_weight(text, ' ', weight);
      text.append('\n');
      line_done();
    });
  });
}

std::uint64_t write_vertex_lines(const core::Communicator& comm, const DistributedGraph& graph, const IdText& ids,
                                 const std::string& path) {
  return write_in_rank_order(comm, path, [&](TextBuffer& text, const auto& line_done) {
    if (comm.rank() == 0 && ids.named()) text.append(comment_lines(kNamesFollow, "#"));
    for (const LocalId vertex : graph.ascending) {
      ids.append(text, graph.id_of(vertex));
      text.append('\n');
      line_done();
    }
  });
}

/// Many kinds of text are called .txt: what they hold decides.
Format edge_list_format() {
  return {
      .name = "edgelist",
      .endings = {".txt"},
      .ending_decides = false,
      .read = read_edge_table,
      .dialect = tables::Dialect::list,
      .choices = {.header = true, .vertex_file = true},
      .require_fit = [](const Writing& writing) { require_names_fit_columns(writing, false); },
      .write = [](const Writing& writing) { return write_edge_lines(writing, comment_lines(writing.header, "#")); }};
}

} // namespace pregel
