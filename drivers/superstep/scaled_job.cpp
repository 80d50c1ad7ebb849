#include "scaled_job.hpp"

#include <algorithm>
#include <bit>
#include <regex>

#include <fmt/format.h>

#include "core/error.hpp"

namespace command {
namespace {

constexpr std::string_view kPlaceholder = "{ranks}";

bool has_placeholder(const UserJob& job) {
  const auto arguments = std::span(job.command().words).subspan(job.command().program);
  return std::ranges::any_of(arguments,
                             [](const std::string& word) { return word.find(kPlaceholder) != std::string::npos; });
}

/// A generator's specification for `ranks`, if it is that for `first`.
std::string grown(const std::string& generator, int ranks, int first) {
  std::smatch size;
  if (!std::regex_search(generator, size, std::regex("[:,](scale|n|rows)=([0-9]{1,12})(?=,|$)"))) {
    throw core::InputError(
        "weak scaling needs an input that grows: --generate or --data synthetic: with scale=, n= or "
        "rows=, or {ranks} in the name of a file");
  }
  const long long given = std::stoll(size[2]);
  const auto times = static_cast<unsigned>(ranks / first);
  if (size[1] == "scale" && (ranks % first != 0 || !std::has_single_bit(times)))
    throw core::InputError(
        fmt::format("scale= doubles the graph, and {} ranks are not {} times a power of two", ranks, first));
  const long long wanted = size[1] == "scale" ? given + std::countr_zero(times) : given * ranks / first;
  return generator.substr(0, static_cast<std::size_t>(size.position(2))) + std::to_string(wanted) + size.suffix().str();
}

} // namespace

Words scaled_job(const UserJob& job, bool is_weak, int ranks, const std::vector<int>& all_ranks) {
  const supervise::LaunchCommand& command = job.command();
  supervise::LaunchCommand resized = command;
  resized.words[command.rank_word] =
      command.words[command.rank_word].substr(0, command.rank_begin) + std::to_string(ranks);
  Words words = resized.words;
  if (is_weak && job.kind() != UserJob::Kind::collectives && !has_placeholder(job)) {
    const char* const option = job.kind() == UserJob::Kind::training ? "--data" : "--generate";
    const std::string input = job.option(option);
    const bool is_generator = job.kind() == UserJob::Kind::graph || input.starts_with("synthetic:");
    words = without_options(resized, {option});
    words.insert(words.end(), {option, grown(is_generator ? input : "", ranks, all_ranks.front())});
  }
  for (std::string& word : words) {
    for (std::size_t at = word.find(kPlaceholder); at != std::string::npos; at = word.find(kPlaceholder))
      word.replace(at, kPlaceholder.size(), std::to_string(ranks));
  }
  // By default one rank would take all cores, and a training would have other batches on each number of ranks.
  if (job.kind() == UserJob::Kind::graph && job.option("--threads").empty())
    words.insert(words.end(), {"--threads", "1"});
  if (job.kind() == UserJob::Kind::training && !is_weak && job.option("--workers").empty())
    words.insert(words.end(), {"--workers", std::to_string(all_ranks.back())});
  // A rank that only serves would count as one that works.
  if (const std::string strategy = job.option("--strategy");
      job.kind() == UserJob::Kind::training && job.option("--servers").empty() &&
      (strategy.empty() || strategy == "sync" || strategy == "async" || strategy == "ssp") &&
      !supervise::program_has_option(command, "--federated"))
    words.insert(words.end(), {"--servers", "all"});
  return words;
}

bool promises_equal_results(const UserJob& job) {
  if (job.kind() == UserJob::Kind::collectives || has_placeholder(job)) return false;
  const std::string how = job.option(job.kind() == UserJob::Kind::training ? "--strategy" : "--mode");
  return (how.empty() || how == "sync" || how == "allreduce") && job.option("--backup").empty();
}

} // namespace command
