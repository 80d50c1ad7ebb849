// First stage of the graph builder: every input edge becomes one or two arcs, and each arc travels to the owner of its
// target. While all ids are below 2^32 an arc is one 64-bit word; else two.
#pragma once

#include <array>
#include <cstdint>

#include "collectives/routed_exchange.hpp"
#include "core/mpi/communicator.hpp"
#include "core/run/interruption.hpp"
#include "core/threads/batches.hpp"
#include "pregel/graph/graph_builder.hpp"
#include "pregel/input/graph_input.hpp"
#include "radix_sort.hpp"

namespace pregel {

struct WideArc {
  std::uint64_t target_id, source_id;
};
struct WideWeightedArc {
  std::uint64_t target_id, source_id;
  double weight;
};

template <class Arc>
concept Compact = requires(const Arc& arc) {
  arc.key;
};
template <class Arc>
concept Weighted = requires(const Arc& arc) {
  arc.weight;
};

/// How the two ends of an arc share the key of a compact arc.
struct ArcPacking {
  unsigned bits; ///< of each end; at most 32

  template <class Arc>
  [[nodiscard]] Arc arc(std::uint64_t target, std::uint64_t source, [[maybe_unused]] double weight) const {
    Arc made;
    if constexpr (Compact<Arc>) {
      made.key = target << bits | source;
    } else {
      made.target_id = target;
      made.source_id = source;
    }
    if constexpr (Weighted<Arc>) made.weight = static_cast<decltype(made.weight)>(weight);
    return made;
  }
  template <class Arc>
  [[nodiscard]] std::uint64_t target(const Arc& arc) const {
    if constexpr (Compact<Arc>)
      return arc.key >> bits;
    else
      return arc.target_id;
  }
  template <class Arc>
  [[nodiscard]] std::uint64_t source(const Arc& arc) const {
    if constexpr (Compact<Arc>)
      return arc.key & ((std::uint64_t{1} << bits) - 1);
    else
      return arc.source_id;
  }
};

/// What the weights of arcs tell.
enum class ArcLabel {
  weight,        ///< of the edge
  direction,     ///< marks of ArcDirection
  signed_weight, ///< SignedWeight
};

/// How edges become arcs.
struct ArcRules {
  bool symmetric; ///< an edge makes arcs both ways; a loop makes one
  ArcLabel label;
  SelfLoops loops;
  ArcPacking packing;
};

/// Sends each arc to its target's owner, which calls take(span of arcs) as they arrive. Dropped loops leave their
/// vertex in `input.vertices`. Collective.
template <class Arc, class Take>
void route_arcs(const core::Communicator& comm, GraphInput& input, const Partitioner& partitioner, const ArcRules rules,
                const Take& take) {
  constexpr std::size_t kEdgesAtATime = 256;
  constexpr std::size_t kBytesPerRound = std::size_t{4} << 20;
  const auto produce = [&](auto&& push) {
    core::interruption_point();
    std::array<Arc, 2 * kEdgesAtATime> made;
    std::array<GlobalId, 2 * kEdgesAtATime> targets;
    std::array<int, 2 * kEdgesAtATime> owners;
    std::size_t count = 0;
    const auto make = [&, packing = rules.packing](GlobalId target, GlobalId source, double weight) {
      targets[count] = target;
      made[count++] = packing.template arc<Arc>(number(target), number(source), weight);
    };
    const bool more = input.edges.consume(kEdgesAtATime, [&, rules](Edge edge, double weight) {
      const bool is_loop = edge.source == edge.target;
      if (is_loop && rules.loops == SelfLoops::drop) [[unlikely]]
        return input.vertices.push_back(edge.source);
      double back = weight;
      if (rules.label == ArcLabel::direction) {
        weight = is_loop ? ArcDirection::kBoth : ArcDirection::kIn;
        back = ArcDirection::kOut;
      } else if (rules.label == ArcLabel::signed_weight) {
        back = SignedWeight::against(weight);
        weight = SignedWeight::along(weight);
      }
      make(edge.target, edge.source, weight);
      if (rules.symmetric && !is_loop) make(edge.source, edge.target, back);
    });
    partitioner.find_owners(std::span(targets).first(count), owners.data());
    core::in_batches(
        0, count, [&](std::size_t i) { return owners[i]; }, [&](std::size_t i, int owner) { push(owner, made[i]); });
    return more;
  };
  const auto consume = [&](int, std::span<const Arc> arcs) { take(arcs); };
  collectives::routed_exchange<Arc>(comm, produce, consume, kBytesPerRound / sizeof(Arc));
}

} // namespace pregel
