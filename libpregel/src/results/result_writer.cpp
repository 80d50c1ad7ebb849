// The name of a result file determines its format.
#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/files/compression.hpp"
#include "core/mpi/agreement.hpp"
#include "pregel/results/results.hpp"
#include "pregel/text/fields.hpp"
#include "result_writers.hpp"

namespace pregel {
namespace {

/// How the text is laid out; nothing for HDF5. InputError for compressed HDF5.
[[nodiscard]] std::optional<TextLayout> layout_of(const std::string& path) {
  const std::string_view name = core::without_compression_ending(path);
  if (name.ends_with(".h5") || name.ends_with(".hdf5")) {
    core::require_plain_name(path);
    return std::nullopt;
  }
  if (name.ends_with(".csv")) return TextLayout::csv;
  return name.ends_with(".tsv") ? TextLayout::tsv : TextLayout::plain;
}

} // namespace

void require_result_name(const std::string& path) {
  core::require_supported_ending(path, "results", {".txt", ".csv", ".tsv", ".h5", ".hdf5"});
}

void refuse_name(const std::string& path, std::string_view name, std::string_view advice) {
  throw core::InputError(
      fmt::format("cannot write {}: in text with columns the vertex {} would be read as something "
                  "else; {}",
                  path, in_quotes(name), advice));
}

void require_names_fit(const core::Communicator& comm, const NameDirectory& names, const std::string& path) {
  if (layout_of(path) != TextLayout::plain) return;
  core::agree(comm, [&] {
    const auto mine = names.local_names();
    const auto bad = std::ranges::find_if_not(mine, [](const std::string& name) { return fits_column(name, true); });
    if (bad != mine.end()) refuse_name(path, *bad);
  });
}

std::uint64_t write_results(const core::Communicator& comm, const ResultTable& table, const NameDirectory* names,
                            const std::string& path) {
  if (names != nullptr) require_names_fit(comm, *names, path);
  const std::optional<TextLayout> layout = layout_of(path);
  return layout ? write_text_results(comm, table, names, path, *layout) : write_hdf5_results(comm, table, names, path);
}

std::vector<std::string> names_or_none(const core::Communicator& comm, const NameDirectory& names,
                                       const std::vector<GlobalId>& ids) {
  std::vector<GlobalId> known;
  known.reserve(ids.size());
  for (const GlobalId id : ids)
    if (id != kNoVertex) known.push_back(id);
  std::vector<std::string> found = names.names_of(comm, known);
  if (known.size() == ids.size()) return found;

  std::vector<std::string> all;
  all.reserve(ids.size());
  auto next = found.begin();
  for (const GlobalId id : ids) {
    if (id == kNoVertex)
      all.emplace_back("-1");
    else
      all.push_back(std::move(*next++));
  }
  return all;
}

TableNames names_of_table(const core::Communicator& comm, const NameDirectory& names, const ResultTable& table) {
  TableNames result;
  result.ids = names.names_of(comm, table.ids);
  for (const NamedColumn& column : table.columns) {
    const auto* ids = std::get_if<std::vector<GlobalId>>(&column.values);
    result.columns.push_back(ids == nullptr ? std::vector<std::string>{} : names_or_none(comm, names, *ids));
  }
  return result;
}

} // namespace pregel
