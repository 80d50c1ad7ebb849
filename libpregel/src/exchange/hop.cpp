#include "hop.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <numeric>
#include <utility>

#include "core/threads/batches.hpp"

namespace pregel {
namespace {

/// In front of each non-empty block.
struct BlockHeader {
  BoundaryEncoding encoding;
  std::uint16_t compressed;
  std::uint32_t count;
};

constexpr std::size_t round_up_to_word(std::size_t bytes) {
  return (bytes + 7) / 8 * 8;
}
constexpr std::size_t bitmap_bytes(std::size_t boundary) {
  return (boundary + 63) / 64 * 8;
}

std::size_t payload_bytes(BoundaryEncoding encoding, std::size_t published, std::size_t boundary,
                          std::size_t message_bytes) {
  switch (encoding) {
    case BoundaryEncoding::nothing: return 0;
    case BoundaryEncoding::all: return boundary * message_bytes;
    case BoundaryEncoding::bitmap: return bitmap_bytes(boundary) + published * message_bytes;
    case BoundaryEncoding::indices: break;
  }
  return round_up_to_word(4 * published) + published * message_bytes;
}

template <std::size_t Bytes>
struct Blob {
  std::array<std::byte, Bytes> bytes;
};

/// Calls body with a type of the message's size where the size is common, so that copies become single instructions.
template <class Body>
void with_message_type(std::size_t message_bytes, Body&& body) {
  switch (message_bytes) {
    case 4: return body(std::type_identity<std::uint32_t>{});
    case 8: return body(std::type_identity<std::uint64_t>{});
    case 16: return body(std::type_identity<Blob<16>>{});
    default: return body(std::type_identity<void>{});
  }
}

/// Messages that are worth a thread.
constexpr std::size_t kMessagesOfAThread = 16384;

/// Calls copy(i, slot_at(i)) for i < count, and prefetches the messages of `bytes` bytes in these slots.
template <class SlotAt, class Copy>
void for_each_slot(core::ThreadTeam* team, const std::byte* slots, std::size_t bytes, std::size_t count, SlotAt slot_at,
                   Copy copy) {
  const auto copy_some = [=](int, std::size_t i, std::size_t end) {
    for (; i + core::kPrefetchDistance < end; ++i) {
      __builtin_prefetch(slots + slot_at(i + core::kPrefetchDistance) * bytes);
      copy(i, slot_at(i));
    }
    for (; i < end; ++i) copy(i, slot_at(i));
  };
  if (team == nullptr || count < 2 * kMessagesOfAThread) return copy_some(0, 0, count);
  team->for_blocks(count, kMessagesOfAThread, copy_some);
}

/// target[i] = slots[slot_at(i)] for i < count.
template <class SlotAt>
void gather(core::ThreadTeam* team, std::byte* target, const std::byte* slots, std::size_t message_bytes,
            std::size_t count, SlotAt&& slot_at) {
  if (message_bytes == 0) return;
  with_message_type(message_bytes, [&]<class T>(std::type_identity<T>) {
    const std::size_t bytes =
        std::is_void_v<T> ? message_bytes : sizeof(std::conditional_t<std::is_void_v<T>, char, T>);
    for_each_slot(team, slots, bytes, count, slot_at, [=](std::size_t i, std::size_t slot) {
      std::memcpy(target + i * bytes, slots + slot * bytes, bytes);
    });
  });
}

/// slots[slot_at(i)] = source[i] for i < count.
template <class SlotAt>
void scatter(core::ThreadTeam* team, std::byte* slots, const std::byte* source, std::size_t message_bytes,
             std::size_t count, SlotAt&& slot_at) {
  if (message_bytes == 0) return;
  with_message_type(message_bytes, [&]<class T>(std::type_identity<T>) {
    const std::size_t bytes =
        std::is_void_v<T> ? message_bytes : sizeof(std::conditional_t<std::is_void_v<T>, char, T>);
    for_each_slot(team, slots, bytes, count, slot_at, [=](std::size_t i, std::size_t slot) {
      std::memcpy(slots + slot * bytes, source + i * bytes, bytes);
    });
  });
}

/// Writes who has published; returns the end.
std::byte* write_positions(BoundaryEncoding encoding, std::span<const std::uint32_t> positions, std::size_t boundary,
                           std::byte* out) {
  if (encoding == BoundaryEncoding::bitmap) {
    std::memset(out, 0, bitmap_bytes(boundary));
    for (std::size_t i = 0; i < positions.size();) {
      const std::size_t w = positions[i] / 64;
      std::uint64_t word = 0;
      for (; i < positions.size() && positions[i] / 64 == w; ++i) word |= std::uint64_t{1} << (positions[i] % 64);
      std::memcpy(out + 8 * w, &word, 8);
    }
  } else if (encoding == BoundaryEncoding::indices) {
    std::memcpy(out, positions.data(), positions.size_bytes());
  }
  return out + payload_bytes(encoding, positions.size(), boundary, 0);
}

/// The reverse.
const std::byte* read_positions(BoundaryEncoding encoding, std::span<std::uint32_t> positions, std::size_t boundary,
                                const std::byte* in) {
  if (encoding == BoundaryEncoding::bitmap) {
    std::size_t count = 0;
    for (std::size_t w = 0; w < bitmap_bytes(boundary) / 8; ++w) {
      std::uint64_t word = 0;
      std::memcpy(&word, in + 8 * w, 8);
      for (; word != 0; word &= word - 1)
        positions[count++] = static_cast<std::uint32_t>(64 * w + static_cast<unsigned>(std::countr_zero(word)));
    }
  } else if (encoding == BoundaryEncoding::indices) {
    std::memcpy(positions.data(), in, positions.size_bytes());
  } else {
    std::iota(positions.begin(), positions.end(), 0U);
  }
  return in + payload_bytes(encoding, positions.size(), boundary, 0);
}

std::byte* at_least(std::vector<std::byte>& buffer, std::size_t bytes) {
  if (buffer.size() < bytes) buffer.resize(bytes);
  return buffer.data();
}

} // namespace

BoundaryEncoding choose_encoding(std::size_t published, std::size_t boundary, std::size_t message_bytes) noexcept {
  if (published == 0) return BoundaryEncoding::nothing;
  if (published == boundary) return BoundaryEncoding::all;
  const auto bytes = [&](BoundaryEncoding e) { return payload_bytes(e, published, boundary, message_bytes); };
  return bytes(BoundaryEncoding::bitmap) < bytes(BoundaryEncoding::indices) ? BoundaryEncoding::bitmap
                                                                            : BoundaryEncoding::indices;
}

Hop::Hop(Route route, std::size_t message_bytes) : route_(route), message_bytes_(message_bytes) {
  const ExchangePlan& plan = route.plan;
  const auto ranks = static_cast<std::size_t>(route.comm.size());
  positions_.resize(ranks);
  block_bytes_.resize(ranks);
  for (std::size_t p = 0; p < ranks; ++p) {
    all_counts_.send_counts.push_back(plan.send_offsets[p + 1] - plan.send_offsets[p]);
    all_counts_.receive_counts.push_back(plan.receive_offsets[p + 1] - plan.receive_offsets[p]);
  }
  all_counts_.send_offsets.assign(plan.send_offsets.begin(), plan.send_offsets.end() - 1);
  all_counts_.receive_offsets.assign(plan.receive_offsets.begin(), plan.receive_offsets.end() - 1);
  all_counts_.send_total = plan.send_offsets.back();
  all_counts_.receive_total = plan.receive_offsets.back();
  all_counts_.fits_int = plan.fits_int;
  all_counts_.grand_total = plan.mirrors_everywhere;
  if (route.network == nullptr || route.network->compress == Use::off || !DifferenceCode::takes(message_bytes)) return;
  for (std::size_t p = 0; p < ranks; ++p) {
    encoders_.emplace_back(all_counts_.send_counts[p], message_bytes);
    decoders_.emplace_back(all_counts_.receive_counts[p], message_bytes);
    choices_.emplace_back(route.network->compress, route.network->is_remote[p] ? route.network->seconds_a_byte : 0.0);
  }
}

/// A bound on the bytes of a block: its header, an index a message, values that compression has lengthened, padding.
std::size_t Hop::room_for(std::size_t messages) const noexcept {
  return messages * (4 + message_bytes_) + (encoders_.empty() ? 0 : messages * message_bytes_ / 8) + 48;
}

bool Hop::can_start(std::size_t most_messages) const noexcept {
  return room_for(most_messages) + room_for(0) * positions_.size() <= core::count_limit();
}

void Hop::for_each_peer(core::ThreadTeam* team, std::size_t messages,
                        const std::function<void(std::size_t, core::ThreadTeam*)>& body) const {
  const std::size_t peers = positions_.size();
  if (team != nullptr && messages >= 2 * kMessagesOfAThread && std::cmp_greater(peers, team->size()) &&
      encoders_.empty())
    return team->for_blocks(peers, 1, [&](int, std::size_t peer, std::size_t) { body(peer, nullptr); });
  for (std::size_t peer = 0; peer < peers; ++peer) body(peer, team);
}

ExchangeVolume Hop::volume_to(std::size_t peer, std::size_t values, std::size_t bytes) const {
  if (static_cast<int>(peer) == route_.comm.rank()) return {};
  return {values, bytes, route_.network != nullptr && route_.network->is_remote[peer] ? bytes : 0};
}

ExchangeVolume Hop::exchange_all(const std::byte* from, std::byte* to) {
  if (message_bytes_ != 0) {
    const std::vector<LocalId>& vertices = route_.plan.send_vertices;
    gather(team_, at_least(send_, vertices.size() * message_bytes_), from, message_bytes_, vertices.size(),
           [sent = vertices.data()](std::size_t i) { return index(sent[i]); });
    std::byte* const mirrors = route_.slots.empty() ? to + std::size_t{route_.first_slot} * message_bytes_
                                                    : at_least(receive_, route_.slots.size() * message_bytes_);
    with_message_type(message_bytes_, [&]<class T>(std::type_identity<T>) {
      if constexpr (std::is_void_v<T>) {
        core::detail::all_to_all_varying(route_.comm, send_.data(), mirrors, all_counts_,
                                         core::bytes_datatype(message_bytes_), message_bytes_);
      } else {
        core::detail::all_to_all_varying(route_.comm, send_.data(), mirrors, all_counts_, core::datatype_of<T>(),
                                         sizeof(T));
      }
    });
    scatter(team_, to, mirrors, message_bytes_, route_.slots.size(),
            [slots = route_.slots](std::size_t i) { return slots[i]; });
  }
  ExchangeVolume volume;
  for (std::size_t p = 0; p < positions_.size(); ++p)
    volume += volume_to(p, all_counts_.send_counts[p], all_counts_.send_counts[p] * message_bytes_);
  return volume;
}

/// Looks up where each one is mirrored.
void Hop::find_few_published(const VertexSet& published) {
  constexpr std::size_t kAhead = 8;
  const ExchangePlan& plan = route_.plan;
  for (auto& list : positions_) list.clear();
  if (published.empty()) return;
  if (is_mirrored_.empty()) {
    is_mirrored_.resize(published.words().size());
    for (const LocalId v : plan.send_vertices) is_mirrored_[index(v) / 64] |= std::uint64_t{1} << (index(v) % 64);
  }
  mirrored_.resize(published.count() + 1);
  std::size_t count = 0;
  published.for_each([&](std::uint32_t v) {
    mirrored_[count] = v;
    count += is_mirrored_[v / 64] >> (v % 64) & 1;
  });
  for (std::size_t i = 0; i < count; ++i) {
    plan.mirrors_of.prefetch_start(mirrored_[std::min(i + 2 * kAhead, count - 1)]);
    __builtin_prefetch(plan.mirrors_of.row(mirrored_[std::min(i + kAhead, count - 1)]).data());
    for (const MirrorReference& mirror : plan.mirrors_of.row(mirrored_[i]))
      positions_[static_cast<std::size_t>(number(mirror.peer))].push_back(mirror.position);
  }
  for (std::size_t p = 0; p < positions_.size(); ++p) { // a list of indices may be in any order
    const BoundaryEncoding encoding = choose_encoding(positions_[p].size(), all_counts_.send_counts[p], message_bytes_);
    if (encoding != BoundaryEncoding::indices || !encoders_.empty()) std::ranges::sort(positions_[p]);
  }
}

void Hop::find_published(const VertexSet* published, core::ThreadTeam* team) {
  constexpr std::size_t kCostOfLookup = 32; // in tests of a boundary vertex
  const ExchangePlan& plan = route_.plan;
  if (published != nullptr && plan.mirrors_of.built()) {
    const std::size_t vertices = plan.mirrors_of.row_count();
    if (published->listed() || published->count() * kCostOfLookup < std::min(vertices, all_counts_.send_total))
      return find_few_published(*published);
  }
  for_each_peer(team, all_counts_.send_total, [&](std::size_t p, core::ThreadTeam*) { // many: look at every one
    const std::size_t begin = plan.send_offsets[p], boundary = plan.send_offsets[p + 1] - begin;
    std::vector<std::uint32_t>& list = positions_[p];
    list.resize(boundary);
    if (published == nullptr) {
      std::iota(list.begin(), list.end(), 0U);
      return;
    }
    std::size_t count = 0;
    for (std::size_t i = 0; i < boundary; ++i) { // branch-free: about half of the tests would be mispredicted
      list[count] = static_cast<std::uint32_t>(i);
      count += published->contains(index(plan.send_vertices[begin + i])) ? 1 : 0;
    }
    list.resize(count);
  });
}

std::size_t Hop::plain_block_bytes(std::size_t peer) const noexcept {
  const std::size_t count = positions_[peer].size(), boundary = all_counts_.send_counts[peer];
  if (count == 0) return 0;
  const BoundaryEncoding encoding = choose_encoding(count, boundary, message_bytes_);
  return round_up_to_word(sizeof(BlockHeader) + payload_bytes(encoding, count, boundary, message_bytes_));
}

/// Returns its bytes.
std::size_t Hop::encode_block(const std::byte* from, std::size_t peer, std::byte* out, core::ThreadTeam* team) {
  const std::span<const std::uint32_t> positions = positions_[peer];
  if (positions.empty()) return 0;
  const std::size_t boundary = all_counts_.send_counts[peer], plain = positions.size() * message_bytes_;
  const bool compressed = !choices_.empty() && choices_[peer].tries(plain);
  const BlockHeader header{choose_encoding(positions.size(), boundary, message_bytes_), compressed,
                           static_cast<std::uint32_t>(positions.size())};
  std::memcpy(out, &header, sizeof(header));
  std::byte* const values = write_positions(header.encoding, positions, boundary, out + sizeof(header));
  const LocalId* const vertices = route_.plan.send_vertices.data() + route_.plan.send_offsets[peer];
  std::byte* const gathered = compressed ? at_least(values_, plain) : values;
  if (header.encoding == BoundaryEncoding::all) {
    gather(team, gathered, from, message_bytes_, boundary, [=](std::size_t i) { return index(vertices[i]); });
  } else if (message_bytes_ != 0) {
    for (const std::uint32_t position : positions.first(std::min(positions.size(), kMessagesOfAThread)))
      __builtin_prefetch(vertices + position);
    gather(team, gathered, from, message_bytes_, positions.size(),
           [=](std::size_t i) { return index(vertices[positions[i]]); });
  }
  const std::size_t bytes = compressed ? encoders_[peer].encode(positions, values_.data(), values) : plain;
  if (compressed) choices_[peer].learn(plain, bytes);
  return round_up_to_word(static_cast<std::size_t>(values - out) + bytes);
}

/// After decode_block(): whether all mirrors of a peer have a message, and follow each other.
bool Hop::came_whole(std::size_t peer) const noexcept {
  return route_.slots.empty() && positions_[peer].size() == all_counts_.receive_counts[peer];
}

/// Leaves the slots that it has filled in positions_, unless came_whole().
void Hop::decode_block(std::byte* to, std::size_t peer, core::ThreadTeam* team) {
  if (counts_.receive_counts[peer] == 0) return positions_[peer].clear();
  const std::byte* in = receive_.data() + counts_.receive_offsets[peer];
  BlockHeader header{};
  std::memcpy(&header, in, sizeof(header));
  positions_[peer].resize(header.count); // reused: encoding is over
  const std::span<std::uint32_t> places = positions_[peer];
  in = read_positions(header.encoding, places, all_counts_.receive_counts[peer], in + sizeof(header));
  const auto first = static_cast<std::uint32_t>(route_.first_slot + route_.plan.receive_offsets[peer]);
  const std::span<const std::uint32_t> slots = route_.slots;
  if (came_whole(peer)) {
    std::byte* const mirrors = to + std::size_t{first} * message_bytes_;
    if (header.compressed != 0)
      decoders_[peer].decode(places, in, mirrors);
    else
      std::copy_n(in, places.size() * message_bytes_, mirrors);
    return;
  }
  if (header.compressed != 0) {
    decoders_[peer].decode(places, in, at_least(values_, places.size() * message_bytes_));
    in = values_.data();
  }
  for (std::uint32_t& place : places) place = slots.empty() ? first + place : slots[first + place];
  scatter(team, to, in, message_bytes_, places.size(), [places](std::size_t i) { return places[i]; });
}

ExchangeVolume Hop::encode(const std::byte* from, const VertexSet* published, core::ThreadTeam* team) {
  find_published(published, team);
  std::size_t room = 0, messages = 0;
  for (const auto& positions : positions_) {
    room += room_for(positions.size());
    messages += positions.size();
  }
  std::byte* out = at_least(send_, room);
  if (encoders_.empty()) {
    for (std::size_t p = 0; p < positions_.size(); ++p) block_bytes_[p] = plain_block_bytes(p);
    counts_.set_blocks(block_bytes_);
    for_each_peer(team, messages, [&](std::size_t p, core::ThreadTeam* threads) {
      (void)encode_block(from, p, out + counts_.send_offsets[p], threads);
    });
  } else {
    for (std::size_t p = 0; p < positions_.size(); out += block_bytes_[p++])
      block_bytes_[p] = encode_block(from, p, out, team);
  }
  ExchangeVolume volume;
  for (std::size_t p = 0; p < positions_.size(); ++p) volume += volume_to(p, positions_[p].size(), block_bytes_[p]);
  return volume;
}

void Hop::decode(std::byte* to, VertexSet* arrived) {
  for_each_peer(team_, counts_.receive_total / (message_bytes_ + 1),
                [&](std::size_t p, core::ThreadTeam* threads) { decode_block(to, p, threads); });
  for (std::size_t p = 0; arrived != nullptr && p < positions_.size(); ++p) {
    if (positions_[p].empty()) continue;
    if (came_whole(p)) {
      arrived->insert_range(static_cast<std::uint32_t>(route_.first_slot + route_.plan.receive_offsets[p]),
                            static_cast<std::uint32_t>(positions_[p].size()));
    } else {
      for (const std::uint32_t slot : positions_[p]) arrived->set_bit(slot);
      arrived->account(positions_[p].size(), positions_[p], true);
    }
  }
}

ExchangeVolume Hop::exchange(const std::byte* from, const VertexSet* published, std::byte* to, VertexSet* arrived) {
  if (published == nullptr && encoders_.empty()) return exchange_all(from, to);
  const ExchangeVolume volume = encode(from, published, team_);
  core::exchange_blocks(route_.comm, send_.data(), block_bytes_, receive_, counts_);
  decode(to, arrived);
  return volume;
}

} // namespace pregel
