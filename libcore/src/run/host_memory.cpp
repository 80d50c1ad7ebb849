#include "core/run/host_memory.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include <unistd.h>

#include "core/detail/threads/memory_budget.hpp"
#include "core/error.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/copy_placement.hpp"
#include "core/threads/memory.hpp"
#include "core/threads/process_limit.hpp"
#include "threads/process_memory.hpp"

namespace core::detail {
namespace {

/// The other processes of this host. Collective.
std::vector<pid_t> neighbours_on_host(const Communicator& comm) {
  const std::vector<pid_t> processes = all_gather(comm, getpid());
  const std::vector<int> hosts = nodes_of_ranks(comm);
  std::vector<pid_t> neighbours;
  for (std::size_t rank = 0; rank < hosts.size(); ++rank)
    if (hosts[rank] == hosts[static_cast<std::size_t>(comm.rank())] && processes[rank] != getpid())
      neighbours.push_back(processes[rank]);
  return neighbours;
}

/// Throws on all ranks if a rank `is_refused`, with the line of the one that needs most. Collective.
void refuse_together(const Communicator& comm, bool is_refused, const ProcessLimit& limit, const std::string& step,
                     const std::function<std::uint64_t()>& need) {
  if (all_reduce_value(comm, is_refused ? 1 : 0, Reduce::max) == 0) return;
  const std::uint64_t most = all_reduce_value(comm, need(), Reduce::max);
  agree(comm, [&] {
    if (is_refused) throw LimitError(refusal_of_limit(limit, most, step));
  });
}

} // namespace

void share_host_memory(const Communicator& comm, std::optional<std::uint64_t> stated,
                       const std::function<std::uint64_t()>& need) {
  constexpr std::uint64_t kBytesOfAnyJob = 8 << 20; // beside what the process has when it starts
  ProcessLimit limit{.is_stated = stated.has_value(), .ranks = ranks_on_this_node(comm)};
  const auto here = static_cast<std::uint64_t>(limit.ranks);
  const ResidentMemory resident = resident_memory();
  if (stated) {
    if (*stated != kNoLimit) limit.bytes = *stated / here;
  } else {
    const std::uint64_t available = available_bytes(), allocated = allocated_bytes();
    if (available != kNoLimit) limit.bytes = available / here + resident.total();
    if (allocated != kNoLimit) limit.bytes = std::min(limit.bytes, allocated / here);
    limit.lenders = neighbours_on_host(comm); // and no rank takes of what another one is counting
  }
  const std::uint64_t least = resident.total() + kBytesOfAnyJob;
  refuse_together(comm, least > limit.bytes && limit.lenders.empty(), limit, "the job",
                  [&] { return std::max(least, need ? need() : 0); });
  set_memory_limit(std::move(limit));
}

void require_room(const Communicator& comm, std::uint64_t least, std::uint64_t most, std::string_view step) {
  const ProcessLimit limit = process_limit();
  if (limit.bytes != kNoLimit) make_room(most);
  const std::uint64_t used = memory_in_use();
  // As real numbers: the sum of absurd sizes must not wrap around.
  double excess = static_cast<double>(used) + static_cast<double>(least) - static_cast<double>(limit.bytes);
  if (all_reduce_value(comm, excess, Reduce::max) <= 0) return;
  const std::vector<double> excesses = all_gather(comm, excess);
  const std::vector<int> hosts = nodes_of_ranks(comm);
  if (!limit.lenders.empty()) {
    excess = 0;
    for (std::size_t rank = 0; rank < hosts.size(); ++rank)
      excess += hosts[rank] == hosts[static_cast<std::size_t>(comm.rank())] ? excesses[rank] : 0;
  }
  refuse_together(comm, excess > 0, limit, std::string(step), [&] { return used + std::min(most, kNoLimit / 4); });
}

} // namespace core::detail
