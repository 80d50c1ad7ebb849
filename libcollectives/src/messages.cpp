#include "messages.hpp"

#include <algorithm>
#include <chrono>

#include "core/detail/clock.hpp"
#include "core/error.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/traffic.hpp"
#include "core/mpi/wait_marks.hpp"

namespace collectives::detail {
namespace {

/// What a cancelled receive or the send to a rank that has gone may still take.
constexpr double kGraceSeconds = 0.2;
constexpr std::chrono::microseconds kLongestNap{50};

int tag_of(const Call& call, int stream) noexcept {
  const int mark = stream == kSignatureStream ? 0 : call.mark; // signatures are there to be compared
  return mark << kMarkAt | static_cast<int>(call.number % kCallsInTags) * kStreams | stream;
}

/// Calls piece(offset, length) for pieces that one MPI call can carry.
template <class F>
void for_each_message(std::size_t bytes, F&& piece) {
  const bool is_faster_in_halves = bytes > kEagerBytes && bytes <= 2 * kEagerBytes;
  const std::size_t limit = std::min(core::count_limit(), is_faster_in_halves ? (bytes + 1) / 2 : std::size_t{1} << 30);
  for (std::size_t at = 0; at < bytes; at += limit) piece(at, static_cast<int>(std::min(limit, bytes - at)));
}

} // namespace

std::uint64_t marks_in_tags() {
  void* value = nullptr;
  int found = 0;
  core::check_mpi(MPI_Comm_get_attr(MPI_COMM_WORLD, MPI_TAG_UB, static_cast<void*>(&value), &found),
                  "MPI_Comm_get_attr");
  const std::uint64_t room =
      found == 0 ? 0 : (static_cast<std::uint64_t>(*static_cast<const int*>(value)) + 1) >> kMarkAt;
  for (const std::uint64_t prime : {65521U, 8191U, 1021U, 251U}) {
    if (prime <= room) return prime;
  }
  return 0;
}

Requests::~Requests() {
  if (complete_ == entries_.size()) return;
  for (Entry& entry : entries_) {
    if (entry.is_receive && entry.request != MPI_REQUEST_NULL) MPI_Cancel(&entry.request);
  }
  const core::Stopwatch watch;
  while (watch.seconds() < kGraceSeconds) {
    bool all_done = true;
    for (Entry& entry : entries_) {
      int done = 0;
      if (MPI_Test(&entry.request, &done, MPI_STATUS_IGNORE) == MPI_SUCCESS && done == 0) all_done = false;
    }
    if (all_done) return;
    if (!core::yield_core()) nap(kLongestNap);
  }
}

void Requests::send(Call& call, const Group& group, const std::byte* data, std::size_t bytes, int peer, int stream) {
  for_each_message(bytes, [&](std::size_t at, int length) {
    Entry entry{MPI_REQUEST_NULL, group.number_of(peer), false};
    core::check_mpi(MPI_Isend(data + at, length, MPI_BYTE, peer, tag_of(call, stream), group.comm, &entry.request),
                    "MPI_Isend");
    entries_.push_back(entry);
  });
  call.bytes_sent += bytes;
  const core::ObservedCall observed(bytes);
}

void Requests::receive(Call& call, const Group& group, std::byte* data, std::size_t bytes, int peer, int stream) {
  for_each_message(bytes, [&](std::size_t at, int length) {
    Entry entry{MPI_REQUEST_NULL, group.number_of(peer), true};
    core::check_mpi(MPI_Irecv(data + at, length, MPI_BYTE, peer, tag_of(call, stream), group.comm, &entry.request),
                    "MPI_Irecv");
    entries_.push_back(entry);
  });
}

bool Requests::ready() {
  const core::detail::MpiCall call;
  for (; complete_ < entries_.size(); ++complete_) {
    int done = 0;
    core::check_mpi(MPI_Test(&entries_[complete_].request, &done, MPI_STATUS_IGNORE), "MPI_Test");
    if (done == 0) return false;
  }
  entries_.clear();
  complete_ = 0;
  return true;
}

void Requests::wait() {
  const core::detail::MpiWait waiting;
  for (; complete_ < entries_.size(); ++complete_)
    core::check_mpi(MPI_Wait(&entries_[complete_].request, MPI_STATUS_IGNORE), "MPI_Wait");
}

std::vector<int> Requests::missing() const {
  std::vector<int> peers;
  for (std::size_t i = complete_; i < entries_.size(); ++i) {
    if (entries_[i].request != MPI_REQUEST_NULL) peers.push_back(entries_[i].peer);
  }
  std::sort(peers.begin(), peers.end());
  peers.erase(std::unique(peers.begin(), peers.end()), peers.end());
  return peers;
}

} // namespace collectives::detail
