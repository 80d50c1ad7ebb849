// What one thread of the engine writes during a superstep; merged at its end.
#pragma once

#include <cstdint>
#include <vector>

#include "core/detail/threads/huge_vector.hpp"
#include "pregel/detail/engine/context.hpp"
#include "pregel/detail/engine/delivery/send_buffers.hpp"
#include "pregel/detail/engine/services/run_report.hpp"
#include "pregel/detail/engine/untyped_vector.hpp"
#include "pregel/detail/graph/input/types.hpp"
#include "pregel/engine/program.hpp"

namespace pregel {

/// A message to a vertex named by its id.
template <class Message>
struct DirectMessage {
  GlobalId target{}; ///< may not exist (RunOptions::unknown_target)
  GlobalId sender{}; ///< decides the order of delivery
  Message message{}; ///< what the program sent
};

namespace detail {

/// How far the fold of a hub is: its next arc in DistributedGraph::in_arcs, and the block that has it.
struct HubCursor {
  std::size_t block;
  std::uint64_t arc;
};

/// The part of a WorkerState that does not depend on the program.
struct alignas(128) WorkerCore { // two cache lines: neighbours are prefetched in pairs
  /// `own` is the thread's own context.
  explicit WorkerCore(const Context& own);
  WorkerCore(WorkerCore&&) noexcept;
  ~WorkerCore();

  /// Empties the lists that the last superstep has left. `sparse` becomes `listing`.
  void begin(std::uint64_t superstep, bool sparse);

  Context context;                      ///< that the thread's vertices see
  SuperstepCounts counts;               ///< of the vertices that this thread computed
  bool listing = false;                 ///< few vertices compute: list who publishes and who stays active
  TypedVector<std::uint32_t> published, ///< local vertices that sent to all neighbours, while listing
      active;                           ///< local vertices that stay active, while listing
  TypedVector<std::uint32_t> touched;   ///< PUSH and LIST: vertices of this thread that got a message
  TypedVector<HubCursor> cursors;       ///< segments: by target, up to the last hub
  std::vector<std::uint32_t> degrees;   ///< RunCore::degrees_of()

  SendBuffers* buffers = nullptr;                       ///< null: all messages to given ids go to the outbox
  std::uint32_t first_combined = 0, combined_count = 0; ///< the addresses whose messages go to SendBuffers::combined
  UntypedVector* offers = nullptr;                      ///< Addressed messages of a program that runs by priority
};

} // namespace detail

/// The counts, lists and messages of one thread.
template <class P>
struct WorkerState : detail::WorkerCore {
  using Received = ReceivedOf<P>; ///< what vertices receive

  /// `c` is the thread's own.
  explicit WorkerState(const Context& c) : WorkerCore(c) {}

  detail::TypedVector<DirectMessage<Received>> outbox; ///< messages to given ids
  detail::TypedVector<Received> gathered;              ///< messages of one vertex, where there is no combiner

  detail::TypedVector<Received> tile_values; ///< segments: a tile's window, then the running values of its targets
  detail::TypedVector<typename P::Message> sent_window; ///< segments with weights: the window, before the edge function
};

} // namespace pregel
