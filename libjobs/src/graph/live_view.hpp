// The live view of pregel: an observer of the job and its runs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/detail/clock.hpp"
#include "core/detail/run/session.hpp"
#include "engine/services/rank_times.hpp"
#include "graph_options/options.hpp"
#include "monitor/history.hpp"
#include "monitor/live_view.hpp"
#include "pregel/detail/engine/services/run_observer.hpp"
#include "pregel/detail/io/stored/stored_graph.hpp"
#include "pregel/detail/job/recovery_log.hpp"

namespace jobs {

/// Some consecutive supersteps.
struct SuperstepSpan {
  std::uint64_t most_active = 0, most_sent = 0; ///< of one superstep
  double seconds = 0;                           ///< of all, on the rank that serves
  std::vector<double> aggregates{};             ///< after the last, in the order of the report; none before a resume

  void merge(const SuperstepSpan& later);
};

/// Functions are local.
class PregelView final : public monitor::LiveView, public pregel::RunObserver, public pregel::RankTimesReader {
 public:
  /// `rank` of `ranks`, as the launcher numbers them.
  PregelView(const PregelOptions& options, int rank, int ranks);
  ~PregelView() override;

  void graph_is_there(const pregel::LoadedGraph& loaded);
  /// Run `number` of `of` of this algorithm begins.
  void begin_run(const AlgorithmChoice& choice, std::size_t number, std::size_t of);
  /// Of a run without barriers, before each superstep_done().
  void take_status(const pregel::AsyncStatus& status);

  // RunObserver.
  void run_begins(const pregel::RunReport& report) override;
  void phase_begins(pregel::Phase phase, std::uint64_t superstep) override;
  void superstep_done(const pregel::SuperstepReport& row, const pregel::RunReport& report) override;
  void checkpoint_written(std::uint64_t superstep, std::uint64_t bytes, double seconds) override;
  void ranks_lost(const core::RankFailure& failure, std::uint64_t superstep) override;
  void recovered(const pregel::Recovery& recovery) override;
  // RankTimesReader.
  [[nodiscard]] bool wants_rank_times() override;
  void take_rank_times(std::span<const pregel::RankTimes> ranks) override;

 private:
  /// One rank, by the launcher's number.
  struct RankState {
    int number = 0;
    pregel::RankTimes recent, total;
  };

  void describe(nlohmann::json& status) const override;
  void measure(monitor::PrometheusText& text) const override;
  void describe_ranks(nlohmann::json& status) const;
  [[nodiscard]] double messages_per_second() const;
  void count(const pregel::SuperstepReport& row, std::vector<double> aggregates = {});
  /// A new value of messages per second, when enough time has passed.
  void take_rate();

  void tell_of_launch();

  int rank_;
  core::Stopwatch since_request_;
  bool requested_ = false;
  bool launched_ = false;                      // supersteps have begun
  std::optional<std::uint64_t> restored_from_; // before that

  // Under mutex_.
  std::uint64_t supersteps_ = 0, messages_ = 0; // of this run, and those before a checkpoint
  std::uint64_t messages_here_ = 0, computed_here_ = 0, supersteps_here_ = 0; // of this launch, which only grow
  pregel::SuperstepReport last_;
  std::vector<std::pair<std::string, double>> aggregates_;
  monitor::History<SuperstepSpan> history_;
  core::Stopwatch run_time_, since_superstep_, since_rate_;
  std::uint64_t messages_at_rate_ = 0, messages_at_begin_ = 0;
  std::uint64_t computed_at_rate_ = 0;
  double recent_rate_ = 0, recent_updates_ = 0; // a second
  std::optional<pregel::AsyncStatus> async_;
  bool running_ = false;
  std::vector<RankState> ranks_;
};

} // namespace jobs
