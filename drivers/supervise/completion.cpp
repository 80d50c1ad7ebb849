#include "completion.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <span>
#include <system_error>
#include <thread>
#include <utility>

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include "rank_reports.hpp"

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

/// Whether the program is one of Superstep's, and the launcher leaves its standard error alone.
bool must_report(const LaunchCommand& command) {
  constexpr std::array<std::string_view, 5> kPrograms{"pregel", "pstrain", "graphlearn", "graphgen", "ringbench"};
  const auto redirects = [](const std::string& word) {
    return word.starts_with("--output") || word.ends_with("-merge-stderr-to-stdout") || word.ends_with("-xml");
  };
  const std::string program = std::filesystem::path(command.words[command.program]).filename();
  return std::ranges::count(kPrograms, program) != 0 &&
         std::ranges::none_of(std::span(command.words).first(command.program), redirects);
}

bool may_begin_report(std::string_view text) {
  const auto begins = [text](const auto& failure) { return failure.second.starts_with(text); };
  return core::kRankStarted.starts_with(text) || core::kRankSucceeded.starts_with(text) ||
         std::ranges::any_of(core::kRankFailures, begins);
}

} // namespace

bool ReportFilter::take(std::string_view report) {
  const std::size_t length = held_.size();
  for (std::size_t at = held_.find(report); at != std::string::npos; at = held_.find(report, at))
    held_.erase(at, report.size());
  return held_.size() != length;
}

std::string ReportFilter::pass(std::string_view text) {
  held_ += text;
  if (take(core::kRankStarted)) reports_.started = true;
  if (take(core::kRankSucceeded)) reports_.succeeded = true;
  for (const auto& [code, report] : core::kRankFailures)
    if (take(report)) reports_.failure = code;
  const std::size_t begin = std::min(held_.rfind(core::kRankStarted.front()), held_.size());
  const std::string tail = held_.substr(begin);
  if (!may_begin_report(tail)) return finish();
  held_.resize(begin);
  return std::exchange(held_, tail);
}

std::string ReportFilter::finish() {
  return std::exchange(held_, {});
}

Completion::Completion(const LaunchCommand& command) : command_(command) {
  const std::string directory = program_option(command, "--checkpoint-dir");
  if (!tolerates_deaths(command) || directory.empty()) return;
  file_ = directory + "/completed";
  const std::optional<struct stat> status = status_of(file_);
  if (status && S_ISREG(status->st_mode) && status->st_size == 0) unlink(file_.c_str());
  before_ = version_of(file_);
}

Verdict Completion::verdict(RankReports reports) const {
  if (reports.succeeded) return Verdict::succeeded;
  if (reports.started) return Verdict::failed;
  if (!tolerates_deaths(command_)) return Verdict::succeeded;
  if (file_.empty()) return must_report(command_) ? Verdict::failed : Verdict::unknown;
  const std::optional<std::string> now = version_of(file_);
  return now && now != before_ ? Verdict::succeeded : Verdict::failed;
}

} // namespace supervise
