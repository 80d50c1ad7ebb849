#include "frame_index.hpp"

#include <arrow/type.h>
#include <arrow/util/key_value_metadata.h>
#include <nlohmann/json.hpp>

#include "tables/cell.hpp"

namespace tables {

FrameIndex frame_index_of(const arrow::Schema& schema, std::int64_t rows) {
  const std::string text = schema.metadata() ? schema.metadata()->Get("pandas").ValueOr("") : "";
  const nlohmann::json pandas = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  FrameIndex index;
  if (!pandas.contains("index_columns")) return index;
  for (const nlohmann::json& level : pandas["index_columns"]) {
    if (level.is_string()) index.columns.push_back(level.get<std::string>());
    const auto has_integer = [&](const char* key) { return level.contains(key) && level[key].is_number_integer(); };
    if (!level.contains("name") || !level["name"].is_string() || !has_integer("start") || !has_integer("stop") ||
        !has_integer("step"))
      continue;
    const FrameIndex::Range range{level["name"].get<std::string>(), level["start"].get<std::int64_t>(),
                                  level["step"].get<std::int64_t>()};
    const Integer span = Integer{level["stop"].get<std::int64_t>()} - range.start;
    const Integer rounded_up = span + range.step + (range.step > 0 ? -1 : 1);
    if (range.step != 0 && rounded_up / range.step == rows && schema.GetAllFieldIndices(range.name).empty())
      index.range = range;
  }
  return index;
}

} // namespace tables
