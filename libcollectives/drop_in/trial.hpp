// Whether libcollectives or MPI is faster at one kind of call, measured on the program's own calls.
//
// The two take turns. A turn begins with a barrier, or its time would be that of waiting for the program, and takes as
// long as its slowest rank. Its first call is not timed, because it finds the caches as the other side has left them;
// one more follows, or several short ones. The load of a machine changes, so the trial is repeated, seldom enough to
// cost half a hundredth of the time.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include <mpi.h>

namespace collectives::drop_in {

/// For the report.
struct Tally {
  std::uint64_t calls = 0, taken = 0;
  double saved_seconds = 0; ///< by the times of the trials
};

/// Has the same state on all ranks, except for times that are not agreed on yet. Functions are local unless they say
/// otherwise.
class Trial {
 public:
  /// For calls of about so many bytes. `always_ours`: decided for good.
  Trial(std::size_t bytes, bool always_ours) noexcept;

  /// Every call is counted, before anything else is asked about it.
  void count_call() noexcept { ++tally_.calls; }
  /// False: the call that was counted last is part of a trial.
  [[nodiscard]] bool is_decided() const noexcept { return tally_.calls <= decided_until_; }
  [[nodiscard]] bool ours_won() const noexcept { return ours_won_; }
  /// True, and the call is counted, where the next one is MPI's without further ado.
  [[nodiscard]] bool count_call_of_mpi() noexcept {
    if (ours_won_ || tally_.calls >= decided_until_) return false;
    count_call();
    return true;
  }

  /// Before a call of the trial; true where it is ours. Collective.
  [[nodiscard]] bool begin_call(MPI_Comm comm) const;
  /// After it. The last one decides. Collective.
  void end_call(MPI_Comm comm, double seconds, std::size_t bytes);

  void count_taken(std::size_t bytes) noexcept {
    ++tally_.taken;
    tally_.saved_seconds += gain_a_byte_ * static_cast<double>(bytes);
  }
  [[nodiscard]] const Tally& tally() const noexcept { return tally_; }

 private:
  static constexpr std::size_t kTurns = 7; // of each side

  void decide(MPI_Comm comm);

  Tally tally_;
  std::uint64_t decided_until_; // number of a call
  bool ours_won_;
  double gain_a_byte_ = 0;
  std::size_t calls_a_turn_, calls_done_ = 0;
  std::array<double, 2 * kTurns> seconds_a_byte_{}; // ours, then MPI's
};

} // namespace collectives::drop_in
