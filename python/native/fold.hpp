// The hot loop of vertex programs on arrays: every vertex folds the messages of its in-arcs, in ascending order of the
// senders' ids.
#pragma once

#include <cstddef>

#include "core/threads/thread_team.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"

namespace python {

/// How two messages become one. Integers wrap around; a NaN makes a minimum or maximum NaN.
enum class Fold { sum, product, min, max };
/// What an arc does to a message with its weight.
enum class Along { nothing, times, plus };

/// Messages of `width` numbers of 8 bytes, a row a slot.
struct Messages {
  const void* rows = nullptr;
  std::size_t width = 1;
  bool real = true; ///< double, else std::int64_t, which takes Along::nothing only
};

/// Writes a row for each local vertex to `folded`, by LocalId; the identity element where no arc leads to it. Local.
void fold_messages(const pregel::DistributedGraph& graph, core::ThreadTeam& team, const Messages& messages, Fold fold,
                   Along along, void* folded);

} // namespace python
