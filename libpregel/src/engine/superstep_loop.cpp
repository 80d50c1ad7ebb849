#include "pregel/detail/engine/superstep_loop.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <ranges>
#include <string>
#include <thread>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "core/detail/clock.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/combined_reduction.hpp"
#include "core/mpi/traffic.hpp"
#include "core/run/log.hpp"
#include "core/run/option_name.hpp"
#include "engine/services/aggregates_observer.hpp"
#include "engine/services/rank_times.hpp"
#include "engine/services/replay.hpp"
#include "engine/services/run_services.hpp"
#include "pregel/detail/engine/services/checkpointer.hpp"
#include "pregel/detail/engine/services/saved_run.hpp"
#include "pregel/detail/engine/services/trace.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

// Words in front of the aggregators in the reduction at the barrier.
enum ControlWord : std::size_t {
  kFailed,
  kComputed,
  kWoken,
  kStillActive,
  kPublished,
  kSent,
  kDirect,
  kStop,
  kControlWords
};

// Words behind the aggregators' maxima, where vertices wait.
enum WaitWord : std::size_t { kLowestBucket, kAnyForSuperstep, kWaitWords };
constexpr std::int64_t kNoBucket = std::numeric_limits<std::int64_t>::min(); // buckets are negated

/// Adds what this rank hands to MPI to the report, while it lives.
struct ByteCount final : core::TrafficObserver {
  explicit ByteCount(RunReport& report) noexcept : total(report.bytes_sent) {}
  void call_begins(std::uint64_t bytes) noexcept override { total += bytes; }
  void call_ends() noexcept override {}
  std::uint64_t& total;
};

void finish_saving(Checkpointer& checkpointer, bool wait, RunReport& report) {
  const core::Stopwatch watch;
  if (checkpointer.finish_saving(wait)) report.checkpoint_seconds += watch.seconds();
}

} // namespace

// The system sleeps some 50 microseconds longer than asked, which is more than a short phase takes: so the difference
// is owed until it is worth a sleep, and what was slept too long is owed the other way.
void Straggler::stretch(const core::Stopwatch& phase) {
  constexpr double kWorthSleeping = 100e-6; // seconds
  if (factor_ <= 1) return;
  owed_ += (factor_ - 1) * phase.seconds();
  if (owed_ < kWorthSleeping) return;
  const core::Stopwatch slept;
  std::this_thread::sleep_for(std::chrono::duration<double>(owed_));
  owed_ -= slept.seconds();
}

SuperstepLoop::SuperstepLoop(const DistributedGraph& graph, core::ThreadTeam& team, RunOptions options)
    : graph_(graph), team_(team), options_(std::move(options)), straggler_(options_.slowness) {}

SuperstepLoop::~SuperstepLoop() = default;

RunReport SuperstepLoop::run_with(const RunOptions& options) {
  const RunOptions own = std::exchange(options_, options);
  RunReport report = run();
  options_ = own;
  return report;
}

RunReport SuperstepLoop::run() {
  begin_run(); // at the start, or at a checkpoint
  for (;; ++superstep_) {
    save_if_due();
    const ByteCount bytes(report_);
    const SuperstepCounts mine = compute_vertices();
    synchronise(mine);
    change_graph();
    const bool last = finished();
    if (!last) log_or_replay();
    exchange_messages(last);
    close_superstep();
    if (last) return end_run();
  }
}

void SuperstepLoop::begin_run() {
  require_fitting_graph();
  add_observers();
  sums_.assign(kControlWords + board_.sum_words(), 0);
  maxima_.assign(board_.max_words() + (waiting_vertices_ != nullptr ? kWaitWords : std::size_t{0}), 0);
  report_ = {};
  superstep_ = open_bucket_ = 0;
  if (waiting_vertices_ != nullptr) waiting_vertices_->clear();
  if (options_.checkpointer != nullptr) restore();
  services_->begin();
}

void SuperstepLoop::compute_before_waiting(core::FunctionRef<void()> work) {
  run_compute_phase(work);
  begin_phase(Phase::barrier);
}

void SuperstepLoop::compute_and_agree(const std::function<void()>& work) {
  compute_before_waiting(work);
  core::agree_on_failure(*graph_.comm, failure_);
}

void SuperstepLoop::require_fitting_graph() const {
  if (options_.unknown_target == UnknownTarget::create && !graph_changes_)
    refuse_on_all_ranks(core::option_name("unknown-target") + " create is for programs that mutate");
  const bool traces = !options_.trace_file.empty() || !options_.trace_vertices_file.empty();
  if (graph_.cut.split <= (traces ? HubSplit::whole : allowed_split())) return;
  refuse_on_all_ranks("the graph's hubs are cut in a way that this run cannot fold or trace: build it for its needs");
}

