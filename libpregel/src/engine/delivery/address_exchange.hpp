// Sends Addressed messages to the owners of their addresses (edge_lists.hpp), where they arrive for local vertices.
#pragma once

#include <cstring>
#include <span>
#include <vector>

#include "pregel/detail/engine/run_core.hpp"
#include "pregel/graph/item_exchange.hpp"

namespace pregel::detail {

class AddressExchange {
 public:
  /// Asks the owners for their numbers of the addresses. `core` and `items` must outlive this. Collective.
  AddressExchange(const RunCore& core, ItemExchange& items, std::size_t message_bytes, std::size_t item_bytes);

  /// Sends a message to each member of `addresses` that is of another rank, and removes these. That for address a lies at
  /// messages + a * stride. Returns the smallest `key` of all ranks. Collective.
  std::uint64_t exchange(BlockBitmap& addresses, const std::byte* messages, std::size_t stride, std::uint64_t key);
  /// Valid until the next exchange. Local.
  [[nodiscard]] std::span<const std::byte> arrived() const noexcept { return arrived_; }

 private:
  const RunCore& core_;
  ItemExchange& items_;
  std::size_t message_bytes_, item_bytes_;
  std::vector<std::uint32_t> vertex_at_owner_; // by address, from the first of another rank
  core::ExchangeCounts counts_;
  core::UntouchedVector<std::byte> leaving_, arrived_;
};

} // namespace pregel::detail
