#include "completion.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <thread>

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

namespace supervise {
namespace {

/// Nothing if there is no such file. Other errors may pass on a network file system: the call is repeated for three
/// seconds before it throws.
std::optional<struct stat> status_of(const std::string& file) {
  constexpr int kAttempts = 6;
  for (int attempt = 1;; ++attempt) {
    struct stat status {};
    if (lstat(file.c_str(), &status) == 0) return status;
    if (errno == ENOENT || errno == ENOTDIR) return std::nullopt;
    if (attempt == kAttempts) throw std::system_error(errno, std::generic_category(), file);
    std::this_thread::sleep_for(std::chrono::milliseconds(50 << attempt));
  }
}

std::optional<std::string> version_of(const std::string& file) {
  const std::optional<struct stat> status = status_of(file);
  if (!status) return std::nullopt;
  return fmt::format("{} {} {}", status->st_ino, status->st_ctim.tv_sec, status->st_ctim.tv_nsec);
}

/// Whether the program is one of Superstep's, and the launcher leaves its standard error and environment alone.
bool must_report(const LaunchCommand& command) {
  return is_our_program(command.words[command.program]) && !has_launcher_option(command, kRedirectingOptions) &&
         !has_launcher_option(command, "export genvnone envnone genvlist envlist");
}

/// A file that one of our programs replaces at its end; empty if there is none.
std::string file_of_success(const LaunchCommand& command) {
  for (const char* const option : {"--output", "--metrics", "--json"}) {
    std::string path = program_option(command, option);
    if (!path.empty() && path != "-" && !path.starts_with("/dev/")) return path;
  }
  return {};
}

/// If so, it is no wrapper of the same name, which might redirect the events.
bool lies_beside_supervise(const std::string& program) {
  std::error_code unknown;
  const std::filesystem::path file = std::filesystem::canonical(find_executable(program), unknown);
  return !unknown && file.parent_path() == std::filesystem::read_symlink("/proc/self/exe", unknown).parent_path();
}

} // namespace

bool is_job_of_ours(const LaunchCommand& command) {
  const auto is_given = [&](const char* option) { return program_has_option(command, option); };
  return is_our_program(command.words[command.program]) &&
         std::ranges::none_of(std::array{"--help", "--help-all", "-h", "--version", "--dry-run", "--predict"},
                              is_given);
}

Completion::Completion(const LaunchCommand& command) : command_(command) {
  const std::string directory = program_option(command, "--checkpoint-dir");
  if (directory.empty() && command.kind == LauncherKind::other && is_job_of_ours(command)) {
    file_ = file_of_success(command);
    before_ = version_of(file_);
  }
  if (directory.empty() || !(tolerates_deaths(command) || is_job_of_ours(command))) return;
  if (!tolerates_deaths(command) && access(directory.c_str(), X_OK) != 0 && errno != ENOENT)
    return; // the program has the better words for that
  file_ = directory + "/completed";
  const std::optional<struct stat> status = status_of(file_);
  if (tolerates_deaths(command) && status && S_ISREG(status->st_mode) && status->st_size == 0) unlink(file_.c_str());
  before_ = version_of(file_);
}

Verdict Completion::verdict(const RankReports& reports, const Failure& failure) const {
  if (reports.succeeded) {
    const bool may_hide_deaths =
        failure.has_lost_node || tolerates_deaths(command_) || command_.kind == LauncherKind::other;
    const bool lacks_ranks = may_hide_deaths && std::ssize(reports.successful_ranks) < reports.needed_successes;
    return lacks_ranks ? Verdict::failed : Verdict::succeeded;
  }
  if (reports.has_events()) return Verdict::failed;
  if (!file_.empty()) {
    const std::optional<std::string> now = version_of(file_);
    return now && now != before_ ? Verdict::succeeded : Verdict::failed;
  }
  if (failure.has_lost_node) return Verdict::failed;
  if (tolerates_deaths(command_)) return must_report(command_) ? Verdict::failed : Verdict::unknown;
  // A script around the launcher may drop its exit code.
  const bool is_unknown = command_.kind == LauncherKind::other;
  if (failure.is_seen_by_launcher && (is_unknown || must_report(command_))) return Verdict::failed;
  if (must_report(command_) && lies_beside_supervise(command_.words[command_.program])) return Verdict::failed;
  return is_unknown ? Verdict::unknown : Verdict::succeeded;
}

} // namespace supervise
