// From the rank that has parsed a row to the ranks whose workers it belongs to. A source is read in rounds, each rank a
// piece behind that of the rank before it, so the rows can be numbered as they come and no rank holds many others'.
//
// A piece may be a whole row group or compressed file. Its rows then wait in blocks until the round ends, as only then
// their numbers are known, and travel a block at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "data/block_store.hpp"
#include "data/part.hpp"

namespace ps {

template <class T>
class RowDealer {
 public:
  /// Rows go to `part`. The arguments must outlive the dealer. Collective.
  RowDealer(const core::Communicator& comm, const DataOptions& options, const WorkerRows& rows, bool sparse,
            Part<T>& part);

  /// Where this rank appends the rows of a round. Throws tables::Enough when DataOptions::max_rows are there. Local.
  [[nodiscard]] Examples<T>& next_row();
  /// Keeps the cells that Part::sink carries for the last row. Local.
  void carry(std::span<const tables::Cell> cells);
  /// Deals the rows, or gives them to Part::sink. Returns whether more rows are wanted. Collective.
  [[nodiscard]] bool end_round();
  /// Makes room for `times` the sparse rows that have been dealt, so that they are not copied again. Local.
  void expect(double times);

 private:
  [[nodiscard]] std::size_t words_of(std::size_t values, bool has_only_ones) const noexcept;
  [[nodiscard]] std::size_t values_of(std::size_t row) const noexcept;
  void pack_row(std::size_t row, std::size_t worker, std::uint64_t* words) const;
  void unpack_row(const std::uint64_t* words);
  void unpack_rows(std::span<const std::uint64_t> words);
  template <class Visit>
  void for_each_array(const Visit& visit);
  void forget_parsed_rows();
  void set_aside();
  void take_back();
  void hand_to_sink();
  /// `first`: the number of the first parsed row.
  void deal(std::size_t first, bool ends_round);

  const core::Communicator& comm_;
  const DataOptions& options_;
  const WorkerRows& rows_;
  Part<T>& part_;
  std::size_t weights_;                         // of a row: 0 or 1
  std::vector<std::vector<std::size_t>> ranks_; // of each worker
  Examples<T> parsed_;
  std::vector<tables::Cell> carried_; // of these rows
  std::string carried_texts_;
  BlockStore store_;
  std::vector<std::size_t> aside_; // the arrays of this round's earlier blocks, in the store
  std::size_t blocks_aside_ = 0, rows_aside_ = 0, arrays_taken_back_ = 0;
  std::vector<std::vector<std::size_t>>
      arrived_;                // by rank: packed rows in the store, which wait for those of lower ranks
  Rescaling rescaling_;        // for a sink
  bool has_only_ones_ = false; // of these sparse rows, whose values then do not travel
  std::vector<std::uint64_t> sent_, received_;
};

extern template class RowDealer<float>;
extern template class RowDealer<double>;

} // namespace ps
