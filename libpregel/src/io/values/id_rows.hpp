// One pass on all threads over a table whose rows begin with vertices of a graph: start values, pairs, columns, features.
//
// The ids go the way of those of edges (names/id_collector.hpp). The caller converts the other cells, and each of its threads
// keeps them in order. The rows are then numbered in the order of the table, whichever thread has read them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "columns/names/id_collector.hpp"
#include "graph/keys/per_thread.hpp"
#include "tables/table.hpp"

namespace pregel {

struct IdScan {
  tables::Scan scan;    ///< without what takes the rows
  std::size_t keys = 1; ///< so many of its first columns have ids
  /// Whether a row does not count. If it is not set, all do.
  std::function<bool(const tables::Batch&, std::size_t row)> skips = {};
  /// Gets the rows that count, on any thread. It may throw a tables::Fault, and is called again even then.
  std::function<void(int thread, const tables::Batch&, std::span<const std::uint32_t> rows)> take = {};
};

/// Whether the cell has no id. `names` may be null. Local.
[[nodiscard]] bool lacks_id(const tables::Cell& cell, const NameDirectory* names) noexcept;

/// This rank's share of the rows. Members are local, but for the constructor.
class IdRows {
 public:
  /// Rows that one thread has taken in one piece.
  struct Run {
    int thread;
    std::size_t first_of_thread, count;
    std::size_t first = 0; ///< of the rank
  };

  /// `names` may be null. InputError on all ranks for the first bad row. Collective.
  IdRows(const core::Communicator& comm, const tables::Table& table, const IdScan& request, const NameDirectory* names,
         core::ThreadTeam& team);

  [[nodiscard]] std::size_t size() const noexcept { return places.size(); }
  /// In the order of the table.
  [[nodiscard]] std::span<const Run> runs() const noexcept { return runs_; }
  /// What the threads have kept, `width` elements for each row, in the order of the table.
  template <class T>
  [[nodiscard]] std::vector<T> in_order(PerThread<std::vector<T>> kept, std::size_t width,
                                        core::ThreadTeam& team) const {
    std::vector<T> all(runs_.empty() ? 0 : (runs_.back().first + runs_.back().count) * width);
    team.for_blocks(runs_.size(), kRunsOfAThread, [&](int, std::size_t begin, std::size_t end) {
      for (const Run& run : runs().subspan(begin, end - begin))
        std::copy_n(kept[run.thread].data() + run.first_of_thread * width, run.count * width,
                    all.data() + run.first * width);
    });
    return all;
  }
  /// ids[i] as the table has it, for a message.
  [[nodiscard]] std::string word(std::size_t i) const;

  std::vector<GlobalId> ids; ///< IdScan::keys for each row; kNoVertex for a name that the directory lacks
  std::vector<tables::Place> places;
  tables::Plan plan; ///< of the scan

 private:
  static constexpr std::size_t kRunsOfAThread = 16;

  std::vector<Run> runs_;
  std::unique_ptr<IdCollector> collector_; // null without a directory
  std::vector<std::uint32_t> numbers_;     // of `ids`, in the collector
};

} // namespace pregel
