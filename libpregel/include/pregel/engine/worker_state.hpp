// What one thread of the engine writes during a superstep; merged at its end.
#pragma once

#include <cstdint>
#include <vector>

#include "core/threads/huge_vector.hpp"
#include "pregel/engine/context.hpp"
#include "pregel/engine/program.hpp"
#include "pregel/engine/run_report.hpp"
#include "pregel/input/types.hpp"

namespace pregel {

/// A message to a vertex named by its id.
template <class Message>
struct DirectMessage {
  GlobalId target{}; ///< may not exist (RunOptions::unknown_target)
  GlobalId sender{}; ///< decides the order of delivery
  Message message{}; ///< what the program sent
};

namespace detail {
/// PUSH: the messages from one thread to the vertices of another.
template <class Message>
struct alignas(128) Mailbox {
  /// One message.
  struct Letter {
    std::uint32_t target,                  ///< a local vertex
        sender;                            ///< a slot
    [[no_unique_address]] Message message; ///< after the edge function
  };
  std::vector<Letter> mail; ///< in order of sending
};
} // namespace detail

/// The counts, lists and messages of one thread.
template <class P>
struct alignas(128) WorkerState { // two cache lines: neighbours are prefetched in pairs
  using Received = ReceivedOf<P>; ///< what vertices receive

  /// `c` is the thread's own.
  explicit WorkerState(const Context& c) : context(c) {}

  /// Empties the lists that the last superstep has left. `sparse` becomes `listing`.
  void begin(std::uint64_t superstep, bool sparse) {
    context.enter_superstep(superstep);
    listing = sparse;
    published.clear();
    active.clear();
  }

  Context context;                             ///< that the thread's vertices see
  SuperstepCounts counts;                      ///< of the vertices that this thread computed
  bool listing = false;                        ///< few vertices compute: list who publishes and who stays active
  std::vector<std::uint32_t> published,        ///< local vertices that sent to all neighbours, while listing
      active;                                  ///< local vertices that stay active, while listing
  std::vector<std::uint32_t> touched;          ///< PUSH and LIST: vertices of this thread that got a message
  std::vector<DirectMessage<Received>> outbox; ///< messages to given ids
  std::vector<Received> gathered;              ///< messages of one vertex, where there is no combiner

  core::HugeVector<Received> tile_values;       ///< segments: a tile's window, then the running values of its targets
  std::vector<typename P::Message> sent_window; ///< segments with weights: the window, before the edge function
};

} // namespace pregel
