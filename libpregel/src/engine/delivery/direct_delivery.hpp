// Brings the messages of Vertex::send() from the threads' buffers (send_buffers.hpp) to compute(). They arrive in one of
// three forms, which give the same bits:
//
//   combined  one message for each vertex, for a combiner of trivially copyable messages (combined_delivery.hpp)
//   flat      lists in buffers of bytes (flat_list_delivery.hpp)
//   listed    UntypedRun::direct, by target and sender: all others, and any that meet messages to all neighbours
//
// Checkpoints keep the listed form. Traces, message logs and mutations need each message as it was sent, so with these
// the threads have no buffers but their outboxes.
#pragma once

#include <deque>
#include <memory>

#include "pregel/detail/engine/untyped_run.hpp"

namespace pregel::detail {

/// Of the superstep whose messages are exchanged.
struct Sending {
  std::uint64_t superstep;
  UnknownTarget unknown_target;
  std::uint64_t messages; ///< of all ranks
  bool must_list;
};

/// The listed form, and the base of the others. Members are local unless marked.
class DirectDelivery {
 public:
  /// The fastest for the program. `run` must outlive it.
  [[nodiscard]] static std::unique_ptr<DirectDelivery> make(UntypedRun& run, bool uses_buffers);

  DirectDelivery(UntypedRun& run, bool uses_buffers);
  virtual ~DirectDelivery() = default;

  /// Empties the buffers and the outboxes. Collective.
  virtual ExchangeVolume exchange(const Sending& sending);
  /// Runs the compute phase and returns true, if messages have arrived in another form than the listed one.
  virtual bool compute() { return false; }
  /// Gives such messages the listed form.
  virtual void list() {}

 protected:
  /// Adds the messages of all ranks' outboxes to UntypedRun::direct. Collective.
  ExchangeVolume exchange_outboxes(const Sending& sending);

  UntypedRun& run_;
  std::deque<SendBuffers> buffers_;   // by thread
  std::vector<UntypedVector*> local_; // of these
};

} // namespace pregel::detail
