// One exchange of values along a route (route.hpp), in sections (sections.hpp).
//
// Where ranks have few neighbours, they exchange among these (neighbour_messages.hpp). Otherwise blocks are announced
// (sparse_exchange.hpp).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "collectives/detail/routed_exchange.hpp"
#include "core/detail/function_ref.hpp"
#include "core/mpi/collectives.hpp"
#include "difference_code.hpp"
#include "neighbour_messages.hpp"
#include "pregel/detail/exchange/boundary_exchange.hpp"
#include "route.hpp"
#include "sections.hpp"

namespace pregel {

class RouteExchange {
 public:
  /// What a rank sends.
  struct Outgoing {
    const std::byte* values;    ///< by slot
    const VertexSet* published; ///< the slots to send; null for all
    bool is_recurring = false;  ///< the same slots send again and again, so their differences are likely to be small
  };
  /// Gets some of the values that have arrived, with their slots, on any thread.
  using Take = core::FunctionRef<void(int thread, std::span<const std::uint32_t> slots, const std::byte* values)>;

  /// Local.
  RouteExchange(Route route, std::size_t value_bytes);
  RouteExchange(const RouteExchange&) = delete;
  RouteExchange& operator=(const RouteExchange&) = delete;

  /// These threads write and read sections from now on. Local.
  void use_threads(core::ThreadTeam& team);

  // As those of BoundaryExchange.
  [[nodiscard]] std::size_t words_for_targets() const noexcept;
  void note_targets(const VertexSet* published, std::span<std::int64_t> words);
  void restrict_to(std::span<const std::int64_t> words) noexcept { next_pairs_ = {words}; }

  /// start() and deliver(). `outgoing.published` is null on all ranks or on none. Collective.
  ExchangeVolume exchange(const Outgoing& outgoing, std::byte* to, VertexSet* arrived);

  /// Begins an exchange, and waits for no other rank. The values may change afterwards.
  ExchangeVolume start(const Outgoing& outgoing);
  /// After start(): waits until all blocks have left and arrived. On a route without neighbours, returns the smallest
  /// `key` of all ranks. Collective.
  std::uint64_t wait(std::uint64_t key = 0);
  /// Ends the exchange: copies values to their slots in `to`, and adds these to `arrived` unless that is null. Collective,
  /// or local after wait().
  void deliver(std::byte* to, VertexSet* arrived);
  /// The same with a function for the values.
  void deliver(Take take);

 private:
  using Buffer = collectives::detail::RawBuffer;

  ExchangeVolume exchange_all(const std::byte* from, std::byte* to);
  [[nodiscard]] bool list_if_few(const VertexSet& published);
  void list_by_inverse(const VertexSet& published);
  void plan_sections(const Outgoing& outgoing);
  void write_on_threads(const Outgoing& outgoing, std::size_t first, std::byte* out);
  NeighbourMessages& expect_messages(SendingPairs pairs);
  [[nodiscard]] std::span<const std::byte> block_from(std::size_t peer);
  void for_each_batch(core::FunctionRef<void()> visit);
  void share_arrived(core::FunctionRef<void(int thread, const Section&)> visit);
  [[nodiscard]] ValueCoding coding_for(std::size_t peer, std::size_t values, bool is_recurring);
  [[nodiscard]] ExchangeVolume volume_to(std::size_t peer, std::size_t values, std::size_t bytes) const;
  [[nodiscard]] static DifferenceCode* code_of(std::vector<DifferenceCode>& codes, std::size_t peer) {
    return codes.empty() ? nullptr : &codes[peer];
  }

  Route route_;
  std::size_t value_bytes_, self_;
  bool is_among_neighbours_;
  std::vector<std::size_t> targets_, sources_; // ranks with a list, in the order of sending and of reading
  core::ThreadTeam* team_ = nullptr;           // null for one thread
  std::vector<SectionCoder> coders_;           // by thread

  std::vector<DifferenceCode> encoders_, decoders_; // by rank, if any rank may compress
  std::vector<CompressionChoice> choices_;          // likewise

  std::vector<std::vector<std::uint32_t>> positions_; // by rank: what is sent, if that is little
  std::vector<std::uint64_t> is_mirrored_;            // a bit per vertex; unlike the inverse it stays in the cache
  std::vector<std::uint32_t> mirrored_;               // of those that have published
  std::vector<SectionPlan> plans_;                    // in the order of targets_
  struct Written {
    std::byte* place = nullptr;
    SectionSize size;
  };
  std::vector<Written> written_; // for the first of plans_, by the threads
  std::vector<Section> arrived_; // the batch that is being read

  Buffer send_{8}, receive_{8};
  std::vector<std::size_t> block_bytes_; // by rank
  std::span<const std::byte> own_block_;
  std::vector<std::size_t> senders_; // those of sources_ that take part in this exchange
  SendingPairs next_pairs_;
  core::ExchangeCounts counts_;
  bool is_announced_ = false;
  std::optional<NeighbourMessages> messages_; // behind the buffers, so that they end first
};

} // namespace pregel
