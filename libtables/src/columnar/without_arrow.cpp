// What a build without Apache Arrow says.
#include "columnar_parts.hpp"
#include "core/error.hpp"
#include "tables/output.hpp"

namespace tables {

bool has_arrow() noexcept {
  return false;
}

void require_arrow(const std::string& action) {
  throw core::InputError(
      "cannot " + action +
      ": Parquet and Arrow files need Apache Arrow, which this build lacks; build in the conda-forge "
      "environment (scripts/quickstart.sh --full), or use CSV");
}

std::vector<Column> describe_columnar(Part& part) {
  require_arrow("read " + part.path);
  return {};
}

std::unique_ptr<GroupReader> make_group_reader(const ScanPlan& plan) {
  require_arrow("read " + plan.name);
  return nullptr;
}

std::unique_ptr<RowGroupEncoder> make_encoder(ColumnarFormat /*format*/, const std::vector<Column>& /*columns*/) {
  require_arrow("write a table");
  return nullptr;
}

} // namespace tables
