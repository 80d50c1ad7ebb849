// A GraphML file as two tables, of nodes and of edges, whose columns are the attributes. All
// members are local.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "tables/table.hpp"
#include "xml_document.hpp"

namespace pregel {

/// Nested graphs are flattened, and ports are their nodes. Hyperedges and several graphs are refused.
struct GraphmlFile {
  GraphmlFile(const std::string& path, const tables::TextLimits& limits);

  /// FileError if it is missing.
  [[nodiscard]] std::string_view id_at(pugi::xml_node element, const char* attribute) const;

  XmlDocument xml;
  pugi::xml_node graph;
  std::vector<pugi::xml_node> keys, nodes, edges; ///< keys also where older exports misplace them
  std::vector<bool> is_directed;                  ///< by edge

 private:
  void collect(pugi::xml_node within);

  std::unordered_set<std::string_view> ids_;
};

/// The first columns are the id of a node, or the source and the target of an edge. An attribute that has the name of one
/// of these gets the prefix node_ or edge_. Cells are text; the file must outlive them.
class GraphmlRows final : public tables::HeldRows {
 public:
  enum class Of { nodes, edges, graph };
  /// The values of a column that have one type. NetworkX declares a key for each type of an attribute.
  struct Key {
    std::size_t column;
    std::string type;
  };
  /// An attribute that an element has.
  struct Value {
    std::size_t column, key;
    std::string_view text;
    pugi::xml_node element;
  };

  GraphmlRows(const GraphmlFile& file, Of kind);

  /// Of the types bool, int64, double and string.
  [[nodiscard]] const std::vector<tables::Column>& columns() const noexcept { return columns_; }
  [[nodiscard]] const std::vector<Key>& keys() const noexcept { return keys_; }
  /// Of an attribute: the element's own, else the default, else null.
  [[nodiscard]] const Value* value_at(std::size_t row, std::size_t column) const;
  [[nodiscard]] std::size_t first_attribute() const noexcept { return ends_.size(); }
  /// As the file calls it.
  [[nodiscard]] const std::string& attribute_name(std::size_t column) const { return names_[column]; }
  /// Whether attributes hold elements, such as the drawings of yEd. Of these the label and the position are columns.
  [[nodiscard]] bool has_nested_data() const noexcept { return has_nested_data_; }
  [[nodiscard]] pugi::xml_node element(std::size_t row) const { return elements_[row]; }

  [[nodiscard]] std::size_t size() const override { return elements_.size(); }
  /// The default of the attribute where the element has none.
  [[nodiscard]] tables::Cell at(std::size_t row, std::size_t column) const override;
  [[noreturn]] void refuse(std::size_t row, const std::string& reason) const override;
  /// At the place of a value that exists.
  [[noreturn]] void refuse_value(std::size_t row, std::size_t column, const std::string& reason) const;

 private:
  class Builder;

  const GraphmlFile& file_;
  std::span<const pugi::xml_node> elements_;
  std::vector<const char*> ends_; // the names of the first columns
  std::vector<tables::Column> columns_;
  std::vector<std::string> names_;
  std::vector<Key> keys_;
  std::vector<std::optional<Value>> defaults_; // by column
  std::vector<Value> values_;                  // row by row, ascending by column
  std::vector<std::size_t> first_value_;       // of each row, and the end
  std::deque<std::string> joined_;             // texts that comments or CDATA sections divide
  bool has_nested_data_ = false;
};

/// Without blanks and line ends around it.
[[nodiscard]] std::string_view without_space(std::string_view text);

} // namespace pregel
