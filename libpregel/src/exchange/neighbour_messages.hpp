// One message from each rank to each of its neighbours, without a collective call and without counts: a receiver knows
// the most that can come, and a message begins with its length.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "core/mpi/message_group.hpp"
#include "unaligned.hpp"

namespace pregel {

/// Which ranks may send to which: 16 bits for each receiver, of which a sender has the one of its rank modulo 16. Without
/// words, all may.
struct SendingPairs {
  static constexpr std::size_t kBits = 16, kReceiversPerWord = 4;

  [[nodiscard]] static std::size_t words_for(std::size_t ranks) { return (ranks - 1) / kReceiversPerWord + 1; }
  static void insert(std::span<std::int64_t> words, std::size_t from, std::size_t to) {
    words[to / kReceiversPerWord] |= bit_of(from, to);
  }
  [[nodiscard]] bool contains(std::size_t from, std::size_t to) const {
    return words.empty() || (words[to / kReceiversPerWord] & bit_of(from, to)) != 0;
  }
  [[nodiscard]] static std::int64_t bit_of(std::size_t from, std::size_t to) {
    return std::int64_t{1} << (to % kReceiversPerWord * kBits + from % kBits);
  }

  std::span<const std::int64_t> words{};
};

/// The messages of one exchange. Large ones leave while later ones are written, and are read while later ones arrive.
/// Small ones are handled together, as each turn between MPI and the program costs time.
class NeighbourMessages {
 public:
  /// In front of a block: its bytes.
  using Length = std::uint64_t;

  NeighbourMessages(const core::Communicator& comm, int tag) : receives_(comm, tag), sends_(comm, tag) {}

  /// Expects a message from `peer`. It must fit into `room`, and that into one call of MPI.
  void expect(std::size_t peer, std::span<std::byte> room) {
    receives_.receive(room, peer);
    rooms_.emplace_back(room);
  }
  /// Sends a message now or at flush(). It begins with room for a Length.
  void send(std::size_t peer, std::span<std::byte> message) {
    store<Length>(message.data(), message.size() - sizeof(Length));
    unsent_.emplace_back(peer, message);
    unsent_bytes_ += message.size();
    if (unsent_bytes_ >= kBytesOfATurn) flush();
  }
  void flush() {
    if (unsent_.empty()) return;
    const core::ObservedCall call(std::exchange(unsent_bytes_, 0));
    for (const auto& [peer, message] : unsent_) sends_.send(message, peer);
    unsent_.clear();
    ++turns_;
  }

  /// The blocks in the order of expect(); waits for them in as many turns as this rank has sent in.
  [[nodiscard]] std::span<const std::byte> next_block() {
    const std::size_t of_a_turn = (rooms_.size() - 1) / std::max<std::size_t>(1, turns_) + 1;
    receives_.wait_for_first(std::min(rooms_.size(), (next_ / of_a_turn + 1) * of_a_turn));
    const std::span<const std::byte> room = rooms_[next_++];
    return room.subspan(sizeof(Length), load<Length>(room.data()));
  }
  /// Until all messages have left and arrived.
  void wait() {
    receives_.wait();
    sends_.wait();
  }

 private:
  static constexpr std::size_t kBytesOfATurn = std::size_t{64} << 10U;

  core::MessageGroup receives_, sends_;
  std::vector<std::span<const std::byte>> rooms_;
  std::vector<std::pair<std::size_t, std::span<const std::byte>>> unsent_; // peer and message
  std::size_t unsent_bytes_ = 0, turns_ = 0, next_ = 0;
};

} // namespace pregel
