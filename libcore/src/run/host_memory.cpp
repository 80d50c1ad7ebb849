#include "core/run/host_memory.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "core/detail/threads/memory_budget.hpp"
#include "core/error.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/copy_placement.hpp"
#include "core/run/log.hpp"
#include "core/run/option_name.hpp"
#include "core/threads/memory.hpp"
#include "threads/process_memory.hpp"

namespace core::detail {
namespace {

/// The largest of the numbers in a variable such as "72(x2),36"; 0 if it has none.
std::uint64_t largest_number_in(const char* variable) {
  const char* const text = std::getenv(variable);
  std::istringstream items(text != nullptr ? text : "");
  std::uint64_t largest = 0;
  for (std::string item; std::getline(items, item, ',');) {
    std::uint64_t number = 0;
    if (std::istringstream(item) >> number) largest = std::max(largest, number);
  }
  return largest;
}

/// Of a rank, or of all ranks of a host. As real numbers: the sum of absurd sizes must not wrap around.
struct HostNeed {
  double least = 0, most = 0, limit = 0;
};

/// By host. Collective.
std::map<int, HostNeed> needs_of_hosts(const Communicator& comm, HostNeed mine) {
  const std::vector<HostNeed> ranks = all_gather(comm, mine);
  const std::vector<int> hosts = nodes_of_ranks(comm);
  std::map<int, HostNeed> sums;
  for (std::size_t rank = 0; rank < ranks.size(); ++rank) {
    HostNeed& sum = sums[hosts[rank]];
    sum = {sum.least + ranks[rank].least, sum.most + ranks[rank].most, sum.limit + ranks[rank].limit};
  }
  return sums;
}

std::string text_of_bytes(double bytes) {
  return bytes_text(static_cast<std::uint64_t>(std::min(bytes, 1e19)));
}

} // namespace

std::uint64_t allocated_bytes() {
  std::uint64_t mebibytes = largest_number_in("SLURM_MEM_PER_NODE");
  if (mebibytes == 0) {
    // The daemon of mpirun may run in a step with fewer processors than its ranks have.
    const std::uint64_t processors =
        std::max(largest_number_in("SLURM_JOB_CPUS_PER_NODE"), largest_number_in("SLURM_CPUS_ON_NODE"));
    mebibytes = largest_number_in("SLURM_MEM_PER_CPU") * processors;
  }
  constexpr std::uint64_t kLeastMebibytes = 16; // no job runs in less: a cluster that does not count memory may say 1
  return mebibytes < kLeastMebibytes || mebibytes > kNoLimit >> 20U ? kNoLimit : mebibytes << 20U;
}

void share_host_memory(const Communicator& comm, std::optional<std::uint64_t> stated, std::uint64_t exempt_bytes) {
  const auto here = static_cast<std::uint64_t>(ranks_on_this_node(comm));
  if (stated)
    return set_memory_limit(*stated == kNoLimit ? kNoLimit : *stated / here + exempt_bytes, true, log_warning);
  const std::uint64_t available = available_bytes(), allocated = allocated_bytes();
  std::uint64_t share = available == kNoLimit ? kNoLimit : available / here + resident_memory().anonymous;
  if (allocated != kNoLimit) share = std::min(share, allocated / here);
  barrier(comm); // before a rank takes of what another one is counting
  set_memory_limit(share, false, log_warning);
}

void require_room(const Communicator& comm, std::uint64_t least, std::uint64_t most, std::string_view step) {
  const auto limit = static_cast<double>(memory_limit());
  HostNeed mine{.limit = limit};
  if (memory_limit() != kNoLimit) {
    make_room(most);
    const auto used = static_cast<double>(memory_in_use());
    mine = {used + static_cast<double>(least), used + static_cast<double>(most), limit};
    expect_need(static_cast<std::uint64_t>(std::min(mine.most, 1e19)));
  }
  enum : int { fits, exceeds_stated_limit, exceeds_host };
  const int here = mine.least <= limit ? fits : is_limit_stated() ? exceeds_stated_limit : exceeds_host;
  const int worst = all_reduce_value(comm, here, Reduce::max);
  if (worst == fits) return;

  const std::map<int, HostNeed> hosts = needs_of_hosts(comm, mine);
  const HostNeed need = std::ranges::max_element(hosts, {}, [](const auto& host) {
                          return host.second.least / host.second.limit;
                        })->second;
  if (need.least <= need.limit) return; // other ranks of the host leave room
  if (worst == exceeds_stated_limit) {
    if (take_turn_to_warn() && comm.rank() == 0)
      log_warning(fmt::format("warning: {} needs about {} on a host, where {} allows {}; the job goes on", step,
                              text_of_bytes(need.most), option_name("memory-limit"), text_of_bytes(need.limit)));
    return;
  }
  agree(comm, [&] {
    throw InputError(fmt::format(
        "{} needs about {} on a host that has {} for the job; take that much memory, about {} hosts, or {} off to try",
        step, text_of_bytes(need.most), text_of_bytes(need.limit),
        std::ceil(static_cast<double>(hosts.size()) * need.most / need.limit), option_name("memory-limit")));
  });
}

} // namespace core::detail
