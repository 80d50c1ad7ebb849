#include "light_trace.hpp"

#include "core/files/atomic_file.hpp"
#include "core/mpi/agreement.hpp"
#include "engine/services/trace_rows.hpp"

namespace jobs {

void LightTrace::observe(pregel::RunOptions& options) {
  if (!path_.empty() && comm_.rank() == 0) options.observers.push_back(this);
}

void LightTrace::run_begins(const pregel::RunReport& /*report*/) {
  aggregators_.clear();
  rows_.clear();
}

void LightTrace::aggregates_reduced(const pregel::AggregatorBoard& board) {
  if (rows_.empty()) aggregators_ = board.names();
  latest_aggregates_ = board.texts();
}

void LightTrace::superstep_done(const pregel::SuperstepReport& row, const pregel::RunReport& report) {
  if (!rows_.empty()) rows_.back().counts.wakeups = report.per_superstep.end()[-2].wakeups;
  rows_.push_back({row, std::exchange(latest_aggregates_, {})});
}

void LightTrace::write(const pregel::RunReport& report) {
  if (path_.empty()) return;
  core::agree(comm_, [&] {
    if (comm_.rank() != 0) return;
    core::AtomicFile file(path_);
    file.write(pregel::detail::trace_header(aggregators_));
    const std::vector<pregel::SuperstepReport>& complete = report.per_superstep;
    const auto dense = std::ranges::find_if(complete, &pregel::SuperstepReport::all_published);
    const bool knows_dense = dense != complete.end() && dense->superstep < pregel::RunReport::kSingleRows;
    for (auto& [counts, aggregates] : rows_) {
      if (counts.all_published && knows_dense) counts.delivered = dense->delivered;
      if (counts.superstep + 1 == report.supersteps()) { // without barriers, it goes on until all ranks have stopped
        counts.active = complete.back().active;
        counts.sent = complete.back().sent;
      }
      file.write(pregel::detail::trace_line(counts, aggregates));
    }
    file.commit();
  });
}

} // namespace jobs
