// The bytes that the phases of a graph job take on one rank. Functions are local unless marked.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "graph_options/options.hpp"
#include "io/formats/id_census.hpp"
#include "pregel/detail/engine/program/algorithm.hpp"

namespace jobs {

/// Bytes of one rank, with its fair share of the graph.
struct MemoryForecast {
  std::uint64_t process = 0; ///< program, libraries, MPI's buffers
  std::uint64_t loading = 0; ///< the most at once while reading and building, finished graphs of the list included
  std::uint64_t graphs = 0;  ///< what stays of it
  std::uint64_t names = 0;
  std::uint64_t columns = 0; ///< of the vertices, which are carried into results
  std::uint64_t values = 0;  ///< values of vertices and their results, of the largest algorithm
  std::uint64_t messages = 0;
  std::uint64_t output = 0;         ///< a result, and the buffers that write it
  std::uint64_t loading_tables = 0; ///< what is left of `loading` when edges are on disk
  std::uint64_t tables = 0;         ///< what is left of `graphs`
  std::uint64_t least_values = 0;   ///< what is left of `values`
  std::uint64_t least_output = 0;   ///< what is left of `output`
  std::uint64_t buffers = 0;        ///< of the steps that work on disk, at the least
  std::uint64_t disk = 0;           ///< of temporary files then

  [[nodiscard]] std::uint64_t peak() const noexcept;
  /// The same with all edges and names on disk.
  [[nodiscard]] std::uint64_t least() const noexcept;
};

/// A job as far as its memory depends on it.
struct JobShape {
  const PregelOptions& options;
  pregel::GraphSize size;
  bool directed = true;
  int ranks = 1, threads = 1;
  std::vector<pregel::GraphNeeds> graphs{};
  bool is_prepared = false;           ///< nothing has to be built
  std::vector<std::size_t> sources{}; ///< that each algorithm is given; empty if they have not been read
  std::optional<std::size_t> saved{}; ///< the graph that is copied for --save-graph, when all are there
  double largest_degree = 0;          ///< in and out together
  double squared_degrees = 0;         ///< the sum over all vertices
  pregel::detail::LabelCensus labels{};
};

/// Of the table of vertices, if an algorithm of the job learns from it. Collective.
[[nodiscard]] pregel::detail::LabelCensus labels_of(const core::Communicator& comm, const PregelOptions& options,
                                                    core::ThreadTeam& team);

/// What follows from the numbers of vertices and edges alone. Only that can refuse a job before it loads.
[[nodiscard]] MemoryForecast basic_memory_of(const JobShape& job);
/// The same with names, threads, columns and output, for a process that has `resident` bytes before it loads.
[[nodiscard]] MemoryForecast whole_memory_of(const JobShape& job, const std::optional<pregel::detail::IdCensus>& census,
                                             std::uint64_t resident);

/// What a run takes beside its graph.
struct RunBytes {
  std::uint64_t most = 0;
  std::uint64_t on_disk = 0; ///< what is left of that where memory is short
  std::uint64_t surely = 0;  ///< a lower bound of that
  std::uint64_t output = 0;  ///< afterwards: its result, and the least that writing takes
};
/// A vertex's name has `name_bytes` in a file.
[[nodiscard]] RunBytes bytes_of_run(const PregelOptions& options, const AlgorithmChoice& choice,
                                    const pregel::AlgorithmOptions& parameters, const pregel::GraphShare& share,
                                    double name_bytes);

} // namespace jobs
