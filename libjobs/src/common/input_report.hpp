// What the metrics say of an input.
#pragma once

#include <optional>

#include <nlohmann/json.hpp>

#include "tables/detail/plan.hpp"

namespace jobs {

/// {"plan": [...], "rows": {...}}, the latter null for an input without rows. Local.
[[nodiscard]] inline nlohmann::json input_report(const tables::Plan& plan,
                                                 const std::optional<tables::RowCounts>& rows) {
  nlohmann::json report{{"plan", nlohmann::json::array()}, {"rows", nullptr}};
  for (const tables::Choice& choice : plan.choices) {
    report["plan"].push_back({{"subject", choice.subject},
                              {"value", choice.value},
                              {"basis", name_of(choice.basis)},
                              {"evidence", choice.evidence}});
  }
  if (!rows) return report;
  report["rows"] = {{"read", rows->read},
                    {"used", rows->used()},
                    {"filtered", rows->filtered},
                    {"skipped", rows->skipped()},
                    {"skipped_for",
                     {{"null", rows->with_null},
                      {"empty", rows->empty},
                      {"repeated_header", rows->repeated_headers},
                      {"comment", rows->comments}}}};
  return report;
}

} // namespace jobs
