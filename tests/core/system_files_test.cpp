// What is read from /proc, /sys and Slurm's variables, on mocks.
#include <array>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <limits>
#include <sstream>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "../../libcore/src/files/file_calls.hpp"
#include "core/cpu_quotas.hpp"
#include "core/fabric_ports.hpp"
#include "core/threads/binding.hpp"
#include "core/threads/core_share.hpp"
#include "core/threads/memory.hpp"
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

TEST_F(SystemFiles, AGroupIsNotFilledUntilItIsThrottled) {
  put("/proc/self/cgroup", "0::/job/step");
  put_v2("/job/step", "max", "30", "inactive_file 10");
  put("/sys/fs/cgroup/job/step/memory.high", "max");
  EXPECT_EQ(control_group_bytes_left(root()), std::numeric_limits<std::uint64_t>::max());
  put("/sys/fs/cgroup/job/step/memory.high", "200");
  EXPECT_EQ(control_group_bytes_left(root()), 180U);
  put("/sys/fs/cgroup/job/step/memory.max", "150");
  EXPECT_EQ(control_group_bytes_left(root()), 130U);
  put_v2("/job", "1000", "50", "");
  put("/sys/fs/cgroup/job/memory.high", "100");
  EXPECT_EQ(control_group_bytes_left(root()), 50U);
}

TEST_F(SystemFiles, RamDisksAreMemoryAlsoBelowOtherDevices) {
  put("/sys/dev/block/unused", "");
  struct statfs system {};
  struct stat status {};
  ASSERT_EQ(statfs(root().c_str(), &system) | stat(root().c_str(), &status), 0);
  if (system.f_type == BTRFS_SUPER_MAGIC || system.f_type == OVERLAYFS_SUPER_MAGIC || is_in_memory(root()))
    GTEST_SKIP() << "the test's folder does not lie directly on a disk";
  const auto link = [](const std::string& name, const std::string& device) {
    put("/sys/block/" + device + "/dev", "");
    put(name, "");
    std::filesystem::remove(root() + name);
    std::filesystem::create_directory_symlink(root() + "/sys/block/" + device, root() + name);
  };
  const auto is_memory_on = [&](const std::string& device) {
    link(fmt::format("/sys/dev/block/{}:{}", major(status.st_dev), minor(status.st_dev)), device);
    return is_in_memory(root(), root());
  };
  put("/sys/block/sda/sda1/partition", "1");
  put("/sys/block/ram0/ram0p1/partition", "1");
  link("/sys/block/dm-0/slaves/sda1", "sda/sda1");
  link("/sys/block/dm-1/slaves/dm-0", "dm-0");
  link("/sys/block/dm-1/slaves/zram1", "zram1");
  put("/sys/block/loop0/loop/backing_file", "/dev/shm");
  put("/sys/block/loop1/loop/backing_file", root()); // mounted over its own file
  for (const char* const device : {"zram1", "ram0", "ram0/ram0p1", "dm-1"}) EXPECT_TRUE(is_memory_on(device)) << device;
  for (const char* const device : {"sda", "sda/sda1", "dm-0", "loop1"}) EXPECT_FALSE(is_memory_on(device)) << device;
  EXPECT_EQ(is_memory_on("loop0"), is_in_memory("/dev/shm"));
}

/// What `ask` returns, in mebibytes, while these variables are set: "NAME=VALUE ...", without SLURM_. 0 for no limit.
std::uint64_t mebibytes_with(const std::string& variables, std::uint64_t (*ask)() = detail::allocated_bytes) {
  std::vector<std::string> names;
  std::istringstream words(variables);
  for (std::string name, value; std::getline(words >> std::ws, name, '=') && words >> value;)
    setenv(names.emplace_back(name == "NODENAME" ? "SLURMD_NODENAME" : "SLURM_" + name).c_str(), value.c_str(), 1);
  const std::uint64_t bytes = ask();
  for (const std::string& name : names) unsetenv(name.c_str());
  return bytes == std::numeric_limits<std::uint64_t>::max() ? 0 : bytes >> 20U;
}

