// Messages that wait to be sent to other ranks. They are combined while they wait, so there is at most one for each
// mirror of a local vertex, and one for each id that messages are addressed to.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <deque>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "pregel/detail/graph/distributed_graph.hpp"

namespace pregel {
/// \cond INTERNAL

/// The messages of one packet. An entry is a key and a message, without padding.
struct PacketMessages {
  int source = 0;
  std::span<const std::byte> to_mirrors; ///< keys are positions among the mirrors of `source`, of 4 bytes
  std::span<const std::byte> to_ids;     ///< keys are GlobalIds
};

/// Calls visit(key, message) for the entries of a packet. Local.
template <class Key, class Message, class Visit>
void for_each_entry(std::span<const std::byte> entries, Visit&& visit) {
  for (std::size_t at = 0; at < entries.size(); at += sizeof(Key) + sizeof(Message)) {
    Key key{};
    Message message{};
    std::memcpy(&key, &entries[at], sizeof(Key));
    std::memcpy(static_cast<void*>(&message), &entries[at + sizeof(Key)], sizeof(Message));
    visit(key, message);
  }
}

/// All members are local.
class Outbox {
 public:
  /// `graph` must outlive it.
  Outbox(const DistributedGraph& graph, std::size_t message_bytes);

  /// Messages of local vertices to their mirrors. combine(earlier, later) makes one of two. Each step from a vertex to
  /// its cells misses the cache, so a step is taken for all vertices before the next.
  template <class Message, class Combine>
  void put(std::span<const std::pair<std::uint32_t, Message>> sent, Combine&& combine) {
    if (waits_.empty()) return;
    for (constexpr std::size_t kAtATime = 64; !sent.empty(); sent = sent.subspan(std::min(kAtATime, sent.size()))) {
      const auto some = sent.first(std::min(kAtATime, sent.size()));
      std::array<std::uint32_t, kAtATime + 1> mirrored; // places in `some`
      std::size_t count = 0;
      for (std::uint32_t i = 0; i < some.size(); ++i) { // without a branch, which could not be predicted
        const std::span<const MirrorReference> mirrors = plan_.mirrors_of.row(some[i].first);
        __builtin_prefetch(mirrors.data(), 0, 2);
        mirrored[count] = i;
        count += mirrors.empty() ? 0U : 1U;
      }
      cells_.clear();
      for (const std::uint32_t sender : std::span(mirrored).first(count)) {
        for (const MirrorReference& mirror : plan_.mirrors_of.row(some[sender].first)) {
          const std::size_t i = plan_.send_offsets[static_cast<std::size_t>(mirror.peer)] + mirror.position;
          __builtin_prefetch(&messages_[i * sizeof(Message)], 0, 2);
          __builtin_prefetch(&waits_[i], 0, 2);
          cells_.emplace_back(mirror, sender);
        }
      }
      for (const auto& [mirror, sender] : cells_) {
        const auto peer = static_cast<std::size_t>(mirror.peer);
        const std::size_t i = plan_.send_offsets[peer] + mirror.position;
        const bool waits = std::exchange(waits_[i], std::uint8_t{1}) != 0;
        if (!waits) peers_[peer].positions.push_back(mirror.position);
        store(&messages_[i * sizeof(Message)], waits, some[sender].second, combine);
      }
    }
  }
  /// A message to vertex `target` of rank `peer`.
  template <class Message, class Combine>
  void put(int peer, GlobalId target, const Message& message, Combine&& combine) {
    const auto [cell, waits] = cell_of(peer, target);
    store(cell, waits, message, combine);
  }

  /// Messages that wait for `peer`.
  [[nodiscard]] std::size_t waiting(int peer) const noexcept {
    const Peer& to = peers_[static_cast<std::size_t>(peer)];
    return to.positions.size() + to.targets.size();
  }
  [[nodiscard]] bool empty() const noexcept;
  /// So many messages to ids wait that vertices should not compute until some have left.
  [[nodiscard]] bool congested() const noexcept { return to_ids_.size() >= kMostToIds; }

  /// What take() has appended.
  struct Taken {
    std::size_t messages = 0;
    std::size_t mirror_bytes = 0; ///< of the entries for mirrors, which come first
  };
  /// Appends the entries of at most `most` of the oldest messages for `peer` to `packet`.
  Taken take(int peer, std::size_t most, std::vector<std::byte>& packet);

 private:
  static constexpr std::size_t kMostToIds = std::size_t{1} << 16;
  struct Peer {
    std::deque<std::uint32_t> positions;
    std::deque<GlobalId> targets;
  };

  template <class Message, class Combine>
  static void store(void* cell, bool waits, Message message, Combine& combine) {
    if (waits) {
      Message earlier{};
      std::memcpy(static_cast<void*>(&earlier), cell, sizeof(Message));
      message = combine(earlier, message);
    }
    std::memcpy(cell, &message, sizeof(Message));
  }
  /// Room for the message to `target`, and whether one is in it.
  [[nodiscard]] std::pair<void*, bool> cell_of(int peer, GlobalId target);

  const ExchangePlan& plan_;
  std::size_t message_bytes_;
  std::vector<Peer> peers_;
  std::vector<std::uint8_t> waits_;                              // as ExchangePlan::send_vertices
  std::vector<std::byte> messages_;                              // likewise
  std::vector<std::pair<MirrorReference, std::uint32_t>> cells_; // of put(): mirrors, with the places of their senders
  std::unordered_map<std::uint64_t, std::string> to_ids_;
};

/// \endcond
} // namespace pregel
