// Logging to standard error: plain lines on rank 0, "[rank N] " before the lines of the others. A line is printed as it
// is given (the caller writes "warning: " where it belongs) and reaches the terminal whole.
#pragma once

#include <string_view>

namespace core {

/// quiet: warnings and errors; normal: information as well.
enum class LogLevel { quiet, normal };

/// Sets the rank prefix and the level. Local; run_driver does it for drivers.
void configure_logging(int rank, LogLevel level);
/// For what a user should know. Shown by rank 0, except at level quiet.
void log_info(std::string_view line);
/// Shown by all ranks at every level.
void log_warning(std::string_view line);
/// From now on `receiver` gets the warnings, on any thread; null: standard error does again. Local.
void redirect_warnings(void (*receiver)(std::string_view line));
/// Shown by all ranks at every level.
void log_error(std::string_view line);

} // namespace core
