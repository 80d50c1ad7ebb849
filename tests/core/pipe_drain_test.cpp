#include "../../libcore/src/run/pipe_drain.hpp"

#include <array>
#include <chrono>
#include <cstdio>
#include <thread>

#include <gtest/gtest.h>
#include <unistd.h>

namespace {

TEST(PipeDrain, WaitsForTheLastByteOrTheDeadline) {
  std::array<int, 2> ends{};
  ASSERT_EQ(pipe(ends.data()), 0);
  const int reading = ends[0];
  const int writing = ends[1];
  EXPECT_TRUE(core::detail::wait_until_drained(writing, std::chrono::seconds(0)));

  char byte = 0;
  ASSERT_EQ(write(writing, "ab", 2), 2);
  ASSERT_EQ(read(reading, &byte, 1), 1);
  EXPECT_FALSE(core::detail::wait_until_drained(writing, std::chrono::milliseconds(10)));

  std::thread late_reader([&] {
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    EXPECT_EQ(read(reading, &byte, 1), 1);
  });
  EXPECT_TRUE(core::detail::wait_until_drained(writing, std::chrono::seconds(60)));
  late_reader.join();
  close(reading);
  close(writing);
}

TEST(PipeDrain, DoesNotWaitForAFile) {
  std::FILE* const file = std::tmpfile();
  ASSERT_NE(file, nullptr);
  ASSERT_EQ(pwrite(fileno(file), "ab", 2, 0), 2); // FIONREAD counts these
  EXPECT_TRUE(core::detail::wait_until_drained(fileno(file), std::chrono::seconds(0)));
  std::fclose(file);
}

} // namespace
