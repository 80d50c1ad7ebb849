// Limits of processor time, each of which is shared by the ranks of one group. All functions are local.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>

namespace core {

struct CpuQuota {
  std::uint64_t group = 0; ///< the same in all containers of a machine
  double cores = 0;        ///< 0: no limit
};

/// The smallest quotas of a rank. Their number is fixed, so that ranks can gather them.
using CpuQuotas = std::array<CpuQuota, 4>;

/// Those of this process's control groups, and Slurm's of its node. `root` is put before /proc and /sys.
[[nodiscard]] CpuQuotas cpu_quotas(const std::string& root = "");

/// The cores that `mine` leave to a rank, where `all` are those of each rank of the machine. Infinity without a quota.
[[nodiscard]] double share_of_quotas(const CpuQuotas& mine, std::span<const CpuQuotas> all);

} // namespace core
