// The typed half of routed_exchange(): push(). The rounds work on bytes, in routed_exchange.cpp.
#pragma once

#include <cassert>
#include <cstdint>
#include <cstring>
#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/detail/function_ref.hpp"
#include "core/detail/mpi/request.hpp"
#include "core/mpi/agreement.hpp"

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
  [[nodiscard]] std::size_t size() const noexcept { return bytes_; }
  /// The content is lost when it grows.
  void require(std::size_t bytes);
  void swap(RawBuffer& other) noexcept;

 private:
  std::size_t alignment_, bytes_ = 0;
  std::byte* block_ = nullptr;
};

/// The items of a round, in a segment for each destination. A segment is full at its threshold, but takes all that the
/// current produce call still pushes. So a record of any length that one call pushes as bytes arrives in one piece.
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
    std::byte* next = nullptr;
    std::byte* end = nullptr; // where a push has to look: the threshold, later the end of the buffer
  };

  void make_room(Segment& segment);

  std::size_t self_;
  ItemLayout item_;
  std::size_t remote_threshold_ = 0, local_threshold_ = 0; // in bytes
  std::vector<Segment> segments_;
  std::deque<RawBuffer> buffers_; // of the segments, allocated at their first item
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

using Produce = core::FunctionRef<bool(RoutedStage&)>;
using Consume = core::FunctionRef<void(int source, std::span<const std::byte> items)>;
/// Moves the items of a round, of which the first counts.send_counts[0] are for rank 0, and so on. Sets the rest of `counts`,
/// and returns the smallest `key` of all ranks. Collective.
using RoundTransport =
    core::FunctionRef<std::uint64_t(const std::byte* items, core::ExchangeCounts& counts, std::uint64_t key,
                                    core::FunctionRef<std::byte*(std::size_t items)> make_room)>;

/// routed_exchange() for items of any type. Collective.
void route_bytes(const core::Communicator& comm, ItemLayout item, Produce produce, Consume consume,
                 std::size_t items_per_round = kItemsPerRound);
/// The same with a transport of the caller's. Collective.
void route_bytes(const core::Communicator& comm, ItemLayout item, Produce produce, Consume consume,
                 std::size_t items_per_round, RoundTransport transport);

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
