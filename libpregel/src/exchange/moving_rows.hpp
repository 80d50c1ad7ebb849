// From the tables that ranks have read of a checkpoint or a log to the rows that each of them needs.
#pragma once

#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/detail/checkpoint/table.hpp"
#include "core/mpi/collectives.hpp"
#include "graph/cells.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"

namespace pregel {

using core::checkpoint::Part;
using core::checkpoint::Table;

/// A part of one table, which a list in braces would copy. Local.
[[nodiscard]] inline Part part_of(Table table) {
  Part part;
  part.push_back(std::move(table));
  return part;
}

/// The table of rank 0, on every rank. Collective.
[[nodiscard]] inline Table broadcast_table(const core::Communicator& comm, Table table) {
  core::checkpoint::Bytes block = core::checkpoint::pack(part_of(std::move(table)));
  const auto size = core::broadcast_value<std::uint64_t>(comm, block.size(), 0);
  block.resize(size);
  core::broadcast(comm, std::span<std::byte>(block), 0);
  return std::move(core::checkpoint::unpack(block).front());
}

/// The rows of one table of all parts, in one table. Local.
[[nodiscard]] inline Table gather_table(std::span<Part> parts, const std::string& name) {
  std::vector<Table> tables;
  for (Part& part : parts) {
    for (Table& table : part) {
      if (table.name() == name) tables.push_back(std::move(table));
    }
  }
  if (tables.empty()) return {name, 0};
  return tables.size() == 1 ? std::move(tables.front()) : core::checkpoint::concatenate(std::move(tables));
}

/// Each row to the owner of the vertex that column `key` names. Collective.
[[nodiscard]] inline Table to_owners(const DistributedGraph& graph, const Table& table, const char* key) {
  std::vector<int> owners(table.rows());
  if (table.rows() > 0) graph.partitioner.find_owners(cells_of<GlobalId>(table, key), owners.data());
  return core::checkpoint::redistribute(*graph.comm, table, owners);
}

/// Collective.
[[nodiscard]] inline Table to_rank_0(const core::Communicator& comm, const Table& table) {
  return core::checkpoint::redistribute(comm, table, std::vector<int>(table.rows(), 0));
}

} // namespace pregel
