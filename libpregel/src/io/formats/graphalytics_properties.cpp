// What NAME.properties states about the graph in NAME.e: its direction, and how large it is.
#include <algorithm>
#include <charconv>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <utf8.h>

#include "core/files/file_system.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/reading/input_file.hpp"
#include "core/reading/table_record.hpp"
#include "pregel/error.hpp"
#include "reading.hpp"
#include "tables/fields.hpp"

namespace pregel {
namespace {

// Files of keys and values as java.util.Properties reads them, which Graphalytics and others write:
//
//   key=value        key : value        key value        # comment        ! comment
//
// A backslash at the end of a line goes on with the next one; \t \n \r \f and \uXXXX stand for a character, and before
// another character a backslash only takes its meaning away.

struct Property {
  std::string key, value;
  std::uint64_t line = 0; ///< from 1, of the key
};

constexpr std::string_view kSpace = " \t\f";

/// A line as it counts: what a backslash continues is one.
struct LogicalLine {
  std::string text; // with its escapes
  std::uint64_t number = 0;
};

class LineReader {
 public:
  explicit LineReader(std::string_view text) : rest_(text) {}

  [[nodiscard]] std::optional<LogicalLine> next() {
    while (!rest_.empty()) {
      LogicalLine line{take_line(), number_};
      if (line.text.empty() || line.text[0] == '#' || line.text[0] == '!') continue;
      while (is_continued(line.text)) {
        line.text.pop_back();
        if (rest_.empty()) break;
        line.text += take_line();
      }
      return line;
    }
    return std::nullopt;
  }

 private:
  /// The next line without the space that begins it; a line ends with LF, CR or both.
  [[nodiscard]] std::string take_line() {
    const std::size_t end = std::min(rest_.find_first_of("\r\n"), rest_.size());
    std::string_view line = rest_.substr(0, end);
    rest_.remove_prefix(std::min(end + (rest_.substr(end).starts_with("\r\n") ? 2 : 1), rest_.size()));
    ++number_;
    line.remove_prefix(std::min(line.find_first_not_of(kSpace), line.size()));
    return std::string(line);
  }

  /// Ends with a backslash that no other one takes the meaning from.
  [[nodiscard]] static bool is_continued(std::string_view line) {
    const std::size_t other = line.find_last_not_of('\\');
    const std::size_t backslashes = line.size() - (other == std::string_view::npos ? 0 : other + 1);
    return backslashes % 2 == 1;
  }

  std::string_view rest_;
  std::uint64_t number_ = 0;
};

[[nodiscard]] std::string unescape(std::string_view text) {
  std::string plain;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\' || i + 1 == text.size()) {
      plain += text[i];
      continue;
    }
    const char c = text[++i];
    unsigned code = 0;
    const char* const digits = text.data() + i + 1;
    if (c == 'u' && i + 4 < text.size() && std::from_chars(digits, digits + 4, code, 16).ptr == digits + 4) {
      utf8::unchecked::append(code, std::back_inserter(plain));
      i += 4;
      continue;
    }
    constexpr std::string_view kLetters = "tnrf", kMeanings = "\t\n\r\f";
    const std::size_t letter = kLetters.find(c);
    plain += letter == std::string_view::npos ? c : kMeanings[letter];
  }
  return plain;
}

/// The first of `signs` that no backslash stands before.
[[nodiscard]] std::size_t find_bare(std::string_view text, std::string_view signs) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\')
      ++i;
    else if (signs.find(text[i]) != std::string_view::npos)
      return i;
  }
  return text.size();
}

