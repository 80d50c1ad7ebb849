// The typed half of routed_exchange(): push(). The rounds work on bytes, in routed_exchange.cpp.
#pragma once

#include <cassert>
#include <cstdint>
#include <cstring>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/function_ref.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/request.hpp"

namespace collectives::detail {

struct ItemLayout {
  std::size_t bytes, alignment;
};

/// Room that is not initialised: pages that are never written cost no memory.
class RawBuffer {
 public:
  explicit RawBuffer(std::size_t alignment) : alignment_(alignment) {}
  RawBuffer(const RawBuffer&) = delete;
  RawBuffer& operator=(const RawBuffer&) = delete;
  ~RawBuffer();

  [[nodiscard]] std::byte* data() const noexcept { return block_; }
  /// The content is lost when it grows.
  void require(std::size_t bytes);
  void swap(RawBuffer& other) noexcept;

 private:
  std::size_t alignment_, bytes_ = 0;
  std::byte* block_ = nullptr;
};

/// The items of a round by destination: segments of equal capacity in one block. A segment is full at its threshold;
/// behind it is slack for what the current produce call still pushes.
class RoutedStage {
 public:
  RoutedStage(int ranks, int self, ItemLayout item, std::size_t items_per_round);

  /// The place of one more item. Callers know `item_bytes` as a constant.
  [[nodiscard]] std::byte* next_place(int destination, std::size_t item_bytes) {
    assert(destination >= 0 && static_cast<std::size_t>(destination) < segments_.size());
    Segment& segment = segments_[static_cast<std::size_t>(destination)];
    if (segment.next == segment.end) [[unlikely]]
      make_room(segment);
    return std::exchange(segment.next, segment.next + item_bytes);
  }
  void push(int destination, std::span<const std::byte> items);

  /// A segment for another rank has reached its threshold: time for a round.
  [[nodiscard]] bool remote_full() const noexcept { return remote_full_; }
  /// The segment for this rank has reached its threshold.
  [[nodiscard]] bool local_full() const noexcept { return local_full_; }
  [[nodiscard]] std::span<const std::byte> items_for(std::size_t destination) const noexcept;

  void clear(std::size_t destination) noexcept;
  void clear() noexcept;

 private:
  struct Segment {
    std::byte* next;
    std::byte* end; // where a push has to look: the threshold, later the end of the slack
  };

  [[nodiscard]] std::byte* segment_begin(std::size_t destination) const noexcept;
  /// The segment has reached its threshold, or the end of its slack.
  void make_room(Segment& segment);
  void enlarge();

  std::size_t self_, alignment_;
  std::size_t remote_threshold_ = 0, local_threshold_ = 0, capacity_ = 0; // in bytes
  std::vector<Segment> segments_;
  RawBuffer block_;
  bool remote_full_ = false, local_full_ = false;
};

/// What a produce function gets.
template <class T>
struct Push {
  RoutedStage& stage;

  void operator()(int destination, const T& item) const {
    ::new (static_cast<void*>(stage.next_place(destination, sizeof(T)))) T(item);
  }
  void all(int destination, std::span<const T> items) const { stage.push(destination, std::as_bytes(items)); }
};

/// routed_exchange() for items of any type. Collective.
void route_bytes(const core::Communicator& comm, ItemLayout item, core::FunctionRef<bool(RoutedStage&)> produce,
                 core::FunctionRef<void(int source, std::span<const std::byte> items)> consume,
                 std::size_t items_per_round = kItemsPerRound);

} // namespace collectives::detail

namespace collectives {

template <core::Transferable T, class Produce, class Consume>
void routed_exchange(const core::Communicator& comm, Produce&& produce, Consume&& consume,
                     std::size_t items_per_round) {
  const auto produce_bytes = [&](detail::RoutedStage& stage) {
    const detail::Push<T> push{stage};
    return produce(push);
  };
  const auto consume_bytes = [&](int source, std::span<const std::byte> bytes) {
    consume(source, std::span<const T>(reinterpret_cast<const T*>(bytes.data()), bytes.size() / sizeof(T)));
  };
  detail::route_bytes(comm, {sizeof(T), alignof(T)}, produce_bytes, consume_bytes, items_per_round);
}

} // namespace collectives
