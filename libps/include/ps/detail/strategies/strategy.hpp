// When a worker may use parameters that others are changing: the one interface of all consistency models, and the
// table that lists them. The trainer (ps/trainer.hpp) prepares data, model and workers, which are the same for all of
// them, and asks the strategy to train for so many rounds; what happens in a round, who waits for whom and where the
// parameters live is the strategy's affair.
//
// A round of a worker is what lies between two exchanges: one gradient for most strategies, H for `local`,
// `easgd` and `federated`. After train() has returned, every worker has done the same number of rounds, unless the run was asked to
// stop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "core/detail/checkpoint/table.hpp"
#include "core/error.hpp"
#include "core/mpi/communicator.hpp"
#include "ps/detail/models/model.hpp"
#include "ps/detail/strategies/training/loss_monitor.hpp"
#include "ps/detail/strategies/training/measurements.hpp"
#include "ps/detail/strategies/training/roles.hpp"
#include "ps/detail/strategies/training/surviving_state.hpp"
#include "ps/detail/strategies/training/training_observer.hpp"
#include "ps/detail/strategies/training/training_options.hpp"
#include "ps/table/sparse_table.hpp"

namespace ps {

template <class T>
class Worker; // strategies/training/worker.hpp, which also brings the next
template <class T>
class GradientChecks;
class TrainingJob;

/// Returns true when this rank has been asked to stop, for example by a signal. Called in every turn of the training
/// loop. Local.
using StopAsked = bool (*)() noexcept;

/// What a strategy works with on this rank. Everything outlives it. All functions are local.
template <class T>
struct TrainingSite {
  const core::Communicator& comm;  ///< all ranks of the run
  const Roles& roles;              ///< which ranks are servers, and which carry workers
  const TrainingOptions& options;  ///< the same on all ranks, but for `progress`
  Model<T>& model;                 ///< shared by this rank's workers, which compute in turn
  std::vector<Worker<T>>& workers; ///< this rank's, ascending
  LossMonitor<T>& monitor;         ///< watches on one rank
  Measurements& measured;          ///< this rank's
  const Dataset<T>& data;          ///< this rank's rows
  GradientChecks<T>& checks;       ///< hears of damaged messages
  TrainingJob* job = nullptr;      ///< that the run belongs to, if any
  ProgressBoard* board = nullptr;  ///< for observers, if there are any
  core::WindowUse windows{};       ///< for every window that the strategy makes

  /// True if this rank holds parameters.
  [[nodiscard]] bool is_server() const noexcept { return roles.is_server(comm.rank()); }
  /// True on the server that counts for all, where there are servers.
  [[nodiscard]] bool is_first_server() const noexcept { return comm.rank() == roles.servers().front(); }
  /// True if another rank holds parameters.
  [[nodiscard]] bool has_remote_servers() const noexcept { return roles.servers().size() > (is_server() ? 1U : 0U); }
  /// Something on this rank wants the run to end: a signal, the monitor, or a check.
  [[nodiscard]] bool should_stop(StopAsked stop_asked) const {
    return (stop_asked != nullptr && stop_asked()) || monitor.wants_stop() || checks.has_finding();
  }
  /// To be called at every turn of a training loop: observers hear how far this rank is, and checks are answered.
  void pulse() const {
    checks.serve();
    if (board != nullptr) board->pulse();
  }
};

/// A consistency model: when workers exchange gradients or parameters, and who waits for whom.
template <class T>
class Strategy {
 public:
  Strategy() = default;
  virtual ~Strategy() = default;
  Strategy(const Strategy&) = delete;
  Strategy& operator=(const Strategy&) = delete;

  /// Goes on until every worker has done `rounds` rounds since the beginning of the run; or, if `stop_asked` is true
  /// on some rank, or the monitor wants it, until soon. Strategies in which workers wait for each other then all stop
  /// after the same round; others where they are. No gradient is under way afterwards. Collective.
  virtual void train(std::uint64_t rounds, StopAsked stop_asked) = 0;
  /// Of this rank's workers, the most that one has done; 0 without workers. Local.
  [[nodiscard]] virtual std::uint64_t rounds_done() const noexcept = 0;
  /// train() has ended before its time. Local; the same on all ranks.
  [[nodiscard]] virtual bool stopped() const noexcept = 0;
  /// More rounds would change nothing, so the run is complete. Local; the same on all ranks.
  [[nodiscard]] virtual bool has_converged() const noexcept { return false; }

  // The same rounds a gradient at a time, for a rank's only worker (GradientExchange).

  /// Serves, and moves the worker on as far as it gets without waiting. Returns the parameters at which its next gradient
  /// is to be computed; null while it must wait. InputError from a strategy that cannot be driven so. Local.
  [[nodiscard]] virtual const std::vector<T>* next_parameters() {
    throw core::InputError("this strategy takes no gradients from outside");
  }
  /// Takes that gradient from the model. Collective without servers.
  virtual void take_gradient() { train(rounds_done() + 1, nullptr); }

  /// The parameters that have been learnt, on every rank. Between two calls of train(). Collective.
  virtual void read_parameters(std::span<T> parameters) = 0;

