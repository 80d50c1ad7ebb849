#include "memory_limit.hpp"

#include <fmt/format.h>

#include "core/detail/mpi/simulation.hpp"
#include "core/detail/out_of_memory.hpp"
#include "core/detail/threads/disk_memory.hpp"
#include "core/error.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/host_memory.hpp"
#include "core/run/option_name.hpp"
#include "memory_model.hpp"

namespace jobs {

void choose_temp_dir(const core::Communicator& comm, const PregelOptions& options) {
  core::agree(comm, [&] {
    try {
      core::detail::choose_large_files_directory(options.temp_dir);
    } catch (const core::InputError& error) {
      const std::string_view reason = error.what(); // without its advice to set TMPDIR
      throw core::InputError(
          fmt::format("{}: {}", core::option_name("temp-dir"), reason.substr(0, reason.rfind(": set TMPDIR"))));
    }
  });
}

MemoryLimit::MemoryLimit(const core::Communicator& comm, const PregelOptions& options) : options_(options) {
  if (core::kSimulated) return; // all ranks are one process
  const int is_limited = core::all_reduce_value(comm, core::is_memory_limited() ? 1 : 0, core::Reduce::max);
  if (is_limited != 0 && !options.memory_limit) return;
  choose_temp_dir(comm, options);
  core::detail::share_host_memory(comm, options.memory_limit);
  is_own_ = true;
}

MemoryLimit::~MemoryLimit() {
  if (is_own_) core::end_memory_limit();
}

std::unique_ptr<core::detail::FewerThreads> MemoryLimit::make_room_for(const pregel::Algorithm& algorithm,
                                                                       const pregel::AlgorithmOptions& parameters,
                                                                       const pregel::DistributedGraph& graph,
                                                                       core::ThreadTeam& team) const {
  const int ranks = graph.comm->size();
  pregel::GraphShare share{.vertices = static_cast<double>(graph.local_count),
                           .slots = static_cast<double>(graph.slot_count()),
                           .edges = static_cast<double>(graph.edge_count) / ranks,
                           .arcs = static_cast<double>(graph.held_arcs()),
                           .ranks = ranks};
  const auto [alone, on_disk] = bytes_of_run(options_, algorithm, parameters, share);
  share.threads = team.size();
  const std::uint64_t further = std::max(bytes_of_run(options_, algorithm, parameters, share).most, alone) - alone;
  // The estimate may be three times too high, where a graph has few arcs for each vertex.
  core::detail::require_room(*graph.comm, on_disk / 3, alone, algorithm.name);
  const std::uint64_t of_a_thread = further / static_cast<std::uint64_t>(std::max(1, team.size() - 1));
  return std::make_unique<core::detail::FewerThreads>(team, of_a_thread, alone - std::min(alone, of_a_thread));
}

std::string MemoryLimit::news_of_disk(const core::Communicator& comm) {
  if (has_told_) return "";
  const bool has_written = core::detail::bytes_written_to_disk() != written_before_;
  has_told_ = core::all_reduce_value(comm, has_written ? 1 : 0, core::Reduce::max) != 0;
  if (!has_told_) return "";
  return fmt::format("edges are on disk, in {}: a rank may take {} of memory", core::large_files_directory(),
                     core::bytes_text(core::detail::memory_limit()));
}

} // namespace jobs
