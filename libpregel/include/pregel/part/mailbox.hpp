// Sparse messages between a vertex and its mirrors, for part programs. They are addressed by slot, so neither side looks
// up an id. Where GraphPart::update_mirrors() sends one value per vertex, a mailbox takes any number, in both directions.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "core/mpi/agreement.hpp"
#include "pregel/part/graph_part.hpp"

namespace pregel {

/// Has a number of boxes; a message arrives in the box that it was put into. Different threads may use different boxes at
/// a time. Members are local unless marked.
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

  /// `graph` must outlive this. At most 65,536 `boxes`, as many on all ranks.
  explicit Mailbox(const DistributedGraph& graph, std::size_t boxes = 1)
      : graph_(graph), boxes_(boxes), counts_(static_cast<std::size_t>(graph.comm->size())), next_(counts_.size()) {}

  /// From a local vertex to all of its mirrors.
  void to_mirrors(std::size_t box, std::uint32_t v, const T& value, std::uint8_t tag = 0) {
    if (graph_.plan.send_vertices.empty()) return;
    for (const MirrorReference& mirror : graph_.plan.mirrors_of.row(v))
      post(box, number(mirror.peer), {mirror.position, static_cast<std::uint16_t>(box), tag, false, value});
  }
  /// The same for each of `vertices`, with the value at its place in `values`; faster than one by one.
  void to_mirrors(std::size_t box, std::span<const std::uint32_t> vertices, const T* values) {
    if (graph_.plan.send_vertices.empty()) return;
    const Rows<MirrorReference>& mirrors = graph_.plan.mirrors_of;
    for (const std::uint32_t v : vertices) mirrors.prefetch_start(v);
    for (const std::uint32_t v : vertices) __builtin_prefetch(mirrors.row(v).data());
    for (const std::uint32_t v : vertices) to_mirrors(box, v, *values++);
  }
  /// The same for its mirror on one rank, if it has one.
  void to_mirror_on(int rank, std::size_t box, std::uint32_t v, const T& value, std::uint8_t tag = 0) {
    for (const MirrorReference& mirror : graph_.plan.mirrors_of.row(v))
      if (number(mirror.peer) == rank)
        post(box, rank, {mirror.position, static_cast<std::uint16_t>(box), tag, false, value});
  }
  /// From a mirror to its vertex.
  void to_owner(std::size_t box, std::uint32_t slot, const T& value, std::uint8_t tag = 0) {
    const std::size_t* const offsets = graph_.plan.receive_offsets.data();
    const std::size_t mirror = slot - graph_.local_count;
    std::size_t owner = 0;
    for (std::size_t left = counts_.size(); left > 1; left -= left / 2) // a binary search without a branch
      owner += offsets[owner + left / 2] <= mirror ? left / 2 : 0;
    post(box, static_cast<int>(owner),
         {static_cast<std::uint32_t>(mirror - offsets[owner]), static_cast<std::uint16_t>(box), tag, true, value});
  }
  /// Whether the box has messages for the next exchange().
  [[nodiscard]] bool has_posted(std::size_t box) const noexcept { return boxes_[box].posted_count != 0; }
  /// What the last exchange() has brought, by ascending rank and then in the order of posting.
  [[nodiscard]] std::span<const Message> arrived(std::size_t box = 0) const noexcept {
    return boxes_.size() == 1 ? std::span<const Message>(received_) : boxes_[box].arrived;
  }

  /// Delivers the messages of all boxes. Collective.
  void exchange(GraphPart& part) {
    if (graph_.plan.mirrors_everywhere == 0) return;
    group_by_rank();
    deliver(part, nullptr);
  }

  /// Calls work(), which is local and returns a key, and then exchange(). Returns the smallest key of all ranks; the two
  /// largest numbers count as one. What work() throws is thrown on all ranks. Key and failure travel with the counts, so
  /// that a round takes one all-reduce. Collective.
  template <class Work>
  std::uint64_t exchange_after(GraphPart& part, const Work& work) {
    constexpr std::uint64_t kFailed = 0, kLargest = ~std::uint64_t{0};
    if (graph_.comm->size() == 1) return work();
    std::optional<core::LocalFailure> failure;
    std::uint64_t least = kFailed;
    try {
      const std::uint64_t key = work();
      group_by_rank();
      least = std::min(key, kLargest - 1) + 1;
    } catch (...) {
      failure = core::describe_current_exception();
      std::ranges::fill(counts_, 0);
      sent_.clear();
    }
    deliver(part, &least);
    if (least == kFailed) part.together([&] { core::agree_on_failure(*graph_.comm, failure); });
    return least == kLargest ? kLargest : least - 1;
  }

 private:
  void deliver(GraphPart& part, std::uint64_t* least) {
    const std::vector<std::size_t> counts = part.exchange(sent_, counts_, received_, least);
    const ExchangePlan& plan = graph_.plan;
    Message* message = received_.data();
    for (std::size_t peer = 0; peer < counts.size(); ++peer) {
      const LocalId* const vertices = plan.send_vertices.data() + plan.send_offsets[peer];
      const auto first_mirror = static_cast<std::uint32_t>(graph_.local_count + plan.receive_offsets[peer]);
      for (const Message* const end = message + counts[peer]; message != end; ++message)
        message->slot = message->is_for_owner ? index(vertices[message->slot]) : first_mirror + message->slot;
    }
    if (boxes_.size() == 1) return;
    for (Box& box : boxes_) box.arrived.clear();
    for (const Message& arrived : received_) boxes_[arrived.box].arrived.push_back(arrived);
  }

  /// On its way, the slot of a message is the position of the vertex among those that two ranks share.
  struct Posted {
    Message message;
    std::uint32_t peer;
  };
  struct alignas(64) Box {
    core::UntouchedVector<Posted> posted; // begins with `posted_count` messages
    std::size_t posted_count = 0;
    core::UntouchedVector<Message> arrived;
  };

  void post(std::size_t box, int peer, const Message& message) {
    Box& into = boxes_[box];
    if (into.posted_count == into.posted.size()) [[unlikely]]
      into.posted.resize(2 * into.posted_count + 16);
    into.posted[into.posted_count++] = {message, static_cast<std::uint32_t>(peer)};
  }

  /// Moves the messages of all boxes to sent_.
  void group_by_rank() {
    std::ranges::fill(counts_, 0);
    for (const Box& box : boxes_)
      for (const Posted& posted : std::span(box.posted).first(box.posted_count)) ++counts_[posted.peer];
    std::exclusive_scan(counts_.begin(), counts_.end(), next_.begin(), std::size_t{0});
    sent_.resize(next_.back() + counts_.back());
    for (Box& box : boxes_) {
      for (const Posted& posted : std::span(box.posted).first(std::exchange(box.posted_count, 0)))
        sent_[next_[posted.peer]++] = posted.message;
    }
  }

  const DistributedGraph& graph_;
  std::vector<Box> boxes_;
  std::vector<std::size_t> counts_, next_; // by rank
  core::UntouchedVector<Message> sent_, received_;
};

} // namespace pregel
