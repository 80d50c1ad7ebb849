// The limits that a scheduler or a shell puts on memory: control groups, Slurm's allocation and resource limits.
#pragma once

#include <cstdint>
#include <string>

namespace core {

/// Bytes that are left to this process's control group (version 1 or 2) and to the groups above it, before it is killed
/// or throttled; the largest number where there is no limit. The page cache does not count as used. `root` is put before
/// /proc and /sys. Local.
[[nodiscard]] std::uint64_t control_group_bytes_left(const std::string& root = "");

/// Bytes that this process may still allocate under `ulimit -v` and `ulimit -d`; the largest number where there is no
/// limit. Unlike available_bytes(), they are not shared with the other ranks of the machine. Local.
[[nodiscard]] std::uint64_t address_space_left();

namespace detail {
/// What Slurm has allocated to the job on this node, by the environment; the largest number if it does not say. Local.
[[nodiscard]] std::uint64_t allocated_bytes();
} // namespace detail

} // namespace core
