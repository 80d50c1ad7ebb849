// Arrays on disk: they keep what is written, the process keeps its limit, and no file stays.
#include "core/threads/disk_memory.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>

#include <gtest/gtest.h>
#include <unistd.h>

#include "core/mpi/communicator.hpp"
#include "core/threads/huge_vector.hpp"
#include "message_of.hpp"
#include "temporary_directory.hpp"

namespace core {
namespace {

constexpr std::uint64_t kMebi = std::uint64_t{1} << 20;

/// What this process has in memory, in bytes.
std::uint64_t resident_bytes() {
  std::ifstream file("/proc/self/statm");
  std::uint64_t size = 0, resident = 0;
  file >> size >> resident;
  return resident * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
}

// The first: a process has one directory.
TEST(DiskMemory, RefusesADirectoryInMemory) {
  EXPECT_EQ(test::message_of([] { limit_resident_memory(kMebi, "/absent"); }),
            "cannot keep temporary files in /absent: No such file or directory");
  if (!std::filesystem::is_directory("/dev/shm")) GTEST_SKIP() << "there is no file system in memory here";
  EXPECT_EQ(test::message_of([] { limit_resident_memory(kMebi, "/dev/shm"); }),
            "/dev/shm is in memory, not on a disk: set TMPDIR to a directory that is");
}

TEST(DiskMemory, KeepsAProcessWithinItsLimit) {
  const Communicator world = Communicator::world();
  const test::TemporaryDirectory directory(world);
  const std::uint64_t before = resident_bytes(), limit = before + 96 * kMebi;
  limit_resident_memory(limit, directory.path());
  UntouchedVector<std::uint64_t> large;
  {
    const AllocateOnDisk on_disk;
    large.resize(512 * kMebi / sizeof(std::uint64_t));
  }
  std::uint64_t most = 0;
  for (std::size_t i = 0; i < large.size(); ++i) {
    large[i] = i * 3;
    if (i % (kMebi / sizeof(std::uint64_t)) == 0) {
      usleep(100); // on a busy machine the thread that gives pages back needs its turn
      most = std::max(most, resident_bytes());
    }
  }
  EXPECT_LT(most, limit);
  EXPECT_GT(most, before + 32 * kMebi);
  std::uint64_t wrong = 0;
  for (std::size_t i = 0; i < large.size(); ++i) wrong += large[i] != i * 3 ? 1U : 0U;
  EXPECT_EQ(wrong, 0U);
  EXPECT_TRUE(std::filesystem::is_empty(directory.path())) << "its files have no names";
}

TEST(DiskMemory, IsForArraysMadeInItsScope) {
  const UntouchedVector<std::byte> in_memory(256 * kMebi, std::byte{1});
  usleep(100'000);
  EXPECT_GT(resident_bytes(), 256 * kMebi) << "it cannot be given back";
}

} // namespace
} // namespace core
