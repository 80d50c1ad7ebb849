#include "live_view.hpp"

#include <algorithm>
#include <limits>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "common/monitor_options.hpp"
#include "core/run/status.hpp"
#include "graph_options/job_options.hpp"

namespace jobs {
namespace {

/// A few times a second is all that a person sees.
constexpr double kBetweenTimes = 0.25;
/// Over which the present speed is taken, or one superstep if that is longer.
constexpr double kRateSeconds = 1;

/// Aggregates whose history is served.
constexpr std::size_t kMostCurves = 8;

/// A mean ratio of compute times above which the slowest rank is worth a name.
constexpr double kNotableImbalance = 1.05;

nlohmann::json facts_of(const PregelOptions& o, int ranks) {
  return {{"program", "pregel"},
          {"algorithm", o.algorithm},
          {"graph", o.graph.empty() ? o.generate : monitor::without_directories(o.graph)},
          {"vertices", nullptr},
          {"edges", nullptr},
          {"directed", nullptr},
          {"load_seconds", nullptr},
          {"ranks_at_start", ranks},
          {"threads", o.threads},
          {"partition", pregel::partition_name(partition_kind_of(o))},
          {"max_supersteps", nullptr},
          {"run", {{"number", 1}, {"of", 1}}}};
}

nlohmann::json to_json(const pregel::RankTimes& times) {
  return {{"compute_seconds", times.compute_seconds},
          {"exchange_seconds", times.exchange_seconds},
          {"wait_seconds", times.wait_seconds}};
}

} // namespace

void SuperstepSpan::merge(const SuperstepSpan& later) {
  most_active = std::max(most_active, later.most_active);
  most_sent = std::max(most_sent, later.most_sent);
  seconds += later.seconds;
  aggregates = later.aggregates;
}

PregelView::PregelView(const PregelOptions& options, int rank, int ranks)
    : LiveView(options.monitor.endpoint(), facts_of(options, ranks)),
      rank_(rank),
      ranks_(static_cast<std::size_t>(ranks)) {
  for (int r = 0; r < ranks; ++r) ranks_[static_cast<std::size_t>(r)].number = r;
}

PregelView::~PregelView() {
  stop_serving();
}

void PregelView::graph_is_there(const pregel::LoadedGraph& loaded) {
  const std::lock_guard lock(mutex_);
  facts_["graph"] = monitor::without_directories(loaded.description);
  facts_["vertices"] = loaded.graph.vertex_count;
  facts_["edges"] = loaded.graph.edge_count;
  facts_["directed"] = loaded.graph.directed;
  facts_["partition"] = pregel::partition_name(loaded.graph.partitioner.kind());
  facts_["load_seconds"] = loaded.seconds;
}

void PregelView::begin_run(const AlgorithmChoice& choice, std::size_t number, std::size_t of) {
  enter_phase("running");
  const bool limited = choice.max_supersteps != std::numeric_limits<std::uint64_t>::max();
  const std::lock_guard lock(mutex_);
  facts_["algorithm"] = choice.algorithm;
  facts_["max_supersteps"] = limited ? nlohmann::json(choice.max_supersteps) : nlohmann::json(nullptr);
  facts_["run"] = {{"number", number}, {"of", of}};
}

void PregelView::take_status(const pregel::AsyncStatus& status) {
  const std::lock_guard lock(mutex_);
  async_ = status;
}

void PregelView::checkpoint_written(std::uint64_t superstep, std::uint64_t bytes, double seconds) {
  add_event("checkpoint", superstep,
            fmt::format("{:.1f} MB written in {:.3f} s", static_cast<double>(bytes) / 1e6, seconds));
}

void PregelView::ranks_lost(const core::RankFailure& failure, std::uint64_t superstep) {
  bool first = false;
  {
    const std::lock_guard lock(mutex_);
    std::map<int, RankState> before;
    for (const RankState& rank : std::exchange(ranks_, {})) before[rank.number] = rank;
    for (const int number : failure.members) ranks_.emplace_back(before[number]).number = number;
    first = ranks_.front().number == rank_;
    running_ = false;
    requested_ = false;
  }
  launched_ = true;
  add_event("failure", superstep,
            fmt::format("{} {} lost at superstep {}", failure.launcher_ranks.size() == 1 ? "rank" : "ranks",
                        fmt::join(failure.launcher_ranks, ", "), superstep));
  enter_phase("recovering");
  if (first) take_over();
}

void PregelView::recovered(const pregel::Recovery& r) {
  add_event("recovery", r.restored_from.value_or(0),
            fmt::format("{} rank{} went on from {}; noticed after {:.3f} s, restored in {:.3f} s", r.ranks_after,
                        r.ranks_after == 1 ? "" : "s",
                        r.restored_from ? fmt::format("the checkpoint of superstep {}", *r.restored_from)
                                        : std::string("the start"),
                        r.detect_seconds, r.restore_seconds));
}

void PregelView::phase_begins(pregel::Phase phase, std::uint64_t superstep) {
  if (launched_) return;
  if (phase == pregel::Phase::restore) restored_from_ = superstep;
  if (phase == pregel::Phase::compute) tell_of_launch();
}

/// The first superstep of this launch begins: behind those of an earlier one, if there was a checkpoint.
void PregelView::tell_of_launch() {
  launched_ = true;
  if (!restored_from_ && !was_restarted()) return;
  add_event(was_restarted() ? "recovery" : "resumption", restored_from_.value_or(0),
            restored_from_ ? fmt::format("went on from the checkpoint of superstep {}", *restored_from_)
                           : std::string("began again at the start: there was no checkpoint"));
}

void PregelView::run_begins(const pregel::RunReport& report) {
  const std::lock_guard lock(mutex_);
  history_.clear();
  supersteps_ = messages_ = 0;
  last_ = {};
  aggregates_ = report.aggregates;
  for (const pregel::SuperstepReport& row : report.per_superstep) count(row);
  messages_at_begin_ = messages_at_rate_ = messages_;
  computed_at_rate_ = computed_here_;
  recent_rate_ = recent_updates_ = 0;
  async_.reset();
  run_time_ = since_superstep_ = since_rate_ = core::Stopwatch();
  running_ = true;
}

bool PregelView::wants_rank_times() {
  if (requested_ && since_request_.seconds() < kBetweenTimes) return false;
  requested_ = true;
  since_request_ = core::Stopwatch();
  return true;
}

void PregelView::take_rank_times(std::span<const pregel::RankTimes> ranks) {
  const std::lock_guard lock(mutex_);
  for (std::size_t i = 0; i < std::min(ranks.size(), ranks_.size()); ++i) {
    ranks_[i].recent = ranks[i];
    ranks_[i].total.compute_seconds += ranks[i].compute_seconds;
    ranks_[i].total.exchange_seconds += ranks[i].exchange_seconds;
    ranks_[i].total.wait_seconds += ranks[i].wait_seconds;
  }
}

void PregelView::superstep_done(const pregel::SuperstepReport& row, const pregel::RunReport& report) {
  const std::lock_guard lock(mutex_);
  std::vector<double> values;
  for (const auto& [name, value] : report.aggregates) values.push_back(value);
  count(row, std::move(values));
  messages_here_ += row.sent;
  computed_here_ += row.active;
  ++supersteps_here_;
  aggregates_ = report.aggregates;
  since_superstep_ = core::Stopwatch();
  take_rate();
}

void PregelView::count(const pregel::SuperstepReport& row, std::vector<double> aggregates) {
  last_ = row;
  supersteps_ = row.superstep + 1;
  messages_ += row.sent;
  history_.add(
      {row.active, row.sent, row.compute_seconds + row.exchange_seconds + row.wait_seconds, std::move(aggregates)});
}

void PregelView::take_rate() {
  const double seconds = since_rate_.seconds();
  if (seconds >= kRateSeconds || recent_rate_ == 0)
    recent_updates_ = static_cast<double>(computed_here_ - computed_at_rate_) / std::max(seconds, 1e-9);
  if (seconds < kRateSeconds) return;
  computed_at_rate_ = computed_here_;
  recent_rate_ = static_cast<double>(messages_ - messages_at_rate_) / seconds;
  messages_at_rate_ = messages_;
  since_rate_ = core::Stopwatch();
}

/// Before the first whole second: what there is.
double PregelView::messages_per_second() const {
  if (recent_rate_ > 0) return recent_rate_;
  const double seconds = run_time_.seconds();
  return seconds > 0 ? static_cast<double>(messages_ - messages_at_begin_) / seconds : 0;
}

void PregelView::describe(nlohmann::json& status) const {
  status["ranks"] = ranks_.size();
  status["supersteps"] = supersteps_;
  status["superstep"] = supersteps_ == 0 ? nlohmann::json(nullptr) : nlohmann::json(last_.superstep);
  status["seconds_since_superstep"] = running_ ? nlohmann::json(since_superstep_.seconds()) : nlohmann::json(nullptr);
  status["active"] = last_.active;
  status["sent"] = last_.sent;
  status["mode"] = pregel::fold_mode_name(last_.mode);
  status["messages"] = messages_;
  status["messages_per_second"] = messages_per_second();
  if (async_) {
    status["async"] = {
        {"worklist", async_->worklist}, {"updates_per_second", recent_updates_}, {"clock_lead", async_->clock_lead}};
  }
  if (const std::optional<core::Completion> done = core::current_completion(); running_ && done)
    status["progress"] = json_of(*done);
  status["aggregates"] = nlohmann::json::object();
  for (const auto& [name, value] : aggregates_) status["aggregates"][name] = value;
  nlohmann::json active = nlohmann::json::array(), sent = active, seconds = active;
  for (const SuperstepSpan& span : history_.entries()) {
    active.push_back(span.most_active);
    sent.push_back(span.most_sent);
    seconds.push_back(span.seconds);
  }
  status["history"] = {{"stride", history_.stride()}, {"active", active}, {"messages", sent}, {"seconds", seconds}};
  nlohmann::json& curves = status["history"]["aggregates"] = nlohmann::json::object();
  for (std::size_t i = 0; i < std::min(aggregates_.size(), kMostCurves); ++i) {
    nlohmann::json& curve = curves[aggregates_[i].first] = nlohmann::json::array();
    for (const SuperstepSpan& span : history_.entries())
      curve.push_back(i < span.aggregates.size() ? nlohmann::json(span.aggregates[i]) : nlohmann::json());
  }
  describe_ranks(status);
}

void PregelView::describe_ranks(nlohmann::json& status) const {
  nlohmann::json list = nlohmann::json::array();
  double most = 0, sum = 0;
  int slowest = 0;
  for (const RankState& rank : ranks_) {
    list.push_back({{"rank", rank.number},
                    {"recent", to_json(rank.recent)},
                    {"total", to_json(rank.total)},
                    {"resident_bytes", rank.recent.resident_bytes}});
    sum += rank.recent.compute_seconds;
    if (rank.recent.compute_seconds <= most) continue;
    most = rank.recent.compute_seconds;
    slowest = rank.number;
  }
  const double imbalance = sum > 0 ? most * static_cast<double>(ranks_.size()) / sum : 1;
  status["per_rank"] = std::move(list);
  status["imbalance"] = imbalance;
  status["straggler"] = imbalance > kNotableImbalance ? nlohmann::json(slowest) : nlohmann::json(nullptr);
}

void PregelView::measure(monitor::PrometheusText& text) const {
  text.gauge("ranks", "Living ranks.");
  text.sample(static_cast<double>(ranks_.size()));
  text.gauge("superstep", "Supersteps of the run at hand.");
  text.sample(static_cast<double>(supersteps_));
  text.gauge("active_vertices", "Vertices that computed in the last superstep.");
  text.sample(static_cast<double>(last_.active));
  if (async_) {
    text.gauge("worklist_vertices", "Vertices that wait to compute.");
    text.sample(static_cast<double>(async_->worklist));
    text.gauge("clock_lead", "Most rounds that a rank was ahead of the slowest in the last superstep.");
    text.sample(static_cast<double>(async_->clock_lead));
  }
  text.counter("supersteps_total", "Supersteps of this launch, those that were done again too.");
  text.sample(static_cast<double>(supersteps_here_));
  text.counter("messages_total", "Messages sent by this launch.");
  text.sample(static_cast<double>(messages_here_));
  text.counter("vertex_computations_total", "Vertices computed by this launch.");
  text.sample(static_cast<double>(computed_here_));
  text.counter("rank_seconds_total", "Time of each rank in supersteps, by what it was spent on.");
  for (const RankState& rank : ranks_) {
    const std::string number = std::to_string(rank.number);
    text.sample(rank.total.compute_seconds, {{"rank", number}, {"part", "compute"}});
    text.sample(rank.total.exchange_seconds, {{"rank", number}, {"part", "exchange"}});
    text.sample(rank.total.wait_seconds, {{"rank", number}, {"part", "wait"}});
  }
  text.gauge("resident_memory_bytes", "Memory of each rank.");
  for (const RankState& rank : ranks_)
    text.sample(static_cast<double>(rank.recent.resident_bytes), {{"rank", std::to_string(rank.number)}});
  if (!aggregates_.empty()) text.gauge("aggregate", "Aggregates of the last superstep.");
  for (const auto& [name, value] : aggregates_) text.sample(value, {{"name", name}});
}

} // namespace jobs
