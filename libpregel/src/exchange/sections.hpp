// The format of the values that one rank sends to another along a route: a sequence of sections, which threads write and
// read independently. A section has a header, then the positions of its values in one of the encodings of
// boundary_exchange.hpp, then the values. Each of the three takes a multiple of 8 bytes.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "difference_code.hpp"
#include "pregel/detail/exchange/boundary_exchange.hpp"
#include "route.hpp"

namespace pregel {

/// The most values of a section.
inline constexpr std::uint32_t kSectionValues = 4096;

/// How values are written. A writer that may use one may also use those before it.
enum class ValueCoding : std::uint8_t {
  plain,
  uniform,    ///< all are equal, and one is sent
  packed,     ///< without their zero bytes (group_packing.hpp)
  differences ///< to the values that were sent before (difference_code.hpp)
};

/// What a section is to contain.
struct SectionPlan {
  std::size_t peer = 0;
  std::uint32_t first = 0, span = 0;          ///< it covers positions first .. first+span-1 of the peer's list
  std::span<const std::uint32_t> positions{}; ///< those to send, in any order; if empty, the writer looks for them
  ValueCoding coding = ValueCoding::plain;

  /// A bound on its values.
  [[nodiscard]] std::size_t most_values() const noexcept { return positions.empty() ? span : positions.size(); }
  /// A bound on the bytes that writing it touches.
  [[nodiscard]] std::size_t room(std::size_t value_bytes) const noexcept;
};

/// Positions are given to a writer only if at most one in so many is sent.
inline constexpr std::size_t kPositionsPerListed = 16;
/// A bound on the bytes of all sections for a list of `length` slots.
[[nodiscard]] std::size_t room_for_list(std::size_t length, std::size_t value_bytes) noexcept;

/// What a writer has made.
struct SectionSize {
  std::size_t values = 0, bytes = 0;
  std::size_t compressed_from = 0, compressed_to = 0; ///< the bytes of its values, if they were compressed

  SectionSize& operator+=(const SectionSize& other) noexcept {
    values += other.values;
    bytes += other.bytes;
    compressed_from += other.compressed_from;
    compressed_to += other.compressed_to;
    return *this;
  }
};

/// A section that has arrived.
struct Section {
  struct Header {
    std::uint32_t first, span;
    std::uint32_t compressed_bytes;
    std::uint16_t count;
    std::uint8_t encoding; ///< a BoundaryEncoding
    ValueCoding coding;
  };

  /// Removes the first section from a block of `peer`.
  [[nodiscard]] static Section take(std::span<const std::byte>& block, std::size_t peer, std::size_t value_bytes);

  std::size_t peer;
  Header header;
  const std::byte *positions, *values;
};

/// One thread's means to write and read the sections of a route. All members are local.
class alignas(128) SectionCoder {
 public:
  /// `route` must outlive this.
  SectionCoder(const Route& route, std::size_t value_bytes) : route_(route), value_bytes_(value_bytes) {}

  /// Writes the values of `from`, by slot, that are `published`, or all if that is null. Writes nothing if there are none.
  SectionSize write(const SectionPlan& plan, const std::byte* from, const VertexSet* published, DifferenceCode* code,
                    std::byte* out);

  /// Valid until the next call of a member.
  struct Content {
    std::span<const std::uint32_t> slots;
    const std::byte* values; ///< at a multiple of 8 bytes
  };
  [[nodiscard]] Content read(const Section& section, DifferenceCode* code);
  /// Copies its values to their slots in `to`.
  void read_into(std::byte* to, const Section& section, DifferenceCode* code);
  /// Adds its slots to a set that has none of them.
  void mark(const Section& section, VertexSet& arrived);

 private:
  [[nodiscard]] std::size_t find_published(const SectionPlan& plan, const VertexSet& published);
  [[nodiscard]] std::span<std::uint32_t> decode_positions(const Section::Header& header, const std::byte* encoded);
  void gather(const SectionPlan& plan, std::span<const std::uint32_t> positions, const std::byte* from,
              std::byte* out) const;
  [[nodiscard]] const std::byte* decode_values(const Section& section, std::span<const std::uint32_t> positions,
                                               DifferenceCode* code);
  void replace_by_slots(std::size_t peer, std::span<std::uint32_t> positions) const;
  [[nodiscard]] std::uint32_t first_slot_of(const Section& section) const;
  [[nodiscard]] std::byte* room_for_values(std::size_t count);

  const Route& route_;
  std::size_t value_bytes_;
  std::array<std::uint64_t, kSectionValues / 64> bitmap_{};
  std::vector<std::uint32_t> positions_;
  std::vector<std::byte> values_;
};

} // namespace pregel
