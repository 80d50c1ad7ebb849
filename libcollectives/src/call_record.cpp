#include "call_record.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "call_signature.hpp"
#include "core/error.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/progress_probe.hpp"

namespace collectives::detail {

CallRecord::CallRecord(const core::Communicator& comm)
    : comm_(comm),
      identity_(core::broadcast_value(
          comm, static_cast<std::uint64_t>(std::chrono::steady_clock::now().time_since_epoch().count()), 0)),
      notes_(kCallsInTags),
      announcements_(comm.native()),
      calls_heard_of_(static_cast<std::size_t>(comm.size())) {}

void CallRecord::let_mpi_progress() {
  const bool has_arrived = core::detail::probe_or_progress(comm_.native(), kAnnouncementTag);
  if (has_arrived || !announced_.empty()) hear();
}

void CallRecord::announce(const Call& waiting) {
  announcements_.send({identity_, waiting.number, waiting.note.count, waiting.note.what, comm_.rank()});
}

/// Reads what others have announced and compares it with the calls of this rank. Throws where they differ.
void CallRecord::hear() {
  for (const Announcement& heard : announcements_.receive()) {
    if (heard.reducer != identity_) continue;
    std::uint64_t& latest = calls_heard_of_[static_cast<std::size_t>(heard.rank)];
    latest = std::max(latest, heard.call_number + 1);
    announced_.push_back(heard);
  }
  compare();
}

void CallRecord::compare() {
  const int rank = comm_.rank();
  const std::vector<Announcement> announced = std::exchange(announced_, {});
  for (const Announcement& other : announced) {
    if (other.call_number >= started_) {
      announced_.push_back(other); // until this rank is there too
      continue;
    }
    if (started_ - other.call_number > kCallsInTags) continue; // long over
    const Note& mine = notes_[other.call_number % kCallsInTags];
    if (mine.count == other.count && mine.what == other.what) continue;
    announcements_.send({identity_, other.call_number, mine.count, mine.what, rank});
    const Note theirs{other.count, other.what, 0};
    const bool first = rank < other.rank;
    const std::array<Note, 2> notes{first ? mine : theirs, first ? theirs : mine};
    try {
      require_equal(notes, {std::min(rank, other.rank), std::max(rank, other.rank)}, other.call_number);
    } catch (const core::Error& error) {
      fail(error.what());
      throw;
    }
  }
}

std::vector<int> CallRecord::silent_in(std::uint64_t call_number) {
  hear();
  std::vector<int> silent;
  for (int peer = 0; peer < comm_.size(); ++peer) {
    if (peer != comm_.rank() && calls_heard_of_[static_cast<std::size_t>(peer)] <= call_number) silent.push_back(peer);
  }
  return silent;
}

void CallRecord::fail(const std::string& reason) {
  if (failure_.empty()) failure_ = reason;
}

void CallRecord::refuse() const {
  throw core::Error(fmt::format("this all-reducer cannot be used any more: {}", failure_));
}

} // namespace collectives::detail
