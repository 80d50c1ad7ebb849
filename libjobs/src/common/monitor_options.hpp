// The options of the live view, the same for all programs that have one.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "core/run/status.hpp"
#include "monitor/server.hpp"
#include "options/option_table.hpp"

namespace jobs {

struct MonitorOptions {
  std::optional<int> port; ///< nothing: no live view
  std::string address = "127.0.0.1";
  std::vector<std::string> host_names;

  [[nodiscard]] monitor::Endpoint endpoint() const { return {address, port.value_or(0), host_names}; }
};

/// Declares --monitor, and --monitor-address and --monitor-host, which need it.
inline void add_monitor_options(OptionTable& add, MonitorOptions& options) {
  add.group = "Output";
  add("monitor", options.port,
      "serve a live view on this port: a web page, /status.json, and /metrics for Prometheus; 0 picks a free port and "
      "prints it",
      {.placeholder = "PORT", .most = 65535});
  add("monitor-address", options.address,
      "address to listen on; 0.0.0.0 admits other hosts that have the printed token",
      {.placeholder = "ADDRESS", .needs = {"monitor"}});
  add("monitor-host", options.host_names,
      "additional host name that browsers may use, such as that of a proxy; may be repeated",
      {.placeholder = "NAME", .needs = {"monitor"}});
}

/// How far a job is, as the live views have it: {"fraction": 0.25, "seconds_left": 30}; without the latter where it is
/// not known.
[[nodiscard]] inline nlohmann::json json_of(const core::Completion& done) {
  nlohmann::json json = {{"fraction", done.fraction}};
  if (done.seconds_left) json["seconds_left"] = *done.seconds_left;
  return json;
}

} // namespace jobs
