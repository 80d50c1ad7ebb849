// How the reader of a table of edges hands on further columns.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "edge_table.hpp"
#include "pregel/detail/graph/input/edge_blocks.hpp"

namespace pregel::detail {

/// See ReadOptions::edge_rows. Members are collective unless marked.
class EdgeRowSink {
 public:
  virtual ~EdgeRowSink() = default;

  /// Forgets all rows, and adds its columns to `scan`.
  virtual void begin(const EdgeTable& table, tables::Scan& scan, int threads) = 0;
  /// These `rows` of a batch are the next edges of the thread, and have these `weights`. Local.
  virtual void take(int thread, const tables::Batch& batch, std::span<const std::uint32_t> rows,
                    std::span<const double> weights) = 0;
  /// `edges` are those of thread 0, then of thread 1, and so on, with their final ids.
  virtual void finish(const core::Communicator& comm, EdgeBlocks edges) = 0;
  /// The edges of the graph will not be these rows. Local.
  virtual void discard() = 0;
};

} // namespace pregel::detail
