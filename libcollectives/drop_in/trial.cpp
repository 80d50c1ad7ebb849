#include "trial.hpp"

#include <algorithm>
#include <bit>
#include <limits>
#include <span>

#include "core/error.hpp"

namespace collectives::drop_in {
namespace {

constexpr std::size_t kBytesATurn = std::size_t{128} << 10, kMostCallsATurn = 16;

double median_of(std::span<double> times) {
  std::ranges::sort(times);
  return times[times.size() / 2];
}

} // namespace

Trial::Trial(std::size_t bytes, bool always_ours) noexcept
    : decided_until_(always_ours ? std::numeric_limits<std::uint64_t>::max() : 0),
      ours_won_(always_ours),
      // By the size class alone, which is all that the calls of a kind have in common.
      calls_a_turn_(std::clamp<std::size_t>(kBytesATurn / std::bit_floor(bytes), 1, kMostCallsATurn) + 1) {}

bool Trial::begin_call(MPI_Comm comm) const {
  if (calls_done_ % calls_a_turn_ == 0) core::check_mpi(PMPI_Barrier(comm), "MPI_Barrier");
  return calls_done_ / calls_a_turn_ % 2 == 0;
}

void Trial::end_call(MPI_Comm comm, double seconds, std::size_t bytes) {
  const std::size_t turn = calls_done_ / calls_a_turn_;
  if (calls_done_++ % calls_a_turn_ != 0)
    seconds_a_byte_[turn % 2 * kTurns + turn / 2] += seconds / static_cast<double>(bytes * (calls_a_turn_ - 1));
  if (calls_done_ == 2 * kTurns * calls_a_turn_) decide(comm);
}

void Trial::decide(MPI_Comm comm) {
  const std::span<double> all = seconds_a_byte_;
  core::check_mpi(PMPI_Allreduce(MPI_IN_PLACE, all.data(), 2 * kTurns, MPI_DOUBLE, MPI_MAX, comm), "MPI_Allreduce");
  const double ours = median_of(all.first(kTurns)), theirs = median_of(all.last(kTurns));
  constexpr double kClearlyFaster = 0.9;
  ours_won_ = ours < kClearlyFaster * theirs;
  gain_a_byte_ = std::max(0.0, theirs - ours);

  // A call of the trial costs at most one of the slower side more than it has to, barriers included.
  constexpr double kTimeBetweenTrials = 200, kLargestRatio = 100;
  const double faster = std::min(ours, theirs), slower = std::max(ours, theirs);
  const double ratio = slower < kLargestRatio * faster ? slower / faster : kLargestRatio;
  decided_until_ = tally_.calls + calls_done_ * static_cast<std::uint64_t>(kTimeBetweenTrials * ratio);
  calls_done_ = 0;
  seconds_a_byte_ = {};
}

} // namespace collectives::drop_in
