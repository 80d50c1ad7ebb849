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

#include "pregel/detail/engine/pull.hpp"
#include "pregel/detail/engine/rank_run.hpp"
#include "pregel/detail/engine/untyped_run.hpp"

namespace pregel {
/// \cond INTERNAL

/// Folds the blocks that are in the rows of hubs, on all threads. `all`: every slot has a message, or the identity
/// element. Local.
void fold_blocks(detail::UntypedRun& run, bool all);

/// Partial::any of an element of UntypedRun::partials; it follows Partial::value.
[[nodiscard]] inline bool& partial_has_value(std::byte* partial, std::size_t value_bytes) {
  return *reinterpret_cast<bool*>(partial + value_bytes);
}

/// Computes the hubs that are active or have messages, after all other vertices, and empties the partials. Local.
void compute_hubs(detail::UntypedRun& run);

/// \endcond
} // namespace pregel
