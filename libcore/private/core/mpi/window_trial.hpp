// A trial of every kind of call that training makes on windows. MPIs fail in different ones: a passing MPI_Fetch_and_op
// says nothing about MPI_Rget_accumulate, nor does a short transfer about a long one.
#pragma once

#include <optional>
#include <string>

#include "core/detail/mpi/window.hpp"

namespace core::detail {

/// Each rank works on the windows of its two neighbours. Returns, on all ranks, which call has failed or has given a
/// wrong result. Throws like the constructor of Window. Collective.
[[nodiscard]] std::optional<std::string> try_window_calls(const Communicator& comm, WindowUse use);

} // namespace core::detail
