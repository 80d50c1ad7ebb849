// How the text of a table is laid out: its separator, and whether a line names the columns. Where the Source does not say
// so, the first lines decide.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/reading/table_record.hpp"
#include "parts.hpp"
#include "tables/table.hpp"

namespace tables {

/// What the parser of records needs beside the Layout.
struct TextLayout {
  core::RecordGrammar grammar{','};
  bool has_quotes = false; ///< of a list
  bool by_tabs = false;    ///< of a list: a line with tabs is divided by them alone
  Place first_record = 0;
  std::vector<std::string> header{}; ///< its fields, if each part begins with it
  std::string header_line{};         ///< without its end; a line like it is skipped, as files may have been joined
  std::string file{};                ///< that was looked at

  /// The fields of a line of a list, in quotes or not.
  [[nodiscard]] std::vector<std::string> split_list_line(std::string_view line) const;
};

/// Fills `layout`. FileError for what is no table. Collective.
[[nodiscard]] TextLayout look_at_text(const Parts& parts, const Source& source, Layout& layout);

[[nodiscard]] inline bool is_comment_sign(char c) noexcept {
  return c == '#' || c == '%';
}

} // namespace tables
