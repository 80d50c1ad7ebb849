#include "timeline.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/detail/run/session.hpp"
#include "core/files/atomic_file.hpp"
#include "core/mpi/agreement.hpp"
#include "pregel/detail/job/recovery_log.hpp"

namespace jobs {
JobTimeline::JobTimeline(const PregelOptions& options, int process, int ranks) : path_(options.timeline) {
  if (path_.empty()) return;
  const std::size_t spans = core::Timeline::usual_spans(ranks, options.threads);
  timeline_ = std::make_unique<core::Timeline>(process, options.threads, spans);
}

void JobTimeline::watch(core::ThreadTeam& team) {
  if (!timeline_) return;
  team.observe([this](int thread, auto begin, auto end) { timeline_->add_work(thread, begin, end); });
}

void JobTimeline::start(const core::Communicator& comm) {
  if (!timeline_) return;
  core::agree(comm, [&] {
    if (comm.rank() == 0) core::require_creatable(path_);
  });
  timeline_->start(comm);
}

void JobTimeline::begins(const std::string& algorithm) {
  if (!timeline_) return;
  timeline_->mark("begins: " + algorithm);
  timeline_->working_for(core::Timeline::Kind::load); // its arrays
}

void JobTimeline::run_ends(const pregel::RunReport& /*report*/) {
  if (timeline_) timeline_->working_for(core::Timeline::Kind::load); // the arrays of the next run
}

void JobTimeline::ranks_lost(const core::RankFailure& failure, std::uint64_t superstep) {
  if (timeline_)
    timeline_->mark(
        fmt::format("rank {} lost in superstep {}", fmt::join(failure.launcher_ranks, " and rank "), superstep));
}

void JobTimeline::recovered(const pregel::Recovery& recovery) {
  if (timeline_) timeline_->mark(fmt::format("recovered, on {} ranks", recovery.ranks_after));
}

void JobTimeline::write(const core::Communicator& comm) const {
  if (timeline_) timeline_->write(comm, path_);
}

} // namespace jobs
