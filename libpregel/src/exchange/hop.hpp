// One all-to-all of messages along agreed lists, in the encodings of boundary_exchange.hpp.
#pragma once

#include <cstddef>
#include <cstdint>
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

  /// Brings the messages of `from` that are `published` into `to`, and adds their slots to `arrived` unless that is
  /// null. `published` is null, on all ranks, for all messages. Collective.
  ExchangeVolume exchange(const std::byte* from, const VertexSet* published, std::byte* to, VertexSet* arrived);

  // The same in steps, between which a rank can compute.
  /// Whether all messages together fit one MPI call; equal on all ranks. Local.
  [[nodiscard]] bool can_start() const noexcept;
  /// Local.
  ExchangeVolume encode(const std::byte* from, const VertexSet* published);
  /// Collective, as core::NonblockingExchange.
  void start() { in_transit_.start(route_.comm, send_.data(), block_bytes_, receive_, counts_); }
  void progress() { in_transit_.progress(); }
  void wait() { in_transit_.wait(); }
  /// Local.
  void decode(std::byte* to, VertexSet* arrived);

 private:
  ExchangeVolume exchange_all(const std::byte* from, std::byte* to);
  void find_published(const VertexSet* published);
  [[nodiscard]] std::size_t encode_block(const std::byte* from, std::size_t peer, std::byte* out);
  void decode_block(std::byte* to, VertexSet* arrived, std::size_t peer);
  [[nodiscard]] ExchangeVolume volume_to(std::size_t peer, std::size_t values, std::size_t bytes) const;
  [[nodiscard]] std::size_t room_for(std::size_t messages) const noexcept;

  Route route_;
  std::size_t message_bytes_;
  core::ExchangeCounts all_counts_;                   // of exchange_all, in messages
  core::ExchangeCounts counts_;                       // in bytes
  std::vector<std::vector<std::uint32_t>> positions_; // per peer, ascending: which boundary vertices published
  std::vector<bool> is_mirrored_; // by vertex; unlike ExchangePlan::mirrors_of it stays in the cache
  std::vector<std::size_t> block_bytes_;
  std::vector<std::byte> send_, receive_, values_;
  std::vector<DifferenceCode> encoders_, decoders_; // per peer, if any rank may compress
  std::vector<CompressionChoice> choices_;
  core::NonblockingExchange in_transit_;
};

} // namespace pregel
