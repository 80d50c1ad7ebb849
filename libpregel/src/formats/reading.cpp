#include "reading.hpp"

#include <algorithm>
#include <charconv>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/option_name.hpp"
#include "core/threads/memory.hpp"
#include "pregel/error.hpp"
#include "pregel/graph/name_directory.hpp"
#include "pregel/text/fields.hpp"
#include "tables/text_head.hpp"

namespace pregel {
namespace {

/// Replaces indices of name tables by ids that all ranks agree on. Collective.
[[nodiscard]] std::shared_ptr<const NameDirectory> number_names(const Reading& reading, ThreadShares& shares,
                                                                NameOrder order) {
  std::vector<detail::StringPack> names;
  std::vector<std::size_t> first{0}; // of each thread's names
  for (ThreadShare& share : shares) first.push_back(first.back() + names.emplace_back(share.table.take_names()).size());
  std::vector<GlobalId> ids;
  auto directory = std::make_shared<const NameDirectory>(
      NameDirectory::from_packs(reading.comm, std::move(names), order, reading.team, ids));
  reading.team.run([&](int thread) {
    const std::size_t offset = first[static_cast<std::size_t>(thread)];
    const auto translated = [&](GlobalId id) { return ids[offset + static_cast<std::size_t>(number(id))]; };
    ThreadShare& share = of_thread(shares, thread);
    for (GlobalId& vertex : share.vertices) vertex = translated(vertex);
    share.edges.transform([&](Edge edge) { return Edge{translated(edge.source), translated(edge.target)}; });
  });
  return directory;
}

} // namespace

ThreadShares make_shares(const Reading& reading, bool weighted) {
  ThreadShares shares;
  while (shares.size() < static_cast<std::size_t>(reading.team.size())) shares.emplace_back(weighted);
  return shares;
}

GraphInput join(const Reading& reading, ThreadShares&& shares) {
  return join(reading, std::move(shares), reading.options.ids == IdKind::text, NameOrder::bytewise);
}

GraphInput join(const Reading& reading, ThreadShares&& shares, bool names, NameOrder order) {
  GraphInput input;
  input.description = reading.options.graph_file;
  if (names) input.names = number_names(reading, shares, order);
  input.edges = EdgeBlocks(shares.front().edges.weighted());
  for (ThreadShare& share : shares) {
    input.edges.splice(std::move(share.edges));
    input.vertices.insert(input.vertices.end(), share.vertices.begin(), share.vertices.end());
  }
  return input;
}

GraphInput join_numbered(const Reading& reading, ThreadShares&& shares, std::uint64_t vertices,
                         std::optional<bool> directed) {
  GraphInput input = join(reading, std::move(shares));
  input.contiguous_first = 1;
  input.contiguous_vertices = vertices;
  input.directed = directed;
  return input;
}

std::optional<GraphSize> size_in_first_line(const std::string& path, char comment, std::size_t edges) {
  TextHead head(path);
  std::optional<HeadLine> line = head.next();
  while (line && (line->text.empty() || line->text[0] == comment)) line = head.next();
  if (!line) return std::nullopt;
  std::vector<std::uint64_t> numbers;
  for (const std::string_view word : split_columns(line->text)) {
    if (const auto number = parse_count(word)) numbers.push_back(*number);
  }
  if (numbers.size() <= edges) return std::nullopt;
  GraphSize size;
  size.vertices = numbers[0];
  size.edges = numbers[edges];
  return size;
}

std::optional<std::uint64_t> parse_count(std::string_view field) {
  std::uint64_t value = 0;
  const char* const last = field.data() + field.size();
  const auto [end, error] = std::from_chars(field.data(), last, value);
  if (error != std::errc{} || end != last) return std::nullopt;
  return value;
}

bool read_id(std::string_view field, std::uint64_t& id) {
  const auto count = parse_count(field);
  id = count.value_or(0);
  return count && id <= kLargestId;
}

bool read_id(std::string_view field, std::string_view& name) {
  name = field;
  return !field.empty() && std::none_of(field.begin(), field.end(), [](char c) { return ends_field(c) || c == '\0'; });
}

bool read_weight(std::string_view field, double& weight, std::string& scratch) {
  scratch.assign(field);
  scratch += '\n';
  scratch.append(kFieldPadding, '\0');
  const char* const end = parse_weight(scratch.data(), weight);
  return !field.empty() && end == scratch.data() + field.size();
}

void require_entries(const Reading& reading, const ThreadShares& shares, const HeaderLine& header,
                     std::uint64_t promised, const char* what) {
  std::uint64_t found = 0;
  for (const ThreadShare& share : shares) found += share.entries;
  found = core::all_reduce_value(reading.comm, found, core::Reduce::sum);
  core::agree(reading.comm, [&] {
    if (found == promised) return;
    throw FileError(reading.options.graph_file, header.number,
                    fmt::format("the header promises {} {}, and {} follow", promised, what, found));
  });
}

void require_vertex_room(const Reading& reading, const HeaderLine& header, std::uint64_t vertices) {
  const auto ranks = static_cast<std::uint64_t>(reading.comm.size());
  const auto refuse = [&](const std::string& reason) {
    throw FileError(reading.options.graph_file, header.number,
                    fmt::format("the header promises {} vertices: {}", vertices, reason));
  };
  if (vertices / ranks > kMostVerticesOfRank) refuse("a rank holds 2^32-2");
  // A lower bound of what the loaded graph takes: id, degree, offset, order and index.
  constexpr std::uint64_t kBytesPerVertex = 28;
  if (vertices / ranks > core::machine_bytes() / kBytesPerVertex) refuse("this machine has no room for them");
}

bool reads_weights(const Reading& reading, const HeaderLine& header, bool has_weights, const char* why) {
  if (reading.options.weighted && !has_weights) {
    throw FileError(reading.options.graph_file, header.number,
                    fmt::format("{}: leave {} out, and every weight is 1", why, core::option_name("weighted")));
  }
  const bool reads = reading.options.weighted || (reading.options.weights_if_declared && has_weights);
  reading.notes.unread_weights = has_weights && !reads;
  return reads;
}

void require_numbers(const Reading& reading, const char* format) {
  if (reading.options.ids == IdKind::number) return;
  throw core::InputError(fmt::format("{}: {} numbers its vertices: leave {} string out", reading.options.graph_file,
                                     format, core::option_name("ids")));
}

} // namespace pregel
