#include "strategies/sync.hpp"

#include <algorithm>
#include <vector>

#include "strategies/async.hpp"
#include "strategies/dense_parameters.hpp"
#include "strategies/served_strategy.hpp"
#include "strategies/stragglers/coded_gradients.hpp"
#include "strategies/stragglers/quorum.hpp"

namespace ps {
namespace {

template <class T>
void take_mean(std::span<const std::span<const T>> gradients, std::span<T> mean) {
  std::ranges::copy(gradients.front(), mean.begin());
  for (const std::span<const T> gradient : gradients.subspan(1))
    for (std::size_t i = 0; i < mean.size(); ++i) mean[i] += gradient[i];
  const T workers = static_cast<T>(gradients.size());
  for (T& x : mean) x /= workers;
}

/// Workers deposit gradients in mailboxes; a server waits for a quorum of them, as a rule all.
template <class T>
class SyncExchange final : public Exchange<T> {
 public:
  SyncExchange(const TrainingSite<T>& site, CombineGradients<T> combine)
      : site_(site),
        combine_(combine),
        has_local_steps_(steps_per_round(site.options) > 1),
        parameters_(site, true),
        channel_(parameters_.channel()),
        coded_(site.options.coding.empty() ? nullptr : std::make_unique<CodedGradients<T>>(site)),
        quorum_(site.comm, site.roles, site.options, coded_ ? &coded_->code() : nullptr, site.windows),
        sums_(site.workers.size()),
        has_delivered_(site.workers.size()),
        combined_(parameters_.shard_size()) {
    if (!site.options.passes_stragglers()) parameters_.answer_with_shards();
  }

  void prepare(Runner<T>& runner) override { parameters_.prepare(runner); }
  [[nodiscard]] bool may_begin(const Runner<T>& runner) override { return parameters_.has_answer(runner); }
  void begin(Runner<T>& runner, RunStatus& /*status*/) override {
    if (has_delivered_[runner.place])
      parameters_.take_answer(runner.parameters);
    else
      parameters_.pull(runner.parameters);
  }

  void compute(Runner<T>& runner, Model<T>& model, std::uint64_t step, const GradientReady& serving) override {
    if (coded_) return coded_->compute(runner, model, step, serving);
    Exchange<T>::compute(runner, model, step, serving);
  }

  void take(Runner<T>& runner, bool last) override {
    if (!has_local_steps_) return;
    std::vector<T>& sum = sums_[runner.place];
    if (runner.step == 1) { // the first: not 0 + g, which is another number for g = -0
      sum = runner.gradient;
    } else {
      for (std::size_t i = 0; i < sum.size(); ++i) sum[i] += runner.gradient[i];
    }
    if (last) return;
    // The weight of the worker's share is for the average: on its own copy it takes a plain step.
    const T rate = static_cast<T>(site_.options.update.learning_rate) / runner.worker->weight();
    for (std::size_t i = 0; i < sum.size(); ++i) runner.parameters[i] -= rate * runner.gradient[i];
  }

  void deliver(Runner<T>& runner, RunStatus& /*status*/) override {
    const std::span<const T> gradient = has_local_steps_ ? sums_[runner.place] : runner.gradient;
    channel_.send(runner, gradient, static_cast<std::int64_t>(runner.round));
    has_delivered_[runner.place] = true;
  }

  bool serve(RunStatus& status) override {
    const std::uint64_t round = status.made_here();
    const auto letters = channel_.full();
    std::vector<std::size_t> present;
    for (const auto& letter : letters) {
      if (static_cast<std::uint64_t>(letter.version_read) == round)
        present.push_back(letter.worker);
      else
        drop(letter.worker);
    }
    const std::vector<std::size_t> chosen = quorum_.choose(round, present, status.evicted());
    if (chosen.empty()) return false;
    std::vector<std::span<const T>> gradients;
    for (const auto& letter : letters)
      if (std::ranges::binary_search(chosen, letter.worker)) gradients.push_back(channel_.open(letter));
    if (coded_)
      coded_->decode(chosen, gradients, combined_);
    else
      combine_(gradients, combined_);
    status.begin_update();
    parameters_.apply_round(round, combined_);
    status.count_update();
    channel_.release(chosen);
    if (site_.is_first_server()) site_.measured.version_staleness.add(0, chosen.size());
    return true;
  }

  void flush() override { parameters_.flush(); }
  void read_for_monitor(std::span<T> parameters) override { parameters_.read(parameters); }
  void read_parameters(std::span<T> parameters) override { parameters_.read_on_all(parameters); }
  [[nodiscard]] core::checkpoint::Part save() override { return parameters_.save(); }
  [[nodiscard]] std::optional<std::uint64_t> rule_steps() const override { return parameters_.rule_steps(); }
  void restore(std::span<const core::checkpoint::Part> parts, std::uint64_t rule_steps,
               std::span<const std::uint64_t> rounds) override {
    parameters_.restore(parts, rule_steps, rounds);
  }
  [[nodiscard]] SurvivingState surviving_state() override {
    SurvivingState state = parameters_.surviving_state();
    // The same bits need what the compressors of the dead have remembered.
    const bool keeps_bits = !has_local_steps_ && !site_.options.passes_stragglers();
    if (keeps_bits && channel_.codec() != nullptr && channel_.codec()->has_state()) state.usable = false;
    return state;
  }

 private:
  void drop(std::size_t late_worker) {
    if (site_.is_first_server()) ++site_.measured.dropped_gradients;
    channel_.release({&late_worker, 1});
  }

  TrainingSite<T> site_;
  CombineGradients<T> combine_;
  bool has_local_steps_;
  DenseParameters<T> parameters_;
  GradientChannel<T>& channel_;
  std::unique_ptr<CodedGradients<T>> coded_; // null without gradient coding
  Quorum quorum_;
  std::vector<std::vector<T>> sums_; // with local steps: of the round's gradients, one for each worker of this rank
  std::vector<bool> has_delivered_;  // by worker of this rank
  std::vector<T> combined_;          // a server's
};

} // namespace

template <class T>
std::unique_ptr<Strategy<T>> make_sync(const TrainingSite<T>& site, CombineGradients<T> combine) {
  return std::make_unique<ServedStrategy<T>>(site, Consistency::all_together(),
                                             std::make_unique<SyncExchange<T>>(site, combine));
}

template <class T>
std::unique_ptr<Strategy<T>> make_sync(const TrainingSite<T>& site) {
  if (!site.options.sparse_table) return make_sync<T>(site, take_mean<T>);
  constexpr Consistency kTogether = Consistency::all_together();
  return std::make_unique<ServedStrategy<T>>(site, kTogether, make_sparse_exchange(site, kTogether));
}

template std::unique_ptr<Strategy<float>> make_sync(const TrainingSite<float>&, CombineGradients<float>);
template std::unique_ptr<Strategy<double>> make_sync(const TrainingSite<double>&, CombineGradients<double>);
template std::unique_ptr<Strategy<float>> make_sync(const TrainingSite<float>&);
template std::unique_ptr<Strategy<double>> make_sync(const TrainingSite<double>&);

StrategyInfo sync_strategy() {
  return {.name = "sync",
          .summary = "servers average the gradients of all workers, then update once; all wait",
          .needs_servers = true,
          .options = {"table", "backup", "coding", "evict", "compress"},
          .make_float = make_sync<float>,
          .make_double = make_sync<double>};
}

} // namespace ps
