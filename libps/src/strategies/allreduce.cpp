// Data-parallel training without servers: every rank keeps all parameters, gradients are averaged by all-reduce
// (libcollectives), and every rank applies the same rule to the same mean.
//
// The all-reduce folds in the order of workers and divides once, exactly as the servers of synchronous training do,
// so both give the same bits for the same W, also when ranks carry several workers.
//
// Where each rank carries one worker, communication hides behind computation: the backward pass reports layers as
// their gradients become final, last layer first, and a bucket of them is reduced in the background while earlier
// layers are still being computed (Li et al., "PyTorch Distributed", VLDB 2020).
#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "collectives/all_reduce.hpp"
#include "core/detail/clock.hpp"
#include "core/detail/mpi/request.hpp"
#include "core/mpi/collectives.hpp"
#include "ps/detail/servers/shard_map.hpp"
#include "ps/update/update_rule.hpp"
#include "strategies/compression/compressed_all_reduce.hpp"
#include "strategies/consistency/lockstep_loop.hpp"
#include "strategies/parallel/model_parallel.hpp"
#include "strategies/training/state_tables.hpp"
#include "strategies/training/worker.hpp"

namespace ps {
namespace {

/// A bucket is reduced when it has come to this size: large enough that its messages cost more than their overhead,
/// small enough that the first one leaves early.
constexpr std::size_t kBucketBytes = std::size_t{1} << 18;

std::vector<std::size_t> numbers_of(const auto& workers) {
  std::vector<std::size_t> numbers;
  for (const auto& worker : workers) numbers.push_back(worker.number());
  return numbers;
}

bool on_all(const core::Communicator& comm, bool here) {
  return core::all_reduce_value(comm, here ? 1 : 0, core::Reduce::min) != 0;
}

/// Every rank keeps all parameters.
template <class T>
class AllReduce final : public Strategy<T> {
 public:
  /// Collective.
  explicit AllReduce(const TrainingSite<T>& site);

  void train(std::uint64_t rounds, StopAsked stop_asked) override {
    loop_.run(rounds, stop_asked, &parameters_, [this] { train_round(); });
  }
  [[nodiscard]] std::uint64_t rounds_done() const noexcept override { return loop_.round(); }
  [[nodiscard]] bool stopped() const noexcept override { return loop_.stopped(); }
  [[nodiscard]] const std::vector<T>* next_parameters() override { return &parameters_; }
  void read_parameters(std::span<T> parameters) override { std::ranges::copy(parameters_, parameters.begin()); }
  [[nodiscard]] core::checkpoint::Part save() override;
  [[nodiscard]] nlohmann::json describe() override {
    return {{"version", loop_.round()}, {"rule_steps", rule_->steps()}};
  }
  void restore(std::span<const std::uint64_t> rounds, std::vector<core::checkpoint::Part> parts,
               const nlohmann::json& meta) override;
  [[nodiscard]] SurvivingState surviving_state() override;

 private:
  void train_round();
  /// The mean of all workers' gradients into mean_. Collective.
  void average_overlapped();
  void average_in_one();
  void average_compressed();
  /// Parameters that this rank saves.
  [[nodiscard]] ShardMap shares() const noexcept {
    return {parameters_.size(), static_cast<std::size_t>(site_.comm.size())};
  }

