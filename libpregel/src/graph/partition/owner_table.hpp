// The owners of listed vertices, without their ids: a retrieval table (Dietzfelbinger, Pagh, "Succinct data structures
// for retrieval and approximate membership", ICALP 2008). Three cells belong to an id, and their sum is its owner. It
// takes 1.23 cells a vertex, of one byte up to 256 ranks. Each rank solves a shard of it.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "pregel/detail/graph/input/types.hpp"

namespace pregel {

class OwnerTable {
 public:
  /// Vertex ids[i] belongs to rank owners[i]; each rank lists any share of the vertices. Collective.
  OwnerTable(const core::Communicator& comm, std::span<const GlobalId> ids, std::span<const int> owners);

  /// Ids that were not listed are spread evenly. Local.
  [[nodiscard]] int owner(GlobalId id) const noexcept;

  /// Where the cells of a shard are, and the hash by which it was solved.
  struct Shard {
    std::uint64_t first_cell, third, seed; ///< it has three times `third` cells
  };

 private:
  std::uint32_t ranks_;
  std::size_t cell_bytes_;
  std::vector<Shard> shards_;
  std::vector<std::uint8_t> cells_;
};

} // namespace pregel
