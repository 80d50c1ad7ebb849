// The rows of a table of edges with the columns that a program reads, from the reader until the graph has been built.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "column_cells.hpp"
#include "graph/keys/arena.hpp"
#include "io/formats/edge_tables/edge_row_sink.hpp"

namespace pregel::detail {

/// This rank's share.
struct EdgeRows {
  struct Piece {
    tables::Place place;    ///< of its first row
    std::size_t first_edge; ///< in `edges`
    std::span<std::uint64_t> cells;
  };

  EdgeBlocks edges{};
  std::size_t stride = 0;      ///< cells of a row: one for each column, and then the bits of its weight, if it has one
  std::vector<Piece> pieces{}; ///< in the order of the table
  ColumnTexts texts{};
  std::unique_ptr<Arena<std::uint64_t>> memory{}; ///< of the cells
};

class EdgeRowKeeper final : public EdgeRowSink {
 public:
  /// `team` is that of the reader, and must outlive this. Local.
  EdgeRowKeeper(std::vector<WantedColumn> columns, core::ThreadTeam& team)
      : columns_(std::move(columns)), team_(team) {}

  void begin(const EdgeTable& table, tables::Scan& scan, int threads) override;
  void take(int thread, const tables::Batch& batch, std::span<const std::uint32_t> rows,
            std::span<const double> weights) override;
  void finish(const core::Communicator& comm, EdgeBlocks edges) override;
  void discard() override;

  /// Gives the rows away. Nothing unless the ranks of `comm` have all of them, which a recovery may have changed. Collective.
  [[nodiscard]] std::optional<EdgeRows> take_rows(const core::Communicator& comm);

 private:
  struct Taken {
    std::vector<EdgeRows::Piece> pieces;
    std::size_t rows = 0;
  };

  std::vector<WantedColumn> columns_;
  core::ThreadTeam& team_;
  std::unique_ptr<CellConverter> converter_; // during a scan
  PerThread<Taken> taken_{0};
  EdgeRows rows_;
  int rank_ = -1, ranks_ = 0; // that the rows were read on; none while there are no rows
};

} // namespace pregel::detail
