#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "pregel/error.hpp"
#include "pregel/text/fields.hpp"
#include "reading.hpp"
#include "text/text_head.hpp"

namespace pregel {
namespace {

/// The words of a comment; none for other lines.
[[nodiscard]] std::vector<std::string_view> words_of(std::string_view line) {
  return line.starts_with('%') ? split_columns(line.substr(1)) : std::vector<std::string_view>{};
}

/// Numbers the second side of a bipartite graph behind the first. Collective.
void part_sides(const Reading& reading, const KonectHeader& header, GlobalId Edge::*second, EdgeBlocks& edges) {
  GlobalId Edge::*const first = second == &Edge::target ? &Edge::source : &Edge::target;
  std::uint64_t first_side = header.first_side, second_side = 0;
  edges.for_each([&](Edge edge, double) {
    first_side = std::max(first_side, number(edge.*first));
    second_side = std::max(second_side, number(edge.*second));
  });
  first_side = core::all_reduce_value(reading.comm, first_side, core::Reduce::max);
  core::agree(reading.comm, [&] {
    if (header.first_side != 0 && first_side > header.first_side)
      throw FileError(reading.options.graph_file, header.sizes_line,
                      fmt::format("the header promises {} vertices on the first side, and {} is one", header.first_side,
                                  first_side));
    if (second_side > kLargestId - first_side)
      throw FileError(reading.options.graph_file, 1,
                      fmt::format("vertex {} of the second side has no number behind those of the first", second_side));
  });
  edges.transform([&](Edge edge) {
    edge.*second = GlobalId{number(edge.*second) + first_side};
    return edge;
  });
}

} // namespace

bool begins_konect_header(std::string_view line) {
  constexpr std::array<std::string_view, 9> kWeights = {"unweighted",    "positive",    "posweighted",
                                                        "signed",        "multisigned", "weighted",
                                                        "multiweighted", "dynamic",     "multiposweighted"};
  const std::vector<std::string_view> words = words_of(line);
  if (words.empty() || (words[0] != "sym" && words[0] != "asym" && words[0] != "bip")) return false;
  return words.size() == 1 || std::ranges::find(kWeights, words[1]) != kWeights.end();
}

std::optional<KonectHeader> read_konect_header(const Reading& reading) {
  TextHead head(reading.options.graph_file);
  std::optional<HeadLine> line = head.next();
  while (line && split_columns(line->text).empty()) line = head.next();
  if (!line || !begins_konect_header(line->text)) return std::nullopt;
  const std::string_view kind = words_of(line->text).front();
  KonectHeader header{kind == "asym", kind == "bip"};
  if (!header.bipartite) return header;
  require_numbers(reading, "KONECT, in a bipartite graph,");
  line = head.next();
  const std::vector<std::string_view> sizes = line ? words_of(line->text) : std::vector<std::string_view>{};
  if (sizes.size() != 3) return header;
  header.first_side = parse_count(sizes[1]).value_or(0);
  header.sizes_line = line->number;
  return header;
}

void apply_konect_header(const Reading& reading, const KonectHeader& header, GlobalId Edge::*second,
                         GraphInput& input) {
  input.directed = header.directed;
  if (header.bipartite) part_sides(reading, header, second, input.edges);
}

} // namespace pregel
