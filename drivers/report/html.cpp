#include "html.hpp"

#include <fmt/format.h>

namespace report {

std::string escaped(std::string_view text) {
  std::string html;
  for (const char c : text) {
    if (std::string_view("<>&\"'").find(c) == std::string_view::npos)
      html += c;
    else
      html += fmt::format("&#{};", static_cast<int>(c));
  }
  return html;
}

std::string table(std::string_view title, const Row& header, const std::vector<Row>& rows) {
  if (rows.empty()) return "";
  std::string html = fmt::format("<h3>{}</h3>\n<table><tr>", title);
  for (const std::string& cell : header) html += fmt::format("<th>{}</th>", cell);
  for (const Row& row : rows) {
    html += "</tr>\n<tr>";
    for (const std::string& cell : row) html += fmt::format("<td>{}</td>", cell);
  }
  return html + "</tr></table>\n";
}

} // namespace report
