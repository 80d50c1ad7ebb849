// First stage of the graph builder: every input edge becomes one or two arcs, and each arc travels to the owner of its
// target. While all ids are below 2^32 an arc is one 64-bit word; else two.
#pragma once

#include <array>
#include <cstdint>

#include "collectives/routed_exchange.hpp"
#include "core/mpi/communicator.hpp"
#include "core/threads/batches.hpp"
#include "core/threads/interruption.hpp"
#include "pregel/graph/detail/radix_sort.hpp"
#include "pregel/graph/graph_builder.hpp"
#include "pregel/input/graph_input.hpp"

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

/// Some edges of the input, a column for each member, so that the compiler can work on several at once.
struct EdgeColumns {
  static constexpr std::size_t kMost = 256;
  std::array<GlobalId, kMost> sources, targets;
  std::array<double, kMost> weights;
  std::size_t count = 0;

  /// Takes them from the front of `edges`.
  void take(EdgeBlocks& edges) {
    if (!edges.weighted() && count == 0) weights.fill(1); // they stay
    count = edges.consume(kMost, sources.data(), targets.data(), weights.data());
  }

  /// Calls removed(vertex) for each loop. The order of the others changes.
  template <class Removed>
  void remove_loops(const Removed& removed) {
    std::size_t loops = 0;
    for (std::size_t i = 0; i < count; ++i) loops += sources[i] == targets[i] ? 1U : 0U;
    for (std::size_t i = count; loops != 0 && i-- > 0;) {
      if (sources[i] != targets[i]) continue;
      removed(sources[i]);
      --loops;
      --count;
      sources[i] = sources[count];
      targets[i] = targets[count];
      weights[i] = weights[count];
    }
  }

  /// What the weight of an arc tells of edge i: of the arc along the edge, or `against` it.
  [[nodiscard]] double label_of(std::size_t i, ArcLabel label, bool against) const {
    if (label == ArcLabel::weight) return weights[i];
    if (label == ArcLabel::signed_weight)
      return against ? SignedWeight::against(weights[i]) : SignedWeight::along(weights[i]);
    return against ? ArcDirection::kOut : sources[i] == targets[i] ? ArcDirection::kBoth : ArcDirection::kIn;
  }
};

/// Sends each arc to its target's owner, which calls take(span of arcs) as they arrive. Dropped loops leave their
/// vertex in `input.vertices`. Collective.
template <class Arc, class Take>
void route_arcs(const core::Communicator& comm, GraphInput& input, const Partitioner& partitioner, const ArcRules rules,
                const Take& take) {
  constexpr std::size_t kBytesPerRound = std::size_t{4} << 20;
  EdgeColumns edges;
  const auto produce = [&](auto&& push) {
    const auto send = [&](bool against) {
      const auto &targets = against ? edges.sources : edges.targets, &sources = against ? edges.targets : edges.sources;
      std::array<int, EdgeColumns::kMost> owners;
      std::array<Arc, EdgeColumns::kMost> arcs;
      const std::size_t count = edges.count;
      partitioner.find_owners(std::span(targets).first(count), owners.data());
      for (std::size_t i = 0; i < count; ++i)
        arcs[i] = rules.packing.template arc<Arc>(number(targets[i]), number(sources[i]),
                                                  edges.label_of(i, rules.label, against));
      core::in_batches(
          0, count, [&](std::size_t i) { return owners[i]; }, [&](std::size_t i, int owner) { push(owner, arcs[i]); });
    };
    core::interruption_point();
    edges.take(input.edges);
    if (rules.loops == SelfLoops::drop) edges.remove_loops([&](GlobalId vertex) { input.vertices.push_back(vertex); });
    send(false);
    if (rules.symmetric) {
      edges.remove_loops([](GlobalId) {});
      send(true);
    }
    return input.edges.size() != 0;
  };
  const auto consume = [&](int, std::span<const Arc> arcs) { take(arcs); };
  collectives::routed_exchange<Arc>(comm, produce, consume, kBytesPerRound / sizeof(Arc));
}

} // namespace pregel