  TrainingSite<T> site_;
  LockstepLoop<T> loop_;
  collectives::AllReducer reducer_;
  collectives::WorkerLayout layout_;
  bool one_each_; // every rank carries the worker of its number
  bool pads_;     // some worker is slow on purpose
  std::vector<T> parameters_;
  std::span<T> mean_;
  std::vector<std::vector<T>> gradients_; // of this rank's workers, where all are needed at once
  std::unique_ptr<UpdateRule<T>> rule_;
  std::unique_ptr<CompressedAllReduce<T>> compressed_; // in the place of the reducer, with compression or checksums
};

template <class T>
AllReduce<T>::AllReduce(const TrainingSite<T>& site)
    : site_(site),
      loop_(site, 1),
      reducer_(site.comm, mean_in_worker_order()),
      layout_(site.comm, numbers_of(site.workers)),
      one_each_(on_all(site.comm, site.workers.size() == 1 &&
                                      site.workers.front().number() == static_cast<std::size_t>(site.comm.rank()))),
      pads_(!on_all(site.comm, std::ranges::none_of(site.workers, [](const auto& w) { return w.pace().pads(); }))),
      parameters_(site.model.parameter_count()),
      mean_(reducer_.template allocate<T>(parameters_.size())),
      rule_(make_update_rule<T>(site.options.update, parameters_.size())) {
  site.model.initialise(parameters_, site.options.seed);
  if (encodes_gradients(site.options)) compressed_ = std::make_unique<CompressedAllReduce<T>>(site);
  if (one_each_ || (compressed_ && !pads_)) return; // gradients are computed in mean_
  gradients_.assign(site.workers.size(), std::vector<T>(parameters_.size()));
}

template <class T>
void AllReduce<T>::train_round() {
  const std::size_t sent = reducer_.bytes_sent(), steps = reducer_.steps();
  if (compressed_)
    average_compressed();
  else if (one_each_ && !pads_)
    average_overlapped();
  else
    average_in_one();
  rule_->apply(parameters_, mean_);

  Measurements& measured = site_.measured;
  measured.gradients += site_.workers.size();
  measured.clock_lead.add(0, site_.workers.size());
  measured.version_staleness.add(0, site_.workers.size());
  measured.messages += reducer_.steps() - steps;
  measured.bytes_pushed += reducer_.bytes_sent() - sent;
  measured.bytes_pulled += reducer_.bytes_sent() - sent; // what all send is what all receive
}

/// Buckets leave while the backward pass goes on; all ranks have the same model, so they start the same ones.
template <class T>
void AllReduce<T>::average_overlapped() {
  Worker<T>& worker = site_.workers.front();
  std::vector<collectives::AllReduceHandle> handles;
  std::size_t begin = mean_.size(), end = mean_.size(); // of the bucket being filled, from the back
  const auto send_off = [&] {
    if (begin < end) handles.push_back(reducer_.start_all_reduce(mean_.subspan(begin, end - begin)));
    end = begin;
  };
  const GradientReady ready = [&](std::size_t first, std::size_t /*count*/) {
    begin = first;
    if ((end - begin) * sizeof(T) >= kBucketBytes && begin != 0) send_off();
    if (!handles.empty()) (void)handles.back().test();
  };
  (void)worker.gradient(site_.model, parameters_, loop_.round(), mean_, ready);
  core::Stopwatch waiting;
  reducer_.all_reduce(mean_.first(end)); // the last bucket; a model need not report
  for (collectives::AllReduceHandle& handle : handles) handle.wait();
  site_.measured.wait_seconds[worker.number()] += waiting.seconds();
}

template <class T>
void AllReduce<T>::average_compressed() {
  compressed_->begin(loop_.round());
  if (pads_) return average_in_one();
  for (std::size_t i = 0; i < site_.workers.size(); ++i) {
    const GradientReady ready = [&](std::size_t first, std::size_t) { compressed_->contribute(i, mean_, first); };
    (void)site_.workers[i].gradient(site_.model, parameters_, loop_.round(), mean_, ready);
    ready(0, 0); // a model need not report
  }
  const core::Stopwatch waiting;
  std::ranges::copy(compressed_->finish(), mean_.begin());
  for (const Worker<T>& worker : site_.workers) site_.measured.wait_seconds[worker.number()] += waiting.seconds();
}

template <class T>
void AllReduce<T>::average_in_one() {
  auto now = std::chrono::steady_clock::now(), ready_at = now;
  std::vector<std::span<const T>> addends;
  for (std::size_t i = 0; i < site_.workers.size(); ++i) {
    Worker<T>& worker = site_.workers[i];
    const std::span<T> gradient = one_each_ ? mean_ : std::span<T>(gradients_[i]);
    (void)worker.gradient(site_.model, parameters_, loop_.round(), gradient);
    const auto start = std::exchange(now, std::chrono::steady_clock::now());
    ready_at = std::max(ready_at, worker.pace().ready_at(start, now - start));
    addends.push_back(gradient);
  }
  if (pads_) Pace::wait_until(ready_at);
  core::Stopwatch waiting;
  if (pads_) core::quiet_barrier(site_.comm); // a rank that waits for a slow one leaves it the processor
  if (compressed_) {
    for (std::size_t i = 0; i < addends.size(); ++i) compressed_->contribute(i, addends[i], 0);
    std::ranges::copy(compressed_->finish(), mean_.begin());
  } else if (one_each_) {
    reducer_.all_reduce(mean_);
  } else {
    reducer_.all_reduce_many(layout_, std::span<const std::span<const T>>(addends), mean_);
  }
  for (const Worker<T>& worker : site_.workers) site_.measured.wait_seconds[worker.number()] += waiting.seconds();
}

template <class T>
core::checkpoint::Part AllReduce<T>::save() {
  // All ranks have everything: each saves its share, and the rule's states along with it.
  const auto rank = static_cast<std::size_t>(site_.comm.rank());
  const std::size_t first = shares().begin(rank), count = shares().length(rank);
  core::checkpoint::Part part;
  part.push_back(parameter_table<T>(first, std::span<const T>(parameters_).subspan(first, count), rule_.get(), first));
  if (compressed_) compressed_->codec().save(part);
  return part;
}

template <class T>
void AllReduce<T>::restore(std::span<const std::uint64_t> rounds, std::vector<core::checkpoint::Part> parts,
                           const nlohmann::json& meta) {
  const core::Communicator& comm = site_.comm;
  const auto rank = static_cast<std::size_t>(comm.rank());
  const std::size_t count = shares().length(rank);
  // The share of this rank, in a rule of its size; then all ranks get all shares.
  std::vector<T> mine(count);
  const auto share = make_update_rule<T>(site_.options.update, count);
  take_parameters<T>(
      comm, parts, [&](std::size_t index) { return static_cast<int>(shares().server_of(index)); }, mine, share.get());
  const auto spread = [&](std::span<const T> from, std::span<T> into) {
    const std::vector<T> all = core::all_gather_varying(comm, from);
    std::ranges::copy(all, into.begin());
  };
  spread(mine, parameters_);
  const auto shared_states = share->state(), states = rule_->state();
  for (std::size_t s = 0; s < states.size(); ++s) spread(shared_states[s].values, states[s].values);
  rule_->set_steps(meta.at("rule_steps").get<std::uint64_t>());
  if (compressed_) compressed_->codec().restore(parts);
  loop_.restore(rounds.front());
}

/// Every survivor has all parameters, of the last round or the one before.
template <class T>
SurvivingState AllReduce<T>::surviving_state() {
  SurvivingState state = loop_.surviving_state();
  state.usable = !compressed_ || !compressed_->codec().has_state(); // the same bits need that of the dead
  state.shard_count = 1;
  state.shards.push_back({.version = loop_.round(),
                          .rounds = std::vector(site_.roles.workers(), loop_.round()),
                          .table = parameter_table<T>(0, parameters_, rule_.get())});
  return state;
}

template <class T>
std::unique_ptr<Strategy<T>> make_allreduce(const TrainingSite<T>& site) {
  if (site.options.parallel) return make_model_parallel(site);
  return std::make_unique<AllReduce<T>>(site);
}

} // namespace

StrategyInfo allreduce_strategy() {
  return {.name = "allreduce",
          .summary = "no server: gradients are averaged by all-reduce; bit-identical to sync",
          .needs_servers = false,
          .options = {"compress", "parallel"},
          .make_float = make_allreduce<float>,
          .make_double = make_allreduce<double>};
}

} // namespace ps