class SlurmAllocation : public ::testing::Test {
 protected:
  void SetUp() override {
    if (std::getenv("SLURM_JOB_ID") != nullptr) GTEST_SKIP() << "Slurm sets the variables";
  }
};

TEST_F(SlurmAllocation, IsByNodeCpuOrGpu) {
  EXPECT_EQ(mebibytes_with(""), 0U);
  EXPECT_EQ(mebibytes_with("MEM_PER_NODE=2048"), 2048U);
  EXPECT_EQ(mebibytes_with("MEM_PER_NODE=0"), 0U) << "--mem=0 asks for the whole node";
  EXPECT_EQ(mebibytes_with("MEM_PER_NODE=1"), 0U);
  EXPECT_EQ(mebibytes_with("MEM_PER_CPU=100 CPUS_ON_NODE=4"), 400U);
  EXPECT_EQ(mebibytes_with("MEM_PER_GPU=100 GPUS_ON_NODE=3"), 300U);
  EXPECT_LT(mebibytes_with("MEM_PER_NODE=100", available_bytes), 100U);
}

TEST_F(SlurmAllocation, CountsTheUsableCpusOfThisNode) {
  const std::string job =
      "MEM_PER_CPU=100 JOB_CPUS_PER_NODE=16(x2),2,3,4(x3),5 JOB_NODELIST=n[09-10,12],big,r[1-2]n[1-2] ";
  for (const auto& [node, mebibytes] :
       {std::pair("n09", 1600U), {"n10", 1600}, {"n12", 200}, {"big", 300}, {"r2n1", 400}, {"r2n2", 500}, {"n9", 200}})
    EXPECT_EQ(mebibytes_with(job + "NODENAME=" + node), mebibytes) << node;
  EXPECT_EQ(mebibytes_with(job + "NODENAME=n12 NODEID=0"), 200U);
  EXPECT_EQ(mebibytes_with(job + "NODENAME=n10 CPUS_ON_NODE=32"), 1600U) << "--hint=nomultithread";
  EXPECT_EQ(mebibytes_with(job + "NODENAME=n10 CPUS_ON_NODE=1"), 1600U) << "the step of mpirun's daemon";
}

TEST_F(SlurmAllocation, TheNameOfTheHostBeatsThatOfTheBatchHost) {
  std::array<char, 256> host{};
  ASSERT_EQ(gethostname(host.data(), host.size() - 1), 0);
  EXPECT_EQ(mebibytes_with(fmt::format("MEM_PER_CPU=100 JOB_CPUS_PER_NODE=16,4,2 JOB_NODELIST=first,{},last "
                                       "NODENAME=first NODEID=0 CPUS_ON_NODE=16",
                                       host.data())),
            400U);
}

TEST_F(SlurmAllocation, ANodeOfUnknownPlaceIsTheSmallest) {
  const std::string job = "MEM_PER_CPU=100 JOB_CPUS_PER_NODE=16(x2),2 ";
  EXPECT_EQ(mebibytes_with(job + "NODEID=1"), 1600U);
  for (const char* const more : {"", "NODEID=2", "NODEID=3", "NODEID=1 STEP_NUM_NODES=2", "NODEID=0 CPUS_ON_NODE=2"})
    EXPECT_EQ(mebibytes_with(job + more), 200U) << more;
}

TEST_F(SlurmAllocation, EachComponentOfAHeterogeneousJobHasItsOwn) {
  const std::string job =
      "MEM_PER_NODE=9000 JOB_NODELIST=a,b[1-2] JOB_CPUS_PER_NODE=1,8,2 "
      "MEM_PER_NODE_HET_GROUP_0=9000 JOB_NODELIST_HET_GROUP_0=a JOB_CPUS_PER_NODE_HET_GROUP_0=1 "
      "MEM_PER_CPU_HET_GROUP_1=50 JOB_NODELIST_HET_GROUP_1=b[1-2] JOB_CPUS_PER_NODE_HET_GROUP_1=8,2 ";
  for (const auto& [node, mebibytes] : {std::pair("a", 9000U), {"b1", 400}, {"b2", 100}})
    EXPECT_EQ(mebibytes_with(job + "NODENAME=" + node), mebibytes) << node;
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