void SuperstepLoop::count_sent(const ExchangeVolume& volume) {
  report_.values_sent += volume.values;
  report_.bytes_between_hosts += volume.bytes_between_hosts;
}

void SuperstepLoop::add_observers() {
  services_ = std::make_unique<RunServices>(RunServices{graph_, options_, report_});
  traced_.reset();
  const core::Communicator& comm = *graph_.comm;
  if (!options_.trace_file.empty() || !options_.trace_vertices_file.empty()) {
    traced_ = std::make_unique<TraceDetails>();
    trace_writer_ = std::make_unique<TraceWriter>(comm, options_, board_, *traced_);
    services_->observers.push_back(trace_writer_.get());
  }
  if (options_.rank_times != nullptr) rank_times_ = std::make_unique<RankTimesExchange>(comm, *options_.rank_times);
}

void SuperstepLoop::begin_phase(Phase phase) {
  services_->phase_begins(phase, superstep_);
}

double SuperstepLoop::end_phase(Phase phase) {
  const double seconds = phase_time_.lap();
  services_->phase_ends(phase, superstep_, seconds, phase_time_.started());
  return seconds;
}

/// An exception must not keep this rank from the barrier, where the others wait: it is kept until all know of it.
void SuperstepLoop::run_compute_phase(core::FunctionRef<void()> work) {
  if (failure_) return;
  try {
    begin_phase(Phase::compute);
    const core::Stopwatch watch;
    work();
    straggler_.stretch(watch);
  } catch (const core::MpiError&) { // of messages that travel meanwhile
    throw;
  } catch (...) {
    failure_ = core::describe_current_exception();
  }
  row_.compute_seconds += end_phase(Phase::compute);
}

SuperstepCounts SuperstepLoop::compute_vertices() {
  row_ = {};
  row_.superstep = superstep_;
  SuperstepCounts mine;
  repeated_messages_ = 0;
  edge_messages_ = {};
  failure_.reset();
  phase_time_.lap();
  if (graph_.cut.any()) {
    count_sent(fold_cut_hubs());
    row_.wait_seconds += end_phase(Phase::barrier);
  }
  run_compute_phase([&] {
    if (!graph_.cut.any()) begin_superstep();
    mine = compute();
  });
  return mine;
}

void SuperstepLoop::synchronise(const SuperstepCounts& mine) {
  sums_[kFailed] = failure_ ? 1 : 0;
  sums_[kComputed] = static_cast<std::int64_t>(mine.computed);
  sums_[kWoken] = static_cast<std::int64_t>(mine.woken);
  sums_[kStillActive] = static_cast<std::int64_t>(mine.still_active);
  sums_[kPublished] = static_cast<std::int64_t>(mine.published);
  sums_[kSent] = static_cast<std::int64_t>(mine.sent);
  sums_[kDirect] = static_cast<std::int64_t>(mine.direct);
  sums_[kStop] = options_.stop_requested && options_.stop_requested() ? 1 : 0;
  begin_phase(Phase::barrier);
  await_early_messages();
  const std::span<std::int64_t> sums(sums_), maxima(maxima_);
  std::vector<std::int64_t> highs(board_.high_words());
  board_.pack(sums.subspan(kControlWords), maxima.first(board_.max_words()), highs);
  if (waiting_vertices_ != nullptr) {
    const std::optional<std::uint64_t> bucket = waiting_vertices_->lowest_bucket();
    maxima.last(kWaitWords)[kLowestBucket] = bucket ? -static_cast<std::int64_t>(*bucket) : kNoBucket;
    maxima.last(kWaitWords)[kAnyForSuperstep] = waiting_vertices_->any_for_superstep() ? 1 : 0;
  }
  reduce_words(highs);
  if (sums_[kFailed] != 0) core::agree_on_failure(*graph_.comm, failure_);
  if (replaying())
    take_logged_words();
  else
    board_.require_fitting_sums(std::span(sums_).subspan(kControlWords), highs);
  take_reduced_words();
  if (!replaying()) board_.reduce_custom(*graph_.comm);
  row_.wait_seconds += end_phase(Phase::barrier);
}

