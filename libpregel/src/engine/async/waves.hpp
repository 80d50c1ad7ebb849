// Waves: sums over all ranks that no rank waits for. Counts travel up a binary tree and their total down again. A rank
// joins a wave only after it has got the total of the one before, so all ranks see the same totals in the same order,
// and decide alike on them: to take a snapshot, to stop, to end.
//
// The end is found by four counters (Mattern, "Algorithms for distributed termination detection", Distributed Computing
// 2, 1987). Let wave k find all ranks idle, with R packets received, and let wave k+1 count S packets sent. Take a moment
// t between the two waves. Counters only grow, so R <= received(t) <= sent(t) <= S. If R = S, no packet was in a channel
// at t, and no rank has received one between its part in wave k and t. Only a packet gives an idle rank work, so all were
// idle at t: the run had ended. One wave is not enough, even if its two counts are equal: it visits ranks at different
// times, and a packet that it counts as received only can hide one that it counts as sent only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <limits>
#include <optional>
#include <span>
#include <utility>

#include "channels.hpp"

namespace pregel {

/// What a rank gives to a wave, and their total.
struct WaveCounts {
  std::uint64_t sent = 0, received = 0;                // packets of messages, since the start
  std::uint64_t busy = 0, scheduled = 0;               // ranks with vertices or messages that wait; these vertices
  std::uint64_t failed = 0, stop = 0, wants_times = 0; // ranks
  std::uint64_t computed = 0, woken = 0, messages = 0; // since the wave before
  std::uint64_t slowest = std::numeric_limits<std::uint64_t>::max(), fastest = 0, lead = 0; // clocks

  void add(const WaveCounts& other) noexcept {
    for (const auto sum : {&WaveCounts::sent, &WaveCounts::received, &WaveCounts::busy, &WaveCounts::scheduled,
                           &WaveCounts::failed, &WaveCounts::stop, &WaveCounts::wants_times, &WaveCounts::computed,
                           &WaveCounts::woken, &WaveCounts::messages})
      this->*sum += other.*sum;
    slowest = std::min(slowest, other.slowest);
    fastest = std::max(fastest, other.fastest);
    lead = std::max(lead, other.lead);
  }
};

/// Mattern's test, on the totals of consecutive waves. Local.
class FourCounters {
 public:
  /// Whether all was quiet before `wave` began.
  [[nodiscard]] bool ended(const WaveCounts& wave) noexcept {
    const bool quiet = was_idle_ && received_ == wave.sent;
    deceptive_ += was_idle_ && !quiet ? 1 : 0;
    was_idle_ = wave.busy == 0 && !quiet; // after a quiet moment the master may wake vertices
    received_ = wave.received;
    return quiet;
  }
  /// Waves that found all ranks idle while a packet was on its way.
  [[nodiscard]] std::uint64_t deceptive() const noexcept { return deceptive_; }

 private:
  bool was_idle_ = false;
  std::uint64_t received_ = 0, deceptive_ = 0;
};

/// One rank's node of the tree. All members are local.
class Waves {
 public:
  /// `channels` must outlive it.
  Waves(Channels& channels, int rank, int ranks) : channels_(channels), rank_(rank), ranks_(ranks) {}

  /// Whether this rank has joined a wave and not yet taken its total.
  [[nodiscard]] bool joined() const noexcept { return joined_; }
  void join(const WaveCounts& mine) {
    joined_ = true;
    add(mine);
  }
  /// A packet of one of the two kinds of waves.
  void take(const Packet& packet) {
    WaveCounts counts;
    std::memcpy(&counts, packet.body.data(), sizeof(counts));
    packet.kind == PacketKind::wave_up ? add(counts) : pass_down(counts);
  }
  /// The total of the wave that this rank has joined, once.
  [[nodiscard]] std::optional<WaveCounts> total() noexcept {
    if (total_) joined_ = false;
    return std::exchange(total_, std::nullopt);
  }

 private:
  [[nodiscard]] int first_child() const noexcept { return 2 * rank_ + 1; }
  [[nodiscard]] int children() const noexcept { return std::clamp(ranks_ - first_child(), 0, 2); }

  void add(const WaveCounts& counts) {
    subtree_.add(counts);
    if (++parts_ <= children()) return;
    parts_ = 0;
    const WaveCounts sum = std::exchange(subtree_, {});
    if (rank_ == 0) return pass_down(sum);
    channels_.send((rank_ - 1) / 2, PacketKind::wave_up, std::as_bytes(std::span(&sum, 1)));
  }
  void pass_down(const WaveCounts& total) {
    for (int child = 0; child < children(); ++child)
      channels_.send(first_child() + child, PacketKind::wave_down, std::as_bytes(std::span(&total, 1)));
    total_ = total;
  }

  Channels& channels_;
  int rank_, ranks_, parts_ = 0;
  bool joined_ = false;
  WaveCounts subtree_;
  std::optional<WaveCounts> total_;
};

} // namespace pregel
