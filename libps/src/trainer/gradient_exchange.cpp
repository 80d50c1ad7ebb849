#include "ps/trainer/gradient_exchange.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "core/mpi/agreement.hpp"
#include "core/mpi/nonblocking_barrier.hpp"
#include "core/mpi/waiting.hpp"
#include "given_gradients.hpp"
#include "ps/detail/strategies/strategy.hpp"
#include "rounds_wanted.hpp"
#include "strategies/training/worker.hpp"

namespace ps {
namespace {

TrainingOptions options_of_exchange(const TrainingOptions& given, const Roles& roles) {
  if (given.strategy == "adpsgd" || given.strategy == "federated")
    throw core::InputError(fmt::format("{} takes no gradients from outside", given.strategy));
  if (given.local_steps == 0) throw core::InputError("the local steps of a worker are at least 1");
  TrainingOptions options;
  options.strategy = given.strategy;
  options.batch = 1;
  options.gradients = TrainingOptions::kUnbounded;
  options.seed = given.seed;
  options.update = given.update;
  options.staleness = given.staleness;
  options.racy = given.racy;
  options.local_steps = given.local_steps;
  options.rho = given.rho;
  options.topology = given.topology;
  options.backups = given.backups;
  options.compression = given.compression;
  options.error_feedback = given.error_feedback;
  require_strategy_fits(options, roles);
  (void)make_update_rule<float>(options.update, 0);
  if (options.update.rule == kReplaceRule &&
      (options.backups > 0 || (options.strategy != "sync" && options.strategy != "allreduce")))
    throw core::InputError("only allreduce, and sync without backup workers, give every rank each mean gradient");
  return options;
}

} // namespace

template <class T>
class GradientExchange<T>::Impl {
 public:
  Impl(const core::Communicator& comm, const TrainingOptions& options,
       const std::vector<std::vector<std::size_t>>& shapes, std::span<const T> start)
      : comm_(comm.duplicate()),
        side_(comm.duplicate()),
        roles_(core::agree(comm_,
                           [&] {
                             const bool served = find_strategy(options.strategy).needs_servers;
                             return Roles::parse(served ? "all" : "0", comm_.size(), 0);
                           })),
        options_(core::agree(comm_, [&] { return options_of_exchange(options, roles_); })),
        model_(core::agree(comm_, [&] { return std::make_unique<GivenGradients<T>>(shapes, start); })),
        checks_(comm_, roles_, options_, *model_, nullptr),
        monitor_(*model_, no_sample_, options_),
        measured_(roles_.workers()) {
    one_row_.rows = 1;
    one_row_.labels = {0};
    workers_.emplace_back(static_cast<std::size_t>(comm_.rank()), one_row_, options_);
    strategy_ =
        make_strategy(TrainingSite<T>{comm_, roles_, options_, *model_, workers_, monitor_, measured_, data_, checks_});
    (void)await_parameters();
    meet(); // no rank pushes before all have pulled the start values
    if (options_.strategy != "async" && options_.strategy != "easgd") rounds_.emplace(side_);
  }

  void step(std::span<const T> gradient, std::span<T> parameters) {
    require_open(gradient.size());
    require_open(parameters.size());
    std::ranges::copy(bring(gradient), parameters.begin());
  }

  void serve() {
    if (!is_finished_) (void)strategy_->next_parameters();
  }

  void finish(std::span<T> parameters) {
    require_open(parameters.size());
    const std::uint64_t gradients = measured_.gradients;
    while (measured_.gradients % steps_per_round(options_) != 0) (void)bring({});
    if (rounds_) follow_the_others(*rounds_);
    meet();
    is_finished_ = true;
    measured_.gradients = gradients;
    strategy_->train(0, nullptr); // servers apply what is left
    strategy_->read_parameters(parameters);
  }

  std::function<void()> duty;
  [[nodiscard]] const Measurements& measured() const noexcept { return measured_; }

 private:
  void require_open(std::size_t elements) const {
    if (is_finished_) throw core::InputError("the exchange of gradients has finished");
    if (elements != model_->parameter_count())
      throw core::InputError(fmt::format("{} elements for {} parameters", elements, model_->parameter_count()));
  }

  const std::vector<T>& bring(std::span<const T> gradient) {
    if (rounds_) rounds_->enter(strategy_->rounds_done() + 1);
    if (duty && roles_.servers().empty()) meet(); // such a strategy waits by itself
    model_->give(gradient);
    strategy_->take_gradient();
    return await_parameters();
  }

  const std::vector<T>& await_parameters() {
    const std::vector<T>* next = nullptr;
    wait_until([&] {
      next = strategy_->next_parameters();
      return next != nullptr;
    });
    return *next;
  }

  void follow_the_others(RoundsWanted& rounds) {
    rounds.finish(strategy_->rounds_done());
    wait_until([&] {
      serve();
      while (rounds.wanted() > strategy_->rounds_done()) (void)bring({});
      return rounds.is_final();
    });
    rounds.close();
    wait_until([&] {
      serve();
      return rounds.is_closed();
    });
  }

  void meet() {
    core::NonblockingBarrier barrier(side_);
    wait_until([&] {
      serve();
      return barrier.test();
    });
  }

  void wait_until(const std::function<bool()>& is_done) const {
    for (core::Backoff backoff(std::chrono::microseconds{200}); !is_done(); backoff.pause())
      if (duty) duty();
  }

  core::Communicator comm_, side_; // of the strategy, and for the messages of this class
  Roles roles_;
  TrainingOptions options_;
  std::unique_ptr<GivenGradients<T>> model_;
  Examples<T> one_row_, no_sample_; // a worker draws batches, which this model does not read
  Dataset<T> data_;
  GradientChecks<T> checks_;
  std::vector<Worker<T>> workers_;
  LossMonitor<T> monitor_;
  Measurements measured_;
  std::unique_ptr<Strategy<T>> strategy_;
  std::optional<RoundsWanted> rounds_; // where workers wait for each other
  bool is_finished_ = false;
};

template <class T>
GradientExchange<T>::GradientExchange(const core::Communicator& comm, const TrainingOptions& options,
                                      const std::vector<std::vector<std::size_t>>& shapes, std::span<const T> start)
    : impl_(std::make_unique<Impl>(comm, options, shapes, start)) {}

template <class T>
GradientExchange<T>::~GradientExchange() = default;

template <class T>
void GradientExchange<T>::step(std::span<const T> gradient, std::span<T> parameters) {
  impl_->step(gradient, parameters);
}

template <class T>
void GradientExchange<T>::serve() {
  impl_->serve();
}

template <class T>
void GradientExchange<T>::finish(std::span<T> parameters) {
  impl_->finish(parameters);
}

template <class T>
void GradientExchange<T>::while_waiting(std::function<void()> duty) {
  impl_->duty = std::move(duty);
}

template <class T>
const Measurements& GradientExchange<T>::measured() const noexcept {
  return impl_->measured();
}

template class GradientExchange<float>;
template class GradientExchange<double>;

} // namespace ps
