// The memory that a job is going to take, told before anything is loaded (--dry-run), and the refusal of one that
// cannot fit. Its time: calibration.hpp.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "graph_options/input.hpp"
#include "graph_options/options.hpp"
#include "pregel/formats/readers.hpp"

namespace jobs {

/// Bytes of one rank, with its fair share of the graph.
struct MemoryForecast {
  std::uint64_t process = 0; ///< program, libraries, MPI's buffers
  std::uint64_t loading = 0; ///< the most at once while reading and building, finished graphs of the list included
  std::uint64_t graphs = 0;  ///< what stays of it
  std::uint64_t values = 0;  ///< values of vertices and their results, of the largest algorithm
  std::uint64_t messages = 0;
  std::uint64_t loading_tables = 0; ///< what is left of `loading` when edges are on disk
  std::uint64_t tables = 0;         ///< what is left of `graphs`

  [[nodiscard]] std::uint64_t peak() const noexcept;
  /// The same with all edges on disk.
  [[nodiscard]] std::uint64_t least() const noexcept;
};

struct Forecast {
  pregel::GraphSize size;
  bool directed = true;
  std::size_t graphs = 1;
  MemoryForecast memory;
  std::string needs_edges;                    ///< what in the job cannot do with its edges on disk; empty: nothing
  int ranks_here = 1;                         ///< of the machine on which least is left for a rank
  std::uint64_t available = 0;                ///< to them together
  bool is_limited = false;                    ///< `available` is --memory-limit
  std::optional<std::uint64_t> address_space; ///< the least that ulimit -v or -d leaves to a rank

  [[nodiscard]] std::uint64_t of_machine(std::uint64_t bytes_of_rank) const noexcept {
    return bytes_of_rank * static_cast<std::uint64_t>(ranks_here);
  }
};

/// InputError on every rank for a graph that cannot be looked at. Collective.
[[nodiscard]] Forecast forecast(const core::Communicator& comm, const PregelOptions& options,
                                const std::vector<GraphUser>& users, const pregel::Placement& placement);

/// What --dry-run prints. Local.
[[nodiscard]] std::vector<std::string> lines_of(const Forecast& forecast);

/// The bytes that a rank may have in memory if its edges must be on disk: where --memory-limit gives less than the job
/// takes. InputError on every rank if even that is too little; and without a limit, if the ranks of a machine would not
/// fit into its memory even if the forecast were too high by as much as it has been found to be. A graph that cannot be
/// looked at is left to its reader. Collective.
[[nodiscard]] std::optional<std::uint64_t> plan_memory(const core::Communicator& comm, const PregelOptions& options,
                                                       const std::vector<GraphUser>& users,
                                                       const pregel::Placement& placement);

} // namespace jobs
