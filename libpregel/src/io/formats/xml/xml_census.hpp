// What an XML file holds, counted in one pass that keeps none of it. Its tree may take twenty times as much as its text.
#pragma once

#include <cstdint>
#include <string>

namespace pregel {

/// Comments, and signs within values, make the counts too high. Members are local.
struct XmlCensus {
  std::uint64_t bytes = 0;                      ///< of the text, decompressed
  std::uint64_t tree_nodes = 0, attributes = 0; ///< elements and texts
  std::uint64_t nodes = 0, edges = 0, data = 0; ///< elements of these names

  /// Of an XmlDocument.
  [[nodiscard]] std::uint64_t document_bytes() const noexcept;
};

/// FileError for damaged data, and as soon as the document is larger than the machine's memory. Local.
[[nodiscard]] XmlCensus take_xml_census(const std::string& path);

} // namespace pregel
