// Sparse messages between a vertex and its mirrors, for part programs. They are addressed by slot, so neither side looks
// up an id. Where GraphPart::update_mirrors() sends one value per vertex, a mailbox takes any number, in both directions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <numeric>
#include <span>
#include <vector>

#include "pregel/part/graph_part.hpp"

namespace pregel {

/// Has a number of boxes; a message arrives in the box that it was put into. Different threads may use different boxes at
/// a time. All members but exchange() are local.
template <core::Transferable T>
class Mailbox {
 public:
  /// A value that has arrived.
  struct Message {
    std::uint32_t slot; ///< that it is for
    std::uint16_t box;  ///< that it was put into
    std::uint8_t tag;   ///< the sender's
    bool is_for_owner;  ///< it comes from a mirror
    T value;            ///< as it was sent
  };
  using Letter = Message; ///< deprecated: its name in 0.3

  /// `graph` must outlive this. At most 65,536 `boxes`, as many on all ranks.
  explicit Mailbox(const DistributedGraph& graph, std::size_t boxes = 1) : graph_(graph), boxes_(boxes) {}

  /// From a local vertex to all of its mirrors.
  void to_mirrors(std::size_t box, std::uint32_t v, const T& value, std::uint8_t tag = 0) {
    if (graph_.plan.send_vertices.empty()) return;
    for (const MirrorReference& mirror : graph_.plan.mirrors_of.row(v))
      post(box, number(mirror.peer), {mirror.position, static_cast<std::uint16_t>(box), tag, false, value});
  }
  /// The same for its mirror on one rank, if it has one.
  void to_mirror_on(int rank, std::size_t box, std::uint32_t v, const T& value, std::uint8_t tag = 0) {
    for (const MirrorReference& mirror : graph_.plan.mirrors_of.row(v))
      if (number(mirror.peer) == rank)
        post(box, rank, {mirror.position, static_cast<std::uint16_t>(box), tag, false, value});
  }
  /// From a mirror to its vertex.
  void to_owner(std::size_t box, std::uint32_t slot, const T& value, std::uint8_t tag = 0) {
    const int owner = graph_.owner_of(Slot{slot});
    const std::size_t place = slot - graph_.local_count - graph_.plan.receive_offsets[static_cast<std::size_t>(owner)];
    post(box, owner, {static_cast<std::uint32_t>(place), static_cast<std::uint16_t>(box), tag, true, value});
  }
  /// Whether the box has messages for the next exchange().
  [[nodiscard]] bool has_posted(std::size_t box) const noexcept { return !boxes_[box].posted.empty(); }
  /// What the last exchange() has brought, by ascending rank and then in the order of posting.
  [[nodiscard]] std::span<const Message> arrived(std::size_t box = 0) const noexcept { return boxes_[box].arrived; }

  /// Delivers the messages of all boxes. Collective.
  void exchange(GraphPart& part) {
    if (graph_.plan.mirrors_everywhere == 0) return;
    std::vector<std::size_t> counts(static_cast<std::size_t>(graph_.comm->size())), next(counts.size());
    for (const Box& box : boxes_)
      for (const std::uint32_t peer : box.peers) ++counts[peer];
    std::exclusive_scan(counts.begin(), counts.end(), next.begin(), std::size_t{0});
    sent_.resize(next.back() + counts.back());
    for (Box& box : boxes_) {
      for (std::size_t i = 0; i < box.posted.size(); ++i) sent_[next[box.peers[i]]++] = box.posted[i];
      box.posted.clear();
      box.peers.clear();
      box.arrived.clear();
    }
    counts = part.exchange(sent_, counts, received_);
    const ExchangePlan& plan = graph_.plan;
    for (std::size_t peer = 0, i = 0; peer < counts.size(); ++peer) {
      for (const std::size_t end = i + counts[peer]; i < end; ++i) {
        Message& message = boxes_[received_[i].box].arrived.emplace_back(received_[i]);
        message.slot = message.is_for_owner
                           ? index(plan.send_vertices[plan.send_offsets[peer] + message.slot])
                           : static_cast<std::uint32_t>(graph_.local_count + plan.receive_offsets[peer] + message.slot);
      }
    }
  }

 private:
  /// On its way, the slot of a message is the position of the vertex among those that two ranks share.
  struct alignas(64) Box {
    std::vector<Message> posted, arrived;
    std::vector<std::uint32_t> peers; // of `posted`
  };

  void post(std::size_t box, int peer, const Message& message) {
    boxes_[box].posted.push_back(message);
    boxes_[box].peers.push_back(static_cast<std::uint32_t>(peer));
  }

  const DistributedGraph& graph_;
  std::vector<Box> boxes_;
  core::UntouchedVector<Message> sent_, received_;
};

} // namespace pregel
