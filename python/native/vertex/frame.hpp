// What the code that Numba has compiled sees of the engine. superstep/_vertex/frame.py gets
// the offsets from bindings.cpp. A value or message of a fixed size is a row of such words.
#pragma once

#include <cstdint>

#include "pregel/detail/engine/edge_lists.hpp"

namespace python {

/// The same for all vertices of a superstep.
struct RunFrame {
  pregel::detail::EdgeArrays out_edges, in_edges;
  const pregel::GlobalId* vertex_ids = nullptr; ///< by VertexFrame::local, as the next two
  const std::uint32_t* degrees = nullptr;
  const std::uint64_t* vertex_cells = nullptr;
  std::uint64_t vertex_count = 0;
  const void* constants = nullptr;         ///< parameters and texts, as the package has laid them out
  const char* state = nullptr;             ///< of the master
  const char* const* aggregated = nullptr; ///< by aggregator; null if it has no value
};

/// An entry of the outbox is a target and the words of a message. A target is an id, kAlongEdge plus the position of an
/// out-edge, or kToNeighbors.
inline constexpr std::uint64_t kAlongEdge = std::uint64_t{1} << 63U, kToNeighbors = ~std::uint64_t{0};

/// One call of compute().
struct VertexFrame {
  const RunFrame* run;
  std::uint64_t local, superstep;
  char* value;
  const void* messages;
  std::uint64_t message_count;
  std::uint64_t halted;
  std::uint64_t* next_entry;
  std::uint64_t* last_entry; ///< the outbox is full when `next_entry` is beyond it
};

class VertexProgram;

/// compute(frame), combine(total, message) or priority(result, message). Exceptions go to
/// VertexProgram::take_exception().
using CompiledFunction = void(VertexProgram*, void*, const void*);

} // namespace python
