// What ranks agree on when they read a text file together, and the rare cases of single lines.
#include "pregel/text/text_lines.hpp"

#include <algorithm>
#include <limits>

#include "core/error.hpp"
#include "core/files/input_files.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/reading/compressed_stream.hpp"
#include "core/threads/interruption.hpp"
#include "line_source.hpp"
#include "pregel/error.hpp"
#include "text_head.hpp"

namespace pregel {
namespace {

constexpr char kZeroByte[] = "this line holds a zero byte: binary data or UTF-16, not a text file";
constexpr char kStrayReturn[] =
    "a carriage return inside the line: convert the line ends (tr '\\r' '\\n' for those of old Macs)";

/// Opens the file on every rank and checks that all see the same one. Where its beginning will be parsed, rank 0 looks
/// whether that can be text.
[[nodiscard]] std::unique_ptr<LineSource> open_source(const core::Communicator& comm, const std::string& path,
                                                      bool from_the_beginning) {
  auto source = core::agree(comm, [&] {
    core::InputFile file(path);
    if (from_the_beginning && comm.rank() == 0) {
      TextHead head(path);
      require_text(head, path);
    }
    return core::is_compressed(file) ? make_compressed_source(std::move(file)) : make_plain_source(std::move(file));
  });
  core::require_same_file(comm, path);
  return source;
}

} // namespace

void read_lines(const core::Communicator& comm, const std::string& path, core::ThreadTeam& team,
                const TextLimits& limits, const BlockParser& parse) {
  read_placed_lines(comm, path, team, limits, 0,
                    [&](int thread, std::uint64_t, std::string_view lines) { return parse(thread, lines); });
}

void read_placed_lines(const core::Communicator& comm, const std::string& path, core::ThreadTeam& team,
                       const TextLimits& limits, std::uint64_t first_byte, const PlacedParser& parse) {
  constexpr std::uint64_t kNoFault = std::numeric_limits<std::uint64_t>::max();
  const auto source = open_source(comm, path, first_byte == 0);
  const Share share{static_cast<std::uint64_t>(comm.rank()), static_cast<std::uint64_t>(comm.size())};
  const auto fault = core::agree(comm, [&]() -> std::optional<LineFault> {
    const TextParser parser{first_byte, parse};
    if (!limits.in_order || source->in_order()) return source->parse(share, team, limits, parser);
    core::ThreadTeam one(1);
    if (comm.rank() == 0) return source->parse({0, 1}, one, limits, parser);
    return std::nullopt;
  });

  // Only the rank with the first bad line counts the lines before it.
  const std::uint64_t mine = fault ? fault->position : kNoFault;
  const std::uint64_t first = core::all_reduce_value(comm, mine, core::Reduce::min);
  if (first == kNoFault) return;
  core::agree(comm, [&] {
    if (mine == first) throw FileError(path, source->line_number(first), fault->reason);
  });
}

std::optional<LineFault> parse_lines_at(std::uint64_t position, std::string_view lines, int thread,
                                        const TextParser& parser) {
  const auto skip = [&](std::uint64_t bytes) {
    lines.remove_prefix(static_cast<std::size_t>(bytes));
    position += bytes;
  };
  if (position == 0 && lines.starts_with(core::kByteOrderMark)) skip(core::kByteOrderMark.size());
  if (position < parser.first_byte) skip(std::min<std::uint64_t>(parser.first_byte - position, lines.size()));
  if (lines.empty()) return std::nullopt;
  core::interruption_point();
  auto bad = parser.parse(thread, position, lines);
  if (!bad) return std::nullopt;
  return LineFault{position + bad->offset, std::move(bad->reason)};
}

LineFault too_long(std::uint64_t position, std::string_view begin, const TextLimits& limits) {
  const bool binary = begin.find('\0') != std::string_view::npos;
  return {position,
          binary ? kZeroByte
                 : "a line of more than " + std::to_string(limits.longest_line) + " bytes: is this a text file?"};
}

std::optional<LineFault> first_fault(std::vector<std::optional<LineFault>>& faults) {
  std::optional<LineFault> first;
  for (auto& fault : faults) {
    if (fault && (!first || fault->position < first->position)) first = std::move(fault);
  }
  return first;
}

namespace detail {

const char* skip_columns(const char* p) noexcept {
  for (; *p != '\n'; ++p) {
    if (*p == '\0') return nullptr;
    if (*p == '\r' && p[1] != '\n' && p[1] != '\r') return nullptr;
  }
  return p + 1;
}

const char* skip_comment(const char* p, const char* end) noexcept {
  const auto* newline = static_cast<const char*>(std::memchr(p, '\n', static_cast<std::size_t>(end - p)));
  const char* last = newline;
  while (last[-1] == '\r') --last; // ends at the comment sign at the latest
  return std::memchr(p, '\r', static_cast<std::size_t>(last - p)) == nullptr ? newline + 1 : nullptr;
}

} // namespace detail

std::string why_not_text(std::string_view line) {
  const std::size_t first = line.find_first_not_of(" \t");
  const bool comment = first != std::string_view::npos && (line[first] == '#' || line[first] == '%');
  if (!comment && line.find('\0') != std::string_view::npos) return kZeroByte;
  while (line.ends_with('\r')) line.remove_suffix(1);
  return line.find('\r') != std::string_view::npos ? kStrayReturn : "";
}

} // namespace pregel
