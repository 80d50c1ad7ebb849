#include "pregel/detail/engine/async/outbox.hpp"

#include <algorithm>

namespace pregel {

Outbox::Outbox(const DistributedGraph& graph, std::size_t message_bytes)
    : plan_(graph.plan),
      message_bytes_(message_bytes),
      peers_(static_cast<std::size_t>(graph.comm->size())),
      waits_(plan_.send_vertices.size()),
      messages_(waits_.size() * message_bytes) {}

bool Outbox::empty() const noexcept {
  return to_ids_.empty() && std::ranges::all_of(peers_, [](const Peer& peer) { return peer.positions.empty(); });
}

std::pair<void*, bool> Outbox::cell_of(int peer, GlobalId target) {
  const auto [cell, is_new] = to_ids_.try_emplace(number(target), message_bytes_, '\0');
  if (is_new) peers_[static_cast<std::size_t>(peer)].targets.push_back(target);
  return {cell->second.data(), !is_new};
}

Outbox::Taken Outbox::take(int peer, std::size_t most, std::vector<std::byte>& packet) {
  Peer& to = peers_[static_cast<std::size_t>(peer)];
  const std::size_t to_ids = std::min(most, to.targets.size()),
                    to_mirrors = std::min(most - to_ids, to.positions.size());
  const std::size_t mirror_bytes = to_mirrors * (sizeof(std::uint32_t) + message_bytes_);
  std::size_t at = packet.size();
  packet.resize(at + mirror_bytes + to_ids * (sizeof(GlobalId) + message_bytes_));
  const auto append = [&](auto key, const void* message) {
    std::memcpy(&packet[at], &key, sizeof(key));
    std::memcpy(&packet[at + sizeof(key)], message, message_bytes_);
    at += sizeof(key) + message_bytes_;
  };
  for (std::size_t k = 0; k < to_mirrors; ++k, to.positions.pop_front()) {
    const std::size_t i = plan_.send_offsets[static_cast<std::size_t>(peer)] + to.positions.front();
    append(to.positions.front(), &messages_[i * message_bytes_]);
    waits_[i] = 0;
  }
  for (std::size_t k = 0; k < to_ids; ++k, to.targets.pop_front())
    append(to.targets.front(), to_ids_.extract(number(to.targets.front())).mapped().data());
  return {to_mirrors + to_ids, mirror_bytes};
}

} // namespace pregel
