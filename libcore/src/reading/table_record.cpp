#include "core/reading/table_record.hpp"

namespace core {
namespace {

constexpr bool is_blank(char c) noexcept {
  return c == ' ' || c == '\t';
}

/// Without an `end`, the quotes must be closed on the same line.
const char* take_quoted(const char* p, const char* end, std::string& scratch) {
  scratch.clear();
  for (++p; *p != '"' || p[1] == '"'; ++p) {
    if (*p == '\0' || (end == nullptr ? ends_line(*p) : p + 1 == end)) return nullptr;
    if (*p == '"') ++p;
    scratch += *p;
  }
  return p + 1;
}

} // namespace

RecordGrammar::RecordGrammar(char separator, bool loose) : separator_(separator), loose_(loose || separator == ' ') {
  for (const char c : {separator, '\n', '\r', '\0'}) ends_field_[static_cast<unsigned char>(c)] = true;
  if (separator == ' ') ends_field_[static_cast<unsigned char>('\t')] = true;
}

RecordGrammar RecordGrammar::without_quotes() const noexcept {
  RecordGrammar plain = *this;
  plain.has_quotes_ = false;
  return plain;
}

const char* RecordGrammar::skip_margin(const char* p) const noexcept {
  while (is_blank(*p) && (separator_ == ' ' || *p != separator_)) ++p;
  return p;
}

const char* RecordGrammar::take_field(const char* p, const char* end, std::string_view& field,
                                      std::string& scratch) const {
  const char* const first = skip_margin(p);
  if (*first == '"' && has_quotes_) {
    if ((p = take_quoted(first, end, scratch)) == nullptr) return nullptr;
    field = scratch;
    if (separator_ != ' ') p = skip_margin(p);
    if (!ends_field_[static_cast<unsigned char>(*p)]) return nullptr;
  } else {
    const char* const begin = loose_ ? first : p;
    for (p = begin; !ends_field_[static_cast<unsigned char>(*p)];) ++p;
    field = {begin, static_cast<std::size_t>(p - begin)};
    if (loose_) field = trimmed(field);
  }
  if (*p == '\0') return nullptr;
  if (separator_ != ' ' || ends_line(*p)) return p;
  const char* const next = skip_margin(p);
  return ends_line(*next) ? next : next - 1;
}

std::optional<std::vector<std::string>> RecordGrammar::split(std::string_view line) const {
  std::string text(line);
  text += '\n';
  text += '\0';
  std::vector<std::string> fields;
  std::string scratch;
  for (const char* p = text.data();; ++p) {
    std::string_view field;
    const char* const end = separator_ == ' ' ? nullptr : text.data() + line.size() + 1;
    if ((p = take_field(p, end, field, scratch)) == nullptr) return std::nullopt;
    fields.emplace_back(field);
    if (ends_line(*p)) return fields;
  }
}

std::string_view trimmed(std::string_view field) noexcept {
  while (!field.empty() && is_blank(field.front())) field.remove_prefix(1);
  while (!field.empty() && is_blank(field.back())) field.remove_suffix(1);
  return field;
}

} // namespace core