/// The properties in the order of the text. Of equal keys the last one counts.
std::vector<Property> parse_properties(std::string_view text) {
  if (text.starts_with(core::kByteOrderMark)) text.remove_prefix(core::kByteOrderMark.size());
  std::vector<Property> properties;
  LineReader lines(text);
  while (const std::optional<LogicalLine> line = lines.next()) {
    const std::string_view whole = line->text;
    const std::size_t end = find_bare(whole, "=: \t\f");
    std::string_view value = whole.substr(end);
    const auto skip_space = [&] { value.remove_prefix(std::min(value.find_first_not_of(kSpace), value.size())); };
    skip_space();
    if (value.starts_with('=') || value.starts_with(':')) value.remove_prefix(1);
    skip_space();
    properties.push_back({unescape(whole.substr(0, end)), unescape(value), line->number});
  }
  return properties;
}

/// The properties beside a graph.
struct PropertyFile {
  std::string path;
  std::string graph; ///< its name in the keys
  std::vector<Property> properties;
};

/// Nothing if there is no such file.
[[nodiscard]] std::optional<PropertyFile> read_properties(const std::string& graph_file) {
  constexpr std::uint64_t kMostBytes = std::uint64_t{1} << 20;
  const auto stem = stem_of(graph_file);
  if (!stem || !core::path_exists(*stem + ".properties")) return std::nullopt;
  const core::InputFile file(*stem + ".properties");
  std::string text(static_cast<std::size_t>(std::min(file.size(), kMostBytes)), '\0');
  file.read_at(text.data(), text.size(), 0);
  return PropertyFile{file.path(), std::filesystem::path(*stem).filename().string(), parse_properties(text)};
}

/// The last value of graph.NAME.`what`. Where this graph has none, that of the others, if they agree.
[[nodiscard]] const Property* find_property(const PropertyFile& file, std::string_view what) {
  const std::string own = fmt::format("graph.{}.{}", file.graph, what), ending = fmt::format(".{}", what);
  const Property* other = nullptr;
  bool others_differ = false;
  for (const Property& property : file.properties) {
    if (property.key == own || !property.key.starts_with("graph.") || !property.key.ends_with(ending)) continue;
    others_differ = others_differ || (other != nullptr && core::trimmed(other->value) != core::trimmed(property.value));
    other = &property;
  }
  const auto mine = std::find_if(file.properties.rbegin(), file.properties.rend(),
                                 [&](const Property& property) { return property.key == own; });
  if (mine != file.properties.rend()) return &*mine;
  if (others_differ)
    throw FileError(file.path, other->line,
                    fmt::format("there is no {}, and the other graphs in this file differ", tables::in_quotes(own)));
  return other;
}

} // namespace

std::optional<bool> directed_by_properties(const std::string& graph_file) {
  const auto file = read_properties(graph_file);
  const Property* const directed = file ? find_property(*file, "directed") : nullptr;
  if (directed == nullptr) return std::nullopt;
  const std::string value = lower_case(core::trimmed(directed->value));
  if (value == "true" || value == "false") return value == "true";
  throw FileError(file->path, directed->line,
                  tables::in_quotes(core::trimmed(directed->value)) + " is neither true nor false");
}

std::vector<std::string> wrong_properties(const core::Communicator& comm, const std::string& graph_file,
                                          const GraphInput& input) {
  if (!stem_of(graph_file)) return {};
  const std::uint64_t edges = core::all_reduce_value<std::uint64_t>(comm, input.edges.size(), core::Reduce::sum);
  const std::uint64_t vertices = core::all_reduce_value<std::uint64_t>(comm, input.vertices.size(), core::Reduce::sum);
  std::vector<std::string> wrong;
  core::agree(comm, [&] {
    const auto file = comm.rank() == 0 ? read_properties(graph_file) : std::nullopt;
    if (!file) return;
    const auto compare = [&](std::string_view what, std::uint64_t found) {
      const Property* const said = find_property(*file, fmt::format("meta.{}", what));
      if (said == nullptr || found == 0 || parse_count(core::trimmed(said->value)) == found) return;
      wrong.push_back(fmt::format("{}:{}: {} {} are promised, and {} were read", file->path, said->line,
                                  core::trimmed(said->value), what, found));
    };
    compare("vertices", vertices);
    compare("edges", edges);
  });
  return wrong;
}

} // namespace pregel
