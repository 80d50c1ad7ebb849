// The memory that Slurm has given a job on this node.
#include <algorithm>
#include <array>
#include <climits>
#include <cstdlib>
#include <limits>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <unistd.h>

#include "core/parse_integer.hpp"
#include "core/slurm_counts.hpp"
#include "core/threads/memory_limits.hpp"

namespace core::detail {
namespace {

std::string slurm_text(const std::string& variable) {
  const char* const text = std::getenv(variable.c_str());
  return text != nullptr ? text : "";
}

/// 0 if the variable has none. The product of two does not overflow.
std::uint64_t slurm_number(const std::string& variable) {
  return parse_integer<std::uint32_t>(slurm_text(variable)).value_or(0);
}

/// Appends the names of a pattern such as "rack[1-2]n[08-11,17]".
void expand_pattern(const std::string& pattern, std::vector<std::string>& names) {
  constexpr std::size_t kMostNames = 1 << 20;
  const std::size_t open = pattern.find('['), close = pattern.find(']', open);
  if (close == std::string::npos) return names.push_back(pattern);
  const std::string_view all = pattern;
  for (const auto item : std::views::split(all.substr(open + 1, close - open - 1), ',')) {
    const std::string_view range(item), first = range.substr(0, range.find('-'));
    const std::uint64_t last = parse_integer<std::uint64_t>(range.substr(range.find('-') + 1)).value_or(0);
    for (auto n = parse_integer<std::uint64_t>(first).value_or(0); n <= last && names.size() < kMostNames; ++n)
      expand_pattern(fmt::format("{}{:0{}}{}", all.substr(0, open), n, first.size(), all.substr(close + 1)), names);
  }
}

/// The names of a list such as "n[1-3,7],gpu2", in its order.
std::vector<std::string> nodes_in(const std::string& list) {
  std::vector<std::string> names;
  std::string pattern;
  bool is_in_brackets = false;
  for (const char next : list + ',') {
    if (next == '[' || next == ']') is_in_brackets = next == '[';
    if (next != ',' || is_in_brackets)
      pattern += next;
    else if (!pattern.empty())
      expand_pattern(std::exchange(pattern, ""), names);
  }
  return names;
}

/// Where this node stands in a job.
struct PlaceInJob {
  std::string suffix{};               ///< of the variables of its component, in a heterogeneous job
  std::optional<std::size_t> index{}; ///< in the component's list of nodes
};

/// The host's own name comes first, because some launchers hand the variables of the batch host to all ranks.
PlaceInJob place_in_job() {
  std::array<char, HOST_NAME_MAX + 1> buffer{};
  (void)gethostname(buffer.data(), HOST_NAME_MAX);
  const std::string host = buffer.data();
  std::vector<std::string> suffixes;
  const auto next_suffix = [&] { return fmt::format("_HET_GROUP_{}", suffixes.size()); };
  while (!slurm_text("SLURM_JOB_NODELIST" + next_suffix()).empty()) suffixes.push_back(next_suffix());
  suffixes.emplace_back();
  for (const std::string& name : {host, host.substr(0, host.find('.')), slurm_text("SLURMD_NODENAME")}) {
    for (const std::string& suffix : suffixes) {
      const std::vector<std::string> nodes = nodes_in(slurm_text("SLURM_JOB_NODELIST" + suffix));
      if (const auto found = std::ranges::find(nodes, name); found != nodes.end())
        return {suffix, found - nodes.begin()};
    }
  }
  return {};
}

/// The CPUs for which the node gets memory. SLURM_CPUS_ON_NODE is another number: it counts those of one step, and also
/// the hardware threads that the job may not use.
std::uint64_t cpus_with_memory(const PlaceInJob& place) {
  const std::uint64_t of_step = slurm_number("SLURM_CPUS_ON_NODE");
  const std::vector<int> counts = expand_counts(slurm_text("SLURM_JOB_CPUS_PER_NODE" + place.suffix));
  if (counts.empty()) return of_step;
  const auto count_at = [&](std::size_t index) { return static_cast<std::uint64_t>(counts[index]); };
  if (place.index && *place.index < counts.size()) return count_at(*place.index);
  // SLURM_NODEID counts the nodes of a step, and that of mpirun's daemons lacks the batch host.
  const auto id = parse_integer<std::size_t>(slurm_text("SLURM_NODEID"));
  const std::uint64_t nodes_of_step = slurm_number("SLURM_STEP_NUM_NODES");
  if (id && *id < counts.size() && (nodes_of_step == 0 || nodes_of_step == counts.size()) &&
      (of_step == 0 || of_step >= count_at(*id)))
    return count_at(*id);
  return static_cast<std::uint64_t>(std::ranges::min(counts));
}

} // namespace

std::uint64_t allocated_bytes() {
  constexpr std::uint64_t kUnlimited = std::numeric_limits<std::uint64_t>::max();
  constexpr std::uint64_t kLeastMebibytes = 16; // no job runs in less: a cluster that does not count memory may say 1
  const PlaceInJob place = place_in_job();
  std::uint64_t mebibytes = slurm_number("SLURM_MEM_PER_NODE" + place.suffix);
  if (mebibytes == 0) mebibytes = slurm_number("SLURM_MEM_PER_CPU" + place.suffix) * cpus_with_memory(place);
  if (mebibytes == 0) mebibytes = slurm_number("SLURM_MEM_PER_GPU" + place.suffix) * slurm_number("SLURM_GPUS_ON_NODE");
  return mebibytes < kLeastMebibytes || mebibytes > kUnlimited >> 20U ? kUnlimited : mebibytes << 20U;
}

} // namespace core::detail