/// The high words and the last three sums are no part of the state that checkpoints and logs keep.
void SuperstepLoop::reduce_words(std::span<std::int64_t> highs) {
  sums_.append_range(highs);
  for (const std::uint64_t count : {edge_messages_.in_rows, edge_messages_.in_slots, repeated_messages_})
    sums_.push_back(static_cast<std::int64_t>(count));
  if (rank_times_)
    rank_times_->all_reduce_with(sums_, maxima_, sending_pairs_);
  else
    core::detail::reduce_together(*graph_.comm, sums_, maxima_, sending_pairs_);
  for (std::uint64_t* const count : {&repeated_messages_, &edge_messages_.in_slots, &edge_messages_.in_rows}) {
    *count = static_cast<std::uint64_t>(sums_.back());
    sums_.pop_back();
  }
  std::ranges::copy(std::span(sums_).last(highs.size()), highs.begin());
  sums_.resize(sums_.size() - highs.size());
  ++report_.rounds;
}

void SuperstepLoop::take_reduced_words() {
  board_.unpack(std::span<const std::int64_t>(sums_).subspan(kControlWords),
                std::span(maxima_).first(board_.max_words()));
  const auto word = [&](ControlWord w) { return static_cast<std::uint64_t>(sums_[w]); };
  totals_ = {word(kComputed), word(kWoken), word(kStillActive), word(kPublished), word(kSent), word(kDirect)};
  stop_agreed_ = word(kStop) != 0;
}

bool SuperstepLoop::finished() {
  const auto wait_word = [this](WaitWord word) { return std::span(maxima_).last(kWaitWords)[word]; };
  std::optional<std::uint64_t> bucket;
  if (waiting_vertices_ != nullptr && wait_word(kLowestBucket) != kNoBucket) bucket = -wait_word(kLowestBucket);
  MasterContext context(board_, superstep_, graph_.vertex_count, totals_.sent + totals_.direct, bucket);
  master(context);
  const bool new_phase = context.wakes_all() && graph_.vertex_count != 0;
  bool has_work = new_phase || totals_.still_active != 0 || totals_.sent != 0 || totals_.direct != 0;
  if (waiting_vertices_ != nullptr) {
    if (has_work) bucket.reset();
    open_bucket_ = bucket.value_or(open_bucket_);
    waiting_vertices_->wake(superstep_, bucket);
    has_work = has_work || bucket || wait_word(kAnyForSuperstep) != 0;
    if (new_phase) waiting_vertices_->clear();
  }
  if (replaying() && (context.halted() || !has_work)) // the surviving vertices have no state of this superstep
    refuse_on_all_ranks(
        fmt::format("the program ends in superstep {}, and the message logs are of a run that went on", superstep_));
  if (context.halted() || !has_work) return true;
  report_.cut_short = superstep_ + 1 >= options_.max_supersteps;
  if (new_phase && !report_.cut_short) wake_all();
  return report_.cut_short;
}

/// Messages of the last superstep are not sent, as no vertex will read them; a trace counts them all the same.
void SuperstepLoop::exchange_messages(bool last) {
  if ((last && !traced_) || (totals_.sent == 0 && totals_.direct == 0)) {
    discard_messages(last);
    if (!last || traced_) row_.delivered = 0;
  } else {
    begin_phase(Phase::exchange);
    const bool all_published = totals_.published == graph_.vertex_count;
    count_sent(exchange(all_published, totals_.direct != 0));
    row_.all_published = all_published && totals_.direct == 0 && !graph_changes_;
  }
  row_.exchange_seconds += end_phase(Phase::exchange);
}

void SuperstepLoop::close_superstep() {
  const core::ObservedCall reporting; // traces are no traffic of the program
  row_.active = totals_.computed;
  row_.sent = totals_.sent + totals_.direct;
  row_.mode = mode_;
  if (!report_.per_superstep.empty()) report_.per_superstep.back().wakeups = totals_.woken;
  remember_aggregates();
  if (traced_) count_exactly();
  report_.compute_seconds += row_.compute_seconds;
  if (rank_times_) rank_times_->add(row_);
  services_->close_superstep(row_);
}

RunReport SuperstepLoop::end_run() {
  const core::ObservedCall reporting;
  if (options_.checkpointer != nullptr) finish_saving(*options_.checkpointer, true, report_);
  services_->end();
  fill_known_deliveries();
  return std::move(report_);
}

/// What a trace records of this barrier, by a pass over all arcs. Collective.
void SuperstepLoop::count_exactly() {
  const bool describe_vertices = !options_.trace_vertices_file.empty();
  *traced_ = core::agree(*graph_.comm, [&] { return trace_details(describe_vertices); });
  row_.delivered = core::all_reduce_value(*graph_.comm, traced_->delivered, core::Reduce::sum);
  row_.wakeups = core::all_reduce_value(*graph_.comm, traced_->wakeups, core::Reduce::sum);
}

