// What this rank has called, what the other ranks say that they have called, and why it can call no more.
//
// A rank that waits long may wait for one that waits itself, or for one that has called something else. So after a
// second every waiting rank informs all others which call it is in and what it has called. A rank that finds that its
// own call of that number was another one throws, and has told the others before. A rank that has not said anything by
// the end of the time-out is the one that is missing.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "announcements.hpp"
#include "call.hpp"
#include "core/mpi/communicator.hpp"
#include "messages.hpp"

namespace collectives::detail {

/// All functions but the constructor are local.
class CallRecord {
 public:
  /// `comm` must outlive it. Collective.
  explicit CallRecord(const core::Communicator& comm);

  /// How many calls have been started, which is the number of the next one.
  [[nodiscard]] std::uint64_t started() const noexcept { return started_; }
  /// Notes a call that starts; returns its number.
  std::uint64_t start(const Note& note) noexcept {
    notes_[started_ % kCallsInTags] = note;
    return started_++;
  }

  /// Lets MPI progress, and hears what others announce. Throws core::Error when one has called something else.
  void let_mpi_progress();
  /// Informs all others that this rank waits in a call.
  void announce(const Call& waiting);
  /// The ranks that have not announced this call or a later one, ascending. Throws like let_mpi_progress().
  [[nodiscard]] std::vector<int> silent_in(std::uint64_t call_number);

  /// Keeps why no more can be called; the first reason stays.
  void fail(const std::string& reason);
  [[nodiscard]] bool has_failed() const noexcept { return !failure_.empty(); }
  /// Throws core::Error with the reason after fail().
  void require_usable() const {
    if (has_failed()) refuse();
  }

 private:
  void hear();
  void compare();
  [[noreturn]] void refuse() const;

  const core::Communicator& comm_;
  std::uint64_t identity_; ///< the same on all ranks, and another one for each reducer
  std::uint64_t started_ = 0;
  std::vector<Note> notes_; ///< of the latest kCallsInTags calls, by their number modulo that
  Announcements announcements_;
  std::vector<Announcement> announced_;       ///< by others, about calls that this rank has not come to yet
  std::vector<std::uint64_t> calls_heard_of_; ///< by rank: one more than the latest call that it has announced
  std::string failure_;                       ///< empty while all is well
};

} // namespace collectives::detail
