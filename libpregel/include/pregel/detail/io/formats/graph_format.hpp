// The formats of graph files by name: format_named("metis"). The table src/io/formats/table.cpp lists them,
// docs/reference/formats.md describes them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace pregel {

struct Format; // src/io/formats/format.hpp

/// A format of graph files, from format_named(). Without a value it is automatic: a file's name and first bytes tell
/// the format, which is an edge list where nothing shows.
class GraphFormat {
 public:
  /// Automatic.
  constexpr GraphFormat() noexcept = default;
  /// The format of an entry of the table, which must outlive it.
  constexpr explicit GraphFormat(const Format& entry) noexcept : entry_(&entry) {}

  /// As format_named() takes it; "auto" for the automatic one. Local.
  [[nodiscard]] std::string_view name() const noexcept;
  /// What the library knows of the format; null for the automatic one. Local.
  [[nodiscard]] constexpr const Format* entry() const noexcept { return entry_; }

  /// Whether both are the same format. Local.
  friend constexpr bool operator==(const GraphFormat&, const GraphFormat&) noexcept = default;

 private:
  const Format* entry_ = nullptr;
};

/// The format of that name, one of graph_format_names(); InputError for others. May be called before main(). Local.
[[nodiscard]] GraphFormat format_named(std::string_view name);
/// "auto", then the names of all formats in the order of the table. Local.
[[nodiscard]] const std::vector<std::string>& graph_format_names();

/// Which members of ReadOptions say something of a file in a format.
struct FormatChoices {
  bool columns = false;     ///< ReadOptions::columns and separator
  bool header = false;      ///< ReadOptions::header
  bool vertex_file = false; ///< ReadOptions::vertex_file
};
/// Those of `format`; all of them for the automatic one, because any format may be found. Local.
[[nodiscard]] FormatChoices choices_of(GraphFormat format);

} // namespace pregel
