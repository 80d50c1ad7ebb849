// The RDMA ports of a host, as Linux lists them: InfiniBand, RoCE, Omni-Path and EFA.
#pragma once

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>
#include <system_error>

namespace core {

/// The rate of the fastest active port in bytes per second; 0 without one. `root` is put before /sys. Local.
[[nodiscard]] inline double fabric_bytes_per_second(const std::string& root = "") {
  constexpr int kActive = 4;
  constexpr double kBytesPerGigabit = 1e9 / 8;
  double fastest = 0;
  std::error_code no_such_folder;
  for (const auto& device : std::filesystem::directory_iterator(root + "/sys/class/infiniband", no_such_folder)) {
    for (const auto& port : std::filesystem::directory_iterator(device.path() / "ports", no_such_folder)) {
      int state = 0;
      double gigabits = 0;
      std::ifstream(port.path() / "state") >> state;   // "4: ACTIVE"
      std::ifstream(port.path() / "rate") >> gigabits; // "100 Gb/sec (4X EDR)"
      if (state == kActive) fastest = std::max(fastest, gigabits * kBytesPerGigabit);
    }
  }
  return fastest;
}

} // namespace core
