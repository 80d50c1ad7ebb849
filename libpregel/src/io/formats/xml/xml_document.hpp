// An XML file in memory, parsed by pugixml, and the checks of well-formedness that pugixml leaves out. It opens no other
// file and expands no entity of a DTD.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <pugixml.hpp>

namespace pregel {

/// All members are local.
class XmlDocument {
 public:
  static constexpr int kMostDepth = 100;

  /// The file may be compressed. FileError with line and column unless it is well-formed and at most kMostDepth deep,
  /// and no value has more than `longest_value` bytes. core::OverLimit if its text and tree do not fit.
  XmlDocument(std::string path, std::size_t longest_value);

  [[nodiscard]] pugi::xml_node root() const { return document_.document_element(); }
  [[nodiscard]] std::uint64_t line_of(pugi::xml_node node) const;
  [[noreturn]] void refuse(pugi::xml_node node, const std::string& reason) const;

 private:
  [[noreturn]] void refuse_at(std::size_t offset, const std::string& reason) const;
  void check_characters(bool is_utf8) const;
  void check_references() const;
  void check_elements(pugi::xml_node element, int depth) const;

  std::string path_, text_;
  std::size_t longest_value_;
  pugi::xml_document document_;
};

/// The name of an element without the prefix of its namespace.
[[nodiscard]] inline std::string_view local_name(pugi::xml_node element) {
  const std::string_view name = element.name();
  return name.substr(name.find(':') + 1);
}

} // namespace pregel
