// The sends and receives of one exchange.
#pragma once

#include <cstddef>
#include <span>
#include <utility>
#include <vector>

#include "core/detail/mpi/request.hpp"
#include "core/error.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/traffic.hpp"
#include "core/mpi/wait_marks.hpp"

namespace core {

/// Messages under way; declared after their buffers. Empty ones are not sent. They are small and many, so that one call
/// waits for all.
class MessageGroup {
 public:
  MessageGroup(const Communicator& comm, int tag) : comm_(comm), tag_(tag) {
    constexpr std::size_t kUsualPeers = 32;
    handles_.reserve(2 * kUsualPeers);
    receives_.reserve(kUsualPeers);
  }
  MessageGroup(const MessageGroup&) = delete;
  MessageGroup& operator=(const MessageGroup&) = delete;
  ~MessageGroup() {
    for (const std::size_t i : receives_)
      if (handles_[i] != MPI_REQUEST_NULL) MPI_Cancel(&handles_[i]);
    for (MPI_Request handle : handles_) (void)Request::adopt(handle); // completes or abandons it
  }

  void send(std::span<const std::byte> bytes, std::size_t peer) {
    if (bytes.empty()) return;
    const ObservedCall call(std::cmp_equal(peer, comm_.rank()) ? 0 : bytes.size());
    for_each_piece(bytes.size(), [&](std::size_t first, int length) {
      check_mpi(MPI_Isend(&bytes[first], length, MPI_BYTE, static_cast<int>(peer), tag_, comm_.native(),
                          &handles_.emplace_back(MPI_REQUEST_NULL)),
                "MPI_Isend");
    });
  }
  void receive(std::span<std::byte> bytes, std::size_t peer) {
    for_each_piece(bytes.size(), [&](std::size_t first, int length) {
      receives_.push_back(handles_.size());
      check_mpi(MPI_Irecv(&bytes[first], length, MPI_BYTE, static_cast<int>(peer), tag_, comm_.native(),
                          &handles_.emplace_back(MPI_REQUEST_NULL)),
                "MPI_Irecv");
    });
  }
  /// The same for one message that may be shorter than the room for it, which is far below count_limit().
  void send_whole(std::span<const std::byte> bytes, std::size_t peer) {
    check_mpi(MPI_Isend(bytes.data(), static_cast<int>(bytes.size()), MPI_BYTE, static_cast<int>(peer), tag_,
                        comm_.native(), &handles_.emplace_back(MPI_REQUEST_NULL)),
              "MPI_Isend");
  }
  void receive_whole(std::span<std::byte> room, std::size_t peer) {
    receives_.push_back(handles_.size());
    check_mpi(MPI_Irecv(room.data(), static_cast<int>(room.size()), MPI_BYTE, static_cast<int>(peer), tag_,
                        comm_.native(), &handles_.emplace_back(MPI_REQUEST_NULL)),
              "MPI_Irecv");
  }
  void wait() { wait_for_first(handles_.size()); }
  /// Waits for the `count` messages that were started first. One beyond count_limit() counts as several.
  void wait_for_first(std::size_t count) {
    if (count <= complete_) return;
    const ObservedCall call;
    const detail::MpiWait waiting;
    std::vector<MPI_Status> statuses(count - complete_);
    const int code = MPI_Waitall(static_cast<int>(statuses.size()), &handles_[complete_], statuses.data());
    complete_ = count;
    if (code == MPI_ERR_IN_STATUS)
      for (const MPI_Status& status : statuses)
        if (status.MPI_ERROR != MPI_ERR_PENDING) check_mpi(status.MPI_ERROR, "MPI_Waitall");
    check_mpi(code, "MPI_Waitall");
  }

 private:
  const Communicator& comm_;
  int tag_;
  std::vector<MPI_Request> handles_;
  std::vector<std::size_t> receives_; // of handles_
  std::size_t complete_ = 0;          // the first of handles_
};

} // namespace core
