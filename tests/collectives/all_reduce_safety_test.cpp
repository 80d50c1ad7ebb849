// Ranks that disagree, ranks that do not come: an error that names them, everywhere, and never a hang.
#include <algorithm>
#include <chrono>
#include <functional>
#include <thread>

#include "all_reduce_support.hpp"
#include "core/detail/clock.hpp"
#include "core/mpi/collectives.hpp"

namespace {

using namespace all_reduce_test;
using namespace collectives;

/// What the call says when it fails; "" when it does not.
std::string message_of(const std::function<void()>& call) {
  try {
    call();
  } catch (const core::Error& error) {
    return error.what();
  }
  return "";
}

struct Mistake {
  const char* name;
  std::function<void(AllReducer&, bool wrong)> call; ///< `wrong` on the last rank
  std::vector<std::string> words;                    ///< that the error must have
};

std::vector<Mistake> mistakes() {
  const std::string last = " on rank " + std::to_string(world().size() - 1);
  return {{"count",
           [](AllReducer& reducer, bool wrong) {
             std::vector<float> data(wrong ? 1001 : 1000);
             reducer.all_reduce(std::span(data));
           },
           {"count: 1000 on rank", "1001" + last}},
          {"count_long",
           [](AllReducer& reducer, bool wrong) {
             std::vector<float> data(wrong ? 10 : 1'000'000);
             reducer.all_reduce(std::span(data));
           },
           {"count: 1000000 on rank", "10" + last}},
          {"type",
           [](AllReducer& reducer, bool wrong) {
             std::vector<float> floats(100);
             std::vector<double> doubles(100);
             if (wrong)
               reducer.all_reduce(std::span(doubles));
             else
               reducer.all_reduce(std::span(floats));
           },
           {"type: f32 on rank", "f64" + last}},
          {"operation_and_call",
           [](AllReducer& reducer, bool wrong) {
             std::vector<double> data(100);
             const Chunk own = chunk_of(100, reducer.size(), reducer.rank());
             std::vector<double> chunk(own.count);
             if (wrong)
               reducer.reduce_scatter(std::span<const double>(data), std::span(chunk), Operation::max);
             else
               reducer.all_reduce(std::span(data));
           },
           {"operation: sum on rank", "max" + last, "call: all_reduce on rank", "reduce_scatter" + last}}};
}

TEST(AllReduceSafety, DisagreementsAreNamedOnEveryRank) {
  if (world().size() == 1) GTEST_SKIP() << "one rank agrees with itself";
  for (const Algorithm algorithm : algorithms_with_automatic()) {
    for (const Mistake& mistake : mistakes()) {
      AllReduceOptions options = where_it_runs(algorithm);
      options.check = true;
      AllReducer reducer(world(), options);
      std::vector<int> fine{1};
      reducer.all_reduce(std::span(fine));
      const core::Stopwatch watch;
      const std::string message = message_of([&] { mistake.call(reducer, world().rank() == world().size() - 1); });
      EXPECT_LT(watch.seconds(), 5);
      for (const std::string& words : mistake.words)
        EXPECT_NE(message.find(words), std::string::npos)
            << name_of(algorithm) << ", " << mistake.name << ": " << message;
      EXPECT_NE(message_of([&] { reducer.all_reduce(std::span(fine)); }).find("cannot be used any more"),
                std::string::npos);
    }
  }
}

/// A timeout: ranks that wait compare their calls after half of it.
constexpr double kSoonNoticed = 0.8;

/// Some MPIs write past the end of a buffer when a longer message arrives than was expected: as found with 4096 and
/// 4088 bytes. Nothing is asked to check here, as in release builds.
TEST(AllReduceSafety, NothingIsOverwrittenWithoutChecks) {
  if (world().size() == 1) GTEST_SKIP() << "one rank agrees with itself";
  const bool wrong = world().rank() == world().size() - 1;
  const std::string last = " on rank " + std::to_string(world().size() - 1);
  for (const Algorithm algorithm : all_algorithms()) {
    if (traits_of(algorithm).memory != MemoryNeed::none) continue;
    AllReduceOptions options = with(algorithm);
    options.check = false;
    options.timeout_seconds = kSoonNoticed;
    AllReducer reducer(world(), options);
    constexpr std::size_t kRoom = 100'000;
    constexpr float kGuard = -7;
    std::vector<float> memory(kRoom, kGuard);
    const std::span<float> data = std::span(memory).first(wrong ? 1022 : 1024);
    std::fill(data.begin(), data.end(), 1.0F);
    const core::Stopwatch watch;
    const std::string message = message_of([&] { reducer.all_reduce(data); });
    EXPECT_LT(watch.seconds(), 5);
    EXPECT_NE(message.find("count: 1024 on rank"), std::string::npos) << name_of(algorithm) << ": " << message;
    EXPECT_NE(message.find("1022" + last), std::string::npos) << name_of(algorithm) << ": " << message;
    EXPECT_EQ(std::count(memory.begin() + static_cast<std::ptrdiff_t>(data.size()), memory.end(), kGuard),
              static_cast<std::ptrdiff_t>(kRoom - data.size()))
        << name_of(algorithm);
  }
}

/// Calls that a rank could leave without having waited for the others: no elements, or fewer than ranks.
TEST(AllReduceSafety, AnEmptyVectorAmongOthersIsNoticed) {
  if (world().size() == 1) GTEST_SKIP() << "one rank agrees with itself";
  AllReduceOptions options;
  options.algorithm = algorithm_named("chunked_ring");
  options.check = false;
  options.timeout_seconds = kSoonNoticed;
  AllReducer reducer(world(), options);
  std::vector<double> data(world().rank() == 0 ? 0 : 50, 1);
  const std::string message = message_of([&] { reducer.all_reduce(std::span(data)); });
  EXPECT_NE(message.find("count: 0 on rank 0; 50 on rank"), std::string::npos) << message;
}

/// Shared memory notices without being asked to: the note travels with the flag.
TEST(AllReduceSafety, SharedMemoryAlwaysChecks) {
  if (world().size() == 1) GTEST_SKIP() << "one rank agrees with itself";
  for (const Mistake& mistake : mistakes()) {
    AllReduceOptions options;
    options.check = false;
    AllReducer reducer(world(), options);
    const std::string message = message_of([&] { mistake.call(reducer, world().rank() == world().size() - 1); });
    for (const std::string& words : mistake.words)
      EXPECT_NE(message.find(words), std::string::npos) << mistake.name << ": " << message;
  }
}

TEST(AllReduceSafety, OptionsMustAgree) {
  if (world().size() == 1) GTEST_SKIP() << "one rank agrees with itself";
  AllReduceOptions options;
  options.algorithm = algorithm_named(world().rank() == 0 ? "chunked_ring" : "naive_ring");
  const std::string message = message_of([&] { const AllReducer reducer(world(), options); });
  EXPECT_NE(message.find("algorithm: chunked_ring on rank 0; naive_ring on rank 1"), std::string::npos) << message;
}

TEST(AllReduceSafety, TuningTablesMustAgree) {
  if (world().size() == 1) GTEST_SKIP() << "one rank agrees with itself";
  AllReduceOptions options;
  TuningTable table;
  table.set({world().size(), 1, true}, {{1000, algorithm_named("naive_ring")}});
  if (world().rank() != 0) options.tuning = std::make_shared<const TuningTable>(table);
  const std::string message = message_of([&] { const AllReducer reducer(world(), options); });
  EXPECT_NE(message.find("tuning: no table on rank 0; a table with hash"), std::string::npos) << message;
}

TEST(AllReduceSafety, SharedMemoryNeedsOneNode) {
  if (world().size() == 1) GTEST_SKIP() << "one rank is one node";
  AllReduceOptions options;
  options.algorithm = algorithm_named("shared_memory");
  options.simulated_node_size = 1;
  EXPECT_NE(message_of([&] { const AllReducer reducer(world(), options); }).find("works inside one node"),
            std::string::npos);
}

/// Two calls in the background, of which the first fails: waiting for the second tells why, at once, and lets go of its
/// buffer.
TEST(AllReduceSafety, OneFailedCallEndsTheOthers) {
  if (world().size() == 1) GTEST_SKIP() << "no other rank to wait for";
  constexpr double kTimeout = 0.5;
  std::vector<float> first(100'000, 1), second(100'000, 1); // outlive the failed calls, as rank 1 may fetch them late
  for (const Algorithm algorithm : {kAutomatic, algorithm_named("all_to_all")}) {
    AllReduceOptions options;
    options.algorithm = algorithm;
    options.timeout_seconds = kTimeout;
    AllReducer reducer(world(), options);
    std::vector<int> together{1};
    reducer.all_reduce(std::span(together));
    if (world().rank() == 1) {
      core::barrier(world()); // until the others have given up
      EXPECT_NE(message_of([&] {
                  for (int tries = 0; tries < 100; ++tries)
                    reducer.all_reduce(std::span(first)); // too late, for this rank too
                }),
                "");
    } else {
      AllReduceHandle one = reducer.start_all_reduce(std::span(first));
      AllReduceHandle two = reducer.start_all_reduce(std::span(second));
      const std::string of_two = message_of([&] { two.wait(); });
      EXPECT_NE(of_two.find("for rank 1"), std::string::npos) << of_two;
      const std::string of_one = message_of([&] {
        while (!one.test()) {
        }
      });
      EXPECT_NE(of_one.find("for rank 1"), std::string::npos) << of_one;
      core::barrier(world());
    }
  }
}

/// Rank 1 does other things for too long; every other rank must say that it was rank 1, though in most algorithms it
/// waits for yet another rank.
TEST(AllReduceSafety, SilentRankIsNamed) {
  if (world().size() <= 2) GTEST_SKIP() << "there is at most one rank to name";
  constexpr double kTimeout = 0.3;
  struct Case {
    Algorithm algorithm;
    bool in_background = false, check = false;
  };
  const Algorithm ring = algorithm_named("chunked_ring"), memory = algorithm_named("shared_memory"),
                  both = algorithm_named("hierarchical");
  std::vector<Case> cases{{ring, true}, {memory, true}, {ring, false, true}, {both, true, true}};
  for (const Algorithm algorithm : all_algorithms()) cases.push_back({algorithm});
  std::vector<float> data(100'000); // outlives the failed calls: rank 1 fetches late what the others have sent
  for (const auto& [algorithm, in_background, check] : cases) {
    AllReduceOptions options = where_it_runs(algorithm);
    options.timeout_seconds = kTimeout;
    options.check = check;
    AllReducer reducer(world(), options);
    std::fill(data.begin(), data.end(), 1.0F);
    reducer.all_reduce(std::span(data));
    const auto call = [&, background = in_background] {
      if (!background) return reducer.all_reduce(std::span(data));
      AllReduceHandle handle = reducer.start_all_reduce(std::span(data));
      while (!handle.test()) std::this_thread::yield();
    };
    if (world().rank() == 1) {
      core::barrier(world()); // until the others have given up
      // Too late. What it finds lying around may satisfy it for a while, but not for ever.
      std::string message;
      for (int tries = 0; tries < 100 && message.empty(); ++tries) message = message_of(call);
      EXPECT_NE(message, "");
    } else {
      std::vector<int> named;
      std::string message;
      // A rank that only sends at first gets through one call.
      for (int tries = 0; tries < 3 && named.empty(); ++tries) {
        try {
          call();
        } catch (const SilentRankError& error) {
          named = error.ranks();
          message = error.what();
        }
      }
      EXPECT_EQ(named, std::vector<int>{1}) << name_of(algorithm) << ": " << message;
      core::barrier(world());
    }
  }
}

} // namespace
