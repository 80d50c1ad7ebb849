// The form in which Slurm's variables give a number for each node.
#pragma once

#include <cstdlib>
#include <sstream>
#include <string>
#include <vector>

namespace core {

/// "4(x2),3" gives 4, 4, 3. Empty for any other form. Local.
[[nodiscard]] inline std::vector<int> expand_counts(const std::string& text) {
  constexpr long kMost = 1 << 20;
  std::vector<int> counts;
  std::istringstream items(text);
  for (std::string item; std::getline(items, item, ',');) {
    const std::size_t repeats = item.find("(x");
    const long count = std::strtol(item.c_str(), nullptr, 10);
    const long times = repeats == std::string::npos ? 1 : std::strtol(item.c_str() + repeats + 2, nullptr, 10);
    if (count < 1 || count > kMost || times < 1 || times > kMost - std::ssize(counts)) return {};
    counts.insert(counts.end(), static_cast<std::size_t>(times), static_cast<int>(count));
  }
  return counts;
}

} // namespace core
