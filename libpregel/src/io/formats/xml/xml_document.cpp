#include "xml_document.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/detail/threads/memory_budget.hpp"
#include "core/parse_integer.hpp"
#include "io/text/text_head.hpp"
#include "pregel/error.hpp"
#include "tables/cell.hpp"
#include "tables/fields.hpp"
#include "xml_census.hpp"

namespace pregel {
namespace {

/// Whether `name` may stand between & and ;.
bool is_reference(std::string_view name) {
  if (!name.starts_with('#')) return name == "lt" || name == "gt" || name == "amp" || name == "quot" || name == "apos";
  const bool is_hex = name.starts_with("#x");
  const auto code = core::parse_integer<std::uint32_t>(name.substr(is_hex ? 2 : 1), is_hex ? 16 : 10).value_or(0);
  return code == '\t' || code == '\n' || code == '\r' || (code >= ' ' && code < 0xd800) ||
         (code >= 0xe000 && code <= 0x10ffff);
}

/// If there is room for its tree too.
std::string text_of_document(const std::string& path) {
  const XmlCensus census = take_xml_census(path);
  core::detail::require_memory(census.document_bytes());
  std::string text;
  text.reserve(census.bytes);
  TextHead(path).read_pieces([&](std::string_view piece) { text += piece; });
  return text;
}

} // namespace

XmlDocument::XmlDocument(std::string path, std::size_t longest_value)
    : path_(std::move(path)), text_(text_of_document(path_)), longest_value_(longest_value) {
  if (const std::string reason = tables::foreign_format(text_.substr(0, kSignatureBytes));
      !reason.empty() && !text_.substr(std::min(text_.size(), text_.find_first_not_of(" \t\r\n")), 1).starts_with('<'))
    throw FileError(path_, 1, reason);
  // As a fragment, text outside the root is kept, and can be refused.
  const pugi::xml_parse_result parsed = document_.load_buffer(
      text_.data(), text_.size(), pugi::parse_default | pugi::parse_fragment | pugi::parse_ws_pcdata_single);
  if (parsed.status == pugi::status_out_of_memory) throw std::bad_alloc();
  check_characters(parsed.encoding != pugi::encoding_latin1);
  if (!parsed) {
    const bool is_cut = static_cast<std::size_t>(parsed.offset) + 1 >= text_.size();
    refuse_at(static_cast<std::size_t>(parsed.offset),
              "broken XML: " + (is_cut ? "the file ends too early" : tables::lower_case(parsed.description())));
  }
  if (!root()) refuse_at(0, "broken XML: there is no element");
  for (const pugi::xml_node node : document_.children())
    if (node != root()) refuse(node, "broken XML: this stands outside the root element");
  check_references();
  check_elements(root(), 1);
}

std::uint64_t XmlDocument::line_of(pugi::xml_node node) const {
  const auto offset = static_cast<std::size_t>(std::max<std::ptrdiff_t>(node.offset_debug(), 0));
  return 1 + static_cast<std::uint64_t>(std::ranges::count(std::string_view(text_).substr(0, offset), '\n'));
}

void XmlDocument::refuse(pugi::xml_node node, const std::string& reason) const {
  const std::ptrdiff_t bracket = node.type() == pugi::node_element ? 1 : 0;
  refuse_at(static_cast<std::size_t>(std::max<std::ptrdiff_t>(node.offset_debug() - bracket, 0)), reason);
}

void XmlDocument::refuse_at(std::size_t offset, const std::string& reason) const {
  const std::string_view before = std::string_view(text_).substr(0, offset);
  throw FileError(path_, 1 + static_cast<std::uint64_t>(std::ranges::count(before, '\n')),
                  fmt::format("column {}: {}", before.size() - (before.rfind('\n') + 1) + 1, reason));
}

void XmlDocument::check_characters(bool is_utf8) const {
  for (std::size_t at = 0; at < text_.size(); ++at) {
    const auto byte = static_cast<unsigned char>(text_[at]);
    if (byte < ' ' && byte != '\t' && byte != '\n' && byte != '\r') refuse_at(at, "broken XML: a control character");
    if (byte < 0x80 || !is_utf8) continue;
    const std::size_t length = byte < 0xe0 ? 2 : byte < 0xf0 ? 3 : 4;
    if (!tables::is_utf8(std::string_view(text_).substr(at, length)))
      refuse_at(at, "this is not UTF-8: convert the file, for example with iconv");
    at += length - 1;
  }
}

void XmlDocument::check_references() const {
  const std::string_view text = text_;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '&' && !is_reference(text.substr(at + 1, text.substr(at + 1, 16).find(';'))))
      refuse_at(at, "broken XML: & begins no reference to a character; write &amp;");
    if (text[at] != '<') continue;
    for (const auto& [open, close] :
         {std::pair<std::string_view, std::string_view>{"<!--", "-->"}, {"<![CDATA[", "]]>"}, {"<?", "?>"}})
      if (text.substr(at).starts_with(open)) at = std::min(text.find(close, at + open.size()), text.size() - 1);
  }
}

void XmlDocument::check_elements(pugi::xml_node element, int depth) const {
  if (depth > kMostDepth) refuse(element, fmt::format("elements are nested more than {} deep", kMostDepth));
  std::vector<std::string_view> names;
  std::size_t longest = 0, of_text = 0;
  for (const pugi::xml_attribute attribute : element.attributes()) {
    names.emplace_back(attribute.name()); // NOLINT(performance-inefficient-vector-operation)
    longest = std::max(longest, std::string_view(attribute.value()).size());
  }
  for (const pugi::xml_node child : element.children()) of_text += std::string_view(child.value()).size();
  if (std::max(longest, of_text) > longest_value_)
    refuse(element, fmt::format("a name or value of more than {} bytes", longest_value_));
  std::ranges::sort(names);
  if (const auto twice = std::ranges::adjacent_find(names); twice != names.end())
    refuse(element, fmt::format("broken XML: the attribute {} is given twice", *twice));
  for (const pugi::xml_node child : element.children())
    if (child.type() == pugi::node_element) check_elements(child, depth + 1);
}

} // namespace pregel
