// How a rank that has no more gradients learns that others still wait for it.
//
// A rank tells the next one in a ring of each round that it enters. One that has finished follows its predecessor with
// zeros, so the news goes round. When it has heard how many rounds each rank had of its own, it knows the last one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <span>
#include <vector>

#include "core/detail/mpi/request.hpp"
#include "core/mpi/communicator.hpp"

namespace ps {

/// Functions are local and do not wait.
class RoundsWanted {
 public:
  /// `comm` must outlive it.
  explicit RoundsWanted(const core::Communicator& comm) : comm_(&comm) { listen(); }

  /// This rank is in the last of so many rounds.
  void enter(std::uint64_t rounds) {
    send(rounds, (comm_->rank() + 1) % comm_->size(), kRingTag);
    (void)wanted();
  }
  /// The most rounds that any rank is known to need.
  [[nodiscard]] std::uint64_t wanted() {
    while (!sent_.empty() && sent_.front().request.test()) sent_.pop_front();
    while (heard_.rounds != kNoMore && heard_.request.test()) {
      if (heard_.rounds == kNoMore) break;
      wanted_ = std::max(wanted_, heard_.rounds);
      listen();
    }
    for (; !totals_.empty() && totals_.front().request.test(); totals_.pop_front())
      wanted_ = std::max(wanted_, totals_.front().rounds);
    return wanted_;
  }

  /// This rank has no gradients of its own after so many rounds.
  void finish(std::uint64_t rounds) {
    for (int rank = 0; rank < comm_->size(); ++rank) {
      receive(totals_.emplace_back(), rank, kTotalTag);
      send(rounds, rank, kTotalTag);
    }
  }
  /// After finish(): wanted() will not grow any more.
  [[nodiscard]] bool is_final() const noexcept { return totals_.empty(); }
  /// This rank enters no more rounds.
  void close() { enter(kNoMore); }
  /// After close(): no message is under way.
  [[nodiscard]] bool is_closed() {
    (void)wanted();
    return heard_.rounds == kNoMore && heard_.request.test() && sent_.empty();
  }

 private:
  static constexpr int kRingTag = 1, kTotalTag = 2;
  static constexpr std::uint64_t kNoMore = ~std::uint64_t{0};
  struct Message {
    std::uint64_t rounds = 0;
    core::Request request;
  };

  void send(std::uint64_t rounds, int rank, int tag) {
    Message& message = sent_.emplace_back();
    message.rounds = rounds;
    message.request = core::start_send(*comm_, std::span<const std::uint64_t>(&message.rounds, 1), rank, tag);
  }
  void receive(Message& message, int rank, int tag) {
    message.request = core::start_receive(*comm_, std::span(&message.rounds, 1), rank, tag);
  }
  void listen() { receive(heard_, (comm_->rank() + comm_->size() - 1) % comm_->size(), kRingTag); }

  const core::Communicator* comm_;
  std::deque<Message> sent_, totals_;
  Message heard_;
  std::uint64_t wanted_ = 0;
};

} // namespace ps
