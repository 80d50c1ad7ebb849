// Asynchronous and stale synchronous training of linear models on sparse rows, with the parameters in a sparse table
// (table/sparse_table.hpp): a worker pulls and pushes the weights that its batch touches, not all of them.
//
//   worker:  w = pull(keys of the batch);  g = gradient(w);  push(keys, g)
//   server:  answers pulls; applies its rule to each key that is pushed
//
// A push returns when it has been applied, so a worker reads its own writes, and its clock advances after that.
//
// The weights of features that a batch does not have get a gradient of zero in a dense table. That must mean that
// they stay where they are, or the two tables would learn different things: so it goes with plain SGD and AdaGrad,
// but not with rules that have momentum or a decay, nor with regularisation. With one worker dense and sparse give
// the same bits.
//
// A pull is answered message by message: what several pushes have changed may be seen in part, as in a dense table.
#include <algorithm>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/error.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/option_name.hpp"
#include "models/compact_linear.hpp"
#include "ps/table/sparse_table.hpp"
#include "strategies/async.hpp"
#include "training/state_tables.hpp"

namespace ps {
namespace {

/// Returns the site when all rows are sparse. Collective.
template <class T>
const TrainingSite<T>& checked(const TrainingSite<T>& site) {
  core::agree(site.comm, [&] {
    for (const Worker<T>& worker : site.workers)
      if (!worker.share().is_sparse())
        throw core::InputError(core::option_name("table") +
                               " sparse is for sparse rows: these have a number for each feature");
  });
  return site;
}

template <class T>
SparseTableOptions table_options(const TrainingSite<T>& site) {
  SparseTableOptions options;
  options.width = site.model.outputs();
  options.largest_key = site.model.parameter_count() / options.width - 1; // the bias
  options.update = site.options.update;
  return options;
}

/// Keys with their values travel; servers answer requests.
template <class T>
class SparseExchange final : public Exchange<T> {
 public:
  explicit SparseExchange(const TrainingSite<T>& site)
      : site_(checked(site)),
        features_(site.model.parameter_count() / site.model.outputs() - 1),
        outputs_(site.model.outputs()),
        table_(site.comm, site.roles.servers(), table_options(site)) {
    table_.while_waiting(core::progress); // the clocks are in windows
    const bool watches = site.monitor.watches();
    if (watches || !site.workers.empty()) numbers_.resize(features_);
    if (!watches) return;
    watched_keys_ = keys_of(site.monitor.sample().keys, numbers_);
    watched_keys_.push_back(features_);
    watched_values_.resize(watched_keys_.size() * outputs_);
  }

  void prepare(Runner<T>& /*runner*/) override { compacts_.emplace_back(site_.model, features_); }

  void begin(Runner<T>& runner) override {
    CompactLinear<T>& compact = compacts_[runner.place];
    compact.take(runner.worker->batch(runner.round), numbers_);
    const Traffic before = table_.traffic();
    table_.pull(compact.keys(), compact.values());
    count(before);
  }

  /// Of the batch that begin() has taken: a round is one gradient.
  void compute(Runner<T>& runner, Model<T>& /*model*/, std::uint64_t /*step*/, const GradientReady& serving) override {
    compacts_[runner.place].compute(
        [&](Model<T>& model, std::span<const T> parameters, const Batch<T>& batch, std::span<T> gradient) {
          (void)runner.worker->gradient(model, parameters, batch, gradient, serving);
        });
  }

  void deliver(Runner<T>& runner, RunStatus& status) override {
    const CompactLinear<T>& compact = compacts_[runner.place];
    const Traffic before = table_.traffic();
    table_.push(compact.keys(), compact.gradient());
    count(before);
    status.count_update_from(runner.version_read);
  }

  bool serve(RunStatus& /*status*/) override {
    core::progress();
    return table_.serve() > 0;
  }
  /// A worker waits for each answer, so a server must not sleep as long as one that is not asked.
  [[nodiscard]] std::chrono::microseconds longest_pause() const override { return std::chrono::microseconds{100}; }
  void meet(const core::Communicator& /*comm*/) override { table_.barrier(); }

  /// The weights of the sample's features: no other has a part in its loss.
  void read_for_monitor(std::span<T> parameters) override {
    table_.pull(watched_keys_, watched_values_);
    for (std::size_t i = 0; i < watched_keys_.size(); ++i)
      std::copy_n(&watched_values_[i * outputs_], outputs_, &parameters[watched_keys_[i] * outputs_]);
  }

