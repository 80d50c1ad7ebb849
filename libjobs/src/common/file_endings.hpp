// Names of output files that promise another format than the one that is written.
#pragma once

#include <algorithm>
#include <cctype>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/files/compression.hpp"

namespace jobs {

/// The endings of the formats in which something is written.
using Endings = std::vector<std::string_view>;

/// Those of pregel::write_results(); the first is the default.
inline const Endings kResultEndings = {".txt", ".csv", ".tsv", ".h5", ".hdf5", ".parquet", ".pq", ".arrow", ".feather"};

/// Why `path` is a misleading name for `what` ("results"); nothing if it is not. Throws InputError for the name of a
/// compressed HDF5 file. Local.
[[nodiscard]] inline std::optional<std::string> misleading_ending(const std::string& path, std::string_view what,
                                                                  const Endings& written) {
  std::string ending(core::promised_ending(path));
  std::ranges::transform(ending, ending.begin(), [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  if (!ending.empty() && std::ranges::count(written, ending) == 0) {
    return fmt::format("{}: {} are not written as {}; the endings for them are {}", path, what, ending,
                       fmt::join(written, " "));
  }
  core::require_supported_ending(path, what, written);
  return std::nullopt;
}

} // namespace jobs
