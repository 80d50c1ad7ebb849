// The fold of a hub. For a vertex with more than kBlockArcs arcs in, the fold is DEFINED as: each block of its senders
// (block_starts()) in ascending order of id, then the blocks' results in order, then messages to its id in ascending
// order of the sender. So any thread of any rank may fold a block, and no bit depends on who did.
//
// PULL, PUSH and LIST leave hubs out. The result of each block is put into RankRun::partials: by fold_blocks(), by PUSH
// or the segments as they meet its arcs, or by the rank that holds it (graph/vertex_cut.hpp). Then hubs compute.
#pragma once

#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "pregel/engine/pull.hpp"
#include "pregel/engine/rank_run.hpp"

namespace pregel {
/// \cond INTERNAL

/// Folds arcs begin .. end-1 in order. `all`: every slot has a message, or the identity element. Local.
template <HasCombiner P>
[[nodiscard, gnu::noinline]] Partial<P> fold_arcs(const RankRun<P>& run, const Rows<Slot>& arcs, std::uint64_t begin,
                                                  std::uint64_t end, bool all) {
  Partial<P> result;
  result.any = all ? detail::fold<detail::Senders::all, true>(run, arcs, begin, end, arcs.weights, result.value)
                   : detail::fold<detail::Senders::some, true>(run, arcs, begin, end, arcs.weights, result.value);
  return result;
}

/// Folds the blocks of the hubs that are not cut, on all threads. Local.
template <HasCombiner P>
void fold_blocks(RankRun<P>& run, bool all) {
  share_among_threads(run.team, run.hubs.blocks().size(), [&](int, std::size_t b) {
    const auto [hub, begin, end] = run.hubs.blocks()[b];
    if (begin != end && !run.skipped.has_survived(hub) && run.needs_messages(hub))
      run.partials[b] = fold_arcs(run, run.graph.in_arcs, begin, end, all);
  });
}

/// The results of the pieces that this rank holds of hubs that are cut; on all threads. Local.
template <HasCombiner P>
[[nodiscard]] std::vector<Partial<P>> fold_pieces(const RankRun<P>& run) {
  const Rows<Slot>& arcs = run.graph.cut.arcs;
  std::vector<Partial<P>> results(run.graph.cut.held.size());
  if (!run.incoming.all && run.incoming.set.empty()) return results;
  share_among_threads(run.team, results.size(), [&](int, std::size_t piece) {
    results[piece] = fold_arcs(run, arcs, arcs.offsets[piece], arcs.offsets[piece + 1], run.incoming.all);
  });
  return results;
}

/// Computes the hubs that are active or have messages, after all other vertices, and empties the partials. Local.
template <HasCombiner P>
[[gnu::cold]] void compute_hubs(RankRun<P>& run) {
  for (std::size_t b = 0; b < run.hubs.blocks().size();) {
    const std::uint32_t v = run.hubs.blocks()[b].hub;
    Partial<P> total;
    for (; b < run.hubs.first(v + 1); ++b) {
      if (std::exchange(run.partials[b].any, false)) total.add(run.program, run.partials[b].value);
    }
    if (run.skipped.has_survived(v)) continue;
    if constexpr (HasIdentityElement<P>) total.any = total.any && total.value != P::neutral();
    for (const auto& direct : run.direct.in_range(v, v + 1)) total.add(run.program, direct.message);
    const bool any = total.any && run.needs_messages(v) && run.takes(v, total.value);
    if (any || run.superstep == 0 || run.is_active(v))
      run.compute_unskipped(run.workers[0], v, std::span<const ReceivedOf<P>>(&total.value, any ? 1 : 0));
  }
}

/// \endcond
} // namespace pregel