  /// Servers send all ranks what they have; all else is still zero.
  void read_parameters(std::span<T> parameters) override {
    const SparseContent<T> mine = table_.content();
    const auto keys = core::all_gather_varying<std::uint64_t>(site_.comm, mine.keys);
    const auto values = core::all_gather_varying<T>(site_.comm, mine.values);
    std::ranges::fill(parameters, T{0});
    for (std::size_t i = 0; i < keys.size(); ++i)
      std::copy_n(&values[i * outputs_], outputs_, &parameters[keys[i] * outputs_]);
  }

  [[nodiscard]] core::checkpoint::Part save() override {
    core::checkpoint::Part part;
    if (site_.is_server()) part.push_back(key_table<T>(table_.content(), outputs_));
    return part;
  }
  [[nodiscard]] std::optional<std::uint64_t> rule_steps() const override { return std::nullopt; } // of each key
  void restore(std::span<const core::checkpoint::Part> parts, std::uint64_t /*rule_steps*/,
               std::span<const std::uint64_t> /*rounds*/) override {
    const SparseContent<T> mine =
        take_keys<T>(site_.comm, parts, [&](std::uint64_t key) { return table_.owner_of(key); });
    core::agree(site_.comm, [&] {
      if (!mine.keys.empty()) table_.restore(mine);
    });
  }
  [[nodiscard]] SurvivingState surviving_state() override {
    SurvivingState state{.usable = true, .shard_count = site_.roles.servers().size()};
    const auto index = static_cast<std::size_t>(site_.comm.rank() - site_.roles.servers().front());
    if (site_.is_server()) state.shards.push_back({.index = index, .table = key_table<T>(table_.content(), outputs_)});
    return state;
  }

 private:
  /// Counts a message of the worker and the bytes that the table has moved since `before`.
  void count(const Traffic& before) {
    ++site_.measured.messages;
    site_.measured.bytes_pushed += table_.traffic().bytes_pushed - before.bytes_pushed;
    site_.measured.bytes_pulled += table_.traffic().bytes_pulled - before.bytes_pulled;
  }

  TrainingSite<T> site_;
  std::size_t features_, outputs_;
  SparseTable<T> table_;
  KeyNumbers numbers_;
  std::vector<CompactLinear<T>> compacts_;  // one for each worker of this rank
  std::vector<std::uint64_t> watched_keys_; // of the monitor's sample
  std::vector<T> watched_values_;
};

} // namespace

template <class T>
std::unique_ptr<Exchange<T>> make_sparse_exchange(const TrainingSite<T>& site) {
  return std::make_unique<SparseExchange<T>>(site);
}

template std::unique_ptr<Exchange<float>> make_sparse_exchange(const TrainingSite<float>&);
template std::unique_ptr<Exchange<double>> make_sparse_exchange(const TrainingSite<double>&);

void require_sparse_table_fits(const TrainingOptions& options, std::string_view model, double l2) {
  const std::string_view rule = options.update.rule;
  const std::string table = core::option_name("table");
  if (!find_strategy(options.strategy).reads("table"))
    throw core::InputError(fmt::format("{} sparse does not go with {} {}; it is for {}", table,
                                       core::option_name("strategy"), options.strategy,
                                       fmt::join(strategies_that_read("table"), ", ")));
  if (!is_linear_model(model))
    throw core::InputError(
        fmt::format("{} sparse does not go with {}; it is for ridge, logistic, softmax", table, model));
  if (rule != "sgd" && rule != "adagrad")
    throw core::InputError(fmt::format(
        "{} sparse does not go with {} {}, which moves weights without a gradient too; it is for sgd, adagrad", table,
        core::option_name("optimizer"), rule));
  if (l2 != 0)
    throw core::InputError(fmt::format("{} sparse does not go with {}, which changes every weight at every step", table,
                                       core::option_name("l2")));
  const VerifyOptions& verify = options.verify;
  const std::pair<const char*, bool> dense_only[] = {
      {"replicas", options.replicas > 0},
      {"compress", options.compresses()},
      {"verify", verify.checksum || verify.norm || verify.recompute_every > 0},
      {"inject", !options.flips.empty()}};
  for (const auto& [option, is_asked] : dense_only)
    if (is_asked)
      throw core::InputError(fmt::format("{} does not go with {} sparse", core::option_name(option), table));
  if (options.racy)
    throw core::InputError(fmt::format("{} does not go with {} sparse, whose servers answer each request",
                                       core::option_name("racy"), table));
}

} // namespace ps
