// One run of the user's job, with all that it writes in a folder of ours.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "user_job.hpp"

namespace command {

struct Event {
  double seconds = 0; ///< since the launch
  std::string event;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Event, seconds, event)

struct JobRun {
  Outcome outcome;
  std::string failure;                               ///< in one line; empty if it has succeeded
  std::vector<Event> events;                         ///< what it has said of failures and recoveries
  nlohmann::json metrics = nlohmann::json::object(); ///< empty for a script
  std::string result;                                ///< the file of its result or model
  std::string checksum;                              ///< of that, if it was asked for

  /// When the first event that begins with this text came.
  [[nodiscard]] std::optional<double> time_of(std::string_view beginning) const;
};

struct RunPlan {
  std::string folder;   ///< shared and empty
  bool compares = true; ///< the result is written, for its checksum
  double seconds = 0;   ///< until it is ended; 0: no limit
  Words supervision{"--max-restarts", "0"};
  std::function<void(const Event&)> take_event{};
};

/// The job with the files that it writes in `folder`.
[[nodiscard]] UserJob writing_into(UserJob job, const std::string& folder);

[[nodiscard]] JobRun run_job(const UserJob& job, const RunPlan& plan);

} // namespace command
