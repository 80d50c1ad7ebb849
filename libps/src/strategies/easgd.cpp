// Elastic averaging SGD, the asynchronous form (Zhang, Choromanska, LeCun, "Deep learning with elastic averaging
// SGD", NIPS 2015, algorithm 1): every worker trains a copy x_i of its own, which an elastic force ties to a centre c
// at the servers. After H local steps with the update rule,
//
//   d = a (x_i - c);   x_i -= d;   c += d          with a = e rho
//
// so copies may wander off to find better places, and the centre follows their mean. Both halves are one pull and one
// push of d (as a rule an MPI_Accumulate). The centre is what has been learnt.
//
// A version is a move of the centre. No gradient is computed on the centre, so what is recorded as version staleness
// is that of an exchange: how often others have moved the centre since the worker's last exchange, H gradients ago.
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/run/option_name.hpp"
#include "strategies/dense_parameters.hpp"
#include "strategies/served_strategy.hpp"
#include "strategies/training/state_tables.hpp"

namespace ps {
namespace {

/// The paper's beta = W a, which it sets to 0.9.
constexpr double kUsualBeta = 0.9;

double force_of(const TrainingOptions& options, std::size_t workers) {
  const double rate = options.update.learning_rate;
  const double force = options.rho ? rate * *options.rho : kUsualBeta / static_cast<double>(workers);
  if (!(force > 0 && force < 1))
    throw core::InputError(fmt::format("{} {}: its product with the learning rate, {:g}, is not between 0 and 1",
                                       core::option_name("rho"), *options.rho, force));
  return force;
}

/// Copies stay with their workers, the centre is at the servers.
template <class T>
class ElasticExchange final : public Exchange<T> {
 public:
  /// Throws InputError when the force a = learning rate x rho is not in (0, 1). Collective.
  explicit ElasticExchange(const TrainingSite<T>& site)
      : site_(site),
        force_(static_cast<T>(force_of(site.options, site.roles.workers()))),
        centre_(site, false),
        move_(site.workers.empty() ? 0 : site.model.parameter_count()) {}

  void prepare(Runner<T>& runner) override {
    centre_.prepare(runner);
    site_.model.initialise(runner.parameters, site_.options.seed);
    rules_.push_back(make_update_rule<T>(site_.options.update, runner.parameters.size()));
    copies_.push_back({runner.worker->number(), runner.parameters, rules_.back().get()});
  }
  /// The worker has its copy.
  void begin(Runner<T>& runner, RunStatus& status) override { status.ask_for_version(runner.version_read); }
  void take(Runner<T>& runner, bool /*last*/) override {
    rules_[runner.place]->apply(runner.parameters, runner.gradient);
  }

  void deliver(Runner<T>& runner, RunStatus& status) override {
    centre_.pull(move_);
    for (std::size_t i = 0; i < move_.size(); ++i) {
      move_[i] = force_ * (runner.parameters[i] - move_[i]);
      runner.parameters[i] -= move_[i];
    }
    centre_.push(runner, move_, status);
  }
  [[nodiscard]] bool is_delivered(const Runner<T>& runner) override { return centre_.is_acknowledged(runner); }
  bool serve(RunStatus& status) override { return centre_.apply_pushes(status); }

  void flush() override { centre_.flush(); }
  void read_for_monitor(std::span<T> parameters) override { centre_.read(parameters); }
  void read_parameters(std::span<T> parameters) override { centre_.read_on_all(parameters); }

  [[nodiscard]] core::checkpoint::Part save() override {
    core::checkpoint::Part part = centre_.save();
    if (!copies_.empty()) part.push_back(worker_table<T>(copies_));
    return part;
  }
  [[nodiscard]] std::optional<std::uint64_t> rule_steps() const override {
    return rules_.empty() ? 0 : rules_.front()->steps();
  }
  void restore(std::span<const core::checkpoint::Part> parts, std::uint64_t rule_steps,
               std::span<const std::uint64_t> rounds) override {
    for (const auto& rule : rules_) rule->set_steps(rule_steps);
    centre_.restore(parts, rule_steps, rounds);
    if (has_worker_copies(site_.comm, parts)) return take_workers<T>(site_.comm, parts, site_.roles, copies_);
    for (const CopyOfWorker<T>& copy : copies_) centre_.read(copy.parameters); // all workers have died
  }
  [[nodiscard]] SurvivingState surviving_state() override {
    SurvivingState state = centre_.surviving_state();
    state.has_worker_copies = true;
    if (!copies_.empty()) state.of_workers.push_back(worker_table<T>(copies_));
    state.rule_steps = *rule_steps();
    return state;
  }

 private:
  TrainingSite<T> site_;
  T force_;
  DenseParameters<T> centre_;
  std::vector<T> move_;                               // of the centre; at first the centre itself
  std::vector<std::unique_ptr<UpdateRule<T>>> rules_; // one for each worker of this rank
  std::vector<CopyOfWorker<T>> copies_;               // those of the runners, with their rules
};

template <class T>
std::unique_ptr<Strategy<T>> make_easgd(const TrainingSite<T>& site) {
  return std::make_unique<ServedStrategy<T>>(site, Consistency::no_waiting(),
                                             std::make_unique<ElasticExchange<T>>(site));
}

} // namespace

StrategyInfo easgd_strategy() {
  return {.name = "easgd",
          .summary = "workers keep copies that an elastic force (rho) ties to a common centre",
          .needs_servers = true,
          .options = {"local-steps", "rho"},
          .make_float = make_easgd<float>,
          .make_double = make_easgd<double>};
}

} // namespace ps
