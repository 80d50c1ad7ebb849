#include "strategies/served_strategy.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/detail/mpi/request.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/nonblocking_barrier.hpp"
#include "core/mpi/waiting.hpp"
#include "ps/training/training_job.hpp"
#include "strategies/stragglers/evictor.hpp"

namespace ps {

template <class T>
ServedStrategy<T>::ServedStrategy(const TrainingSite<T>& site, Consistency consistency,
                                  std::unique_ptr<Exchange<T>> exchange)
    : site_(site),
      consistency_(consistency),
      steps_per_round_(steps_per_round(site.options)),
      is_in_lockstep_(consistency.has_common_updates() && !site.options.passes_stragglers()),
      runners_(site.workers.size()),
      exchange_(std::move(exchange)),
      clocks_(site.comm, site.roles, site.windows),
      status_(site.comm,
              consistency.has_common_updates() ? site.roles.servers() : std::vector{site.roles.servers().front()},
              site.measured, site.windows) {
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
    if (!is_in_lockstep_) clocks_.publish();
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
    if (!meeting && all_parked()) {
      if (!runners_.empty()) exchange_->flush();
      meeting.emplace(site_.comm);
    }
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
    if (!is_in_lockstep_) clocks_.publish();
    if (runner.phase == Phase::computing) return &runner.parameters;
    moved = advance(runner, TrainingOptions::kUnbounded) || moved;
  }
  if (!consistency_.allows_lead(lead_of(runner))) clocks_.ask_if_overdue();
  return nullptr;
}

template <class T>
void ServedStrategy<T>::conclude() {
  status_.collect();
  clocks_.flush();
  // What was announced just before the meeting. Twice where other servers follow the choice of the first.
  for (int times = site_.options.passes_stragglers() ? 2 : 1; times > 0; --times) {
    while (exchange_->serve(status_)) {
    }
    exchange_->flush();
    exchange_->meet(site_.comm);
  }
  stopped_ = status_.has_stop();
  stop_requested_ = false;
  if (!stopped_) return;
  status_.forget_stop();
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
  const bool is_common = consistency_.has_common_updates();
  // Before the look at the stop: a server announces that before it answers.
  bool is_ready = !is_common || (runner.round < rounds && exchange_->may_begin(runner));
  if (site_.options.passes_stragglers() && is_ready) catch_up(runner);
  if (runner.round >= std::min(rounds, status_.stop_at())) {
    runner.phase = Phase::parked;
    return true;
  }
  runner.lead = lead_of(runner);
  if (!is_common) is_ready = consistency_.allows_lead(runner.lead) && exchange_->may_begin(runner);
  if (!is_ready) return false;

  if (is_common) runner.acknowledged = runner.round;
  site_.measured.clock_lead.add(runner.lead);
  stop_waiting(runner);
  exchange_->begin(runner, status_);
  status_.release_targets();
  clocks_.release_targets();
  runner.step = 0;
  runner.phase = Phase::computing;
  return true;
}

template <class T>
std::uint64_t ServedStrategy<T>::lead_of(const Runner<T>& runner) {
  if (is_in_lockstep_) return 0;
  return runner.round - std::min(runner.round, clocks_.minimum()); // an evicted worker is behind the minimum
}

template <class T>
std::uint64_t ServedStrategy<T>::first_open_round() {
  if (is_in_lockstep_ && site_.is_server()) return status_.made_here();
  return consistency_.has_common_updates() ? status_.read_updates().everywhere : clocks_.minimum();
}

template <class T>
void ServedStrategy<T>::catch_up(Runner<T>& runner) {
  const std::uint64_t open = first_open_round();
  if (open <= runner.round) return;
  clocks_.advance_to(runner.worker->number(), open);
  runner.round = open;
}

