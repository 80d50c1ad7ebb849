// libcore's log without spdlog; the linker takes these definitions instead of the archive's. Standard error belongs to
// the program, so only warnings and errors are written.
#include <cstdio>

#include "core/run/log.hpp"

namespace core {

void configure_logging(int /*rank*/, LogLevel /*level*/) {}
void log_info(std::string_view /*line*/) {}

void log_warning(std::string_view line) {
  std::fprintf(stderr, "superstep: %.*s\n", static_cast<int>(line.size()), line.data());
}

void log_error(std::string_view line) {
  log_warning(line);
}

} // namespace core
