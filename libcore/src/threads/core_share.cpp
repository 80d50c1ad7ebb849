#include "core/threads/core_share.hpp"

#include <algorithm>
#include <bitset>
#include <cstdint>
#include <fstream>
#include <functional>
#include <map>

#include <sched.h>
#include <unistd.h>

#include "core/cpu_quotas.hpp"
#include "core/detail/mpi/simulation.hpp"
#include "core/mpi/collectives.hpp"
#include "core/threads/binding.hpp"

namespace core {
namespace {

constexpr double kRoundingOfShare = 1e-6;

/// ProcessorLimits as they travel.
struct RankProcessors {
  std::uint64_t machine = 0;
  CpuQuotas quotas{};
  std::bitset<CPU_SETSIZE> cores;
};

std::uint64_t identity_of_machine() {
  std::string boot;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> boot;
  return std::hash<std::string>()(boot.empty() ? host_name() : boot);
}

ProcessorLimits limits_of(const RankProcessors& rank) {
  ProcessorLimits limits;
  for (std::size_t core = 0; core < rank.cores.size(); ++core)
    if (rank.cores[core]) limits.cores.push_back(static_cast<int>(core));
  return limits;
}

} // namespace

int share_of_cores(std::span<const ProcessorLimits> ranks, std::size_t rank) {
  std::map<int, int> users; // by core
  for (const ProcessorLimits& other : ranks)
    for (const int core : other.cores) ++users[core];
  double share = 0;
  for (const int core : ranks[rank].cores) share += 1.0 / users[core];
  if (const std::optional<double> limit = ranks[rank].of_node)
    share = std::min(share, *limit / static_cast<double>(ranks.size()));
  return std::max(1, static_cast<int>(share + kRoundingOfShare));
}

CoreShare find_core_share(const Communicator& comm) {
  if (kSimulated) return {};
  RankProcessors mine{identity_of_machine(), cpu_quotas(), {}};
  for (const int core : this_binding().physical_cores)
    if (core < CPU_SETSIZE) mine.cores.set(static_cast<std::size_t>(core));

  std::vector<ProcessorLimits> here{limits_of(mine)};
  std::vector<CpuQuotas> quotas{mine.quotas};
  std::bitset<CPU_SETSIZE> used = mine.cores;
  const std::vector<RankProcessors> all = all_gather(comm, mine);
  for (std::size_t rank = 0; rank < all.size(); ++rank) {
    if (all[rank].machine != mine.machine || static_cast<int>(rank) == comm.rank()) continue;
    here.push_back(limits_of(all[rank]));
    quotas.push_back(all[rank].quotas);
    used |= all[rank].cores;
  }
  const double of_machine = share_of_quotas(mine.quotas, quotas) * static_cast<double>(here.size());
  here.front().of_node = of_machine; // as if all ranks had this one's share
  const auto of_launcher = static_cast<double>(binding_of(getppid()).physical_cores.size());
  return {all_reduce_value(comm, share_of_cores(here, 0), Reduce::min), static_cast<int>(used.count()),
          static_cast<int>(std::min(of_launcher, of_machine + kRoundingOfShare))};
}

} // namespace core
