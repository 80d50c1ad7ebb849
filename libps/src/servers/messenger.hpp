// Messages of any length between any two ranks, in the order in which they were sent, without ever waiting for the peer.
//
// They travel by one-sided communication. Each rank has a ring buffer for each sender, who puts words into it and then
// raises a counter beside it; the receiver reports now and then how far it has read. Where MPI has no windows,
// emulates them, or has none that survive a death (mpi/window_transport.hpp), the same words travel by MPI_Isend.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "core/detail/threads/huge_vector.hpp"
#include "core/mpi/communicator.hpp"

namespace ps::detail {

/// The first word belongs to the messenger.
using Message = core::UntouchedVector<std::uint64_t>;

class Transport;

/// Construction, close() and destruction are collective, all else is local.
class Messenger {
 public:
  struct Letter {
    int source;
    Message message;
  };

  /// `comm` must outlive it, and carry no other messages. `has_recurring_sizes`: the memory of long messages is kept too.
  explicit Messenger(const core::Communicator& comm, bool has_recurring_sizes = false);
  ~Messenger();
  Messenger(const Messenger&) = delete;
  Messenger& operator=(const Messenger&) = delete;

  /// A message of so many words, at least one, with any content.
  [[nodiscard]] Message blank(std::size_t words);
  /// Keeps the memory for blank().
  void recycle(Message message);

  /// Queues a message, also to this rank.
  void send(int peer, Message message);
  /// Sends as much of the queues as their receivers have room for. True if anything has left.
  bool transmit();
  /// True while a message needs further calls of transmit() and collect() to leave.
  [[nodiscard]] bool is_sending() const;
  /// Looks for what has arrived. True if anything has, be it part of a message.
  bool collect();
  /// The next whole message that collect() has found.
  [[nodiscard]] std::optional<Letter> next();
  /// Drops what is under way. No rank may send any more.
  void close();

 private:
  struct Queue {
    std::deque<Message> messages;
    std::size_t written = 0; // words of the first
  };
  struct Unfinished {
    Message message;
    std::size_t filled = 0;
  };

  void take(int source, std::span<const std::uint64_t> words);

  int rank_;
  bool has_recurring_sizes_;
  std::unique_ptr<Transport> transport_;
  std::map<int, Queue> queues_;        // none is empty
  std::vector<Unfinished> unfinished_; // by source
  std::deque<Letter> arrived_;
  std::vector<Message> spare_;
};

} // namespace ps::detail
