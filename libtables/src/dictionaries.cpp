#include "dictionaries.hpp"

#include "core/reading/table_record.hpp"
#include "tables/fields.hpp"

namespace tables {
namespace {

/// The first `sign` outside of quotes and brackets, else the end.
std::size_t find_outside(std::string_view text, char sign) {
  char quote = '\0';
  int depth = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (quote != '\0') {
      if (c == '\\') ++at;
      if (c == quote) quote = '\0';
    } else if (c == '\'' || c == '"') {
      quote = c;
    } else if (c == '(' || c == '[' || c == '{') {
      ++depth;
    } else if (c == ')' || c == ']' || c == '}') {
      --depth;
    } else if (c == sign && depth == 0) {
      return at;
    }
  }
  return text.size();
}

std::string_view plain_value(std::string_view text) {
  text = core::trimmed(text);
  if (const std::size_t bracket = text.find('(');
      text.starts_with("np.") && bracket != text.npos && text.ends_with(')'))
    text = text.substr(bracket + 1, text.size() - bracket - 2); // NumPy 2 prints np.float64(2.5)
  if (text.size() >= 2 && (text.front() == '\'' || text.front() == '"') && text.back() == text.front())
    return text.substr(1, text.size() - 2);
  return text == "None" ? std::string_view() : text;
}

} // namespace

std::optional<DictionaryLine> split_dictionary_line(std::string_view line) {
  line = core::trimmed(line);
  std::size_t brace = line.find('{');
  while (brace != line.npos && (brace == 0 || !is_blank(line[brace - 1]))) brace = line.find('{', brace + 1);
  if (brace == line.npos || !line.ends_with('}')) return std::nullopt;
  DictionaryLine found{line.substr(0, brace), {}};
  std::string_view rest = line.substr(brace + 1, line.size() - brace - 2);
  while (!core::trimmed(rest).empty()) {
    const std::string_view entry = rest.substr(0, find_outside(rest, ','));
    const std::size_t colon = find_outside(entry, ':');
    if (colon == entry.size()) return std::nullopt;
    found.entries.emplace_back(plain_value(entry.substr(0, colon)), plain_value(entry.substr(colon + 1)));
    rest.remove_prefix(std::min(entry.size() + 1, rest.size()));
  }
  return found;
}

} // namespace tables