template <class T>
bool ServedStrategy<T>::give_up_if_passed(Runner<T>& runner, std::uint64_t rounds) {
  if (!site_.options.passes_stragglers()) return false;
  if (first_open_round() < std::min(rounds, status_.stop_at())) return false;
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

template <class T>
void ServedStrategy<T>::deliver(Runner<T>& runner) {
  status_.collect();
  runner.lead = lead_of(runner);
  exchange_->deliver(runner, status_);
}

/// Goes straight on to the next round: a worker pulls right after its own push, not after those of the others on this
/// rank.
template <class T>
bool ServedStrategy<T>::finish_round(Runner<T>& runner, std::uint64_t rounds) {
  if (!exchange_->is_delivered(runner)) return false;
  if (!consistency_.has_common_updates()) runner.acknowledged = runner.round + 1;
  if (!is_in_lockstep_) clocks_.advance_to(runner.worker->number(), runner.round + 1);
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
  const bool is_common = consistency_.has_common_updates();
  if (monitor.may_count())
    monitor.count(gradients_at(is_common ? status_.made_here() : status_.read_updates().everywhere));
  const bool gets_copies = is_in_lockstep_ && !all_parked() && !runners_.front().parameters.empty();
  if (gets_copies) return watch_loss_of(runners_.front());
  if (!monitor.may_look()) return false;
  const std::uint64_t updates = is_common ? status_.made_here() : status_.read_updates().everywhere;
  if (!monitor.due(updates)) return false;

  const core::Stopwatch reading;
  if (const std::optional<Evaluation> found = exchange_->evaluate(monitor.sample())) {
    monitor.record(updates, gradients_at(updates), *found, reading.seconds());
    return true;
  }
  // Shards of different common updates are no vector that training ever has.
  if (is_common && status_.read_updates().everywhere != updates) return false;
  exchange_->read_for_monitor(watched_);
  if (is_common && status_.read_updates().anywhere != updates) return true;
  monitor.look(updates, gradients_at(updates), watched_, reading.seconds());
  return true;
}

template <class T>
bool ServedStrategy<T>::watch_loss_of(const Runner<T>& runner) {
  LossMonitor<T>& monitor = site_.monitor;
  const bool has_fresh_copy = runner.phase == Phase::computing && runner.step == 0;
  if (!has_fresh_copy || !monitor.may_look() || !monitor.due(runner.round)) return false;
  monitor.look(runner.round, gradients_at(runner.round), runner.parameters);
  return true;
}

/// Of so many rounds of single workers the last ones are those of the last round, which may be shorter: where workers
/// do not wait for each other a few gradients too many while they are in it at different times, exact before and
/// after.
template <class T>
std::uint64_t ServedStrategy<T>::gradients_at(std::uint64_t updates) const {
  const std::uint64_t workers = site_.roles.workers() - site_.options.backups;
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
  // Each server counts its part of a common update.
  const std::uint64_t version =
      consistency_.has_common_updates()
          ? core::all_reduce_value(site_.comm, site_.is_server() ? status_.made_here() : 0, core::Reduce::sum)
          : status_.read_updates().everywhere;
  nlohmann::json meta = {{"version", version}};
  if (const std::optional<std::uint64_t> steps = exchange_->rule_steps())
    meta["rule_steps"] = core::all_reduce_value(site_.comm, *steps, core::Reduce::max);
  return meta;
}

template <class T>
void ServedStrategy<T>::restore(std::span<const std::uint64_t> rounds, std::vector<core::checkpoint::Part> parts,
                                const nlohmann::json& meta) {
  exchange_->restore(parts, exchange_->rule_steps() ? meta.at("rule_steps").get<std::uint64_t>() : 0, rounds);
  for (Runner<T>& runner : runners_) runner.round = runner.acknowledged = rounds[runner.worker->number()];
  status_.set_updates(consistency_.has_common_updates() ? std::ranges::min(rounds)
                                                        : meta.at("version").get<std::uint64_t>());
  clocks_.set_all(rounds);
  core::quiet_barrier(site_.comm);
}

template <class T>
SurvivingState ServedStrategy<T>::surviving_state() {
  SurvivingState state = exchange_->surviving_state();
  state.in_lockstep = consistency_.has_common_updates();
  for (const Runner<T>& runner : runners_) state.acknowledged[runner.worker->number()] = runner.acknowledged;
  return state;
}

template class ServedStrategy<float>;
template class ServedStrategy<double>;

} // namespace ps
