// The memory limit of a graph job, by its options.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "core/detail/threads/memory_budget.hpp"
#include "core/run/runtime.hpp"
#include "graph_options/options.hpp"
#include "pregel/detail/engine/program/algorithm.hpp"

namespace jobs {

/// Makes --temp-dir the folder for large files. InputError for one that is of no use. Collective.
void choose_temp_dir(const core::Communicator& comm, const PregelOptions& options);

/// Holds while it lives. A limit that the process has already stays, unless the options state one. Members are collective.
class MemoryLimit {
 public:
  /// `options` must outlive this. InputError for a --temp-dir that is of no
  /// use.
  MemoryLimit(const core::Communicator& comm, const PregelOptions& options);
  /// Local.
  ~MemoryLimit();
  MemoryLimit(const MemoryLimit&) = delete;
  MemoryLimit& operator=(const MemoryLimit&) = delete;

  /// Before a run: see core::detail::require_room(). While the result lives, `team` has as many threads as fit.
  [[nodiscard]] std::unique_ptr<core::detail::FewerThreads> make_room_for(const pregel::Algorithm& algorithm,
                                                                          const pregel::AlgorithmOptions& parameters,
                                                                          const pregel::DistributedGraph& graph,
                                                                          core::ThreadTeam& team) const;
  /// A line for the screen, the first time that a rank has used the disk; otherwise empty.
  [[nodiscard]] std::string news_of_disk(const core::Communicator& comm);

 private:
  const PregelOptions& options_;
  bool is_own_ = false, has_told_ = false;
  std::uint64_t written_before_ = core::detail::bytes_written_to_disk();
};

} // namespace jobs
