// The algorithms of a job, from loaded graphs to files and metrics: what the program pregel and Python share.
#pragma once

#include "changes.hpp"
#include "core/run/status.hpp"
#include "forecast.hpp"
#include "graph_options/input.hpp"
#include "live_view.hpp"
#include "memory_limit.hpp"
#include "report.hpp"
#include "timeline.hpp"

namespace jobs {

/// Members are collective unless marked.
class AlgorithmList {
 public:
  virtual ~AlgorithmList() = default;
  /// Calls attempt() until all living ranks are done.
  void run();
  /// What the job has not brought to its end, as a line; empty if all is done. Local.
  [[nodiscard]] const std::string& unfinished() const { return unfinished_; }

 protected:
  /// An algorithm of the list.
  struct Step {
    const AlgorithmChoice& choice;
    pregel::Algorithm algorithm;
    pregel::AlgorithmOptions options;
    std::vector<Source> sources;
    std::vector<Source> target; // one, or none
    std::optional<SourceFile> source_file{};
  };

  /// `options` must outlive the list.
  AlgorithmList(core::Session& session, const PregelOptions& options, const pregel::JobOptions& job);
  virtual void attempt() = 0;
  virtual void say(const std::string& /*line*/) const {}
  /// Of a result. Local.
  virtual void warn(const std::string& line) = 0;
  /// The edges as they were read, in ranges, for GraphML and GEXF.
  [[nodiscard]] virtual pregel::LoadedGraph graph_to_write() = 0;
  /// Local.
  [[nodiscard]] virtual pregel::GraphOrigin graph_origin() const = 0;
  /// Whether anybody reads the rows of the supersteps in the metrics. Local.
  [[nodiscard]] virtual bool reports_supersteps() const { return !o_.metrics.empty() && world().rank() == 0; }
  /// Those of --vertex-columns.
  [[nodiscard]] virtual std::shared_ptr<const pregel::VertexColumns> read_carried_columns(
      const pregel::LoadedGraph& loaded);
  [[nodiscard]] const core::Communicator& world() const noexcept { return job_.world(); }

  // The parts of an attempt, in their order.
  void while_loading(const std::function<void()>& load);
  /// Within while_loading(), before anything is read. Refuses a `job` that cannot fit.
  void limit_memory(std::optional<JobToForecast> job);
  void prepare_step(std::size_t i, const pregel::LoadedGraph& loaded);
  /// Runs an algorithm, prints, and writes its result.
  [[nodiscard]] pregel::ResultTable run_step(std::size_t i, const pregel::LoadedGraph& loaded);
  void write(const pregel::ResultTable& table, pregel::ResultKind kind, const std::string& path,
             const pregel::LoadedGraph& loaded);
  /// Of the last run's result: batches may have added some. Local.
  [[nodiscard]] const pregel::NameDirectory* names_after(const pregel::LoadedGraph& loaded) const;
  /// Local.
  [[nodiscard]] pregel::WriteOptions write_options(const pregel::LoadedGraph& loaded);
  [[nodiscard]] Outcome run_all(Step& step, const pregel::LoadedGraph& loaded, int repetitions);
  /// Writes metrics and timeline. Returns the metrics if they are `wanted`.
  nlohmann::json write_reports(bool wanted);

  const PregelOptions& o_;
  JobTimeline timeline_;
  std::unique_ptr<PregelView> view_;               // with --monitor
  std::unique_ptr<core::StatusReporter> reporter_; // on the first rank
  pregel::Job job_;
  std::vector<Step> steps_;
  JobFacts facts_;
  const GraphFileOptions* input_ = &o_;                    // that the graph was made with
  std::shared_ptr<const pregel::VertexColumns> carried_;   // of --vertex-columns, from prepare_step() on
  std::shared_ptr<pregel::detail::EdgeRowSink> edge_rows_; // for the graph's reader, if a step reads columns of edges

 private:
  [[nodiscard]] pregel::JobOptions observed(pregel::JobOptions options);
  void prepare();
  void tell_of_disk();
  /// Of `forecast_job_`; its need is 0 if that is not known.
  [[nodiscard]] Forecast own_forecast();
  /// If the forecast explains why loading has come to the limit, throws a refusal that names the limit for the whole job.
  void refuse_by_forecast();
  void read_start_values(Step& step, const pregel::LoadedGraph& loaded);
  /// For the vertex programs among them. Local.
  void offer_to_later_steps(std::size_t i, const pregel::ResultTable& result);
  [[nodiscard]] pregel::AlgorithmRun run_once(const Step& step, const pregel::LoadedGraph& loaded, Outcome& outcome);

  core::Session& session_;
  std::unique_ptr<MemoryLimit> memory_;       // from limit_memory() on
  std::optional<JobToForecast> forecast_job_; // likewise
  GraphChanges changes_{o_, [this](const std::string& line) { say(line); }};
  std::vector<nlohmann::json> entries_; // of this attempt's steps, for the metrics
  std::string unfinished_;
};

} // namespace jobs
