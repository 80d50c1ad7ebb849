// Edge lists (edge_list.hpp): the vertex file that may go with one, the edges, and the check that the one lists the
// other's endpoints; the same lines written; and why a line is refused.
//
// Two kinds of first lines say something: names of columns (table_layout.cpp), and those of KONECT (konect.cpp).
#include "pregel/formats/edge_list.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <unordered_set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "format.hpp"
#include "pregel/error.hpp"
#include "pregel/graph/name_directory.hpp"
#include "reading.hpp"
#include "table_layout.hpp"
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
  copy.append(kFieldPadding, '\0');
  return parse(copy.data()) != nullptr;
}

/// Empty when the field is what it should be.
[[nodiscard]] std::string why_not_column(std::string_view field, Column column, bool names) {
  std::uint64_t id = 0;
  double number = 0;
  switch (column) {
    case Column::weight:
      if (accepts(field, [&](const char* p) { return parse_weight(p, number); })) return {};
      return why_not_a_weight(field, "weight");
    case Column::value:
      if (accepts(field, [&](const char* p) { return parse_value(p, number); })) return {};
      return why_not_a_weight(field, "value");
    default:
      if (names || accepts(field, [&](const char* p) { return parse_field(p, id); })) return {};
      return why_not_an_id(field);
  }
}

} // namespace

std::string why_not_columns(std::string_view line, std::initializer_list<Column> columns, bool names) {
  const std::vector<std::string_view> fields = split_columns(line);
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

/// An edge list, and the vertex file that may go with it.
struct ListReading : Reading {
  std::optional<std::string> vertex_file;
  std::uint64_t first_edge = 0; ///< the byte at which the line behind the header begins; 0 without a header
};

template <class Id, bool kWeighted>
[[nodiscard, gnu::flatten]] std::optional<BadLine> load_edges(std::string_view lines, ThreadShare& share) {
  constexpr std::size_t kAtATime = 256;
  std::array<Edge, kAtATime> edges;
  std::array<double, kAtATime> weights;
  std::size_t count = 0;
  const auto append = [&] { share.edges.append(std::span(edges).first(std::exchange(count, 0)), weights); };
  std::string_view others = lines;
  if constexpr (std::is_same_v<Id, std::uint64_t>) { // plain lines need no call for each edge
    constexpr std::size_t kColumns = kWeighted ? 3 : 2;
    std::array<std::uint64_t, kAtATime * kColumns> numbers;
    for (; (count = take_plain_lines<kColumns>(others, numbers)) != 0; append()) {
      for (std::size_t i = 0; i < count; ++i) {
        edges[i] = {GlobalId{numbers[i * kColumns]}, GlobalId{numbers[i * kColumns + 1]}};
        if constexpr (kWeighted) weights[i] = static_cast<std::int32_t>(numbers[i * kColumns + 2]);
      }
    }
  }
  auto bad = parse_edge_lines<Id, kWeighted>(others, [&](Id source, Id target, double weight) {
    edges[count] = {to_id(source, share.table), to_id(target, share.table)};
    if constexpr (kWeighted) weights[count] = weight;
    if (++count == kAtATime) append();
    return true;
  });
  append();
  if (bad) bad->offset += lines.size() - others.size();
  return bad;
}

template <class Id>
[[nodiscard]] std::optional<BadLine> load_vertices(std::string_view lines, ThreadShare& share) {
  return parse_vertex_lines<Id>(lines, [&](Id vertex) {
    share.vertices.push_back(to_id(vertex, share.table));
    return true;
  });
}

/// Collective.
template <class Id>
[[nodiscard]] ThreadShares read_files(const ListReading& reading) {
  ThreadShares shares = make_shares(reading, reading.options.weighted);
  const TextLimits& limits = reading.options.limits;
  if (reading.vertex_file) {
    read_lines(reading.comm, *reading.vertex_file, reading.team, limits,
               [&](int thread, std::string_view lines) { return load_vertices<Id>(lines, of_thread(shares, thread)); });
  }
  read_placed_lines(reading.comm, reading.options.graph_file, reading.team, limits, reading.first_edge,
                    [&](int thread, std::uint64_t, std::string_view lines) {
                      ThreadShare& share = of_thread(shares, thread);
                      return reading.options.weighted ? load_edges<Id, true>(lines, share)
                                                      : load_edges<Id, false>(lines, share);
                    });
  return shares;
}

/// Reads the edge file once more, for the first line with an endpoint in `unlisted`. Always throws. Collective.
template <class Id, class Set>
[[noreturn]] void refuse_first_line_with(const ListReading& reading, const Set& unlisted) {
  const auto reason_of = [&](std::string_view text) {
    return in_quotes(text) + " is not listed in the vertex file " + *reading.vertex_file;
  };
  read_placed_lines(reading.comm, reading.options.graph_file, reading.team, reading.options.limits, reading.first_edge,
                    [&](int, std::uint64_t, std::string_view lines) {
                      std::string reason;
                      auto bad = parse_edge_lines<Id, false>(lines, [&](Id source, Id target, double) {
                        for (const Id id : {source, target}) {
                          if (!unlisted.contains(id)) continue;
                          if constexpr (std::is_same_v<Id, std::string_view>) {
                            reason = reason_of(id);
                          } else {
                            reason = reason_of(std::to_string(id));
                          }
                          return false;
                        }
                        return true;
                      });
                      if (bad) bad->reason = reason;
                      return bad;
                    });
  throw core::InputError("cannot read " + reading.options.graph_file + ": it changed while it was read");
}

/// Collective.
void require_listed(const ListReading& reading, const GraphInput& input) {
  const auto unlisted = unlisted_endpoints(reading.comm, input.vertices, input.edges);
  const auto total = core::all_reduce_value<std::uint64_t>(reading.comm, unlisted.size(), core::Reduce::sum);
  if (total == 0) return;
  if (!input.names) refuse_first_line_with<std::uint64_t>(reading, unlisted);
  std::vector<GlobalId> ids;
  ids.reserve(unlisted.size());
  for (const std::uint64_t id : unlisted) ids.push_back(GlobalId{id});
  const std::vector<std::string> names = input.names->names_of(reading.comm, ids);
  refuse_first_line_with<std::string_view>(reading, std::unordered_set<std::string_view>(names.begin(), names.end()));
}

} // namespace

GraphInput read_edge_list(const Reading& base) {
  ListReading reading{base, find_vertex_file(base.comm, base.options)};
  const bool names = base.options.ids == IdKind::text;
  const auto konect = core::agree(base.comm, [&] {
    const bool plain = reading.vertex_file && base.options.header == TableHeader::automatic;
    if (const auto header = plain ? std::nullopt : find_edge_list_header(base.options))
      reading.first_edge = header->first_record;
    return reading.vertex_file ? std::nullopt : read_konect_header(base);
  });
  GraphInput input = join(reading, names ? read_files<std::string_view>(reading) : read_files<std::uint64_t>(reading));
  if (konect) apply_konect_header(base, *konect, &Edge::target, input);
  if (reading.vertex_file) require_listed(reading, input);
  return input;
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
      .read = read_edge_list,
      .choices = {.header = true},
      .guesses = [](const ReadOptions& options) -> std::string {
        if (vertex_file_of(options)) return {};
        const auto header = find_edge_list_header(options);
        return header ? header->guessed : "";
      },
      .require_fit = [](const Writing& writing) { require_names_fit_columns(writing, false); },
      .write = [](const Writing& writing) { return write_edge_lines(writing, comment_lines(writing.header, "#")); }};
}

} // namespace pregel