void SuperstepLoop::remember_aggregates() {
  for (const auto& [name, value] : board_.named_values()) reported(name) = value;
  for (RunObserver* const observer : options_.observers) {
    auto* const reader = dynamic_cast<detail::AggregatesObserver*>(observer);
    if (reader != nullptr) reader->aggregates_reduced(board_);
  }
}

double& SuperstepLoop::reported(const std::string& name) {
  const auto known = std::ranges::find(report_.aggregates, name, &std::pair<std::string, double>::first);
  return known != report_.aggregates.end() ? known->second : report_.aggregates.emplace_back(name, 0).second;
}

/// Where all vertices publish, what is delivered is a property of the graph: one message for each arc, or with a
/// combiner for each pair of a target and a rank that has senders to it. Counted once, after the clock has stopped.
void SuperstepLoop::fill_known_deliveries() {
  if (traced_ || std::ranges::none_of(report_.per_superstep, &SuperstepReport::all_published)) return;
  std::uint64_t delivered = graph_.cut.sending_ranks;
  if (combining()) {
    constexpr std::size_t kVerticesOfABlock = 16384;
    const auto ranks = static_cast<std::size_t>(graph_.comm->size());
    std::vector<std::uint32_t> owner(ranks == 1 ? 0 : graph_.slot_count());
    team_.for_blocks(owner.size(), kVerticesOfABlock, [&](int, std::size_t begin, std::size_t end) {
      for (auto s = static_cast<std::uint32_t>(begin); s < end; ++s)
        owner[s] = static_cast<std::uint32_t>(graph_.owner_of(Slot{s}));
    });
    team_.for_blocks(graph_.local_count, kVerticesOfABlock, [&](int, std::size_t begin, std::size_t end) {
      std::vector<std::uint32_t> seen(ranks, ~0U);
      std::uint64_t count = 0;
      for (auto v = static_cast<std::uint32_t>(begin); v < end; ++v) {
        if (ranks == 1) {
          count += graph_.in_arcs.length(v) != 0 ? 1 : 0;
          continue;
        }
        const std::uint64_t from_all_ranks = count + ranks;
        for (const Slot slot : graph_.in_arcs.row(v)) {
          count += std::exchange(seen[owner[index(slot)]], v) != v;
          if (count == from_all_ranks) break;
        }
      }
      std::atomic_ref(delivered).fetch_add(count, std::memory_order_relaxed);
    });
  } else {
    delivered = graph_.in_arcs.entries.size();
  }
  delivered = core::all_reduce_value(*graph_.comm, delivered, core::Reduce::sum);
  std::uint64_t next = report_.supersteps();
  for (SuperstepReport& row : report_.per_superstep | std::views::reverse) {
    if (row.all_published) row.delivered = delivered * (next - row.superstep);
    next = row.superstep;
  }
}

// Checkpoints. A state is taken at the START of a superstep: messages have been delivered and not read, aggregates
// reduced and not read, so that the whole superstep can be done again.

void SuperstepLoop::restore() {
  if (const char* const reason = why_not_saved_)
    throw core::InputError(std::string("this program cannot be checkpointed: ") + reason);
  if (options_.checkpointer->logs_messages() && !ignores_logs_ && (!can_replay_ || traced_)) {
    refuse_on_all_ranks(core::option_name("log-messages") +
                        (traced_          ? " does not go with a trace"
                         : graph_changes_ ? " does not go with an algorithm that changes its graph"
                                          : " is for vertex programs, and does not go with batches or part programs"));
  }
  phase_time_.lap();
  std::optional<EngineState> state = services_->resume();
  if (!state) return;
  restore_graph(state->tables);
  if (!state->logged.barriers.empty()) begin_replay(*state);
  core::agree(*graph_.comm, [&] { take_state(*state); });
  const bool any_message = totals_.sent + totals_.direct != 0;
  refill_mirrors(any_message && totals_.published == graph_.vertex_count);
  report_.restore_seconds = end_phase(Phase::restore);
}

