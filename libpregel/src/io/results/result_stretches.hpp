// Results in ascending order, from vertices that lie anywhere. The ids are cut into stretches that follow one another. In
// round k, the ranks 0 .. P-1 format and write the stretches k*P .. k*P+P-1, one each. So the output is written front to
// back, by all ranks at once. The cuts depend on the ids alone, not on the ranks, because they show as the row groups of a
// Parquet file.
//
// The ids of one round are neighbours, and one rank may have all their rows or names. So a rank fetches its stretches of
// many rounds in one pass, in which all ranks send.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "columns/names/fetched_names.hpp"
#include "core/mpi/communicator.hpp"
#include "core/threads/thread_team.hpp"
#include "pregel/results/results.hpp"

namespace pregel {

/// Rows of a stretch, about: some megabytes of text.
inline constexpr std::size_t kRowsPerStretch = std::size_t{1} << 17;

/// This rank's stretches of the rounds of a pass. Members are local.
struct HeldStretches {
  const ResultTable* own = nullptr;    ///< the rows themselves, on a single rank in a single pass
  ResultTable fetched{};               ///< otherwise
  std::vector<std::size_t> bounds{};   ///< where the rows of each round begin, and the end
  std::optional<FetchedNames> names{}; ///< of all vertices in these rows

  /// Ascending by id.
  [[nodiscard]] const ResultTable& rows() const noexcept { return own != nullptr ? *own : fetched; }
  [[nodiscard]] std::size_t rounds() const noexcept { return bounds.size() - 1; }
};

class ResultStretches {
 public:
  /// `table` must outlive this object. Passes leave room for the `names` that they will fetch, which may be null. Throws on
  /// all ranks when a column has not one value a row. Collective.
  ResultStretches(const core::Communicator& comm, const ResultTable& table, std::size_t rows_per_stretch,
                  const NameDirectory* names = nullptr);

  /// The same on every rank; none for an empty table.
  [[nodiscard]] std::size_t passes() const noexcept { return (rounds_ + rounds_of_a_pass_ - 1) / rounds_of_a_pass_; }
  /// Rows on all ranks.
  [[nodiscard]] std::uint64_t total_rows() const noexcept { return total_rows_; }
  [[nodiscard]] std::size_t rows_per_stretch() const noexcept { return rows_per_stretch_; }
  /// `names` may be null. Collective.
  [[nodiscard]] HeldStretches fetch(std::size_t pass, const NameDirectory* names, core::ThreadTeam& team) const;

 private:
  void choose_cuts(std::size_t rows_per_stretch);
  [[nodiscard]] std::size_t passes_that_fit(const NameDirectory* names) const;

  const core::Communicator& comm_;
  const ResultTable& table_;
  std::size_t rows_per_stretch_;
  std::uint64_t total_rows_ = 0;
  std::size_t rounds_ = 0, rounds_of_a_pass_ = 1;
  std::vector<std::uint64_t> ends_; ///< the ids of stretch s are below ends_[s]; the last stretch has none
  std::vector<std::size_t> cuts_;   ///< stretch s begins at this rank's row cuts_[s]; one more at the end
};

} // namespace pregel
