// Confined recovery (Malewicz et al., "Pregel", SIGMOD 2010, section 4.2). From the checkpoint on, supersteps run as
// ever, but only lost vertices compute: the messages of the others, and the aggregates, come from the logs. After the
// last logged superstep the others get the state that they had then.
//
// Logged messages go to the owners of their senders, and from there by the ordinary exchange. In a dense superstep, in
// which every vertex has sent, that would cost as much as computing them again. So each rank asks once for the slots
// that its lost vertices read, and gets only these, straight from the ranks that have read the logs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "core/checkpoint/table.hpp"
#include "core/threads/huge_vector.hpp"
#include "pregel/engine/checkpointer.hpp"
#include "pregel/engine/saved_run.hpp"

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
  /// The number of this rank's other vertices.
  [[nodiscard]] std::uint64_t lost() const noexcept { return graph_.local_count - survivors_.size(); }
  /// The segments over which lost vertices PULL, if any: the slots that they read are found faster there than in rows.
  void use_segments(const ArcSegments* segments) noexcept { segments_ = segments; }

  /// What was reduced at the barrier of this superstep.
  [[nodiscard]] std::span<const std::int64_t> barrier_words() const;
  /// The logged messages to given ids that this rank sends again in this superstep.
  [[nodiscard]] std::size_t direct_messages() const;
  /// Adds this superstep's logged messages to those that lost vertices have `sent`, and goes on to the next; after the
  /// last it restores the surviving vertices. Returns whether it has filled the mirrors too. Collective.
  bool add_messages(const SavedParts& sent, bool dense);
  /// Whether that was done for all logged supersteps.
  [[nodiscard]] bool finished() const noexcept { return superstep_ == logged_.supersteps.size(); }
  /// What this rank has sent for dense supersteps, with the requests for their messages.
  [[nodiscard]] const ExchangeVolume& traffic() const noexcept { return traffic_; }

 private:
  /// Where a slot's message of a dense superstep is.
  struct Origin {
    std::uint32_t is_lost : 1;
    std::uint32_t rank : 31; ///< that has read its log; for a lost vertex, its owner
    std::uint32_t row;       ///< of that rank's logged messages; for a lost vertex, its LocalId
  };
  class Feed;

  [[nodiscard]] core::checkpoint::Table to_owners_of_ids(core::checkpoint::Table rows) const;
  [[nodiscard]] const core::checkpoint::Table& logged_table(const char* name) const;
  [[nodiscard]] const std::byte* dense_messages(const SavedParts& sent) const;
  [[nodiscard]] std::vector<std::uint8_t> slots_read_by_lost_vertices() const;
  void feed_lost_vertices(const SavedParts& sent);
  void feed_owners(const SavedParts& sent);

  const DistributedGraph& graph_;
  LoggedSupersteps logged_;
  std::size_t superstep_ = 0;      // counted from the checkpoint
  std::size_t logged_senders_ = 0; // rows of a dense superstep on this rank
  /// Of logged_.ids; nothing if every rank owns what it has read, as in a recovery in place.
  std::optional<core::checkpoint::Redistribution> redistribution_;
  std::vector<std::uint32_t> survivors_; // LocalIds, in the order in which their rows arrive
  std::vector<std::uint8_t> surviving_;
  const ArcSegments* segments_ = nullptr;
  core::UntouchedVector<Origin> origins_; // by slot; those of mirrors from the first dense superstep on
  std::unique_ptr<Feed> from_logs_, from_lost_vertices_;
  ExchangeVolume traffic_;
};

} // namespace pregel
