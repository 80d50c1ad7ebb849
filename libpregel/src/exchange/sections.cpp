#include "sections.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <numeric>

#include "core/avx2_dispatch.hpp"
#include "group_packing.hpp"
#include "pregel/detail/graph/thresholds.hpp"
#include "slot_copies.hpp"
#include "unaligned.hpp"

namespace pregel {
namespace {

using Header = Section::Header;

/// The header, the padding of the other parts, and what packing writes beyond its end.
constexpr std::size_t kSectionOverhead = 64;

constexpr std::size_t round_up_to_word(std::size_t bytes) {
  return (bytes + 7) / 8 * 8;
}
constexpr std::size_t bitmap_bytes(std::size_t span) {
  return (span + 63) / 64 * 8;
}
constexpr std::size_t index_bytes(std::size_t span) {
  return span <= 65536 ? 2 : 4;
}
/// Compression may lengthen values by an eighth.
constexpr std::size_t longest_code(std::size_t plain_bytes) {
  return plain_bytes + plain_bytes / 8;
}

BoundaryEncoding encoding_of(const Header& header) {
  return static_cast<BoundaryEncoding>(header.encoding);
}

std::size_t position_bytes(const Header& header) {
  if (encoding_of(header) == BoundaryEncoding::bitmap) return bitmap_bytes(header.span);
  if (encoding_of(header) == BoundaryEncoding::indices)
    return round_up_to_word(header.count * index_bytes(header.span));
  return 0;
}

std::size_t section_bytes(const Header& header, std::size_t value_bytes) {
  std::size_t values = header.compressed_bytes;
  if (header.coding == ValueCoding::plain) values = header.count * value_bytes;
  if (header.coding == ValueCoding::uniform) values = value_bytes;
  return sizeof(header) + position_bytes(header) + round_up_to_word(values);
}

template <class Index>
void write_indices(std::span<const std::uint32_t> positions, std::uint32_t first, std::byte* out) {
  for (std::size_t i = 0; i < positions.size(); ++i)
    store<Index>(out + i * sizeof(Index), static_cast<Index>(positions[i] - first));
}

template <class Index>
void read_indices(const std::byte* in, std::uint32_t first, std::span<std::uint32_t> positions) {
  for (std::size_t i = 0; i < positions.size(); ++i) positions[i] = first + load<Index>(in + i * sizeof(Index));
}

/// Bit i tells whether first + i is in the set, for i < count <= 64.
std::uint64_t bits_from(std::span<const std::uint64_t> words, std::size_t first, std::size_t count) {
  const std::size_t shift = first % 64;
  std::uint64_t bits = words[first / 64] >> shift;
  if (shift + count > 64) bits |= words[first / 64 + 1] << (64 - shift);
  return bits & ~std::uint64_t{0} >> (64 - count);
}

/// The same for slots[i].
[[gnu::always_inline]] inline std::uint64_t bits_of(const std::uint64_t* words, const LocalId* slots,
                                                    std::size_t count) {
  std::uint64_t bits = 0;
#pragma GCC unroll 8
  for (std::size_t i = count; i-- > 0;) bits = 2 * bits + (words[index(slots[i]) / 64] >> index(slots[i]) % 64 & 1U);
  return bits;
}

std::size_t pack_values(const std::byte* values, std::size_t bytes, std::size_t value_bytes, std::byte* out) {
  const std::byte* const end = value_bytes % 8 == 0 ? pack_words<std::uint64_t>(values, bytes / 8, out)
                                                    : pack_words<std::uint32_t>(values, bytes / 4, out);
  return static_cast<std::size_t>(end - out) + kPackingPadding;
}

} // namespace

BoundaryEncoding choose_encoding(std::size_t published, std::size_t boundary, std::size_t /*message_bytes*/) noexcept {
  if (published == 0) return BoundaryEncoding::nothing;
  if (published == boundary) return BoundaryEncoding::all;
  return bitmap_bytes(boundary) < round_up_to_word(4 * published) ? BoundaryEncoding::bitmap
                                                                  : BoundaryEncoding::indices;
}

std::size_t SectionPlan::room(std::size_t value_bytes) const noexcept {
  const std::size_t for_positions = positions.empty() ? span / 8 : positions.size_bytes();
  return round_up_to_word(kSectionOverhead + for_positions + longest_code(most_values() * value_bytes));
}

std::size_t room_for_list(std::size_t length, std::size_t value_bytes) noexcept {
  const std::size_t sections = length / detail::batch_size(detail::Threshold::sections, length, kSectionValues) + 1;
  const std::size_t for_positions = length * sizeof(std::uint32_t) / kPositionsPerListed; // more than a bitmap
  return round_up_to_word(sections * kSectionOverhead + for_positions + longest_code(length * value_bytes));
}

Section Section::take(std::span<const std::byte>& block, std::size_t peer, std::size_t value_bytes) {
  const auto header = load<Header>(block.data());
  const std::byte* const positions = block.data() + sizeof(header);
  block = block.subspan(section_bytes(header, value_bytes));
  return {peer, header, positions, positions + position_bytes(header)};
}

std::byte* SectionCoder::room_for_values(std::size_t count) {
  if (values_.size() < count * value_bytes_) values_.resize(count * value_bytes_);
  return values_.data();
}

/// Fills bitmap_, and returns the number of its bits.
std::size_t SectionCoder::find_published(const SectionPlan& plan, const VertexSet& published) {
  const SlotLists& lists = route_.senders;
  const std::size_t entry = lists.offsets[plan.peer] + plan.first;
  std::size_t count = 0;
  core::dispatch([&] { // for the instructions that shift and count bits
    for (std::size_t i = 0; i < plan.span; i += 64) {
      const std::size_t some = std::min<std::size_t>(64, plan.span - i);
      bitmap_[i / 64] = lists.is_consecutive() ? bits_from(published.words(), lists.first + entry + i, some)
                                               : bits_of(published.words().data(), &lists.slots[entry + i], some);
      count += static_cast<std::size_t>(std::popcount(bitmap_[i / 64]));
    }
  });
  return count;
}

std::span<std::uint32_t> SectionCoder::decode_positions(const Header& header, const std::byte* encoded) {
  if (positions_.size() < header.count) positions_.resize(header.count);
  const std::span<std::uint32_t> positions = std::span(positions_).first(header.count);
  const std::uint32_t first = header.first;
  if (encoding_of(header) == BoundaryEncoding::all) {
    std::iota(positions.begin(), positions.end(), first);
  } else if (encoding_of(header) == BoundaryEncoding::bitmap) {
    std::uint32_t* next = positions.data();
    for (std::uint32_t i = 0, span = header.span; i < span; i += 64) {
      for (auto bits = load<std::uint64_t>(encoded + i / 8); bits != 0; bits &= bits - 1)
        *next++ = first + i + static_cast<std::uint32_t>(std::countr_zero(bits));
    }
  } else if (index_bytes(header.span) == 2) {
    read_indices<std::uint16_t>(encoded, first, positions);
  } else {
    read_indices<std::uint32_t>(encoded, first, positions);
  }
  return positions;
}

void SectionCoder::gather(const SectionPlan& plan, std::span<const std::uint32_t> positions, const std::byte* from,
                          std::byte* out) const {
  const SlotLists& lists = route_.senders;
  const std::size_t entry = lists.offsets[plan.peer];
  if (lists.is_consecutive()) {
    gather_values(out, from + (lists.first + entry) * value_bytes_, value_bytes_, positions.size(),
                  [positions](std::size_t i) { return positions[i]; });
    return;
  }
  const LocalId* const slots = &lists.slots[entry];
  for (const std::uint32_t position : plan.positions) __builtin_prefetch(slots + position);
  gather_values(out, from, value_bytes_, positions.size(), [=](std::size_t i) { return index(slots[positions[i]]); });
}

SectionSize SectionCoder::write(const SectionPlan& plan, const std::byte* from, const VertexSet* published,
                                DifferenceCode* code, std::byte* out) {
  constexpr std::size_t kLeastCompressedBytes = 64, kMostCompressedBytes = std::size_t{1} << 30U;
  const bool is_listed = !plan.positions.empty();
  const std::size_t count = is_listed || published == nullptr ? plan.most_values() : find_published(plan, *published);
  if (count == 0) return {};
  const BoundaryEncoding found_as = count == plan.span ? BoundaryEncoding::all : BoundaryEncoding::bitmap;
  const bool has_indices = is_listed || count * kPositionsPerListed < plan.span;
  Header header{plan.first,        plan.span, 0, static_cast<std::uint16_t>(count), static_cast<std::uint8_t>(found_as),
                ValueCoding::plain};
  std::span<const std::uint32_t> positions = plan.positions;
  if (!is_listed && (has_indices || value_bytes_ != 0))
    positions = decode_positions(header, std::as_bytes(std::span(bitmap_)).data());

  if (has_indices) header.encoding = static_cast<std::uint8_t>(BoundaryEncoding::indices);
  if (!has_indices)
    std::memcpy(out + sizeof(header), bitmap_.data(), position_bytes(header));
  else if (index_bytes(plan.span) == 2)
    write_indices<std::uint16_t>(positions, plan.first, out + sizeof(header));
  else
    write_indices<std::uint32_t>(positions, plan.first, out + sizeof(header));

  const std::size_t plain = count * value_bytes_;
  const bool compresses =
      plan.coding >= ValueCoding::packed && plain >= kLeastCompressedBytes && plain <= kMostCompressedBytes;
  std::byte* const values = out + sizeof(header) + position_bytes(header);
  std::byte* const gathered = compresses ? room_for_values(count) : values;
  if (plain != 0) gather(plan, positions, from, gathered);
  if (plan.coding >= ValueCoding::uniform &&
      std::memcmp(gathered, gathered + value_bytes_, plain - value_bytes_) == 0) {
    header.coding = ValueCoding::uniform;
    std::memmove(values, gathered, value_bytes_);
  } else if (compresses && plan.coding == ValueCoding::differences && !is_listed) {
    header.coding = ValueCoding::differences;
    header.compressed_bytes = static_cast<std::uint32_t>(code->encode(positions, gathered, values));
  } else if (compresses) {
    header.coding = ValueCoding::packed;
    header.compressed_bytes = static_cast<std::uint32_t>(pack_values(gathered, plain, value_bytes_, values));
  }
  store(out, header);
  return {count, section_bytes(header, value_bytes_), header.compressed_bytes != 0 ? plain : 0,
          header.compressed_bytes};
}

const std::byte* SectionCoder::decode_values(const Section& section, std::span<const std::uint32_t> positions,
                                             DifferenceCode* code) {
  if (section.header.coding == ValueCoding::plain) return section.values;
  std::byte* const values = room_for_values(positions.size());
  const std::size_t bytes = positions.size() * value_bytes_;
  if (section.header.coding == ValueCoding::uniform)
    gather_values(values, section.values, value_bytes_, positions.size(), [](std::size_t) { return std::size_t{0}; });
  else if (section.header.coding == ValueCoding::differences)
    code->decode(positions, section.values, values);
  else if (value_bytes_ % 8 == 0)
    unpack_words<std::uint64_t>(section.values, bytes / 8, values);
  else
    unpack_words<std::uint32_t>(section.values, bytes / 4, values);
  return values;
}

void SectionCoder::replace_by_slots(std::size_t peer, std::span<std::uint32_t> positions) const {
  const SlotLists& lists = route_.receivers;
  if (lists.is_consecutive()) {
    const auto first = static_cast<std::uint32_t>(lists.first + lists.offsets[peer]);
    for (std::uint32_t& position : positions) position += first;
  } else {
    const LocalId* const slots = &lists.slots[lists.offsets[peer]];
    for (std::uint32_t& position : positions) position = index(slots[position]);
  }
}

/// Where the receivers are consecutive.
std::uint32_t SectionCoder::first_slot_of(const Section& section) const {
  const SlotLists& lists = route_.receivers;
  return static_cast<std::uint32_t>(lists.first + lists.offsets[section.peer] + section.header.first);
}

SectionCoder::Content SectionCoder::read(const Section& section, DifferenceCode* code) {
  const std::span<std::uint32_t> positions = decode_positions(section.header, section.positions);
  const std::byte* const values = decode_values(section, positions, code);
  replace_by_slots(section.peer, positions);
  return {positions, values};
}

void SectionCoder::read_into(std::byte* to, const Section& section, DifferenceCode* code) {
  if (encoding_of(section.header) == BoundaryEncoding::all && route_.receivers.is_consecutive()) {
    const std::byte* const values = decode_values(section, decode_positions(section.header, section.positions), code);
    std::copy_n(values, section.header.count * value_bytes_, to + first_slot_of(section) * value_bytes_);
    return;
  }
  const Content content = read(section, code);
  scatter_values(to, content.values, value_bytes_, content.slots.size(),
                 [slots = content.slots](std::size_t i) { return slots[i]; });
}

void SectionCoder::mark(const Section& section, VertexSet& arrived) {
  const Header& header = section.header;
  const bool stays_listed = arrived.listed() && arrived.count() + header.count <= arrived.list_limit();
  if (stays_listed || encoding_of(header) == BoundaryEncoding::indices || !route_.receivers.is_consecutive()) {
    const std::span<std::uint32_t> slots = decode_positions(header, section.positions);
    replace_by_slots(section.peer, slots);
    for (const std::uint32_t slot : slots) arrived.set_bit(slot);
    arrived.account(slots.size(), slots, true);
  } else if (encoding_of(header) == BoundaryEncoding::all) {
    arrived.insert_range(first_slot_of(section), header.count);
  } else {
    const std::uint32_t first = first_slot_of(section);
    for (std::uint32_t i = 0; i < header.span; i += 64)
      arrived.set_bits_of_word(first + i, load<std::uint64_t>(section.positions + i / 8));
    arrived.account(header.count, {}, false);
  }
}

} // namespace pregel
