#include "fold.hpp"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <type_traits>

#include "pregel/detail/engine/fold.hpp"

namespace python {
namespace {

template <Fold kFold, class T>
constexpr T identity() noexcept {
  using Limits = std::numeric_limits<T>;
  if constexpr (kFold == Fold::min) return Limits::has_infinity ? Limits::infinity() : Limits::max();
  if constexpr (kFold == Fold::max) return Limits::has_infinity ? -Limits::infinity() : Limits::lowest();
  return kFold == Fold::sum ? 0 : 1;
}

template <Fold kFold, class T>
T combine(T a, T b) noexcept {
  using Wrapping = std::conditional_t<std::is_integral_v<T>, std::uint64_t, T>;
  if constexpr (kFold == Fold::sum) return static_cast<T>(static_cast<Wrapping>(a) + static_cast<Wrapping>(b));
  if constexpr (kFold == Fold::product) return static_cast<T>(static_cast<Wrapping>(a) * static_cast<Wrapping>(b));
  return (kFold == Fold::min ? b < a : b > a) || b != b ? b : a;
}

/// `carry(message, arc)` is what arrives.
template <Fold kFold, class T, class Carry>
void fold_rows(const pregel::Rows<pregel::Slot>& arcs, const T* messages, std::size_t width, Carry carry,
               std::size_t begin, std::size_t end, T* folded) {
  for (std::size_t v = begin; v < end; ++v) {
    const std::uint64_t first = arcs.offsets[v], stop = arcs.offsets[v + 1];
    if (width == 1) {
      T running = identity<kFold, T>();
      pregel::detail::fold_in_order<true, true>(arcs, first, stop, messages, [&](std::uint64_t a, pregel::Slot from) {
        running = combine<kFold>(running, carry(messages[index(from)], a));
      });
      folded[v] = running;
      continue;
    }
    T* const row = folded + v * width;
    std::fill_n(row, width, identity<kFold, T>());
    pregel::detail::fold_in_order<false, false>(arcs, first, stop, messages, [&](std::uint64_t a, pregel::Slot from) {
      const T* const message = messages + index(from) * width;
      for (std::size_t k = 0; k < width; ++k) row[k] = combine<kFold>(row[k], carry(message[k], a));
    });
  }
}

template <Fold kFold>
void fold_range(const pregel::Rows<pregel::Slot>& arcs, const Messages& messages, Along along, std::size_t begin,
                std::size_t end, void* folded) {
  const auto unchanged = [](auto message, std::uint64_t) { return message; };
  if (!messages.real) {
    return fold_rows<kFold>(arcs, static_cast<const std::int64_t*>(messages.rows), messages.width, unchanged, begin,
                            end, static_cast<std::int64_t*>(folded));
  }
  const auto with = [&](auto carry) {
    fold_rows<kFold>(arcs, static_cast<const double*>(messages.rows), messages.width, carry, begin, end,
                     static_cast<double*>(folded));
  };
  switch (along) {
    case Along::nothing: return with(unchanged);
    case Along::times: return with([&](double message, std::uint64_t a) { return message * arcs.weights[a]; });
    case Along::plus: return with([&](double message, std::uint64_t a) { return message + arcs.weights[a]; });
  }
}

} // namespace

void fold_messages(const pregel::DistributedGraph& graph, core::ThreadTeam& team, const Messages& messages, Fold fold,
                   Along along, void* folded) {
  constexpr std::size_t kVerticesAtOnce = 256; // hubs come first, so equal shares of vertices would not be equal work
  team.for_blocks(graph.local_count, kVerticesAtOnce, [&](int, std::size_t begin, std::size_t end) {
    switch (fold) {
      case Fold::sum: fold_range<Fold::sum>(graph.in_arcs, messages, along, begin, end, folded); break;
      case Fold::product: fold_range<Fold::product>(graph.in_arcs, messages, along, begin, end, folded); break;
      case Fold::min: fold_range<Fold::min>(graph.in_arcs, messages, along, begin, end, folded); break;
      case Fold::max: fold_range<Fold::max>(graph.in_arcs, messages, along, begin, end, folded); break;
    }
  });
}

} // namespace python
