// The memory that a job is going to take, told before anything is loaded (--dry-run), and the refusal of one that
// cannot fit. Its time: calibration.hpp.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "core/run/runtime.hpp"
#include "graph_options/input.hpp"
#include "graph_options/options.hpp"
#include "memory_model.hpp"
#include "pregel/formats/readers.hpp"

namespace jobs {

struct Forecast {
  pregel::GraphSize size;
  bool directed = true;
  std::size_t graphs = 1;
  MemoryForecast basic;                       ///< decides whether the job is refused
  MemoryForecast memory;                      ///< is told
  std::uint64_t least = 0;                    ///< `memory` with the disk, on one thread
  std::uint64_t need = 0;                     ///< of a rank: `least` if the disk is of use, and otherwise its peak
  std::optional<pregel::GraphSize> counted;   ///< if the ids have been read
  std::string needs_edges;                    ///< what in the job cannot do with its edges on disk; empty: nothing
  int ranks_here = 1;                         ///< of the machine on which least is left for a rank
  std::uint64_t available = 0;                ///< to them together
  bool is_limited = false;                    ///< `available` is --memory-limit
  std::string lack_of_disk;                   ///< why the folder for temporary files is of no use
  std::optional<std::uint64_t> address_space; ///< the least that ulimit -v or -d leaves to a rank
  std::vector<std::string> plan; ///< the method, partition, cut and layout of each algorithm, with the reasons

  [[nodiscard]] const pregel::GraphSize& best_size() const noexcept { return counted ? *counted : size; }
  [[nodiscard]] std::uint64_t of_machine(std::uint64_t bytes_of_rank) const noexcept {
    return bytes_of_rank * static_cast<std::uint64_t>(ranks_here);
  }
};

/// What is to be forecast.
struct JobToForecast {
  PregelOptions options;
  std::vector<GraphUser> users;
  pregel::Placement placement;
  std::uint64_t resident = core::resident_bytes(); ///< before the job
};

/// With a `team`, the ids of a table are read and counted. InputError on every rank for a graph that cannot be looked at.
/// Collective.
[[nodiscard]] Forecast forecast(const core::Communicator& comm, const JobToForecast& job,
                                core::ThreadTeam* team = nullptr);

/// The end of a refusal: why the job needs so much, if a user can change that. Else empty. Local.
[[nodiscard]] std::string advice_of(const Forecast& forecast);

/// What --dry-run prints. Local.
[[nodiscard]] std::vector<std::string> lines_of(const Forecast& forecast);

/// InputError on every rank if the ranks of a machine would not fit into its memory, with their edges on disk, even if the
/// forecast were too high by as much as it has been found to be. A graph that cannot be looked at is left to its reader.
/// Collective.
void refuse_what_cannot_fit(const core::Communicator& comm, const JobToForecast& job, core::ThreadTeam& team);

} // namespace jobs
