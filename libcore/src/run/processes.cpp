#include "core/run/processes.hpp"

#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>

#include "core/parse_integer.hpp"

namespace core::detail {
namespace {

std::vector<Process> all_processes() {
  std::vector<Process> all;
  std::error_code error; // a directory that vanishes while it is read ends the list: callers look again
  for (std::filesystem::directory_iterator entry("/proc", error), end; !error && entry != end; entry.increment(error)) {
    const auto id = parse_integer<pid_t>(entry->path().filename().string());
    if (!id) continue;
    if (std::optional<Process> process = read_process(*id)) all.push_back(*std::move(process));
  }
  return all;
}

} // namespace

/// From "ID (NAME) STATE PARENT …"; the name may hold blanks and parentheses.
std::optional<Process> read_process(pid_t id) {
  std::ifstream file("/proc/" + std::to_string(id) + "/stat");
  std::string text;
  if (!std::getline(file, text)) return std::nullopt;
  const std::size_t open = text.find('(');
  const std::size_t close = text.rfind(')');
  if (open == std::string::npos || close == std::string::npos || close < open) return std::nullopt;
  Process process{.id = id, .name = text.substr(open + 1, close - open - 1)};
  char state = '?';
  std::istringstream rest(text.substr(close + 1));
  if (!(rest >> state >> process.parent)) return std::nullopt;
  process.ended = state == 'Z' || state == 'X';
  return process;
}

std::vector<Process> descendants(pid_t root) {
  std::vector<Process> all = all_processes();
  std::vector<Process> found;
  std::vector<pid_t> parents{root};
  for (std::size_t next = 0; next < parents.size(); ++next) {
    for (Process& process : all) {
      if (process.parent != parents[next] || process.id == root) continue;
      parents.push_back(process.id);
      found.push_back(process);
      process.parent = 0;
    }
  }
  return found;
}

bool has_variable(pid_t id, const std::string& name) {
  std::ifstream entries("/proc/" + std::to_string(id) + "/environ");
  for (std::string entry; std::getline(entries, entry, '\0');) {
    if (entry.starts_with(name + '=')) return true;
  }
  return false;
}

} // namespace core::detail
