// The timeline of a pregel job (--timeline): which of its phases and events are drawn. Without the option every
// function does nothing.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "core/detail/clock.hpp"
#include "core/detail/run/timeline.hpp"
#include "core/mpi/communicator.hpp"
#include "core/threads/thread_team.hpp"
#include "graph_options/options.hpp"
#include "pregel/detail/engine/services/run_observer.hpp"

namespace jobs {

class JobTimeline final : public pregel::RunObserver {
 public:
  /// `process`: this rank's number in the picture, of `ranks`. Local.
  JobTimeline(const PregelOptions& options, int process, int ranks);
  /// The work of the team's threads is drawn from now on. Local.
  void watch(core::ThreadTeam& team);

  /// For RunOptions::timeline.
  [[nodiscard]] core::Timeline* get() const noexcept { return timeline_.get(); }
  /// Begins; InputError if the file cannot be created. Collective.
  void start(const core::Communicator& comm);

  /// A phase of this rank in which `work` is done. As collective as the work.
  template <class F>
  void in_phase(core::Timeline::Kind kind, F&& work) {
    const core::Stopwatch watch;
    if (timeline_) timeline_->working_for(kind);
    work();
    if (timeline_) timeline_->add(kind, watch.seconds(), core::Timeline::Clock::now());
  }

  /// An algorithm is about to run. Local.
  void begins(const std::string& algorithm);

  // RunObserver.
  void run_ends(const pregel::RunReport& report) override;
  void ranks_lost(const core::RankFailure& failure, std::uint64_t superstep) override;
  void recovered(const pregel::Recovery& recovery) override;

  /// Writes the file. Collective.
  void write(const core::Communicator& comm) const;

 private:
  std::string path_;
  std::unique_ptr<core::Timeline> timeline_;
};

} // namespace jobs
