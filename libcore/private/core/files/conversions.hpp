// Commands that turn a table of a format which is not read into CSV files.
#pragma once

#include <string>

#include <fmt/format.h>

namespace core::detail {

/// For a message. `dataset` is Python for a pyarrow.dataset.Dataset, in which `d` is that module. Local.
[[nodiscard]] inline std::string conversion_by_arrow(const std::string& dataset,
                                                     const std::string& further_imports = {}) {
  return fmt::format(
      R"py(python3 -c "import pyarrow.dataset as d{}; d.write_dataset({}, 'converted', format='csv')")py",
      further_imports, dataset);
}

} // namespace core::detail
