// A collective as the user asked for it, and how it becomes a call.
#pragma once

#include <cstddef>
#include <optional>
#include <span>

#include "call.hpp"
#include "collectives/all_reduce.hpp"
#include "nodes.hpp"

namespace collectives::detail {

struct Order {
  Kind kind = Kind::all_reduce;
  ElementType type = ElementType::opaque;
  std::size_t element_bytes = 0;
  std::optional<Operation> operation;     ///< that of the options if left out
  const UserFunction* function = nullptr; ///< for opaque elements
  std::span<const void* const> addends;
  void* output = nullptr;
  std::size_t count = 0;
  const WorkerLayout* layout = nullptr;
  int root = 0; ///< of a broadcast
};

/// Fills in everything of `call` that needs no other rank: its algorithm, its buffers and what ranks must agree on.
/// Throws core::Error for what is wrong with the arguments. Local.
void prepare(Call& call, const Order& order, const AllReduceOptions& options, const Nodes& nodes);

} // namespace collectives::detail
