// The events of a launch (libcore/private/core/rank_reports.hpp): taken out of its standard error, and summed up.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <nlohmann/json.hpp>

namespace supervise {

/// An object with a "kind".
using Event = nlohmann::json;
using EventSink = std::function<void(const Event&)>;

/// Nothing if the text is no event, or if a known field has another type.
[[nodiscard]] std::optional<Event> parse_event(std::string_view text);

/// What the ranks of one launch have reported.
struct RankReports {
  bool succeeded = false;           ///< some rank has
  bool stopped = false;             ///< on request
  bool terminated_early = false;    ///< by SIGTERM during start-up, as a launcher sends it after a task's failure
  bool uses_windows = false;        ///< one-sided ones between hosts
  bool has_injected_fault = false;  ///< of --inject
  bool has_error = false;           ///< some rank has said why it fails
  bool has_mpi_error = false;       ///< and a call of MPI had failed there
  int failure = 0;                  ///< the exit code of a rank that has failed
  std::map<int, std::string> hosts; ///< of the ranks that have started
  std::set<int> successful_ranks;
  int needed_successes = 1; ///< all ranks, if a script has ended MPI before its work and they cannot agree

  void take(const Event& event);
  /// False for other programs than ours, and where standard error does not reach supervise.
  [[nodiscard]] bool has_events() const noexcept { return !hosts.empty(); }
};

/// Takes the events of ranks out of a stream, and passes them to a sink.
class ReportFilter {
 public:
  explicit ReportFilter(EventSink sink) : sink_(std::move(sink)) {}

  /// More of the stream, cut anywhere. Returns what is known to be no event.
  [[nodiscard]] std::string pass(std::string_view text);
  /// What was held back at the end of the stream.
  [[nodiscard]] std::string finish();

 private:
  [[nodiscard]] std::string_view pass_line(std::string_view line);

  EventSink sink_;
  std::string held_;            // the end of the current line, which may become an event
  bool is_within_line_ = false; // the beginning of that line has been passed on
};

} // namespace supervise
