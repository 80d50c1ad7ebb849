#include "timeline.hpp"

#include <algorithm>

#include "core/job_events.hpp"

namespace command {
namespace {

/// Empty for an event that the timeline leaves out.
std::string words_of_event(const std::string& kind, const nlohmann::json& event) {
  if (kind == "ready") return "drill: the ranks have started";
  if (kind == "fault") return "drill: the fault is injected";
  if (kind == "steps_begin") return "drill: the steps begin";
  if (kind == "steps_end") return "drill: the steps end";
  if (kind == "finish") return "drill: the ranks have finished";
  return kind == "error" ? "" : event.value("text", "");
}

} // namespace

void Timeline::add(double seconds, const nlohmann::json& event) {
  std::string kind = event.at("kind");
  if (kind == "start" && !time_of("restart")) {
    std::vector<int>& ranks = nodes[event.value("host", "")];
    const int rank = event.at("rank");
    ranks.insert(std::ranges::upper_bound(ranks, rank), rank);
  }
  if (kind == "start") last_nodes.insert(event.value("host", ""));
  if (kind == "launch") {
    last_ranks = event.value("ranks", 0);
    last_nodes.clear();
  }
  if (kind == "resume" || (kind == "recovery" && event.contains("step"))) has_restored_state = true;
  if (kind == "success" && !time_of("finish")) kind = "finish";
  const std::string words = words_of_event(kind, event);
  if (words.empty()) return;
  events.insert(std::ranges::upper_bound(events, seconds, {}, &Event::seconds), {seconds, words, kind});
}

std::optional<double> Timeline::time_of(std::string_view kind) const {
  const auto found = std::ranges::find(events, kind, &Event::kind);
  return found == events.end() ? std::nullopt : std::optional(found->seconds);
}

std::vector<std::string> Timeline::nodes_to_lose() const {
  std::vector<std::string> names;
  for (const auto& [name, ranks] : nodes) {
    if (nodes.size() == 1 || name != core::detail::name_of_node()) names.push_back(name);
  }
  return names;
}

} // namespace command
