// Logging by spdlog: one sink on standard error, a pattern that holds the rank.
#include "core/run/log.hpp"

#include <atomic>
#include <memory>

#include <fmt/format.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include "core/run/status.hpp"
#include "core/utf8.hpp"

namespace core {
namespace {

std::atomic<void (*)(std::string_view)> warning_receiver;

spdlog::logger& logger() {
  static const std::shared_ptr<spdlog::logger> instance = [] {
    auto created = std::make_shared<spdlog::logger>("superstep", std::make_shared<spdlog::sinks::stderr_sink_mt>());
    created->set_pattern("%v");
    created->flush_on(spdlog::level::trace); // a rank may be killed at any moment
    return created;
  }();
  return *instance;
}

void write(spdlog::level::level_enum level, std::string_view line) {
  if (!logger().should_log(level)) return;
  const StatusPause pause;
  logger().log(level, "{}", detail::printable_utf8(line));
}

} // namespace

void configure_logging(int rank, LogLevel level) {
  logger().set_pattern(rank == 0 ? "%v" : fmt::format("[rank {}] %v", rank));
  logger().set_level(rank != 0 || level == LogLevel::quiet ? spdlog::level::warn : spdlog::level::info);
}

void log_info(std::string_view line) {
  write(spdlog::level::info, line);
}
void redirect_warnings(void (*receiver)(std::string_view line)) {
  warning_receiver = receiver;
}
void log_warning(std::string_view line) {
  if (const auto receiver = warning_receiver.load()) return receiver(detail::printable_utf8(line));
  write(spdlog::level::warn, line);
}
void log_error(std::string_view line) {
  write(spdlog::level::err, line);
}

} // namespace core
