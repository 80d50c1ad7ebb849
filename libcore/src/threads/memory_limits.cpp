#include "core/threads/memory_limits.hpp"

#include <algorithm>
#include <array>
#include <fstream>
#include <limits>
#include <optional>
#include <string_view>
#include <utility>

#include <sys/resource.h>

namespace core {
namespace {

constexpr std::uint64_t kNoMemoryLimit = std::numeric_limits<std::uint64_t>::max();

/// The files of one version of control groups.
struct MemoryController {
  const char* mount;
  const char* limit;
  const char* throttle; ///< above it, the kernel makes the processes sleep; version 1 has none
  const char* usage;
  /// Keys of memory.stat for the pages that the kernel drops, or writes and drops, when memory is asked for; with those
  /// of child groups, as in `usage`. The keys "cache" and "file" would include shared memory, which stays.
  std::array<const char*, 2> page_cache;
};

constexpr MemoryController kControllerV1{"/sys/fs/cgroup/memory",
                                         "memory.limit_in_bytes",
                                         nullptr,
                                         "memory.usage_in_bytes",
                                         {"total_active_file", "total_inactive_file"}};
constexpr MemoryController kControllerV2{
    "/sys/fs/cgroup", "memory.max", "memory.high", "memory.current", {"active_file", "inactive_file"}};

/// The first number of a file, if it is one: files of control groups say "max" for no limit.
std::optional<std::uint64_t> number_in(const std::string& path) {
  std::ifstream in(path);
  std::uint64_t number = 0;
  if (in >> number) return number;
  return std::nullopt;
}

/// The number on the line that begins with `key`; 0 if there is none.
std::uint64_t counter_in(const std::string& path, std::string_view key) {
  std::ifstream in(path);
  std::uint64_t value = 0;
  for (std::string word, rest; in >> word; std::getline(in, rest))
    if (word == key && in >> value) return value;
  return 0;
}

std::uint64_t left_to_group(const std::string& root, const MemoryController& controller, std::string group) {
  std::uint64_t left = kNoMemoryLimit;
  const std::string mount = root + controller.mount;
  while (true) {
    const std::string directory = mount + group + '/';
    std::uint64_t most = number_in(directory + controller.limit).value_or(kNoMemoryLimit);
    if (controller.throttle != nullptr)
      most = std::min(most, number_in(directory + controller.throttle).value_or(most));
    if (most != kNoMemoryLimit) {
      std::uint64_t kept = number_in(directory + controller.usage).value_or(0);
      for (const char* const key : controller.page_cache)
        kept -= std::min(kept, counter_in(directory + "memory.stat", key));
      left = std::min(left, most - std::min(most, kept));
    }
    const std::size_t slash = group.rfind('/');
    if (slash == std::string::npos) return left;
    group.resize(slash);
  }
}

} // namespace

std::uint64_t control_group_bytes_left(const std::string& root) {
  std::uint64_t left = kNoMemoryLimit;
  std::ifstream lines(root + "/proc/self/cgroup"); // "0::/path" of version 2, "7:memory:/path" of version 1
  for (std::string id, controllers, group;
       std::getline(lines, id, ':') && std::getline(lines, controllers, ':') && std::getline(lines, group);) {
    if (controllers.empty())
      left = std::min(left, left_to_group(root, kControllerV2, group));
    else if (controllers.contains("memory"))
      left = std::min(left, left_to_group(root, kControllerV1, group));
  }
  return left;
}

std::uint64_t address_space_left() {
  std::uint64_t left = kNoMemoryLimit;
  for (const auto& [resource, key] : {std::pair(RLIMIT_AS, "VmSize:"), std::pair(RLIMIT_DATA, "VmData:")}) {
    rlimit limit{};
    if (getrlimit(resource, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) continue;
    const std::uint64_t most = limit.rlim_cur, used = counter_in("/proc/self/status", key) * 1024;
    left = std::min(left, most - std::min(most, used));
  }
  return left;
}

} // namespace core
