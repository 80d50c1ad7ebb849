#include "route_exchange.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "core/mpi/sparse_exchange.hpp"
#include "network.hpp"
#include "pregel/detail/graph/thresholds.hpp"
#include "slot_copies.hpp"

namespace pregel {
namespace {

using BlockLength = NeighbourMessages::Length;

/// Sections with so many values are shared among threads.
constexpr std::size_t kValuesWorthThreads = std::size_t{2} * kSectionValues;
/// Threads take so many sections each at a time, while earlier or later blocks travel.
constexpr std::size_t kSectionsPerThread = 8;

bool are_worth_threads(std::size_t values) {
  return detail::reaches(detail::Threshold::exchange_threads, values, kValuesWorthThreads);
}

bool suits_neighbours(const RouteShape& shape, std::size_t value_bytes) {
  return shape.neighbours && shape.neighbours->most <= core::detail::kMostDirectPeers &&
         sizeof(BlockLength) + room_for_list(shape.neighbours->longest_list, value_bytes) <= core::count_limit();
}

} // namespace

RouteExchange::RouteExchange(Route route, std::size_t value_bytes)
    : route_(route),
      value_bytes_(value_bytes),
      self_(static_cast<std::size_t>(route.comm.rank())),
      is_among_neighbours_(suits_neighbours(route.shape, value_bytes)) {
  const auto ranks = static_cast<std::size_t>(route.comm.size());
  coders_.emplace_back(route_, value_bytes);
  positions_.resize(ranks);
  block_bytes_.resize(ranks);
  for (std::size_t step = 0; step < ranks; ++step) { // neighbours take turns as in a ring, so that all links are busy
    const std::size_t target = is_among_neighbours_ ? (self_ + step + 1) % ranks : step;
    const std::size_t source = is_among_neighbours_ ? (self_ + ranks - step) % ranks : step;
    if (route.senders.length(target) != 0) targets_.push_back(target);
    if (route.receivers.length(source) != 0) sources_.push_back(source);
  }
  senders_ = sources_;
  const Network* const network = route.network;
  if (network == nullptr || network->compress == Use::off || !DifferenceCode::takes(value_bytes)) return;
  for (std::size_t peer = 0; peer < ranks; ++peer) {
    encoders_.emplace_back(route.senders.length(peer), value_bytes);
    decoders_.emplace_back(route.receivers.length(peer), value_bytes);
    choices_.emplace_back(network->compress, network->is_remote[peer] ? network->seconds_a_byte : 0.0);
  }
}

void RouteExchange::use_threads(core::ThreadTeam& team) {
  team_ = team.size() > 1 ? &team : nullptr;
  while (std::ssize(coders_) < team.size()) coders_.emplace_back(route_, value_bytes_);
}

ExchangeVolume RouteExchange::volume_to(std::size_t peer, std::size_t values, std::size_t bytes) const {
  if (peer == self_) return {};
  return {values, bytes, route_.network != nullptr && route_.network->is_remote[peer] ? bytes : 0};
}

ExchangeVolume RouteExchange::exchange(const Outgoing& outgoing, std::byte* to, VertexSet* arrived) {
  if (outgoing.published == nullptr && encoders_.empty()) return exchange_all(outgoing.values, to);
  const ExchangeVolume volume = start(outgoing);
  deliver(to, arrived);
  return volume;
}

/// All sizes are known, so values need no sections.
ExchangeVolume RouteExchange::exchange_all(const std::byte* from, std::byte* to) {
  const SlotLists& senders = route_.senders;
  const SlotLists& receivers = route_.receivers;
  const std::size_t bytes = value_bytes_;
  next_pairs_ = {};
  ExchangeVolume volume;
  for (const std::size_t peer : targets_) volume += volume_to(peer, senders.length(peer), senders.length(peer) * bytes);
  if (bytes == 0) return volume;

  const std::size_t ranks = block_bytes_.size();
  for (const std::size_t peer : targets_) block_bytes_[peer] = senders.length(peer);
  counts_.set_blocks(block_bytes_);
  for (std::size_t peer = 0; peer < ranks; ++peer) {
    counts_.receive_counts[peer] = receivers.length(peer);
    counts_.receive_offsets[peer] = receivers.offsets[peer];
  }
  counts_.receive_total = receivers.offsets.back();
  counts_.fits_int = route_.shape.fits_int;
  counts_.grand_total = route_.shape.values;

  const auto on_threads = [&](std::size_t count, const auto& copy) {
    if (team_ != nullptr)
      team_->for_blocks(count, detail::batch_size(detail::Threshold::exchange_threads, count, kValuesWorthThreads),
                        copy);
    else
      copy(0, 0, count);
  };
  send_.require(senders.slots.size() * bytes);
  receive_.require(receivers.slots.size() * bytes);
  on_threads(senders.slots.size(), [&](int, std::size_t begin, std::size_t end) {
    gather_values(send_.data() + begin * bytes, from, bytes, end - begin,
                  [slots = senders.slots.data() + begin](std::size_t i) { return index(slots[i]); });
  });
  const std::byte* const sent = senders.is_consecutive() ? from + senders.first * bytes : send_.data();
  std::byte* const received = receivers.is_consecutive() ? to + receivers.first * bytes : receive_.data();
  const std::size_t pairs = route_.shape.neighbours.value_or(RouteShape::Neighbours{}).pairs;
  if (is_among_neighbours_ && 2 * pairs <= ranks * (ranks - 1))
    core::detail::exchange_directly(route_.comm, sent, bytes, counts_, received);
  else
    core::detail::all_to_all_varying(route_.comm, sent, received, counts_, core::bytes_datatype(bytes), bytes);
  on_threads(receivers.slots.size(), [&](int, std::size_t begin, std::size_t end) {
    scatter_values(to, received + begin * bytes, bytes, end - begin,
                   [slots = receivers.slots.data() + begin](std::size_t i) { return index(slots[i]); });
  });
  return volume;
}

/// Looks up where each vertex is mirrored.
void RouteExchange::list_by_inverse(const VertexSet& published) {
  constexpr std::size_t kAhead = 8;
  const Rows<MirrorReference>& inverse = *route_.senders.inverse;
  if (is_mirrored_.size() < published.words().size()) {
    is_mirrored_.resize(published.words().size());
    for (const LocalId v : route_.senders.slots) is_mirrored_[index(v) / 64] |= std::uint64_t{1} << (index(v) % 64);
  }
  mirrored_.resize(published.count() + 1);
  std::size_t count = 0;
  published.for_each([&](std::uint32_t v) {
    mirrored_[count] = v;
    count += is_mirrored_[v / 64] >> (v % 64) & 1;
  });
  for (std::size_t i = 0; i < count; ++i) {
    inverse.prefetch_start(mirrored_[std::min(i + 2 * kAhead, count - 1)]);
    __builtin_prefetch(inverse.row(mirrored_[std::min(i + kAhead, count - 1)]).data());
    for (const MirrorReference& mirror : inverse.row(mirrored_[i]))
      positions_[static_cast<std::size_t>(number(mirror.peer))].push_back(mirror.position);
  }
}

/// Fills positions_ if that is faster than a pass over the lists.
bool RouteExchange::list_if_few(const VertexSet& published) {
  constexpr std::size_t kCostOfLookup = 32; // in tests of a listed slot
  const SlotLists& senders = route_.senders;
  for (const std::size_t peer : targets_) positions_[peer].clear();
  if (published.empty() || targets_.empty()) return true;
  if (!senders.is_consecutive()) {
    if (senders.inverse == nullptr || !senders.inverse->built()) return false;
    if (published.count() * kCostOfLookup >= std::min(senders.inverse->row_count(), senders.slots.size())) return false;
    list_by_inverse(published);
    return true;
  }
  constexpr std::size_t kSlotsPerSearch = 256; // a pass takes 64 slots at a time
  if (!published.listed() || published.count() * kSlotsPerSearch > senders.offsets.back()) return false;
  for (const std::uint32_t slot : published.members()) {
    const std::size_t entry = slot - senders.first;
    if (slot < senders.first || entry >= senders.offsets.back()) continue;
    const auto peer =
        static_cast<std::size_t>(std::ranges::upper_bound(senders.offsets, entry) - senders.offsets.begin()) - 1;
    positions_[peer].push_back(static_cast<std::uint32_t>(entry - senders.offsets[peer]));
  }
  return true;
}

std::size_t RouteExchange::words_for_targets() const noexcept {
  constexpr std::size_t kFewNeighbours = 2;
  const std::size_t ranks = block_bytes_.size();
  const std::size_t pairs = route_.shape.neighbours.value_or(RouteShape::Neighbours{}).pairs;
  return is_among_neighbours_ && pairs > kFewNeighbours * ranks ? SendingPairs::words_for(ranks) : 0;
}

void RouteExchange::note_targets(const VertexSet* published, std::span<std::int64_t> words) {
  constexpr std::size_t kMostLookedUp = 512; // more are likely to reach all neighbours
  if (words.empty()) return;
  std::ranges::fill(words, 0);
  const bool is_known = published != nullptr && published->count() <= kMostLookedUp && list_if_few(*published);
  for (const std::size_t peer : targets_)
    if (!is_known || !positions_[peer].empty()) SendingPairs::insert(words, self_, peer);
}

ValueCoding RouteExchange::coding_for(std::size_t peer, std::size_t values, bool is_recurring) {
  if (route_.network == nullptr || peer == self_) return ValueCoding::plain;
  if (choices_.empty() || !choices_[peer].tries(values * value_bytes_)) return ValueCoding::uniform;
  if (!is_recurring) return ValueCoding::packed;
  encoders_[peer].make_room();
  return ValueCoding::differences;
}

void RouteExchange::plan_sections(const Outgoing& outgoing) {
  const bool has_positions = outgoing.published != nullptr && list_if_few(*outgoing.published);
  plans_.clear();
  for (const std::size_t peer : targets_) {
    const auto length = static_cast<std::uint32_t>(route_.senders.length(peer));
    const std::span<const std::uint32_t> positions = positions_[peer];
    const bool is_listed = has_positions && positions.size() * kPositionsPerListed <= length;
    const std::size_t count = is_listed ? positions.size() : length;
    if (count == 0) continue;
    const ValueCoding coding = coding_for(peer, count, outgoing.is_recurring);
    const std::size_t section = detail::batch_size(detail::Threshold::sections, count, kSectionValues);
    for (std::size_t first = 0; first < count; first += section) {
      const auto some = static_cast<std::uint32_t>(std::min(section, count - first));
      if (is_listed)
        plans_.push_back({peer, 0, length, positions.subspan(first, some), coding});
      else
        plans_.push_back({peer, static_cast<std::uint32_t>(first), some, {}, coding});
    }
  }
}

/// Writes some sections from plans_[first] on, each to a room of its own behind `out`, and adds them to written_.
void RouteExchange::write_on_threads(const Outgoing& outgoing, std::size_t first, std::byte* out) {
  const std::size_t count = std::min(plans_.size() - first, kSectionsPerThread * coders_.size());
  out += targets_.size() * sizeof(BlockLength); // so that no length is written over a section that has yet to move
  for (const SectionPlan& plan : std::span(plans_).subspan(first, count)) {
    written_.push_back({out, {}});
    out += plan.room(value_bytes_);
  }
  team_->for_blocks(count, 1, [&](int thread, std::size_t i, std::size_t) {
    const SectionPlan& plan = plans_[first + i];
    Written& written = written_[first + i];
    written.size = coders_[static_cast<std::size_t>(thread)].write(plan, outgoing.values, outgoing.published,
                                                                   code_of(encoders_, plan.peer), written.place);
  });
}

NeighbourMessages& RouteExchange::expect_messages(SendingPairs pairs) {
  const auto room_of = [&](std::size_t peer) {
    return peer == self_ ? 0 : sizeof(BlockLength) + room_for_list(route_.receivers.length(peer), value_bytes_);
  };
  std::size_t total = 0;
  for (const std::size_t peer : sources_) total += room_of(peer);
  receive_.require(total);
  NeighbourMessages& messages = messages_.emplace(route_.comm, static_cast<int>(route_.tag));
  std::byte* next = receive_.data();
  senders_.clear();
  for (const std::size_t peer : sources_) {
    if (!pairs.contains(peer, self_)) continue;
    senders_.push_back(peer);
    if (peer != self_) messages.expect(peer, {next, room_of(peer)});
    next += room_of(peer);
  }
  return messages;
}

ExchangeVolume RouteExchange::start(const Outgoing& outgoing) {
  const SendingPairs pairs = std::exchange(next_pairs_, {});
  messages_.reset();
  written_.clear();
  is_announced_ = false;
  plan_sections(outgoing);
  std::size_t room = 2 * targets_.size() * sizeof(BlockLength);
  std::size_t most_values = 0;
  for (const SectionPlan& plan : plans_) {
    room += plan.room(value_bytes_);
    most_values += plan.most_values();
  }
  if (outgoing.published != nullptr && route_.senders.is_consecutive()) most_values = outgoing.published->count();
  const bool uses_threads = team_ != nullptr && are_worth_threads(most_values);
  send_.require(room);
  NeighbourMessages* const messages = is_among_neighbours_ ? &expect_messages(pairs) : nullptr;

  const auto append_section = [&](std::size_t i, std::byte* out) {
    if (!uses_threads)
      return coders_.front().write(plans_[i], outgoing.values, outgoing.published, code_of(encoders_, plans_[i].peer),
                                   out);
    if (i == written_.size()) write_on_threads(outgoing, i, out);
    std::memmove(out, written_[i].place, written_[i].size.bytes);
    return written_[i].size;
  };
  ExchangeVolume volume;
  std::byte* out = send_.data();
  std::size_t next = 0; // of plans_
  for (const std::size_t peer : targets_) {
    const bool is_message = messages != nullptr && peer != self_ && pairs.contains(self_, peer);
    const std::size_t front = is_message ? sizeof(BlockLength) : 0;
    SectionSize block;
    for (; next < plans_.size() && plans_[next].peer == peer; ++next)
      block += append_section(next, out + front + block.bytes);
    if (block.compressed_from != 0) choices_[peer].learn(block.compressed_from, block.compressed_to);
    const std::span<std::byte> message(out, front + block.bytes);
    if (peer == self_) own_block_ = message;
    if (is_message) messages->send(peer, message);
    block_bytes_[peer] = message.size();
    volume += volume_to(peer, block.values, message.size());
    out += message.size();
  }
  if (messages != nullptr) messages->flush();
  return volume;
}

/// To be called once for each of senders_, in their order.
std::span<const std::byte> RouteExchange::block_from(std::size_t peer) {
  if (peer == self_) return own_block_;
  if (messages_) return messages_->next_block();
  return {receive_.data() + counts_.receive_offsets[peer], counts_.receive_counts[peer]};
}

std::uint64_t RouteExchange::wait(std::uint64_t key) {
  if (messages_) {
    messages_->wait();
    return key;
  }
  counts_.set_blocks(block_bytes_);
  const auto make_room = [&](std::size_t bytes) {
    receive_.require(bytes);
    return receive_.data();
  };
  key = core::detail::exchange_sparse(route_.comm, send_.data(), 1, counts_, make_room, {.least = key}).least;
  is_announced_ = true;
  return key;
}

/// Calls visit() whenever arrived_ has enough sections for the threads, and for the last ones.
void RouteExchange::for_each_batch(core::FunctionRef<void()> visit) {
  if (!is_among_neighbours_ && !is_announced_) (void)wait();
  arrived_.clear();
  for (const std::size_t peer : senders_) {
    for (std::span<const std::byte> block = block_from(peer); !block.empty();) {
      arrived_.push_back(Section::take(block, peer, value_bytes_));
      if (arrived_.back().header.coding == ValueCoding::differences) decoders_[peer].make_room();
    }
    if (team_ != nullptr && arrived_.size() < kSectionsPerThread * coders_.size() && peer != senders_.back()) continue;
    visit();
    arrived_.clear();
  }
  if (messages_) messages_->wait();
}

void RouteExchange::share_arrived(core::FunctionRef<void(int, const Section&)> visit) {
  std::size_t values = 0;
  for (const Section& section : arrived_) values += section.header.count;
  if (team_ != nullptr && are_worth_threads(values)) {
    team_->for_blocks(arrived_.size(), 1, [&](int thread, std::size_t i, std::size_t) { visit(thread, arrived_[i]); });
    return;
  }
  for (const Section& section : arrived_) visit(0, section);
}

void RouteExchange::deliver(std::byte* to, VertexSet* arrived) {
  const auto copy = [&](int thread, const Section& section) {
    coders_[static_cast<std::size_t>(thread)].read_into(to, section, code_of(decoders_, section.peer));
  };
  for_each_batch([&] {
    if (value_bytes_ != 0) share_arrived(copy);
    if (arrived == nullptr) return;
    for (const Section& section : arrived_) coders_.front().mark(section, *arrived);
  });
}

void RouteExchange::deliver(Take take) {
  const auto pass_on = [&](int thread, const Section& section) {
    const auto [slots, values] =
        coders_[static_cast<std::size_t>(thread)].read(section, code_of(decoders_, section.peer));
    take(thread, slots, values);
  };
  for_each_batch([&] { share_arrived(pass_on); });
}

} // namespace pregel
