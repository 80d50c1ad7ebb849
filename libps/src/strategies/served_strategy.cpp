#include "strategies/served_strategy.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/mpi/collectives.hpp"
#include "core/mpi/nonblocking_barrier.hpp"
#include "core/mpi/request.hpp"
#include "core/mpi/waiting.hpp"
#include "ps/training/training_job.hpp"
#include "stragglers/evictor.hpp"

namespace ps {

template <class T>
ServedStrategy<T>::ServedStrategy(const TrainingSite<T>& site, Consistency consistency,
                                  std::unique_ptr<Exchange<T>> exchange)
    : site_(site),
      consistency_(consistency),
      steps_per_round_(steps_per_round(site.options)),
      versions_per_update_(consistency.has_common_updates() ? site.roles.servers().size() : 1),
      clocks_(site.comm, site.roles.workers(), site.roles.servers().front()),
      status_(site.comm, site.roles.servers().front(), site.measured),
      runners_(site.workers.size()),
      exchange_(std::move(exchange)) {
  for (std::size_t place = 0; place < runners_.size(); ++place) {
    runners_[place].worker = &site.workers[place];
    runners_[place].place = place;
    exchange_->prepare(runners_[place]);
  }
  if (site.monitor.watches()) watched_.resize(site.model.parameter_count());
}

template <class T>
void ServedStrategy<T>::train(std::uint64_t rounds, StopAsked stop_asked) {
  for (Runner<T>& runner : runners_) {
    runner.phase = Phase::waiting;
    runner.waiting_since.lap();
  }
  core::Backoff backoff(exchange_->longest_pause());
  std::optional<core::NonblockingBarrier> meeting;
  Evictor evictor(site_.options.evict_after);
  const bool evicts = site_.options.evict_after > 0 && site_.is_first_server();
  for (;;) {
    const std::uint64_t served = core::window_requests_served();
    site_.pulse();
    if (evicts) status_.set_evicted(evictor.look(clocks_, site_.measured));
    if (runners_.empty() && site_.job != nullptr && site_.job->awaits_fault())
      site_.job->reach(first_open_round() * steps_per_round_);
    bool moved = exchange_->serve(status_);
    for (Runner<T>& runner : runners_) moved = advance(runner, rounds) || moved;
    moved = watch_loss() || moved;
    if (site_.should_stop(stop_asked) && !stop_requested_) {
      stop_requested_ = true;
      stop_soon();
    }
    if (!meeting && all_parked()) meeting.emplace(site_.comm);
    if (meeting && meeting->test()) break;
    // Neither a worker's pause nor the wait of another rank must become longer by this rank's pause.
    if (moved || wakes_soon() || core::window_requests_served() != served) backoff.reset();
    if (!moved) backoff.pause();
  }
  conclude();
}

template <class T>
const std::vector<T>* ServedStrategy<T>::next_parameters() {
  Runner<T>& runner = runners_.front();
  for (bool moved = true; moved;) {
    moved = exchange_->serve(status_);
    if (runner.phase == Phase::computing) return &runner.parameters;
    moved = advance(runner, TrainingOptions::kUnbounded) || moved;
  }
  return nullptr;
}

template <class T>
void ServedStrategy<T>::conclude() {
  // What was announced just before the meeting. Twice where other servers follow the choice of the first.
  for (int times = site_.options.passes_stragglers() ? 2 : 1; times > 0; --times) {
    while (exchange_->serve(status_)) {
    }
    exchange_->meet(site_.comm);
  }
  stopped_ = status_.read().has_stop();
  stop_requested_ = false;
  if (!stopped_) return;
  core::quiet_barrier(site_.comm); // all have read it: the next call begins without
  if (site_.is_first_server()) status_.forget_stop();
  core::quiet_barrier(site_.comm);
}

template <class T>
bool ServedStrategy<T>::advance(Runner<T>& runner, std::uint64_t rounds) {
  switch (runner.phase) {
    case Phase::waiting: return try_to_begin(runner, rounds);
    case Phase::computing: compute(runner); return true;
    case Phase::padding: {
      if (std::chrono::steady_clock::now() < runner.ready_at) return give_up_if_passed(runner, rounds);
      const bool last = ++runner.step == steps_in(runner.round);
      exchange_->take(runner, last);
      runner.phase = last ? Phase::delivering : Phase::computing;
      runner.waiting_since.lap();
      if (!last) return true;
      deliver(runner);
      (void)finish_round(runner, rounds);
      return true;
    }
    case Phase::delivering: return finish_round(runner, rounds);
    case Phase::parked: return false;
  }
  return false;
}

template <class T>
bool ServedStrategy<T>::try_to_begin(Runner<T>& runner, std::uint64_t rounds) {
  if (site_.options.passes_stragglers()) catch_up(runner);
  if (runner.round >= rounds) {
    runner.phase = Phase::parked;
    return true;
  }
  const RunStatus::Values status = status_.read();
  if (runner.round >= status.stop_at) {
    runner.phase = Phase::parked;
    return true;
  }
  const std::uint64_t updates = static_cast<std::uint64_t>(status.version) / versions_per_update_;
  const std::optional<std::uint64_t> lead = consistency_.lead_at_start(runner.round, updates, clocks_);
  if (!lead || !exchange_->may_begin(runner)) return false;
  if (consistency_.has_common_updates()) runner.acknowledged = updates;
  runner.lead = *lead;
  site_.measured.clock_lead.add(*lead);
  stop_waiting(runner);
  // Read before the pull: at least these updates are in what is pulled. And after lead_at_start(): while the worker
  // was not yet allowed to begin, others may have been further behind than the bound on staleness reckons with.
  runner.version_read = status_.read().version;
  exchange_->begin(runner);
  runner.step = 0;
  runner.phase = Phase::computing;
  return true;
}

template <class T>
std::uint64_t ServedStrategy<T>::first_open_round() {
  if (!consistency_.has_common_updates()) return static_cast<std::uint64_t>(clocks_.minimum());
  return static_cast<std::uint64_t>(status_.read().version) / versions_per_update_;
}

template <class T>
void ServedStrategy<T>::catch_up(Runner<T>& runner) {
  if (const std::uint64_t open = first_open_round(); open > runner.round) {
    (void)clocks_.advance(runner.worker->number(), static_cast<std::int64_t>(open - runner.round));
    runner.round = open;
  }
  if (site_.options.evict_after > 0) clocks_.readmit(runner.worker->number());
}

template <class T>
bool ServedStrategy<T>::give_up_if_passed(Runner<T>& runner, std::uint64_t rounds) {
  if (!site_.options.passes_stragglers()) return false;
  if (first_open_round() < std::min(rounds, status_.read().stop_at)) return false;
  ++site_.measured.dropped_gradients;
  runner.phase = Phase::waiting;
  runner.waiting_since.lap();
  return true;
}

template <class T>
void ServedStrategy<T>::compute(Runner<T>& runner) {
  const auto start = std::chrono::steady_clock::now();
  const std::uint64_t step = runner.round * steps_per_round_ + runner.step;
  // A rank that is server and worker serves between two layers, or others would wait for a whole batch.
  GradientReady serving;
  if (site_.is_server()) serving = [this](std::size_t, std::size_t) { (void)exchange_->serve(status_); };
  exchange_->compute(runner, site_.model, step, serving);
  ++site_.measured.gradients;
  runner.ready_at = runner.worker->pace().ready_at(start, std::chrono::steady_clock::now() - start);
  runner.phase = Phase::padding;
}

/// A clock advances when what its worker has brought has been applied. Before a common update all clocks advance, so
/// that the smallest of them is never behind the updates: then each advances first. Not so with eviction, which must
/// see a worker as late until its gradient has arrived.
template <class T>
void ServedStrategy<T>::deliver(Runner<T>& runner) {
  const bool evicts = site_.options.evict_after > 0;
  if (evicts) exchange_->deliver(runner, status_);
  if (consistency_.has_common_updates()) (void)clocks_.advance(runner.worker->number());
  if (!evicts) exchange_->deliver(runner, status_);
}

/// Goes straight on to the next round: a worker pulls right after its own push, not after those of the others on this
/// rank.
template <class T>
bool ServedStrategy<T>::finish_round(Runner<T>& runner, std::uint64_t rounds) {
  if (!exchange_->is_delivered(runner)) return false;
  if (!consistency_.has_common_updates()) {
    runner.acknowledged = runner.round + 1;
    (void)clocks_.advance(runner.worker->number());
  }
  stop_waiting(runner);
  ++runner.round;
  runner.phase = Phase::waiting;
  (void)try_to_begin(runner, rounds);
  return true;
}

template <class T>
void ServedStrategy<T>::stop_waiting(Runner<T>& runner) {
  site_.measured.wait_seconds[runner.worker->number()] += runner.waiting_since.lap();
}

template <class T>
std::size_t ServedStrategy<T>::steps_in(std::uint64_t round) const noexcept {
  const std::uint64_t before = round * steps_per_round_;
  return static_cast<std::size_t>(std::min<std::uint64_t>(steps_per_round_, site_.options.gradients - before));
}

template <class T>
bool ServedStrategy<T>::wakes_soon() const {
  return std::ranges::any_of(runners_, [pause = exchange_->longest_pause()](const Runner<T>& runner) {
    return runner.phase == Phase::padding && runner.ready_at - std::chrono::steady_clock::now() < pause;
  });
}

template <class T>
bool ServedStrategy<T>::all_parked() const noexcept {
  return std::ranges::all_of(runners_, [](const Runner<T>& runner) { return runner.phase == Phase::parked; });
}

/// Workers that wait for each other must all stop before the same round. A server that has made k common updates
/// knows that no worker can begin round k + 1 before it makes another one, and so does a worker that has not yet
/// brought its part of round k: all stop there. Other ranks cannot know, and leave it to the trainer to catch up.
template <class T>
void ServedStrategy<T>::stop_soon() {
  if (!consistency_.has_common_updates()) return status_.stop_before(0);
  std::uint64_t next = TrainingOptions::kUnbounded;
  if (site_.is_server()) next = status_.made_here();
  for (const Runner<T>& runner : runners_) next = std::min(next, runner.round);
  status_.stop_before(next == TrainingOptions::kUnbounded ? 0 : next + 1);
}

template <class T>
bool ServedStrategy<T>::watch_loss() {
  LossMonitor<T>& monitor = site_.monitor;
  if (monitor.may_count()) monitor.count(gradients_at(status_.read().version));
  if (!monitor.may_look()) return false;
  const std::int64_t version = status_.read().version;
  const std::optional<std::uint64_t> updates = updates_at(version);
  if (!updates || !monitor.due(*updates)) return false;
  const core::Stopwatch reading;
  if (const std::optional<Evaluation> found = exchange_->evaluate(monitor.sample())) {
    monitor.record(*updates, gradients_at(version), *found, reading.seconds());
    return true;
  }
  exchange_->read_for_monitor(watched_);
  if (may_be_torn(*updates)) return true; // the next one, then
  monitor.look(*updates, gradients_at(version), watched_, reading.seconds());
  return true;
}

/// Servers are never more than one common update apart: the next one needs a gradient of workers who have seen all of
/// them.
template <class T>
std::optional<std::uint64_t> ServedStrategy<T>::updates_at(std::int64_t version) const {
  if (static_cast<std::uint64_t>(version) % versions_per_update_ != 0) return std::nullopt;
  return static_cast<std::uint64_t>(version) / versions_per_update_;
}

/// A common update begins when all have delivered, and their clocks, also the smallest of them, advance before that.
/// The only server, which cannot update while it reads, need not ask.
template <class T>
bool ServedStrategy<T>::may_be_torn(std::uint64_t updates) {
  if (!consistency_.has_common_updates()) return false;
  if (site_.is_server() && site_.roles.servers().size() == 1) return false;
  return static_cast<std::uint64_t>(clocks_.minimum()) > updates;
}

/// Of so many rounds of single workers the last ones are those of the last round, which may be shorter: where workers
/// do not wait for each other a few gradients too many while they are in it at different times, exact before and
/// after.
template <class T>
std::uint64_t ServedStrategy<T>::gradients_at(std::int64_t version) const {
  const std::uint64_t workers = site_.roles.workers() - site_.options.backups,
                      updates = static_cast<std::uint64_t>(version) / versions_per_update_;
  const std::uint64_t rounds = consistency_.has_common_updates() ? updates * workers : updates;
  const std::uint64_t last_round = (site_.options.gradients - 1) / steps_per_round_;
  const std::uint64_t full = std::min(rounds, last_round * workers);
  return full * steps_per_round_ + (rounds - full) * steps_in(last_round);
}

template <class T>
std::uint64_t ServedStrategy<T>::rounds_done() const noexcept {
  std::uint64_t most = 0;
  for (const Runner<T>& runner : runners_) most = std::max(most, runner.round);
  return most;
}

template <class T>
nlohmann::json ServedStrategy<T>::describe() {
  nlohmann::json meta = {{"version", status_.read().version}};
  if (const std::optional<std::uint64_t> steps = exchange_->rule_steps())
    meta["rule_steps"] = core::all_reduce_value(site_.comm, *steps, core::Reduce::max);
  return meta;
}

template <class T>
void ServedStrategy<T>::restore(std::span<const std::uint64_t> rounds, std::vector<core::checkpoint::Part> parts,
                                const nlohmann::json& meta) {
  exchange_->restore(parts, exchange_->rule_steps() ? meta.at("rule_steps").get<std::uint64_t>() : 0, rounds);
  for (Runner<T>& runner : runners_) runner.round = runner.acknowledged = rounds[runner.worker->number()];
  const std::uint64_t slowest = std::ranges::min(rounds);
  status_.set_made_here(slowest);
  core::quiet_barrier(site_.comm);
  if (site_.is_first_server()) {
    clocks_.set_all(static_cast<std::int64_t>(slowest));
    for (std::size_t worker = 0; worker < rounds.size(); ++worker)
      if (rounds[worker] > slowest) (void)clocks_.advance(worker, static_cast<std::int64_t>(rounds[worker] - slowest));
    // There may have been another number of servers.
    const std::uint64_t common_version = slowest * versions_per_update_;
    status_.set_version(consistency_.has_common_updates() ? static_cast<std::int64_t>(common_version)
                                                          : meta.at("version").get<std::int64_t>());
  }
  core::quiet_barrier(site_.comm);
}

template <class T>
SurvivingState ServedStrategy<T>::surviving_state() {
  SurvivingState state = exchange_->surviving_state();
  for (SurvivingShard& shard : state.shards) { // where servers do not count rounds, the first one has the clocks
    if (shard.rounds.empty()) shard.rounds.assign(clocks_.at_home().begin(), clocks_.at_home().end());
  }
  state.in_lockstep = consistency_.has_common_updates();
  for (const Runner<T>& runner : runners_) state.acknowledged[runner.worker->number()] = runner.acknowledged;
  return state;
}

template class ServedStrategy<float>;
template class ServedStrategy<double>;

} // namespace ps
