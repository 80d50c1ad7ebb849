#include "events.hpp"

#include <algorithm>

#include "core/rank_reports.hpp"

namespace supervise {
namespace {

constexpr std::size_t kLongestEvent = 16384;

/// `report` reaches from the opening to the end of the line.
std::optional<Event> event_of_report(std::string_view report) {
  if (!report.ends_with(">\n") && !report.ends_with(">\r\n")) return std::nullopt;
  report.remove_prefix(core::kEventOpening.size());
  std::optional<Event> event = parse_event(report.substr(0, report.rfind('>')));
  return event && event->contains("rank") ? event : std::nullopt;
}

/// What `srun --label`, `mpiexec -prepend-rank` or `mpirun --tag-output` writes before each line.
bool is_label(std::string_view text) {
  if (text.ends_with("<stderr>:") || text.ends_with("<stderr>: ")) return true;
  return (text.ends_with(": ") || text.ends_with("] ")) &&
         text.find_first_not_of("0123456789 :[]") == std::string::npos;
}

/// Where an event may begin in a line that has not ended; the line's length if nowhere.
std::size_t possible_opening(std::string_view line) {
  const std::size_t whole = line.find(core::kEventOpening);
  if (whole != std::string::npos && line.size() - whole < kLongestEvent) return whole;
  const std::size_t last = std::min(line.rfind(core::kEventOpening.front()), line.size());
  return core::kEventOpening.starts_with(line.substr(last)) ? last : line.size();
}

} // namespace

std::optional<Event> parse_event(std::string_view text) {
  Event event = Event::parse(text, nullptr, false);
  if (!event.is_object() || !event.contains("kind")) return std::nullopt;
  for (const char* const key : {"kind", "host", "text", "signal", "directory", "job", "command_hash"}) {
    if (event.contains(key) && !event[key].is_string()) return std::nullopt;
  }
  for (const char* const key : {"rank", "ranks", "code", "culprit", "number", "dead", "task"}) {
    if (event.contains(key) && !event[key].is_number_integer()) return std::nullopt;
  }
  for (const char* const key : {"seconds", "timeout"}) {
    if (event.contains(key) && !event[key].is_number()) return std::nullopt;
  }
  return event;
}

void RankReports::take(const Event& event) {
  const std::string kind = event.at("kind");
  const int rank = event.at("rank");
  if (kind == "start") {
    if (successful_ranks.contains(rank)) *this = {}; // a script has begun its next MPI job
    hosts[rank] = event.value("host", "");
  } else if (kind == "success") {
    succeeded = true;
    successful_ranks.insert(rank);
  } else if (kind == "finalized") {
    needed_successes = event.value("ranks", 1);
  } else if (kind == "windows") {
    uses_windows = true;
  } else if (kind == "fault") {
    has_injected_fault = true;
  } else if (kind == "error") {
    has_error = true;
    has_mpi_error = has_mpi_error || event.contains("in_mpi");
  } else if (kind == "failure") {
    failure = event.value("code", 1);
  } else if (kind == "stop" && event.value("signal", "") == "TERM") {
    terminated_early = true;
  } else if (kind == "stop") {
    stopped = true;
  }
}

/// The rest of a line, with its end. Another rank's unfinished line may stand before an event.
std::string_view ReportFilter::pass_line(std::string_view line) {
  const bool is_whole = !std::exchange(is_within_line_, false);
  for (std::size_t at = line.find(core::kEventOpening); at != std::string::npos;
       at = line.find(core::kEventOpening, at + 1)) {
    const std::optional<Event> event = event_of_report(line.substr(at));
    if (!event) continue;
    sink_(*event);
    return line.substr(0, is_whole && is_label(line.substr(0, at)) ? 0 : at);
  }
  return line;
}

std::string ReportFilter::pass(std::string_view text) {
  const std::string all = finish() + std::string(text);
  std::string_view rest = all;
  std::string passed;
  for (std::size_t end = rest.find('\n'); end != std::string::npos; end = rest.find('\n')) {
    passed += pass_line(rest.substr(0, end + 1));
    rest.remove_prefix(end + 1);
  }
  std::size_t opening = possible_opening(rest);
  if (!is_within_line_ && is_label(rest.substr(0, opening))) opening = 0;
  held_ = rest.substr(opening);
  is_within_line_ = is_within_line_ || opening > 0;
  return passed.append(rest.substr(0, opening));
}

std::string ReportFilter::finish() {
  return std::exchange(held_, {});
}

} // namespace supervise
