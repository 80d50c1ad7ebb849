// One all-to-all of messages along agreed lists, in the encodings of boundary_exchange.hpp.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "core/mpi/collectives.hpp"
#include "core/mpi/nonblocking_exchange.hpp"
#include "difference_code.hpp"
#include "network.hpp"
#include "pregel/exchange/boundary_exchange.hpp"

namespace pregel {

/// Which messages go where. What is referred to must outlive the hop.
struct Route {
  const core::Communicator& comm;
  const ExchangePlan& plan;
  std::uint32_t first_slot;             ///< the i-th message that the plan receives is for first_slot + i,
  std::span<const std::uint32_t> slots; ///< or for slots[i] if there are any
  const Network* network;               ///< of `comm`; null within a host
};

class Hop {
 public:
  /// Local.
  Hop(Route route, std::size_t message_bytes);

  /// For exchange() and decode(). Local.
  void use_threads(core::ThreadTeam& team) noexcept { team_ = team.size() > 1 ? &team : nullptr; }

  /// Brings the messages of `from` that are `published` into `to`, and adds their slots to `arrived` unless that is
  /// null. `published` is null, on all ranks, for all messages. Collective.
  ExchangeVolume exchange(const std::byte* from, const VertexSet* published, std::byte* to, VertexSet* arrived);

  // The same in steps, between which a rank can compute.
  /// Whether one MPI call has room where no rank sends or receives more than `most_messages`. Local.
  [[nodiscard]] bool can_start(std::size_t most_messages) const noexcept;
  /// `team` may be null. Local.
  ExchangeVolume encode(const std::byte* from, const VertexSet* published, core::ThreadTeam* team = nullptr);
  /// Collective, as core::NonblockingExchange.
  void start() { in_transit_.start(route_.comm, send_.data(), block_bytes_, receive_, counts_); }
  void progress() { in_transit_.progress(); }
  void wait() { in_transit_.wait(); }
  /// Local.
  void decode(std::byte* to, VertexSet* arrived);

 private:
  ExchangeVolume exchange_all(const std::byte* from, std::byte* to);
  /// Calls body(peer, team) for each peer. The threads share the peers if there are enough, and `team` is null then.
  void for_each_peer(core::ThreadTeam* team, std::size_t messages,
                     const std::function<void(std::size_t, core::ThreadTeam*)>& body) const;
  void find_few_published(const VertexSet& published);
  void find_published(const VertexSet* published, core::ThreadTeam* team);
  [[nodiscard]] std::size_t plain_block_bytes(std::size_t peer) const noexcept;
  [[nodiscard]] std::size_t encode_block(const std::byte* from, std::size_t peer, std::byte* out,
                                         core::ThreadTeam* team);
  void decode_block(std::byte* to, std::size_t peer, core::ThreadTeam* team);
  [[nodiscard]] bool came_whole(std::size_t peer) const noexcept;
  [[nodiscard]] ExchangeVolume volume_to(std::size_t peer, std::size_t values, std::size_t bytes) const;
  [[nodiscard]] std::size_t room_for(std::size_t messages) const noexcept;

  Route route_;
  std::size_t message_bytes_;
  core::ThreadTeam* team_ = nullptr;
  core::ExchangeCounts all_counts_;                   // of exchange_all, in messages
  core::ExchangeCounts counts_;                       // in bytes
  std::vector<std::vector<std::uint32_t>> positions_; // per peer: which boundary vertices published
  std::vector<std::uint64_t> is_mirrored_; // a bit per vertex; unlike ExchangePlan::mirrors_of it stays in the cache
  std::vector<std::uint32_t> mirrored_;    // of those that have published
  std::vector<std::size_t> block_bytes_;
  std::vector<std::byte> send_, receive_, values_;
  std::vector<DifferenceCode> encoders_, decoders_; // per peer, if any rank may compress
  std::vector<CompressionChoice> choices_;
  core::NonblockingExchange in_transit_;
};

} // namespace pregel
