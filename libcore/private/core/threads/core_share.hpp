// How many threads a rank can run without taking a core from another rank or job.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/mpi/communicator.hpp"

namespace core {

/// What is known of the processors of one rank.
struct ProcessorLimits {
  std::vector<int> cores; ///< physical cores of its affinity mask, as in Binding
  std::optional<double>
      of_node; ///< cores that a control group's quota or Slurm grants to the ranks of its node together
};

/// The share of `ranks[rank]`, at least 1, where `ranks` are all of a machine: each core is divided among those that may
/// use it. Local.
[[nodiscard]] int share_of_cores(std::span<const ProcessorLimits> ranks, std::size_t rank);

/// The cores of a job.
struct CoreShare {
  int threads = 1;   ///< the smallest share of any rank
  int used = 0;      ///< cores that the ranks of this machine may use together
  int available = 0; ///< cores that they could use if the launcher did not bind them
};

/// Hosts with one kernel, such as containers, count as one machine. Collective.
[[nodiscard]] CoreShare find_core_share(const Communicator& comm);

} // namespace core
