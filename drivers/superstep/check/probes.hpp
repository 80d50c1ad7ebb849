// What the ranks of an allocation find out together. All functions are collective, and return the same on all ranks.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "core/threads/binding.hpp"
#include "findings.hpp"

namespace command {

/// `ranks` is core::all_bindings().
[[nodiscard]] Finding probe_builds(const core::Communicator& comm, std::span<const core::Binding> ranks);
[[nodiscard]] Finding probe_binding(const core::Communicator& comm, std::span<const core::Binding> ranks);
[[nodiscard]] Finding probe_network(const core::Communicator& comm, std::span<const core::Binding> ranks);
[[nodiscard]] Finding probe_windows(const core::Communicator& comm);
[[nodiscard]] Finding probe_memory(const core::Communicator& comm, std::span<const core::Binding> ranks);
[[nodiscard]] Finding probe_temporary_folder(const core::Communicator& comm, std::span<const core::Binding> ranks);
/// `folder` is one that rank 0 has made for this check.
[[nodiscard]] Finding probe_shared_file(const core::Communicator& comm, std::span<const core::Binding> ranks,
                                        const std::string& folder);
[[nodiscard]] Finding probe_checkpoints(const core::Communicator& comm, const std::string& folder);

/// The texts of all ranks, in their order.
[[nodiscard]] std::vector<std::string> gather_texts(const core::Communicator& comm, const std::string& mine);

/// The first line that MPI says of itself. Local, also before MPI has started.
[[nodiscard]] std::string mpi_name();
/// "a, b and 3 more". Local.
[[nodiscard]] std::string some_of(std::span<const std::string> names);

} // namespace command
