#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "edge_tables/edge_table.hpp"
#include "pregel/error.hpp"
#include "reading.hpp"
#include "tables/fields.hpp"

namespace pregel {
namespace {

/// The words of a comment; none for other lines.
[[nodiscard]] std::vector<std::string_view> words_of(std::string_view line) {
  return line.starts_with('%') ? tables::split_columns(line.substr(1)) : std::vector<std::string_view>{};
}

} // namespace

std::optional<KonectHeader> konect_header_in(const std::vector<std::string>& comments) {
  constexpr std::array<std::string_view, 9> kWeights = {"unweighted",    "positive",    "posweighted",
                                                        "signed",        "multisigned", "weighted",
                                                        "multiweighted", "dynamic",     "multiposweighted"};
  auto line =
      std::ranges::find_if(comments, [](const std::string& text) { return !tables::split_columns(text).empty(); });
  if (line == comments.end()) return std::nullopt;
  const std::vector<std::string_view> words = words_of(*line);
  if (words.empty() || (words[0] != "sym" && words[0] != "asym" && words[0] != "bip")) return std::nullopt;
  if (words.size() > 1 && std::ranges::find(kWeights, words[1]) == kWeights.end()) return std::nullopt;
  KonectHeader header{words[0] == "asym", words[0] == "bip",
                      words.size() > 1 && words[1] != "unweighted" && words[1] != "dynamic"};
  const std::vector<std::string_view> sizes =
      ++line != comments.end() ? words_of(*line) : std::vector<std::string_view>{};
  if (!header.bipartite || sizes.size() != 3) return header;
  header.first_side = parse_count(sizes[1]).value_or(0);
  header.sizes_line = static_cast<std::uint64_t>(line - comments.begin()) + 1;
  return header;
}

std::uint64_t offset_of_second_side(const core::Communicator& comm, const std::string& file, const KonectHeader& header,
                                    std::uint64_t first, std::uint64_t second) {
  const std::uint64_t first_side = core::all_reduce_value(comm, std::max(first, header.first_side), core::Reduce::max);
  core::agree(comm, [&] {
    if (header.first_side != 0 && first_side > header.first_side)
      throw FileError(file, header.sizes_line,
                      fmt::format("the header promises {} vertices on the first side, and {} is one", header.first_side,
                                  first_side));
    if (second > tables::kLargestId - first_side)
      throw FileError(
          file, 1,
          fmt::format("vertex {} of the second side is too large to be numbered after those of the first", second));
  });
  return first_side;
}

} // namespace pregel
