// The memory limit of a graph job, by its options.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "core/detail/threads/memory_budget.hpp"
#include "core/run/runtime.hpp"
#include "graph_options/options.hpp"
#include "io/formats/id_census.hpp"
#include "pregel/detail/engine/program/algorithm.hpp"

namespace jobs {

/// Makes --temp-dir the folder for large files. InputError for one that is of no use. Collective.
void choose_temp_dir(const core::Communicator& comm, const PregelOptions& options);

/// Holds while it lives. A limit that the process has already stays, unless the options state one. Members are collective.
class MemoryLimit {
 public:
  /// `options` must outlive this. InputError for a --temp-dir that is of no use, and for a limit that no job can keep,
  /// which names one for `need()`.
  MemoryLimit(const core::Communicator& comm, const PregelOptions& options,
              const std::function<std::uint64_t()>& need = {});
  /// Local.
  ~MemoryLimit();
  MemoryLimit(const MemoryLimit&) = delete;
  MemoryLimit& operator=(const MemoryLimit&) = delete;

  /// Notes a run of the job, so that a refusal names a limit for all of them.
  void expect(const AlgorithmChoice& choice, const pregel::AlgorithmOptions& parameters,
              const pregel::LoadedGraph& loaded, core::ThreadTeam& team);
  /// Before such a run: see core::detail::require_room(). While the result lives, `team` has as many threads as fit.
  [[nodiscard]] std::unique_ptr<core::detail::FewerThreads> make_room_for(const AlgorithmChoice& choice,
                                                                          const pregel::AlgorithmOptions& parameters,
                                                                          const pregel::LoadedGraph& loaded,
                                                                          core::ThreadTeam& team) const;
  /// A line for the screen, the first time that a rank has used the disk; otherwise empty.
  [[nodiscard]] std::string news_of_disk(const core::Communicator& comm);

 private:
  const PregelOptions& options_;
  bool is_own_ = false, has_told_ = false;
  pregel::detail::LabelCensus labels_;
  std::uint64_t most_of_a_run_ = 0; // beside the graphs, on one thread
  std::uint64_t written_before_ = core::detail::bytes_written_to_disk();
};

} // namespace jobs
