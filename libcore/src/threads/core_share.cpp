#include "core/threads/core_share.hpp"

#include <algorithm>
#include <bitset>
#include <cstdint>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <map>

#include <sched.h>
#include <unistd.h>

#include "core/mpi/collectives.hpp"
#include "core/mpi/simulation.hpp"
#include "core/threads/binding.hpp"

namespace core {
namespace {

/// ProcessorLimits as they travel.
struct RankProcessors {
  std::uint64_t machine = 0;
  double of_node = 0; // 0: no limit
  std::bitset<CPU_SETSIZE> cores;
};

std::optional<double> smaller_limit(std::optional<double> a, std::optional<double> b) {
  if (a && b) return std::min(*a, *b);
  return a ? a : b;
}

/// Version 2 has both numbers in one file, and "max" for no limit; version 1 has two files, and -1.
std::optional<double> quota_in(const std::string& directory) {
  double quota = 0, period = 0;
  if (!(std::ifstream(directory + "/cpu.max") >> quota >> period)) {
    std::ifstream(directory + "/cpu.cfs_quota_us") >> quota;
    std::ifstream(directory + "/cpu.cfs_period_us") >> period;
  }
  return quota > 0 && period > 0 ? std::optional(quota / period) : std::nullopt;
}

std::optional<double> slurm_cores() {
  const char* const text = std::getenv("SLURM_CPUS_ON_NODE"); // NOLINT(concurrency-mt-unsafe): nothing sets it
  const double cores = text != nullptr ? std::strtod(text, nullptr) : 0;
  return cores >= 1 ? std::optional(cores) : std::nullopt;
}

/// Of process `pid`, or for 0 of this one. None if the system does not say.
std::vector<int> physical_cores_of_process(pid_t pid) {
  cpu_set_t set;
  CPU_ZERO(&set);
  if (sched_getaffinity(pid, sizeof(set), &set) != 0) return {};
  std::vector<int> threads;
  for (int thread = 0; thread < CPU_SETSIZE; ++thread)
    if (CPU_ISSET(thread, &set)) threads.push_back(thread);
  return physical_cores_of(threads);
}

std::uint64_t identity_of_machine() {
  std::string boot;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> boot;
  return std::hash<std::string>()(boot.empty() ? host_name() : boot);
}

ProcessorLimits limits_of(const RankProcessors& rank) {
  ProcessorLimits limits{{}, rank.of_node > 0 ? std::optional(rank.of_node) : std::nullopt};
  for (std::size_t core = 0; core < rank.cores.size(); ++core)
    if (rank.cores[core]) limits.cores.push_back(static_cast<int>(core));
  return limits;
}

} // namespace

int share_of_cores(std::span<const ProcessorLimits> ranks, std::size_t rank) {
  constexpr double kRounding = 1e-6;
  std::map<int, int> users; // by core
  for (const ProcessorLimits& other : ranks)
    for (const int core : other.cores) ++users[core];
  double share = 0;
  for (const int core : ranks[rank].cores) share += 1.0 / users[core];
  if (const std::optional<double> limit = ranks[rank].of_node)
    share = std::min(share, *limit / static_cast<double>(ranks.size()));
  return std::max(1, static_cast<int>(share + kRounding));
}

std::optional<double> control_group_cores(const std::string& root) {
  std::optional<double> cores;
  std::ifstream lines(root + "/proc/self/cgroup"); // "0::/path" of version 2, "3:cpu,cpuacct:/path" of version 1
  for (std::string id, controllers, group;
       std::getline(lines, id, ':') && std::getline(lines, controllers, ':') && std::getline(lines, group);) {
    if (!controllers.empty() && ("," + controllers + ",").find(",cpu,") == std::string::npos) continue;
    const std::string mount = root + (controllers.empty() ? "/sys/fs/cgroup" : "/sys/fs/cgroup/cpu");
    for (std::size_t end = group.size(); end != std::string::npos; end = group.rfind('/')) {
      group.resize(end);
      cores = smaller_limit(cores, quota_in(mount + group));
    }
  }
  return cores;
}

CoreShare find_core_share(const Communicator& comm) {
  if (kSimulated) return {};
  const std::optional<double> of_node = smaller_limit(control_group_cores(), slurm_cores());
  RankProcessors mine{identity_of_machine(), of_node.value_or(0), {}};
  for (const int core : physical_cores_of_process(0))
    if (core < CPU_SETSIZE) mine.cores.set(static_cast<std::size_t>(core));

  std::vector<ProcessorLimits> here{limits_of(mine)};
  std::bitset<CPU_SETSIZE> used = mine.cores;
  const std::vector<RankProcessors> all = all_gather(comm, mine);
  for (std::size_t rank = 0; rank < all.size(); ++rank) {
    if (all[rank].machine != mine.machine || static_cast<int>(rank) == comm.rank()) continue;
    here.push_back(limits_of(all[rank]));
    used |= all[rank].cores;
  }
  const auto of_launcher = static_cast<double>(physical_cores_of_process(getppid()).size());
  return {all_reduce_value(comm, share_of_cores(here, 0), Reduce::min), static_cast<int>(used.count()),
          static_cast<int>(std::min(of_launcher, of_node.value_or(of_launcher)))};
}

} // namespace core
