// The records of a table, field by field, as RFC 4180 writes them: a field may stand in double quotes, in which a
// doubled quote is a quote; what stands outside of quotes is the field byte for byte, blanks included. A field in
// quotes may hold line breaks.
//
// Tables may also be divided by blanks, any number of them; a field that holds a blank then has to be quoted.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace core {

/// How the lines of a table are divided into fields. All functions are local.
class RecordGrammar {
 public:
  /// `separator`: a blank stands for any number of blanks and tabs. `loose`: blanks around a field belong to the layout
  /// of the file and not to the field, as in "ann, bob".
  explicit RecordGrammar(char separator, bool loose = false);

  /// A blank stands for any number of blanks and tabs.
  [[nodiscard]] char separator() const noexcept { return separator_; }

  /// False if a quote is a character like any other.
  [[nodiscard]] bool has_quotes() const noexcept { return has_quotes_; }
  /// The same grammar, in which a quote is a character like any other.
  [[nodiscard]] RecordGrammar without_quotes() const noexcept;

  /// Reads the field at `p` of a line that ends with '\n'; quotes are removed through `scratch`. Unless `end` is null,
  /// they may be closed on a later line before it. Returns the byte before the next field, or the line end; null for a
  /// zero byte, and for a quote that is not closed or is followed by more.
  [[nodiscard]] const char* take_field(const char* p, const char* end, std::string_view& field,
                                       std::string& scratch) const;

  /// All fields of a record that needs no line end; nothing where take_field() gives null.
  [[nodiscard]] std::optional<std::vector<std::string>> split(std::string_view line) const;

 private:
  [[nodiscard]] const char* skip_margin(const char* p) const noexcept;

  char separator_;
  bool loose_;
  bool has_quotes_ = true;
  std::array<bool, 256> ends_field_{};
};

/// True for the characters that end a line, CR and LF.
[[nodiscard]] constexpr bool ends_line(char c) noexcept {
  return c == '\n' || c == '\r';
}
/// `field` without blanks and tabs at both ends.
[[nodiscard]] std::string_view trimmed(std::string_view field) noexcept;

} // namespace core
