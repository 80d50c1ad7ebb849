#include "engine/services/rank_times.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "core/mpi/combined_reduction.hpp"
#include "core/run/runtime.hpp"

namespace pregel {

RankTimesExchange::RankTimesExchange(const core::Communicator& comm, RankTimesReader& reader)
    : comm_(comm), reader_(reader), ranks_(static_cast<std::size_t>(comm.size())) {}

void RankTimesExchange::add(const SuperstepReport& row) noexcept {
  since_.compute_seconds += row.compute_seconds;
  since_.exchange_seconds += row.exchange_seconds;
  since_.wait_seconds += row.wait_seconds;
}

void RankTimesExchange::all_reduce_with(std::span<std::int64_t> words) {
  all_reduce_with(words, {}, {});
}

void RankTimesExchange::all_reduce_with(std::span<std::int64_t> words, std::span<std::int64_t> maxima,
                                        std::span<std::int64_t> unions) {
  all_words_.assign(words.begin(), words.end());
  all_words_.push_back(comm_.rank() == 0 && reader_.wants_rank_times() ? 1 : 0);
  std::vector<RankTimes> times(due_ ? ranks_ : 0);
  const std::size_t first = all_words_.size(), bytes = std::span(times).size_bytes();
  if (due_) { // bits that are added to zeros stay as they are
    since_.resident_bytes = core::resident_bytes();
    times[static_cast<std::size_t>(comm_.rank())] = std::exchange(since_, {});
    all_words_.resize(first + bytes / sizeof(std::int64_t));
    std::memcpy(&all_words_[first], times.data(), bytes);
  }
  core::detail::reduce_together(comm_, all_words_, maxima, unions);
  std::ranges::copy(std::span(all_words_).first(words.size()), words.begin());
  if (!std::exchange(due_, all_words_[words.size()] != 0)) return;
  std::memcpy(static_cast<void*>(times.data()), &all_words_[first], bytes);
  reader_.take_rank_times(times);
}

} // namespace pregel
