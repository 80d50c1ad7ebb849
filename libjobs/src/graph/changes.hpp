// pregel --delta, --watch and --window: the source of batches, and a file and a line for each result.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "algorithms/incremental/follow.hpp"
#include "graph_options/options.hpp"
#include "pregel/job/job.hpp"

namespace jobs {

class GraphChanges final : public pregel::RunObserver {
 public:
  using Print = std::function<void(const std::string&)>;
  /// `options` must outlive it. Local.
  GraphChanges(const PregelOptions& options, Print print) : o_(options), print_(std::move(print)) {}

  /// Follows all batches, and saves the last graph if --save-graph is given. Collective.
  [[nodiscard]] pregel::AlgorithmRun run(pregel::Job& job, const pregel::LoadedGraph& loaded,
                                         const pregel::AlgorithmOptions& options, pregel::RunOptions run_options,
                                         const pregel::WriteOptions& writing);
  /// Null unless the batches of the last run have added names. Local.
  [[nodiscard]] const pregel::NameDirectory* grown_names() const noexcept { return grown_names_.get(); }
  /// What the metrics have of the batches of this launch, also when it was stopped. Local.
  [[nodiscard]] nlohmann::json to_json() const;

  void superstep_done(const pregel::SuperstepReport& row, const pregel::RunReport& report) override;

 private:
  void check_windows(const core::Communicator& comm, std::uint64_t windows) const;
  void deliver(const core::Communicator& comm, const pregel::BatchReport& batch, const pregel::ResultTable& result,
               const pregel::WriteOptions& writing);

  const PregelOptions& o_;
  Print print_;
  std::map<std::uint64_t, pregel::BatchReport> batches_; // by number
  std::map<std::string, double> aggregates_;
  std::shared_ptr<const pregel::NameDirectory> grown_names_;
};

} // namespace jobs
