// --light-trace: the columns of --trace, from what a run counts anyway. It changes neither the method nor the traffic.
#pragma once

#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "engine/services/aggregates_observer.hpp"
#include "pregel/detail/engine/services/run_report.hpp"

namespace jobs {

/// Of one run, on the ranks of one attempt.
class LightTrace final : public pregel::detail::AggregatesObserver {
 public:
  /// With an empty path, nothing is recorded or written.
  LightTrace(const core::Communicator& comm, std::string path) : comm_(comm), path_(std::move(path)) {}

  /// Local.
  void observe(pregel::RunOptions& options);
  /// `report` has the counts that are known only at the end of the run. Collective.
  void write(const pregel::RunReport& report);

  void run_begins(const pregel::RunReport& report) override;
  void aggregates_reduced(const pregel::AggregatorBoard& board) override;
  void superstep_done(const pregel::SuperstepReport& row, const pregel::RunReport& report) override;

 private:
  struct Row {
    pregel::SuperstepReport counts;
    std::vector<std::string> aggregates;
  };

  const core::Communicator& comm_;
  std::string path_;
  std::vector<std::string> aggregators_;
  std::vector<std::string> latest_aggregates_;
  std::deque<Row> rows_;
};

} // namespace jobs
