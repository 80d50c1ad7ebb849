#include "monitor_options.hpp"

#include <CLI/CLI.hpp>

#include "command_line.hpp"
#include "core/error.hpp"

namespace drivers {

void add_monitor_options(CLI::App& app, MonitorOptions& options) {
  auto* const port = app.add_option("--monitor", options.port,
                                    "serve a live view on this port: a web page, /status.json, and /metrics for "
                                    "Prometheus; 0 picks a free port and prints it")
                         ->check(CLI::Range(0, 65535))
                         ->type_name("PORT")
                         ->group("Output");
  app.add_option("--monitor-address", options.address,
                 "address to listen on; 0.0.0.0 admits other hosts that have the printed token")
      ->option_text("ADDRESS")
      ->check(not_empty())
      ->needs(port)
      ->capture_default_str()
      ->group("Output");
  app.add_option("--monitor-host", options.host_names,
                 "additional host name that browsers may use, such as that of a proxy; may be repeated")
      ->check(not_empty())
      ->needs(port)
      ->allow_extra_args(false)
      ->type_name("NAME")
      ->group("Output");
}

} // namespace drivers
