// The exchange at the barrier: the published messages of boundary vertices travel to the ranks that mirror them.
//
// Both sides know from loading which vertices are meant and in which order, so messages carry no ids. Each stretch of n
// boundary vertices, k of them published with s bytes a message, has the smallest of four encodings:
//   nothing   k = 0                           0 bytes
//   all       k = n                           n s
//   bitmap    who published, then values      n/8 + k s
//   indices   positions, then values          4 k + k s, or 2 k + k s up to n = 65536
// When every vertex of the graph has published (PageRank's steady state), values go straight into the mirror slots: by
// one MPI_Alltoallv if most pairs of ranks share a boundary.
//
// Between hosts, a rank exchanges with its neighbours only (src/exchange/route_exchange.hpp), and three things may be added
// (ExchangeOptions): values are compressed (src/exchange/sections.hpp), they cross once for each host
// (src/exchange/network.hpp), and some are sent early, while other vertices compute.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "core/mpi/collectives.hpp"
#include "core/threads/thread_team.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"
#include "pregel/detail/graph/vertex_set.hpp"

namespace pregel {

/// How the messages from one rank to another are encoded.
enum class BoundaryEncoding : std::uint16_t { nothing, all, bitmap, indices };

/// The smallest encoding for k of n messages of s bytes, where an index takes 4 bytes.
[[nodiscard]] BoundaryEncoding choose_encoding(std::size_t published, std::size_t boundary,
                                               std::size_t message_bytes) noexcept;

/// What this rank has sent in an exchange.
struct ExchangeVolume {
  std::uint64_t values = 0;              ///< messages sent to other ranks
  std::uint64_t bytes = 0;               ///< bytes sent to other ranks
  std::uint64_t bytes_between_hosts = 0; ///< of these: by BoundaryExchange to other hosts

  /// Adds another exchange's numbers.
  ExchangeVolume& operator+=(const ExchangeVolume& other) noexcept {
    values += other.values;
    bytes += other.bytes;
    bytes_between_hosts += other.bytes_between_hosts;
    return *this;
  }
};

/// Moves messages of a fixed number of bytes (zero: only the fact that one was published).
class BoundaryExchange {
 public:
  /// `graph` must outlive this.
  BoundaryExchange(const DistributedGraph& graph, std::size_t message_bytes);
  ~BoundaryExchange();

  /// From now on, exchange() packs and unpacks many messages on these threads, which must outlive this. Local.
  void use_threads(core::ThreadTeam& team) noexcept;

  /// `slots` holds one message a slot; `published` the local slots that published, and on return also the mirrors that
  /// did. `all_published`: every vertex of the graph did, on every rank; then `published` is left alone. Collective.
  ExchangeVolume exchange(std::byte* slots, VertexSet& published, bool all_published);

  // Where ranks have many neighbours, a reduction that precedes exchange() can spare it most empty messages.
  /// The words that this takes; 0 if it would spare nothing. The same on all ranks. Local.
  [[nodiscard]] std::size_t words_for_targets() const noexcept;
  /// Notes in `words` which ranks may get a message of `published`, or of any vertex if that is null. Local.
  void note_targets(const VertexSet* published, std::span<std::int64_t> words);
  /// The next exchange() is between the pairs in `words`, the bitwise or of all ranks' notes, which must live until then.
  /// Local; to be called on all ranks or none.
  void restrict_to(std::span<const std::int64_t> words) noexcept;

  // Sending early, between two calls of exchange(), which then sends the other messages and delivers all.
  /// The next superstep is likely to send many messages. Local; to be called on all ranks or none.
  void expect_early() noexcept;
  /// Whether that was called, and the graph's ExchangeOptions make use of it. Local.
  [[nodiscard]] bool sends_early() const noexcept;
  /// If sends_early(): starts to send the messages of the slots in the bitmap `published`. Returns at once.
  void send_early(const std::byte* slots, std::span<const std::uint64_t> published);
  /// Lets MPI move the messages that are under way. Local.
  void progress();
  /// If sends_early(): waits until they have arrived. A rank need not have sent any. Collective, and the first such
  /// call after send_early().
  void await_early();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

} // namespace pregel
