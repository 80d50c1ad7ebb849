#include "process_memory.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <fstream>
#include <sstream>
#include <string>

#include <fcntl.h>
#include <malloc.h>
#include <sys/mman.h>
#include <unistd.h>

namespace core {
namespace {

/// Gives back the pages of the program and its libraries that are as in their files. Most were used once, at the start
/// (24 MiB in a rank of pregel). Mappings with changed pages stay: MPIs write their hooks into the C library's code.
void give_back_code() {
  std::ifstream maps("/proc/self/smaps");
  std::uintptr_t begin = 0, end = 0;
  bool is_code = false;
  for (std::string line; std::getline(maps, line);) {
    std::istringstream fields(line);
    if (line.starts_with("Anonymous:")) {
      std::string name;
      std::uint64_t changed = 0;
      if (is_code && fields >> name >> changed && changed == 0)
        (void)madvise(reinterpret_cast<void*>(begin), end - begin, MADV_DONTNEED); // NOLINT(performance-no-int-to-ptr)
    } else if (line.find('-') < line.find(' ')) { // "begin-end permissions offset device inode path"
      char dash = 0;
      std::string permissions;
      fields >> std::hex >> begin >> dash >> end >> permissions;
      is_code = (permissions == "r-xp" || permissions == "r--p") && line.contains(" /");
    }
  }
}

} // namespace

ResidentMemory resident_memory(pid_t process) noexcept {
  std::array<char, 256> text{};
  if (process != 0) (void)std::snprintf(text.data(), text.size(), "/proc/%d/statm", process);
  const int file = open(process != 0 ? text.data() : "/proc/self/statm", O_RDONLY | O_CLOEXEC);
  if (file < 0) return {};
  const ssize_t length = read(file, text.data(), text.size() - 1);
  close(file);
  if (length <= 0) return {};
  std::array<std::uint64_t, 3> pages{}; // mapped, resident, shared
  const char *next = text.data(), *const end = next + length;
  for (std::uint64_t& count : pages) next = std::min(std::from_chars(next, end, count).ptr + 1, end);
  const auto page = static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  return {(pages[1] - std::min(pages[1], pages[2])) * page, pages[2] * page};
}

std::uint64_t resident_shared_memory() {
  std::ifstream status("/proc/self/status");
  std::uint64_t kibibytes = 0;
  for (std::string key; status >> key; std::getline(status, key))
    if (key == "RssShmem:" && status >> kibibytes) break;
  return kibibytes * 1024;
}

void give_back_unused_memory() {
  (void)mallopt(M_MMAP_THRESHOLD, 256 << 10);
  (void)malloc_trim(0);
  give_back_code();
}

} // namespace core
