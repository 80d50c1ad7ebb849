#include "start_up.hpp"

#include <cstdlib>
#include <stdexcept>
#include <string>
#include <vector>

#include "command_line.hpp"
#include "core/detail/mpi/simulation.hpp"
#include "core/run/watchdog.hpp"
#include "options/config_file.hpp"

namespace drivers {
namespace {

std::string timeout_text(const std::vector<std::string>& words) {
  std::string given = value_in(words, "--timeout");
  const std::string config = value_in(words, "--config");
  if (!given.empty() || config.empty()) return given;
  for (const ConfigEntry& entry : parse_config(read_config_text(config), config))
    if (entry.key == "timeout" && !entry.values.empty()) return entry.values.back();
  return {};
}

} // namespace

void apply_timeout_to_start_up(int argc, char** argv) {
  try {
    const double seconds = std::strtod(timeout_text({argv, argv + argc}).c_str(), nullptr);
    if (seconds > 0 && !core::kSimulated) core::watch_start_up(seconds);
  } catch (const std::runtime_error&) { // the parser or the job's own watchdog meets the same error
    return;
  }
}

} // namespace drivers