void SuperstepLoop::save_if_due() {
  if (options_.checkpointer == nullptr || replaying()) return;
  const bool stopping = std::exchange(stop_agreed_, false);
  finish_saving(*options_.checkpointer, false, report_);
  if (!options_.checkpointer->due(superstep_) && !stopping) return;
  phase_time_.lap();
  begin_phase(Phase::checkpoint);
  const auto fill = [&](EngineState& state) {
    state.tables = save_tables();
    const std::string program = save_program();
    state.shared["program"] = std::vector<std::uint8_t>(program.begin(), program.end());
    state.shared.update({{"sums", sums_}, {"maxima", maxima_}});
    if (board_.has_custom()) state.shared["custom"] = board_.custom_words();
    if (waiting_vertices_ != nullptr) state.shared["bucket"] = open_bucket_;
  };
  services_->save(superstep_, stopping, fill, true);
  report_.checkpoint_seconds += end_phase(Phase::checkpoint);
}

void SuperstepLoop::take_state(const EngineState& state) {
  superstep_ = state.superstep;
  const auto sums = state.shared.at("sums").get<std::vector<std::int64_t>>();
  auto maxima = state.shared.at("maxima").get<std::vector<std::int64_t>>();
  open_bucket_ = state.shared.value("bucket", std::uint64_t{0});
  if (waiting_vertices_ != nullptr && !state.shared.contains("bucket")) // saved before the program began to wait
    maxima.resize(maxima.size() + kWaitWords);
  if (sums.size() != sums_.size() || maxima.size() != maxima_.size())
    throw GraphError("the checkpoint has other aggregators than the program");
  sums_ = sums;
  maxima_ = maxima;
  take_reduced_words();
  board_.take_custom_words(state.shared.value("custom", std::vector<std::int64_t>()));
  stop_agreed_ = false;
  const auto program = state.shared.at("program").get<std::vector<std::uint8_t>>();
  load_program(std::string(program.begin(), program.end()));
  load_tables(state.tables);
}

// Confined recovery: see replay.hpp.

SavedParts SuperstepLoop::sent_parts(std::size_t /*more_direct*/) {
  throw GraphError("this loop cannot log its messages");
}

void SuperstepLoop::begin_replay(EngineState& state) {
  const std::size_t supersteps = state.logged.barriers.size();
  replay_ = std::make_unique<Replay>(graph_, std::move(state.logged));
  state.tables.emplace_back(replay_->take_unread_messages()).rename("logged_messages");
  core::agree(*graph_.comm, [&] { skip_vertices(replay_->surviving()); });
  const std::uint64_t lost = replay_->lost();
  report_.confined_recovery = {.supersteps = supersteps, .vertices = lost};
  if (lost == 0) return core::log_info("confined recovery: all vertices are in the logs, so no vertex computes again");
  core::log_info(fmt::format("confined recovery: {} of {} vertices compute supersteps {} to {} again", lost,
                             graph_.vertex_count, state.superstep, state.superstep + supersteps - 1));
}

void SuperstepLoop::take_logged_words() {
  report_.confined_recovery->vertex_computations += static_cast<std::uint64_t>(sums_[kComputed]);
  const std::int64_t stop = sums_[kStop];
  const std::span<const std::int64_t> words = replay_->barrier_words();
  if (words.size() < sums_.size() + maxima_.size()) throw GraphError("the log has other aggregators than the program");
  std::ranges::copy(words.first(sums_.size()), sums_.begin());
  std::ranges::copy(words.subspan(sums_.size(), maxima_.size()), maxima_.begin());
  board_.take_custom_words(words.subspan(sums_.size() + maxima_.size()));
  sums_[kStop] = stop;
}

void SuperstepLoop::replay_messages() {
  const SavedParts sent = core::agree(*graph_.comm, [&] { return sent_parts(replay_->read_messages()); });
  mirrors_filled_ = replay_->add_messages(sent, is_dense(sent, totals_));
  if (!replay_->finished()) return;
  count_sent(replay_->traffic());
  skip_vertices({});
  replay_.reset();
}

void SuperstepLoop::log_or_replay() {
  if (options_.checkpointer == nullptr || !options_.checkpointer->logs_messages() || ignores_logs_) return;
  if (replaying()) return replay_messages();
  core::agree(*graph_.comm, [&] {
    const SavedParts sent = sent_parts(0);
    core::checkpoint::Part tables = save_sent(sent, is_dense(sent, totals_));
    std::vector<std::int64_t> words = sums_;
    words.insert(words.end(), maxima_.begin(), maxima_.end());
    std::ranges::copy(board_.custom_words(), std::back_inserter(words));
    tables.emplace_back("barrier", words.size()).add<std::int64_t>("word", words);
    options_.checkpointer->log(superstep_, std::move(tables));
  });
}

} // namespace pregel
