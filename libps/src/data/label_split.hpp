// Shares that differ: the rows of each class are dealt to the workers in proportions that are drawn from a symmetric
// Dirichlet distribution (DataOptions::alpha).
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "ps/detail/data/dataset.hpp"

namespace ps {

/// The rows of each worker, ascending, given the class of each row. A worker that would have none gets one of the
/// largest share; there are at least as many rows as workers. A function of its arguments alone. Local.
[[nodiscard]] std::vector<std::vector<std::size_t>> split_by_label(std::span<const std::size_t> classes,
                                                                   std::size_t workers, double alpha,
                                                                   std::uint64_t seed);

/// load_dataset() for options with an alpha. Collective.
template <class T>
[[nodiscard]] Dataset<T> load_by_label(const core::Communicator& comm, const DataOptions& options,
                                       std::span<const std::size_t> my_workers, std::size_t workers);

} // namespace ps
