// The rounds of routed_exchange(), which bound the memory of all items that travel as a stream.
#include "collectives/detail/routed_exchange.hpp"

#include <numeric>

#include "core/mpi/collectives.hpp"
#include "core/mpi/sparse_exchange.hpp"

namespace collectives::detail {
namespace {

/// The state of a rank in a round. All ranks learn the smallest.
enum class Condition : std::uint64_t {
  failed_at_place, ///< with a core::OrderedInputError
  failed,
  has_more,
  dry
};

/// On thousands of ranks a round is larger than asked for: else chance would fill one segment while most are empty.
[[nodiscard]] constexpr std::size_t items_per_segment(std::size_t items_per_round, std::size_t ranks) noexcept {
  return std::max<std::size_t>({1, items_per_round / ranks, std::min<std::size_t>(items_per_round / 256, 256)});
}

/// Runs user code and keeps the first exception for the next agreement.
class FailureKeeper {
 public:
  template <class F>
  void run(F&& work) {
    if (failure_) return;
    try {
      work();
    } catch (...) {
      failure_ = core::describe_current_exception();
    }
  }
  [[nodiscard]] bool failed() const noexcept { return failure_.has_value(); }
  [[nodiscard]] const std::optional<core::LocalFailure>& failure() const noexcept { return failure_; }
  [[nodiscard]] Condition condition(bool has_more) const noexcept {
    if (failure_) return failure_->order > 0 ? Condition::failed_at_place : Condition::failed;
    return has_more ? Condition::has_more : Condition::dry;
  }

