// Channels between all pairs of ranks: packets arrive in the order in which they were sent, and no call waits.
//
// Back-pressure: a channel holds at most kWindow packets of messages that the receiver has not acknowledged. While it
// is full, messages stay in the outbox and are combined there. A rank that cannot compute takes every packet that
// arrives, whatever the state of its own channels, and that needs no room beyond the inboxes of its vertices. So no rank
// waits for one that waits for it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "core/detail/clock.hpp"
#include "core/detail/mpi/request.hpp"
#include "core/mpi/communicator.hpp"
#include "core/random.hpp"
#include "pregel/detail/engine/async/async_options.hpp"
#include "pregel/detail/engine/async/outbox.hpp"

namespace pregel {

enum class PacketKind : std::uint32_t {
  messages,
  header,    ///< nothing but what every packet has: a clock and an acknowledgement
  wave_up,   ///< counts of a subtree (waves.hpp)
  wave_down, ///< counts of all ranks
  marker,    ///< of a snapshot
  close      ///< the last one of its channel
};

/// A packet that has arrived; valid during the call that gets it.
struct Packet {
  PacketKind kind;
  int source;
  std::uint64_t clock; ///< the source has sent all messages of so many rounds
  std::span<const std::byte> body;
  PacketMessages messages; ///< in the body
};

/// One rank's ends of the channels. Members are local unless marked.
class Channels {
 public:
  static constexpr std::uint64_t kWindow = 8;

  /// All arguments must outlive it. `report` gets this rank's counters.
  Channels(const core::Communicator& comm, const AsyncOptions& options, Outbox& outbox, AsyncReport& report);

  /// Calls take() for the packets that have arrived, until it returns false; returns whether there were any. The next
  /// call begins with the next channel.
  bool receive(const std::function<bool(const Packet&)>& take);
  /// Sends the messages that are many or old enough, or `all`, as far as the channels have room, and what the peers
  /// have to know: acknowledgements and, where ranks wait for each other, `clock`.
  void flush(std::uint64_t clock, bool all);
  /// Sends a packet without messages.
  void send(int peer, PacketKind kind, std::span<const std::byte> body = {});
  /// Empties the outbox, whether channels have room or not, and sends a marker behind the messages.
  void send_markers();
  /// Discards what is still on its way, so that the communicator is left without packets. Collective.
  void close();

  /// Packets of messages.
  [[nodiscard]] std::uint64_t sent() const noexcept { return report_.packets; }
  [[nodiscard]] std::uint64_t received() const noexcept { return received_; }
  /// Adds the messages and bytes that were sent since the last call.
  void count_traffic(std::uint64_t& values, std::uint64_t& bytes) noexcept;

 private:
  struct Header {
    PacketKind kind;
    std::uint32_t unused;
    std::uint64_t mirror_bytes, clock, taken;
  };
  struct Transfer {
    std::vector<std::byte> bytes;
    core::Request request; // destroyed before the bytes
    double due = 0;        // of an arriving packet, with injected delays
  };
  struct Peer {
    std::deque<Transfer> leaving, arriving;
    std::uint64_t sent = 0, acknowledged = 0; // packets of messages to it
    std::uint64_t taken = 0, told_taken = 0;  // from it
    std::uint64_t clock = 0, told_clock = 0;  // rounds of this rank whose messages it was sent
    std::optional<double> waiting_since;
    bool closed = false;
  };

  [[nodiscard]] Peer& peer_at(int rank) { return peers_[static_cast<std::size_t>(rank)]; }
  [[nodiscard]] std::vector<std::byte> buffer(std::size_t bytes);
  void start_receiving();
  [[nodiscard]] Packet open(int source, std::span<const std::byte> bytes);
  void flush_to(int peer, std::uint64_t clock, bool all, double now);
  void send_messages(int peer, std::uint64_t clock);
  void post(int peer, PacketKind kind, std::size_t mirror_bytes, std::vector<std::byte> bytes);
  void release_sent(Peer& peer);

  const core::Communicator& comm_;
  const AsyncOptions& options_;
  Outbox& outbox_;
  AsyncReport& report_;
  std::vector<Peer> peers_;
  std::vector<std::vector<std::byte>> spare_;
  std::uint64_t received_ = 0, values_ = 0, bytes_ = 0;
  int turn_ = 0; // the channel that was served last
  core::Stopwatch time_;
  core::CounterRandom delays_;
};

} // namespace pregel
