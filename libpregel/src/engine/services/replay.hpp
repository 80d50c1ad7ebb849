// Confined recovery (Malewicz et al., "Pregel", SIGMOD 2010, section 4.2). From the checkpoint on, supersteps run as
// ever, but only lost vertices compute: the messages of the others, and the aggregates, come from the logs. After the
// last logged superstep the others get the state that they had then.
//
// Logged messages go to the owners of their senders, and from there to the mirrors. Three things make that cheap:
//   - Survivors keep their vertices, also in a new launch where that is possible, so a log is read by its owner.
//   - The graph is built with the lost vertices last (BuildOptions::is_lost). They have segments of their own and
//     compute as arrays, and the others mostly keep their LocalIds, so that a log is copied in order.
//   - In a dense superstep, in which every vertex has sent, only the mirrors that lost vertices read are filled.
// The result depends on none of them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "core/detail/checkpoint/table.hpp"
#include "core/detail/threads/huge_vector.hpp"
#include "pregel/detail/engine/services/checkpointer.hpp"
#include "pregel/detail/engine/services/saved_run.hpp"

namespace pregel {

/// Whether all vertices have sent a message of plain bytes to their neighbours, and no other. Equal on all ranks. Local.
[[nodiscard]] bool is_dense(const SavedParts& sent, const SuperstepCounts& totals) noexcept;

/// Feeds the supersteps of a confined recovery from the logs, one after the other. Members are local unless marked.
class Replay {
 public:
  /// `graph` must outlive this. Throws GraphError for logs of another graph. Collective.
  Replay(const DistributedGraph& graph, LoggedSupersteps logged);
  ~Replay();

  /// By LocalId: 1 for a vertex that is in a log, else 0.
  [[nodiscard]] std::span<const std::uint8_t> surviving() const noexcept { return surviving_; }
  /// The number of the other vertices, of all ranks.
  [[nodiscard]] std::uint64_t lost() const noexcept { return lost_; }

  /// The rows of the checkpoint's "messages" that this rank's surviving vertices have sent. Once. Collective.
  [[nodiscard]] core::checkpoint::Table take_unread_messages();

  /// What was reduced at the barrier of this superstep.
  [[nodiscard]] std::span<const std::int64_t> barrier_words() const { return logged_.barriers[superstep_]; }
  /// Reads this superstep from the logs. Returns how many messages to given ids this rank sends again. May throw.
  [[nodiscard]] std::size_t read_messages();
  /// Adds what was read to the messages that lost vertices have `sent`, and goes on to the next superstep; after the
  /// last it restores the surviving vertices. Returns whether it has filled the mirrors too. Collective.
  bool add_messages(const SavedParts& sent, bool dense);
  /// Whether that was done for all logged supersteps.
  [[nodiscard]] bool finished() const noexcept { return superstep_ == logged_.barriers.size(); }
  /// What this rank has sent for dense supersteps, with the requests for their messages.
  [[nodiscard]] const ExchangeVolume& traffic() const noexcept { return traffic_; }

 private:
  class PartialExchange;
  /// For logs that were read by other ranks than the owners of their vertices.
  struct Moves {
    core::checkpoint::Redistribution vertices, senders; ///< all logged vertices; those with arcs
    std::uint64_t leaving_senders;                      ///< that other ranks own
  };

  void plan_moves();
  [[nodiscard]] std::vector<std::uint8_t> slots_read_by_lost_vertices() const;
  void add_dense_messages(const SavedParts& sent);
  void fill_mirrors(const SavedParts& sent);
  void restore_survivors(const SavedParts& run);

  const DistributedGraph& graph_;
  LoggedSupersteps logged_;
  std::size_t superstep_ = 0;   // counted from the checkpoint
  core::checkpoint::Part read_; // of this superstep
  std::optional<Moves> moves_;
  std::vector<std::uint32_t> survivors_;         // LocalIds, in the order in which their rows arrive
  core::UntouchedVector<std::uint32_t> senders_; // those of them with arcs: the rows of a dense superstep
  std::vector<std::uint8_t> surviving_;
  std::uint64_t lost_ = 0;
  std::unique_ptr<PartialExchange> to_mirrors_; // from the first dense superstep on
  ExchangeVolume traffic_;
};

} // namespace pregel
