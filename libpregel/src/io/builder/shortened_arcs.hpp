// How arcs with a key travel over slow links: without the high bytes of the key, which are zero.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "collectives/detail/routed_exchange.hpp"
#include "exchange/unaligned.hpp"

namespace pregel {

/// A key is written as its first and its last four bytes, which overlap. Any weight follows.
template <class Arc>
struct ShortenedArcs {
  static constexpr std::size_t kWeightBytes = sizeof(Arc) - sizeof(std::uint64_t);
  std::size_t key_bytes; ///< from 4 to 8

  [[nodiscard]] std::size_t bytes() const { return key_bytes + kWeightBytes; }

  void write(const Arc& arc, std::byte* place) const {
    const std::uint64_t key = arc.key;
    const std::size_t last = key_bytes - 4;
    store(place, static_cast<std::uint32_t>(key));
    store(place + last, static_cast<std::uint32_t>(key >> 8 * last));
    if constexpr (kWeightBytes != 0) store(place + key_bytes, arc.weight);
  }
  [[nodiscard]] Arc read(const std::byte* place) const {
    const std::size_t last = key_bytes - 4;
    Arc arc{};
    arc.key = load<std::uint32_t>(place) | std::uint64_t{load<std::uint32_t>(place + last)} << 8 * last;
    if constexpr (kWeightBytes != 0) arc.weight = load<decltype(arc.weight)>(place + key_bytes);
    return arc;
  }

  /// In place of the push of collectives::routed_exchange().
  struct Push {
    ShortenedArcs form;
    collectives::detail::RoutedStage& stage;

    void operator()(int owner, const Arc& arc) const { form.write(arc, stage.next_place(owner, form.bytes())); }
    void all(int owner, std::span<const Arc> arcs) const {
      for (const Arc& arc : arcs) (*this)(owner, arc);
    }
  };
};

} // namespace pregel