  /// The table that has the parameters, if it is a sparse one. Local.
  [[nodiscard]] virtual SparseTable<T>* sparse_table() noexcept { return nullptr; }
  /// Of those parameters on all training rows, if the last round has found that. Local; the same on all ranks.
  [[nodiscard]] virtual std::optional<Evaluation> known_evaluation() const { return std::nullopt; }

  /// What it knows of the curvature of the loss, with TrainingOptions::keeps_evidence. After training. Collective.
  [[nodiscard]] virtual std::shared_ptr<detail::Evidence> evidence() { return nullptr; }

  /// Adds to the object `findings` what only this strategy measures, the same on all ranks. After training. Collective.
  virtual void add_findings(nlohmann::json& /*findings*/) {}

  // Checkpoints: when all workers have done the same number of rounds.

  /// This rank's part of the state. Local.
  [[nodiscard]] virtual core::checkpoint::Part save() = 0;
  /// What is the same on all ranks, read by restore(): an object with `version`, how often the parameters have changed,
  /// and without a sparse table `rule_steps`, the gradients that the update rule has applied. Collective.
  [[nodiscard]] virtual nlohmann::json describe() = 0;
  /// Takes over a state of any number of ranks and servers, of which this one has read `parts`. `rounds` of each worker
  /// are in it; they differ only in what has survived of a strategy that is not in lockstep. Collective.
  virtual void restore(std::span<const std::uint64_t> rounds, std::vector<core::checkpoint::Part> parts,
                       const nlohmann::json& meta) = 0;

  /// What this rank has of the state when a death has interrupted any other function. Must not communicate. Without it
  /// the run goes back to a checkpoint. Local.
  [[nodiscard]] virtual SurvivingState surviving_state() { return {}; }
};

/// Makes a strategy whose parameters are as the model initialises them. Throws InputError on all ranks for options
/// that make no sense. Collective, as is the strategy's destructor.
template <class T>
using MakeStrategy = std::unique_ptr<Strategy<T>> (*)(const TrainingSite<T>& site);

/// A row of the table of strategies.
struct StrategyInfo {
  std::string_view name;      ///< the value of TrainingOptions::strategy
  std::string_view summary;   ///< one line, for --help
  bool needs_servers = false; ///< true: at least one server is required; false: none is allowed
  /// What it reads of the options that other strategies ignore: "staleness", "racy", "table" (a sparse one),
  /// "local-steps" (a round is then so many gradients), "rho", "topology", "backup", "coding", "evict", "compress",
  /// "parallel", "federated".
  std::vector<std::string_view> options = {};
  MakeStrategy<float> make_float;   ///< for single precision
  MakeStrategy<double> make_double; ///< for double precision
  /// What it cannot do of the things that other strategies can: "checksum" (of messages, and bit flips in them),
  /// "replicas" (of servers), "servers" (more than one that is nothing else).
  std::vector<std::string_view> lacks = {};

  /// True unless `ability` is one of `lacks`. Local.
  [[nodiscard]] bool has(std::string_view ability) const noexcept;
  /// True if `option` is one of `options`. Local.
  [[nodiscard]] bool reads(std::string_view option) const noexcept;
};

/// All strategies, in the order of --help. Local.
[[nodiscard]] const std::vector<StrategyInfo>& strategies();
/// Throws InputError that lists the names. Local.
[[nodiscard]] const StrategyInfo& find_strategy(std::string_view name);
/// The names of the strategies that read an option of StrategyInfo::options. Local.
[[nodiscard]] std::vector<std::string_view> strategies_that_read(std::string_view option);

/// InputError unless a sparse table can do what these options ask for. Local.
void require_sparse_table_fits(const TrainingOptions& options, std::string_view model, double l2);
/// InputError unless kWholePassRule can train this model with these options. Local.
void require_passes_fit(const TrainingOptions& options, std::string_view model);

/// InputError unless the strategy can do what the options ask for with these roles. Local.
void require_strategy_fits(const TrainingOptions& options, const Roles& roles);

/// The workers of other ranks whose rows `rank` needs for gradient coding, ascending. Local.
[[nodiscard]] std::vector<std::size_t> coded_shares_of(const TrainingOptions& options, const Roles& roles, int rank);

/// Loads them into `data`, which was loaded from `source`; nothing without gradient coding. Errors as for
/// load_dataset(). Collective.
template <class T>
void load_coded_shares(const core::Communicator& comm, const DataOptions& source, const TrainingOptions& options,
                       const Roles& roles, Dataset<T>& data) {
  if (options.coding.empty()) return;
  const std::vector<std::size_t> others = coded_shares_of(options, roles, comm.rank());
  Dataset<T> loaded = load_dataset<T>(comm, source, others, roles.workers());
  for (std::size_t i = 0; i < others.size(); ++i) data.coded_shares[others[i]] = std::move(loaded.shares[i]);
}

/// The strategy that the site's options name, made as MakeStrategy specifies. Collective.
template <class T>
[[nodiscard]] std::unique_ptr<Strategy<T>> make_strategy(const TrainingSite<T>& site);

} // namespace ps
