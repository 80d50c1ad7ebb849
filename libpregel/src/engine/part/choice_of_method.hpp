// Some algorithms run by default as a part program that looks ahead, and as a vertex program where an option is defined by
// supersteps and messages. RunReport::slower_method then says so.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "pregel/detail/engine/program/algorithm.hpp"
#include "pregel/detail/engine/services/run_report.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"
#include "pregel/detail/graph/partition/distribution.hpp"

namespace pregel::detail {

/// The stored states of bfs, sssp, kcore and programs with `only_improves` begin with this number if they are of a search.
inline constexpr std::uint64_t kMarkOfSearch = 0x736561726368;

/// The options of a run that only a vertex program can follow.
struct VertexProgramOptions {
  ExchangeOptions exchange{};
  bool limits_supersteps = false, uses_combiner = true, traces = false, traces_vertices = false, logs_messages = false;
  bool injects_faults = false; ///< at given supersteps

  /// The name of the first one that is set; empty if none is. Local.
  [[nodiscard]] std::string first() const;
};
/// The text for RunReport::slower_method. Local.
[[nodiscard]] std::string plain_supersteps_for(const std::string& cause);

/// Each runs with the options that it is given.
struct Methods {
  using Run = std::function<AlgorithmRun(const RunOptions&)>;

  Run search; ///< a part program
  Run vertex_program;
  bool can_search = true;     ///< on this graph
  bool prefers_search = true; ///< else the search only goes on from its own checkpoint
  Run without_barriers{};     ///< only goes on from a snapshot
};

/// Runs the method that has written the checkpoint; without one, the search unless an option rules it out. Collective.
[[nodiscard]] AlgorithmRun run_fastest_method(const DistributedGraph& graph, const RunOptions& options,
                                              const Methods& methods);

} // namespace pregel::detail
