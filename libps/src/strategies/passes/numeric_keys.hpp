// Which keys of sparse rows are columns of numbers, as opposed to categories and other rare features. Two such columns
// may be nearly equal, while their difference predicts the label.
#pragma once

#include <cstdint>
#include <vector>

#include "ps/detail/strategies/strategy.hpp"

namespace ps::detail {

/// All features of dense rows. Of sparse rows, the numeric columns of a table, and the keys that most of the first rows of
/// worker 0 have, unless their values are all 1. Ascending, and at most `most` of them. Collective.
template <class T>
[[nodiscard]] std::vector<std::uint64_t> numeric_keys(const TrainingSite<T>& site, std::size_t most);

} // namespace ps::detail
