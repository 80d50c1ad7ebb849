// Changes of edges as the rows of a table.
#pragma once

#include <cstddef>
#include <string>

#include "algorithms/incremental/batches.hpp"

namespace pregel {

/// Throws InputError on all ranks for change `i` of a batch, with its line if it has one. Collective.
[[noreturn]] void refuse_change(const core::Communicator& comm, const Batch& batch, std::size_t i,
                                const std::string& reason);

/// The ends of change `i` as a line of a batch has them: "1 2", or names in quotes. Local.
[[nodiscard]] std::string ends_of_change(const Batch& batch, std::size_t i);

} // namespace pregel
