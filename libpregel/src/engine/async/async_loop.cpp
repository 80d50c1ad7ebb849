#include "async_loop.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "core/mpi/collectives.hpp"
#include "core/mpi/waiting.hpp"
#include "core/run/runtime.hpp"
#include "pregel/detail/engine/services/checkpointer.hpp"

namespace pregel {
namespace {

/// In computations. By priority a round has the most urgent vertices only, so that ranks in step have like priorities.
std::uint64_t length_of_round(const AsyncOptions& async, std::size_t scheduled) {
  constexpr std::size_t kShortestUrgentRound = 256;
  if (async.mode == Mode::block) return std::numeric_limits<std::uint64_t>::max();
  if (async.schedule != Schedule::priority) return scheduled;
  return std::min(scheduled, std::max(kShortestUrgentRound, scheduled / AsyncWorklist::kUrgentShare));
}

// A slow rank that delivered all that faster ones send would never compute. So a rank with work earns the arcs along
// which it delivers arrivals by its own computations, at the ratio of the two kinds of arcs in its part, and at least 1.
// Further packets stay unacknowledged, and their senders combine the messages that follow.
constexpr double kMostIntake = 32768; // arcs that a rank can save up

/// A rank's arcs from other ranks, for each arc and vertex inside.
double crossing_share_of(const DistributedGraph& graph) {
  const auto inside = static_cast<double>(graph.arcs_from_slot.offsets[graph.local_count]);
  const auto all = static_cast<double>(graph.arcs_from_slot.offsets.back());
  return (all - inside) / (inside + graph.local_count + 1);
}

} // namespace

AsyncLoop::AsyncLoop(AsyncPart& part)
    : part_(part),
      comm_(*part.graph_.comm),
      options_(part.options_),
      async_(part.async_),
      counters_(part.async_report_),
      channels_(comm_, async_, part.outbox_, counters_),
      clocks_(async_, comm_.rank(), comm_.size(), crossing_share_of(part.graph_)),
      waves_(channels_, comm_.rank(), comm_.size()),
      phases_(part),
      snapshots_(part, phases_, channels_),
      straggler_(options_.slowness),
      intake_rate_(std::max(1.0, crossing_share_of(part.graph_))) {}

RunReport AsyncLoop::run() {
  begin_run(); // at the start, or at a snapshot
  try {
    for (core::Backoff backoff(std::chrono::microseconds(200)); !ended_;) {
      const bool received = receive();
      const bool computed = compute();
      send(computed);
      if (coordinate() || received || computed) {
        backoff.reset();
        continue;
      }
      if (phase_ != Phase::barrier) enter(Phase::barrier);
      backoff.pause();
      row_.wait_seconds += step_time_.lap();
    }
  } catch (const core::MpiError&) {
    throw;
  } catch (const core::Error& error) {
    if (error.rank()) channels_.close(); // all ranks throw it, and may use the communicator again
    throw;
  }
  channels_.close();
  return end_run();
}

template <class Work>
void AsyncLoop::guarded(Work&& work) {
  if (failure_) return;
  try {
    work();
  } catch (...) {
    failure_ = core::describe_current_exception();
  }
}

void AsyncLoop::begin_run() {
  counters_.mode = async_.mode;
  counters_.schedule = async_.schedule;
  counters_.wait_seconds.assign(static_cast<std::size_t>(comm_.size()), 0);
  if (options_.checkpointer != nullptr && snapshots_.restore(services_)) {
    phase_ = Phase::restore; // the checkpointer has told of its beginning
    leave_phase();
  }
  told_ = part_.counts();
  services_.begin();
  if (options_.checkpointer != nullptr && options_.checkpointer->due(report_.supersteps())) save();
  enter(Phase::compute);
  step_time_.lap();
  guarded([this] { phases_.start(); });
  straggler_.stretch(step_time_);
  arcs_in_round_ = part_.counts().arcs;
  end_round();
  row_.compute_seconds += step_time_.lap();
}

/// In the middle of a round a rank does not always look at its channels: not in the block-centric mode, not if it has
/// had its share of arrivals, and for at most a tenth of its time, as a look can cost a system call.
bool AsyncLoop::receive() {
  if (left_in_round_ == 0 || held())
    intake_ = kMostIntake;
  else if (async_.mode == Mode::block || intake_ <= 0 || since_poll_.seconds() < std::min(10 * poll_seconds_, 200e-6))
    return false;
  const double computed_before = row_.compute_seconds;
  const bool any = channels_.receive([this](const Packet& packet) {
    take(packet);
    return intake_ > 0;
  });
  const double seconds = step_time_.lap() - (row_.compute_seconds - computed_before);
  (any || phase_ == Phase::compute ? row_.exchange_seconds : row_.wait_seconds) += seconds;
  poll_seconds_ += (std::min(seconds, 0.01) - poll_seconds_) / 8;
  since_poll_ = step_time_;
  return any;
}

void AsyncLoop::take(const Packet& packet) {
  clocks_.heard(packet.source, packet.clock);
  if (packet.kind == PacketKind::wave_up || packet.kind == PacketKind::wave_down) return waves_.take(packet);
  if (packet.kind == PacketKind::marker) return snapshots_.take_marker(packet.source);
  if (packet.kind != PacketKind::messages) return;
  const core::Stopwatch watch;
  const std::uint64_t arcs_before = part_.counts().arcs;
  guarded([&] {
    snapshots_.take(packet.messages);
    part_.take(packet.messages);
  });
  const std::uint64_t arcs = part_.counts().arcs - arcs_before;
  clocks_.arrived(arcs, watch.seconds());
  intake_ -= static_cast<double>(arcs);
  straggler_.stretch(watch);
  row_.compute_seconds += watch.seconds();
}

/// No vertex may compute, whatever the clocks say.
bool AsyncLoop::held() const noexcept {
  return failure_ || snapshots_.holds_vertices() || part_.outbox_.congested() ||
         report_.supersteps() >= options_.max_supersteps;
}

/// Computes for half the age at which messages are flushed, and at most to the end of a round. Threads get longer, to
/// make up for their start. So does a rank whose polls are slow: MPI may give the core away in each.
bool AsyncLoop::compute() {
  const double usual = std::clamp(async_.flush_seconds / 2, 10e-6, 1e-3) * (part_.lanes_.size() > 1 ? 8 : 1);
  const double wanted = std::max(usual, poll_seconds_ / 2);
  bool any = false;
  while (!held() && (left_in_round_ != 0 || begin_round())) {
    any = true;
    compute_slice(wanted);
    if (left_in_round_ == 0) end_round();
    if ((left_in_round_ == 0 && wanted == usual) || step_time_.seconds() >= wanted / 2) break;
  }
  if (!any) return false;
  straggler_.stretch(step_time_);
  row_.compute_seconds += step_time_.lap();
  return true;
}

bool AsyncLoop::begin_round() {
  const std::size_t scheduled = part_.scheduled();
  if (scheduled == 0) {
    clocks_.catch_up();
    return false;
  }
  const std::uint64_t lead = clocks_.lead();
  if (lead > clocks_.bound()) return false;
  counters_.clock_lead.add(lead);
  lead_in_superstep_ = std::max(lead_in_superstep_, lead);
  left_in_round_ = length_of_round(async_, scheduled);
  return true;
}

void AsyncLoop::compute_slice(double wanted_seconds) {
  if (phase_ != Phase::compute) enter(Phase::compute);
  const core::Stopwatch watch;
  const AsyncPart::Counts before = part_.counts();
  const bool whole = slice_ <= std::min<std::uint64_t>(left_in_round_, part_.scheduled());
  guarded([this] { part_.compute(std::min<std::uint64_t>(slice_, left_in_round_)); });
  const AsyncPart::Counts after = part_.counts();
  arcs_in_round_ += after.arcs - before.arcs;
  const std::uint64_t work = after.arcs - before.arcs + after.computed - before.computed;
  intake_ = std::min(kMostIntake, intake_ + intake_rate_ * static_cast<double>(work));
  left_in_round_ = part_.scheduled() == 0 ? 0 : left_in_round_ - (after.computed - before.computed);
  const double seconds = watch.seconds();
  seconds_in_round_ += seconds;
  if (seconds > 2 * wanted_seconds) slice_ = std::max<std::size_t>(1, slice_ / 2);
  if (seconds < wanted_seconds / 2 && whole) slice_ *= 2;
}

void AsyncLoop::end_round() {
  clocks_.round_done(std::exchange(arcs_in_round_, 0), std::exchange(seconds_in_round_, 0));
  round_done_ = true;
  // A watchdog must see that rounds end, also while a slow rank keeps the superstep from ending.
  if (phase_time_.seconds() > 0.01) enter(Phase::compute);
}

void AsyncLoop::send(bool computed) {
  if (async_.mode == Mode::block && left_in_round_ != 0 && computed) return;
  channels_.flush(clocks_.own(), !computed || part_.scheduled() == 0);
  (computed ? row_.exchange_seconds : row_.wait_seconds) += step_time_.lap();
}

bool AsyncLoop::coordinate() {
  const bool may_join = round_done_ || part_.scheduled() == 0 || held();
  if (may_join && !waves_.joined() && !snapshots_.open()) join_wave();
  const std::optional<WaveCounts> wave = waves_.total();
  if (wave) decide(*wave);
  if (saving_ && snapshots_.complete()) save();
  return wave.has_value();
}

void AsyncLoop::join_wave() {
  const AsyncPart::Counts now = part_.counts(), before = std::exchange(told_, now);
  const auto one_if = [](bool truth) -> std::uint64_t { return truth ? 1 : 0; };
  const bool wants_times = comm_.rank() == 0 && options_.rank_times && options_.rank_times->wants_rank_times();
  waves_.join({.sent = channels_.sent(),
               .received = channels_.received(),
               .busy = one_if(part_.scheduled() != 0 || !part_.outbox_.empty()),
               .scheduled = part_.scheduled(),
               .failed = one_if(failure_.has_value()),
               .stop = one_if(options_.stop_requested && options_.stop_requested()),
               .wants_times = one_if(wants_times),
               .computed = now.computed - before.computed,
               .woken = now.woken - before.woken,
               .messages = now.sent - before.sent,
               .slowest = clocks_.own(),
               .fastest = clocks_.own(),
               .lead = std::exchange(lead_in_superstep_, 0)});
  round_done_ = false;
}

/// Every rank does the same for a wave, so collective calls may be made here.
void AsyncLoop::decide(const WaveCounts& wave) {
  enter(Phase::barrier);
  if (wave.failed != 0) core::agree_on_failure(comm_, failure_);
  // Where ranks wait for each other, a clock counts only when it has arrived behind the messages of its rounds.
  if (async_.mode == Mode::async) clocks_.heard_of_all(wave.slowest, wave.fastest);
  phases_.count(wave.messages);
  const std::uint64_t superstep = report_.supersteps();
  if (wave.computed != 0 || superstep == 0) close_superstep(wave);
  if (wave.wants_times != 0) share_rank_times();
  if (termination_.ended(wave)) {
    core::agree_on_failure(comm_, failure_);
    ended_ = !phases_.next(report_);
  } else if (report_.supersteps() >= options_.max_supersteps) {
    ended_ = report_.cut_short = wave.scheduled != 0;
  } else if (options_.checkpointer != nullptr && report_.supersteps() != superstep) {
    stopping_ = wave.stop != 0;
    saving_ = options_.checkpointer->due(report_.supersteps()) || stopping_;
    if (saving_) begin_snapshot();
  }
  row_.wait_seconds += step_time_.lap();
  if (!ended_ && !saving_ && report_.supersteps() != superstep) enter(Phase::compute);
}

void AsyncLoop::begin_snapshot() {
  const core::Stopwatch watch;
  snapshots_.begin();
  report_.checkpoint_seconds += watch.seconds();
}

void AsyncLoop::close_superstep(const WaveCounts& wave) {
  if (report_.supersteps() >= options_.max_supersteps && report_.supersteps() != 0) {
    report_.per_superstep.back().active += wave.computed; // before the ranks had heard of the last superstep's end
    report_.per_superstep.back().sent += wave.messages;
    return;
  }
  enter(Phase::exchange);
  leave_phase();
  SuperstepReport row = take_times();
  row.superstep = report_.supersteps();
  row.active = wave.computed;
  row.sent = wave.messages;
  row.wakeups = wave.woken;
  row.mode = FoldMode::push;
  if (async_.watch) async_.watch({wave.scheduled, wave.lead});
  services_.progress_detail = [count = wave.scheduled, lead = wave.lead] {
    return fmt::format("{} scheduled, clock lead {}", count, lead);
  };
  services_.close_superstep(row);
}

/// This rank's times since the last superstep ended.
SuperstepReport AsyncLoop::take_times() {
  report_.compute_seconds += row_.compute_seconds;
  counters_.wait_seconds[static_cast<std::size_t>(comm_.rank())] += row_.wait_seconds;
  times_.compute_seconds += row_.compute_seconds;
  times_.exchange_seconds += row_.exchange_seconds;
  times_.wait_seconds += row_.wait_seconds;
  return std::exchange(row_, {});
}

/// A few times a second, and only for a live page.
void AsyncLoop::share_rank_times() {
  times_.resident_bytes = core::resident_bytes();
  options_.rank_times->take_rank_times(core::all_gather(comm_, std::exchange(times_, {})));
}

void AsyncLoop::save() {
  saving_ = false;
  enter(Phase::barrier);
  enter(Phase::checkpoint);
  const core::Stopwatch watch;
  core::agree_on_failure(comm_, failure_);
  channels_.count_traffic(report_.values_sent, report_.bytes_sent);
  snapshots_.save(services_, stopping_);
  report_.checkpoint_seconds += watch.seconds();
  enter(Phase::compute);
  step_time_.lap();
}

void AsyncLoop::enter(Phase phase) {
  if (options_.observers.empty() && options_.timeline == nullptr) {
    phase_ = phase;
    return;
  }
  leave_phase();
  phase_ = phase;
  guarded([&] { services_.phase_begins(phase, report_.supersteps()); });
}

void AsyncLoop::leave_phase() {
  const double seconds = phase_time_.lap();
  if (!phase_) return;
  services_.phase_ends(*phase_, report_.supersteps(), seconds, phase_time_.started());
  phase_.reset();
}

RunReport AsyncLoop::end_run() {
  leave_phase();
  (void)take_times();
  core::agree_on_failure(comm_, failure_);
  channels_.count_traffic(report_.values_sent, report_.bytes_sent);
  counters_.rounds = clocks_.own();
  counters_.deceptive_waves = termination_.deceptive();
  counters_.reduce(comm_);
  part_.finish(report_);
  services_.end();
  return std::move(report_);
}

} // namespace pregel
