// What is read from /proc and /sys, on mock files.
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <limits>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "core/cpu_quotas.hpp"
#include "core/fabric_ports.hpp"
#include "core/threads/binding.hpp"
#include "core/threads/core_share.hpp"
#include "core/threads/memory_limits.hpp"

namespace core {
namespace {

class SystemFiles : public ::testing::Test {
 protected:
  void TearDown() override { std::filesystem::remove_all(root()); }

  static std::string root() { return fmt::format("{}system_files_{}", ::testing::TempDir(), getpid()); }

  static void put(const std::string& name, const std::string& text) {
    const std::filesystem::path path = root() + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text << '\n';
  }

  static void put_v1(const std::string& group, const char* limit, const char* usage, const char* counters) {
    put(fmt::format("/sys/fs/cgroup/memory{}/memory.limit_in_bytes", group), limit);
    put(fmt::format("/sys/fs/cgroup/memory{}/memory.usage_in_bytes", group), usage);
    put(fmt::format("/sys/fs/cgroup/memory{}/memory.stat", group), counters);
  }

  static void put_v2(const std::string& group, const char* limit, const char* usage, const char* counters) {
    put(fmt::format("/sys/fs/cgroup{}/memory.max", group), limit);
    put(fmt::format("/sys/fs/cgroup{}/memory.current", group), usage);
    put(fmt::format("/sys/fs/cgroup{}/memory.stat", group), counters);
  }
};

TEST_F(SystemFiles, PageCacheIsFreeButSharedMemoryIsNot) {
  put("/proc/self/cgroup", "0::/job");
  put_v2("/job", "600", "550", "anon 20\nfile 530\nshmem 50\ninactive_file 80\nactive_file 400");
  EXPECT_EQ(control_group_bytes_left(root()), 530U);
}

TEST_F(SystemFiles, Version1CountsTheCacheOfChildGroups) {
  put("/proc/self/cgroup", "8:cpu,cpuacct:/other\n7:memory:/job/step\n0::/");
  put_v1("/job", "600", "500", "inactive_file 0\nactive_file 0\ntotal_inactive_file 300\ntotal_active_file 180");
  put_v1("/job/step", "9223372036854771712", "500", "total_inactive_file 300\ntotal_active_file 180");
  put_v1("/other", "1", "0", "");
  EXPECT_EQ(control_group_bytes_left(root()), 580U);
}

TEST_F(SystemFiles, TheTightestOfNestedGroupsCounts) {
  put("/proc/self/cgroup", "0::/job:7/step/task");
  put_v2("/job:7/step/task", "max", "10", "");
  EXPECT_EQ(control_group_bytes_left(root()), std::numeric_limits<std::uint64_t>::max());
  put_v2("/job:7/step", "500", "100", "active_file 110"); // the counters are not read at one moment
  EXPECT_EQ(control_group_bytes_left(root()), 500U);
  put_v2("/job:7", "1000", "900", "active_file 200");
  EXPECT_EQ(control_group_bytes_left(root()), 300U);
  put_v2("", "1000", "1001", ""); // of a container
  EXPECT_EQ(control_group_bytes_left(root()), 0U);
}

TEST_F(SystemFiles, TheSmallestQuotaOfProcessorTimeCounts) {
  if (std::getenv("SLURM_CPUS_ON_NODE") != nullptr) GTEST_SKIP() << "Slurm adds a quota";
  put("/proc/self/cgroup", "0::/job/step");
  put("/sys/fs/cgroup/job/step/cpu.max", "max 100000");
  EXPECT_EQ(cpu_quotas(root()).front().cores, 0) << "no quota";
  put("/sys/fs/cgroup/job/cpu.max", "650000 100000");
  EXPECT_EQ(cpu_quotas(root()).front().cores, 6.5);
  put("/sys/fs/cgroup/cpu.max", "100000 50000"); // of a container
  EXPECT_EQ(cpu_quotas(root()).front().cores, 2);

  put("/proc/self/cgroup", "9:cpuset:/other\n8:cpu,cpuacct:/job");
  for (const auto& [group, quota] : {std::pair("other", "100000"), {"job", "300000"}, {".", "-1"}}) {
    put(fmt::format("/sys/fs/cgroup/cpu/{}/cpu.cfs_quota_us", group), quota);
    put(fmt::format("/sys/fs/cgroup/cpu/{}/cpu.cfs_period_us", group), "100000");
  }
  EXPECT_EQ(cpu_quotas(root()).front().cores, 3);
}

TEST_F(SystemFiles, AQuotaIsDividedAmongTheRanksOfItsGroup) {
  if (std::getenv("SLURM_CPUS_ON_NODE") != nullptr) GTEST_SKIP() << "Slurm adds a quota";
  std::vector<CpuQuotas> ranks;
  for (const std::string container : {"/a", "/b", "/c", "/d", "/d"}) {
    put(container + "/proc/self/cgroup", "0::/");
    put(container + "/sys/fs/cgroup/cpu.max", "1600000 100000");
    ranks.push_back(cpu_quotas(root() + container));
  }
  EXPECT_EQ(share_of_quotas(ranks.front(), ranks), 16);
  EXPECT_EQ(share_of_quotas(ranks.back(), ranks), 8);

  ranks.clear();
  put("/sys/fs/cgroup/job/cpu.max", "600000 100000");
  for (const std::string task : {"/job/0", "/job/1"}) {
    put("/proc/self/cgroup", "0::" + task);
    put("/sys/fs/cgroup" + task + "/cpu.max", "400000 100000");
    ranks.push_back(cpu_quotas(root()));
  }
  EXPECT_EQ(share_of_quotas(ranks.front(), ranks), 3);
}

TEST_F(SystemFiles, TheFastestActivePortOfAFabricCounts) {
  EXPECT_EQ(fabric_bytes_per_second(root()), 0);
  const auto put_port = [](const std::string& port, const char* state, const char* rate) {
    put("/sys/class/infiniband/" + port + "/state", state);
    put("/sys/class/infiniband/" + port + "/rate", rate);
  };
  put_port("mlx5_0/ports/1", "1: DOWN", "200 Gb/sec (4X HDR)");
  EXPECT_EQ(fabric_bytes_per_second(root()), 0);
  put_port("mlx5_0/ports/2", "4: ACTIVE", "100 Gb/sec (4X EDR)");
  put_port("mlx5_1/ports/1", "4: ACTIVE", "2.5 Gb/sec (1X SDR)");
  EXPECT_EQ(fabric_bytes_per_second(root()), 12.5e9);
}

TEST(ShareOfCores, EachCoreIsDividedAmongItsRanks) {
  const ProcessorLimits first_socket{parse_ranges("0-11"), {}}, second_socket{parse_ranges("12-23"), {}};
  const std::vector<ProcessorLimits> ranks{first_socket, first_socket, first_socket, second_socket};
  EXPECT_EQ(share_of_cores(ranks, 0), 4);
  EXPECT_EQ(share_of_cores(ranks, 3), 12);
  EXPECT_EQ(share_of_cores(std::vector<ProcessorLimits>(3, {{0, 1}, {}}), 0), 1);
  EXPECT_EQ(share_of_cores(std::vector<ProcessorLimits>(2, {parse_ranges("0-63"), 7}), 0), 3);
  EXPECT_EQ(share_of_cores(std::vector<ProcessorLimits>(1), 0), 1);
}

TEST_F(SystemFiles, HardwareThreadsAreNotCores) {
  const std::vector<Binding> alone{{"a", {0, 1, 2, 3}, {}, {0, 1}}};
  EXPECT_EQ(describe(alone, 4), "1 rank on 1 host, 2 cores; more than one thread per core");
}

} // namespace
} // namespace core
