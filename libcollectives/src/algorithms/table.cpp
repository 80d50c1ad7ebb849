// The algorithms: the one place that lists them. Options, tuning tables, `ringbench --help`, error messages
// and tests go through this table, in this order.
#include "table.hpp"

namespace collectives::detail {

// clang-format off
/// The row that `NAME_algorithm()` of the algorithm's own file returns.
#define ALGORITHM(name) [] { extern AlgorithmRow name##_algorithm(); return name##_algorithm(); }()
const std::vector<AlgorithmRow>& algorithm_table() {
  static const auto& all = *new std::vector<AlgorithmRow>{ // never destroyed: handlers of exit() may reduce
      ALGORITHM(automatic), // stays the first: Algorithm::number()
      ALGORITHM(naive_ring),
      ALGORITHM(reduce_broadcast),
      ALGORITHM(all_to_all),
      ALGORITHM(all_to_all_2d),
      ALGORITHM(recursive_doubling),
      ALGORITHM(halving_doubling),
      ALGORITHM(binomial_trees),
      ALGORITHM(chunked_ring),
      ALGORITHM(shared_memory),
      ALGORITHM(hierarchical),
  };
  return all;
}
// clang-format on

} // namespace collectives::detail
