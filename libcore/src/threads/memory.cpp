#include "core/threads/memory.hpp"

#include <algorithm>
#include <cmath>
#include <fstream>
#include <limits>
#include <optional>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/status.hpp"
#include "core/threads/huge_vector.hpp"

namespace core {
namespace {

constexpr std::uint64_t kUnknown = std::numeric_limits<std::uint64_t>::max();

/// The first number of a file, if it is one: files of control groups say "max" for no limit.
std::optional<std::uint64_t> number_in(const std::string& path) {
  std::ifstream in(path);
  std::uint64_t number = 0;
  if (in >> number) return number;
  return std::nullopt;
}

/// Cached pages of files that the kernel drops when memory is asked for.
std::uint64_t reclaimable_in(const std::string& path) {
  std::ifstream in(path);
  std::uint64_t value = 0;
  for (std::string key; in >> key >> value;)
    if (key == "inactive_file") return value;
  return 0;
}

/// What is left of the limit of a group and of those above it.
std::uint64_t left_to_group(const std::string& root, std::string group, const char* limit, const char* usage) {
  std::uint64_t left = kUnknown;
  while (true) {
    const std::string directory = root + group + (group.ends_with('/') ? "" : "/");
    const auto most = number_in(directory + limit), used = number_in(directory + usage);
    if (most && used) {
      const std::uint64_t kept = *used - std::min(*used, reclaimable_in(directory + "memory.stat"));
      left = std::min(left, *most - std::min(*most, kept));
    }
    if (group.empty() || group == "/") return left;
    group.resize(group.rfind('/'));
  }
}

} // namespace

std::uint64_t available_bytes() {
  std::uint64_t available = kUnknown;
  std::ifstream lines("/proc/meminfo");
  for (std::string key, rest; lines >> key; std::getline(lines, rest)) {
    std::uint64_t kilobytes = 0;
    if (key == "MemAvailable:" && lines >> kilobytes) available = kilobytes * 1024;
  }
  std::ifstream groups("/proc/self/cgroup"); // "0::/path" of version 2, "7:memory:/path" of version 1
  for (std::string line; std::getline(groups, line);) {
    const std::size_t last = line.rfind(':');
    if (last == std::string::npos) continue;
    const std::string group = line.substr(last + 1);
    if (line.starts_with("0::"))
      available = std::min(available, left_to_group("/sys/fs/cgroup", group, "memory.max", "memory.current"));
    else if (line.find(":memory:") != std::string::npos)
      available = std::min(
          available, left_to_group("/sys/fs/cgroup/memory", group, "memory.limit_in_bytes", "memory.usage_in_bytes"));
  }
  return available;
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

std::string bytes_text(std::uint64_t bytes) {
  const double x = static_cast<double>(bytes);
  if (bytes != 0 && x < 1e6) return fmt::format("{:.0f} kB", std::ceil(x / 1e3));
  return x < 1e9 ? fmt::format("{:.0f} MB", x / 1e6) : fmt::format("{:.1f} GB", x / 1e9);
}

void require_available(const Communicator& comm, std::uint64_t bytes, const std::string& what) {
  // As real numbers: the sum of absurd sizes must not wrap around.
  const double here = all_reduce_value(comm.split_shared(), static_cast<double>(bytes), Reduce::sum);
  const std::uint64_t available = available_bytes();
  const int short_rank =
      all_reduce_value(comm, here > static_cast<double>(available) ? comm.rank() : comm.size(), Reduce::min);
  if (short_rank == comm.size()) return;
  const std::string mine =
      fmt::format("{} needs {} on a machine that has {}", what,
                  bytes_text(here < 1.8e19 ? static_cast<std::uint64_t>(here) : kUnknown), bytes_text(available));
  throw InputError(broadcast_string(comm, mine, short_rank));
}

void detail::throw_out_of_memory(std::size_t bytes) {
  throw OutOfMemory(bytes);
}

std::string describe_out_of_memory(const std::bad_alloc& error) {
  std::string text = "out of memory";
  if (const std::string phase = current_phase(); !phase.empty()) text += fmt::format(" ({})", phase);
  const auto* const known = dynamic_cast<const OutOfMemory*>(&error);
  if (known == nullptr) return text;
  constexpr std::size_t kSmall = 1'000'000;
  if (known->bytes() == OutOfMemory::kAbsurd) return text + ": more was asked for than any machine has";
  return text + fmt::format(": {} were asked for", known->bytes() < kSmall ? fmt::format("{} bytes", known->bytes())
                                                                           : bytes_text(known->bytes()));
}

} // namespace core
