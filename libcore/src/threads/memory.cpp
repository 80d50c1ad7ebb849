#include "core/threads/memory.hpp"

#include <algorithm>
#include <fstream>
#include <limits>

#include <fmt/format.h>

#include "core/detail/threads/huge_vector.hpp"
#include "core/error.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/copy_placement.hpp"
#include "core/threads/memory_limits.hpp"
#include "process_memory.hpp"

namespace core {
namespace {

constexpr std::uint64_t kUnknown = std::numeric_limits<std::uint64_t>::max();

} // namespace

std::uint64_t available_bytes() {
  std::uint64_t available = kUnknown;
  std::ifstream lines("/proc/meminfo");
  for (std::string key, rest; lines >> key; std::getline(lines, rest)) {
    std::uint64_t kilobytes = 0;
    if (key == "MemAvailable:" && lines >> kilobytes) available = kilobytes * 1024;
  }
  if (const std::uint64_t allocated = detail::allocated_bytes(); allocated != kUnknown)
    available = std::min(available, allocated - std::min(allocated, resident_memory().anonymous));
  return std::min(available, control_group_bytes_left());
}

std::uint64_t machine_bytes() {
  std::uint64_t kilobytes = 0;
  std::ifstream lines("/proc/meminfo");
  for (std::string key, unit; lines >> key;) {
    std::uint64_t value = 0;
    lines >> value;
    std::getline(lines, unit);
    if (key == "MemTotal:" || key == "SwapTotal:") kilobytes += value;
  }
  return kilobytes == 0 ? kUnknown : kilobytes * 1024;
}

void require_available(const Communicator& comm, std::uint64_t bytes, const std::string& what) {
  // As real numbers: the sum of absurd sizes must not wrap around.
  const std::vector<double> needs = all_gather(comm, static_cast<double>(bytes));
  const std::vector<int> nodes = nodes_of_ranks(comm);
  double here = 0;
  for (std::size_t rank = 0; rank < needs.size(); ++rank)
    if (nodes[rank] == nodes[static_cast<std::size_t>(comm.rank())]) here += needs[rank];
  const std::uint64_t available = available_bytes();
  const std::uint64_t allowed = address_space_left();
  const bool machine_is_short = here > static_cast<double>(available);
  const int short_rank =
      all_reduce_value(comm, machine_is_short || bytes > allowed ? comm.rank() : comm.size(), Reduce::min);
  if (short_rank == comm.size()) return;
  const std::string mine =
      machine_is_short
          ? fmt::format("{} needs {} on a machine that has {}", what,
                        bytes_text(here < 1.8e19 ? static_cast<std::uint64_t>(here) : kUnknown), bytes_text(available))
          : fmt::format("{} needs {} on a rank to which ulimit -v or -d leaves {}", what, bytes_text(bytes),
                        bytes_text(allowed));
  throw InputError(broadcast_string(comm, mine, short_rank));
}

void detail::throw_out_of_memory(std::size_t bytes) {
  throw OutOfMemory(bytes);
}

} // namespace core
