// An all-to-all exchange of items of one size, compressed where the network asks for it.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <vector>

#include "core/mpi/collectives.hpp"
#include "difference_code.hpp"
#include "pregel/graph/distributed_graph.hpp"

namespace pregel {

class ItemExchange {
 public:
  using MakeRoom = std::function<std::byte*(std::size_t items)>;

  /// `graph` must outlive this. Local.
  explicit ItemExchange(const DistributedGraph& graph);

  /// Sends counts[p] items to rank p, and returns how many each rank has sent to this one. Collective.
  std::vector<std::size_t> exchange(std::span<const std::byte> items, std::size_t item_bytes,
                                    std::span<const std::size_t> counts, const MakeRoom& make_room);

 private:
  void encode(std::span<const std::byte> items, std::size_t item_bytes, CompressionChoice& choice);
  std::byte* decode(const std::byte* block, std::size_t item_bytes, std::byte* items);

  const core::Communicator& comm_;
  std::vector<CompressionChoice> choices_; // by rank; empty if nothing is compressed
  core::ExchangeCounts counts_;
  std::vector<std::byte> columns_, sent_, received_;
};

} // namespace pregel
