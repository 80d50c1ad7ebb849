// What each rank of a run spends its time on, for the live page: brought to all ranks a few times a second.
//
// That is not worth a collective call of its own. Rank 0 asks for the times in the reduction at a barrier, and the next
// one carries four more words for each rank: each adds its own to zeros, so that the sum is all of them.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "pregel/detail/engine/services/run_report.hpp"

namespace pregel {

/// What a rank has done since the times were asked for last.
struct RankTimes {
  double compute_seconds = 0,       ///< in vertex programs
      exchange_seconds = 0,         ///< sending and receiving messages
      wait_seconds = 0;             ///< at barriers
  std::uint64_t resident_bytes = 0; ///< now
};

/// Who asks for them. All functions are local.
class RankTimesReader {
 public:
  virtual ~RankTimesReader() = default;
  /// Should the next barrier but one bring the ranks' times? Called once a superstep, on rank 0.
  [[nodiscard]] virtual bool wants_rank_times() = 0;
  /// The ranks' times, on every rank.
  virtual void take_rank_times(std::span<const RankTimes> ranks) = 0;
};

/// How the ranks' times travel with the words of the barrier.
class RankTimesExchange {
 public:
  /// Both must outlive it. Local.
  RankTimesExchange(const core::Communicator& comm, RankTimesReader& reader);

  /// This rank's times of a superstep. Local.
  void add(const SuperstepReport& row) noexcept;
  /// Sums `words` over the ranks, which may bring times to the reader. Collective: one reduction.
  void all_reduce_with(std::span<std::int64_t> words);
  /// The same; each of `maxima` becomes the largest of the ranks' values, and each of `unions` gets the bits of all.
  void all_reduce_with(std::span<std::int64_t> words, std::span<std::int64_t> maxima, std::span<std::int64_t> unions);

 private:
  const core::Communicator& comm_;
  RankTimesReader& reader_;
  std::size_t ranks_;
  bool due_ = false; // the next reduction brings times; the same on all ranks
  RankTimes since_;
  std::vector<std::int64_t> all_words_; // the caller's, the request, and the times if they are due
};

} // namespace pregel