 private:
  std::optional<core::LocalFailure> failure_;
};

} // namespace

RawBuffer::~RawBuffer() {
  ::operator delete (block_, std::align_val_t{alignment_});
}

void RawBuffer::require(std::size_t bytes) {
  if (bytes <= bytes_) return;
  RawBuffer(alignment_).swap(*this); // frees the old block first
  block_ = static_cast<std::byte*>(::operator new (bytes, std::align_val_t{alignment_}));
  bytes_ = bytes;
}

void RawBuffer::swap(RawBuffer& other) noexcept {
  std::swap(alignment_, other.alignment_);
  std::swap(bytes_, other.bytes_);
  std::swap(block_, other.block_);
}

RoutedStage::RoutedStage(int ranks, int self, ItemLayout item, std::size_t items_per_round)
    : self_(static_cast<std::size_t>(self)), item_(item), segments_(static_cast<std::size_t>(ranks)) {
  constexpr std::size_t kLocalBytes = std::size_t{1} << 16;
  remote_threshold_ = items_per_segment(items_per_round, segments_.size()) * item.bytes;
  local_threshold_ = std::min(remote_threshold_, std::max<std::size_t>(1, kLocalBytes / item.bytes) * item.bytes);
  for (int rank = 0; rank < ranks; ++rank) buffers_.emplace_back(item.alignment);
}

void RoutedStage::push(int destination, std::span<const std::byte> items) {
  assert(destination >= 0 && static_cast<std::size_t>(destination) < segments_.size());
  Segment& segment = segments_[static_cast<std::size_t>(destination)];
  while (!items.empty()) {
    if (segment.next == segment.end) make_room(segment);
    const std::size_t bytes = std::min(items.size(), static_cast<std::size_t>(segment.end - segment.next));
    segment.next = std::copy_n(items.data(), bytes, segment.next);
    items = items.subspan(bytes);
  }
}

std::span<const std::byte> RoutedStage::items_for(std::size_t destination) const noexcept {
  return {buffers_[destination].data(), segments_[destination].next};
}

void RoutedStage::clear(std::size_t destination) noexcept {
  segments_[destination] = {buffers_[destination].data(), buffers_[destination].data()};
  if (destination == self_) local_full_ = false;
}

void RoutedStage::clear() noexcept {
  for (std::size_t destination = 0; destination < segments_.size(); ++destination) clear(destination);
  remote_full_ = false;
}

/// The segment is empty, or has reached its threshold or the end of its buffer.
void RoutedStage::make_room(Segment& segment) {
  constexpr std::size_t kSlackItems = 4096;
  const auto destination = static_cast<std::size_t>(&segment - segments_.data());
  const std::size_t threshold = destination == self_ ? local_threshold_ : remote_threshold_;
  const std::span<const std::byte> items = items_for(destination);
  const bool is_full = items.size() >= threshold;
  if (is_full) (destination == self_ ? local_full_ : remote_full_) = true;
  RawBuffer& buffer = buffers_[destination];
  if (items.size() == buffer.size()) {
    RawBuffer larger(item_.alignment);
    larger.require(std::max(threshold + kSlackItems * item_.bytes, 2 * items.size()));
    std::ranges::copy(items, larger.data());
    buffer.swap(larger);
  }
  segment = {buffer.data() + items.size(), buffer.data() + (is_full ? buffer.size() : threshold)};
}

void route_bytes(const core::Communicator& comm, ItemLayout item, Produce produce, Consume consume,
                 std::size_t items_per_round) {
  const auto as_they_are = [&](const std::byte* items, core::ExchangeCounts& counts, std::uint64_t key,
                               core::FunctionRef<std::byte*(std::size_t)> make_room) {
    return core::detail::exchange_sparse(comm, items, item.bytes, counts, make_room, {.least = key}).least;
  };
  route_bytes(comm, item, produce, consume, items_per_round, as_they_are);
}

void route_bytes(const core::Communicator& comm, ItemLayout item, Produce produce, Consume consume,
                 std::size_t items_per_round, RoundTransport transport) {
  const auto ranks = static_cast<std::size_t>(comm.size());
  const auto self = static_cast<std::size_t>(comm.rank());
  RoutedStage stage(comm.size(), comm.rank(), item, std::min(items_per_round, core::count_limit()));
  RawBuffer outgoing(item.alignment), incoming(item.alignment);
  core::ExchangeCounts counts;
  FailureKeeper keeper;
  bool has_more = true;

  const auto fill_stage = [&] {
    while (has_more && !stage.remote_full()) {
      has_more = produce(stage);
      if (!stage.local_full()) continue;
      consume(comm.rank(), stage.items_for(self));
      stage.clear(self);
    }
  };
  std::vector<std::size_t> lengths(ranks);
  const auto gather_stage = [&] {
    for (std::size_t peer = 0; peer < ranks; ++peer)
      lengths[peer] = peer == self ? 0 : stage.items_for(peer).size() / item.bytes;
    outgoing.require(std::reduce(lengths.begin(), lengths.end()) * item.bytes);
    std::byte* next = outgoing.data();
    for (std::size_t peer = 0; peer < ranks; ++peer)
      if (peer != self) next = std::ranges::copy(stage.items_for(peer), next).out;
  };
  const auto make_room = [&](std::size_t count) {
    incoming.require(count * item.bytes);
    return incoming.data();
  };
  const auto consume_round = [&] {
    for (std::size_t peer = 0; peer < ranks; ++peer) {
      const std::span<const std::byte> arrived(incoming.data() + counts.receive_offsets[peer] * item.bytes,
                                               counts.receive_counts[peer] * item.bytes);
      const std::span<const std::byte> items = peer == self ? stage.items_for(self) : arrived;
      if (!items.empty()) consume(static_cast<int>(peer), items);
    }
  };

  Condition least = Condition::has_more;
  while (least == Condition::has_more) {
    keeper.run(fill_stage);
    keeper.run(gather_stage);
    if (keeper.failed()) std::ranges::fill(lengths, 0);
    counts.set_blocks(lengths);
    const auto mine = static_cast<std::uint64_t>(keeper.condition(has_more));
    least = static_cast<Condition>(transport(outgoing.data(), counts, mine, make_room));
    if (least >= Condition::has_more) keeper.run(consume_round);
    stage.clear();
  }

  // Another rank's input may hold an earlier mistake than the one found first.
  while (least == Condition::failed_at_place && has_more && !keeper.failed()) {
    keeper.run([&] { has_more = produce(stage); });
    stage.clear();
  }
  core::agree_on_failure(comm, keeper.failure());
}

} // namespace collectives::detail
