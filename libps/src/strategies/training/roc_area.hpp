// The area under the ROC curve of any number of rows, in bounded memory. Rows are counted by their probabilities. Beyond
// kMostGroups different ones, as many of the lowest bits are dropped as leave so many, and rows that then agree count as
// ties. The result does not depend on the order of the rows, or on their division among ranks.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/mpi/communicator.hpp"

namespace ps::detail {

class RocArea {
 public:
  static constexpr std::size_t kMostGroups = std::size_t{1} << 17;

  /// `probability`: that of class 1. Local.
  void add(double probability, bool is_of_class_one);
  /// Over all ranks; not a number unless both classes occur, and all rows have a probability. Collective.
  [[nodiscard]] double finish(const core::Communicator& comm);

  /// The rows of one probability.
  struct Group {
    std::uint64_t rank_of_probability; ///< ascends with it
    std::array<std::uint64_t, 2> rows; ///< of each class
  };

 private:
  /// Sorts and merges the groups, after dropping so many more bits.
  void merge(unsigned more_bits);

  std::vector<Group> groups_;
  std::size_t merged_ = 0; // so many of them are sorted
  unsigned dropped_bits_ = 0;
  std::array<std::uint64_t, 3> totals_{}; // rows of each class, and those without a probability
};

} // namespace ps::detail
