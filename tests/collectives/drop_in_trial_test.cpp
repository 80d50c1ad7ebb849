// How the drop-in chooses between libcollectives and MPI, with times that the test makes up.
#include <gtest/gtest.h>

#include "../drop_in/trial.hpp"
#include "support/world.hpp"

namespace {

using collectives::drop_in::Trial;

constexpr std::size_t kTrialBytes = 1 << 20;

/// Makes calls until a trial is over, and returns how many came before it. The last rank takes these seconds, and the
/// others next to none.
std::size_t calls_before_a_trial(Trial& trial, double ours, double theirs) {
  const core::Communicator& world = core::world();
  std::size_t before = 0;
  for (trial.count_call(); trial.is_decided(); trial.count_call()) ++before;
  for (;; trial.count_call()) {
    const bool by_us = trial.begin_call(world.native());
    trial.end_call(world.native(), world.rank() + 1 < world.size() ? 1e-9 : by_us ? ours : theirs, kTrialBytes);
    if (trial.is_decided()) return before;
  }
}

TEST(DropInTrial, TheSlowestRankDecidesAndAChangeOfLoadIsFollowed) {
  Trial trial(kTrialBytes, false);
  EXPECT_EQ(calls_before_a_trial(trial, 1, 2), 0);
  EXPECT_TRUE(trial.ours_won());
  EXPECT_FALSE(trial.count_call_of_mpi());
  trial.count_taken(kTrialBytes);
  EXPECT_DOUBLE_EQ(trial.tally().saved_seconds, 1);

  const std::size_t calls_of_a_trial = trial.tally().calls;
  EXPECT_EQ(calls_before_a_trial(trial, 4, 1), 200 * 2 * calls_of_a_trial);
  EXPECT_FALSE(trial.ours_won());

  // The short way to MPI ends where the next trial begins.
  std::size_t passed_on = 0;
  while (trial.count_call_of_mpi()) ++passed_on;
  EXPECT_EQ(passed_on, 200 * 4 * calls_of_a_trial);
  EXPECT_EQ(calls_before_a_trial(trial, 0.95, 1), 0);
  EXPECT_FALSE(trial.ours_won()) << "not clearly faster";
}

} // namespace
