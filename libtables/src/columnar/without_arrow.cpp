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
      "environment (micromamba create -f environment.yml), or use CSV");
}

std::vector<Column> describe_columnar(Part& part) {
  require_arrow("read " + part.path);
  return {};
}

void read_columnar(const Part& part, Place /*file*/, std::size_t /*first*/, std::size_t /*end*/,
                   BatchBuilder& /*rows*/) {
  require_arrow("read " + part.path);
}

std::unique_ptr<ColumnarEncoder> make_encoder(ColumnarFormat /*format*/, const std::vector<Column>& /*columns*/) {
  require_arrow("write a table");
  return nullptr;
}

} // namespace tables
