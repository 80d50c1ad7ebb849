#include "options.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "command_line.hpp"
#include "core/error.hpp"
#include "core/files/compression.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/log.hpp"
#include "core/run/metrics.hpp"
#include "core/run/option_name.hpp"
#include "file_endings.hpp"
#include "ps/compression/compressor.hpp"
#include "ps/consistency/strategy.hpp"

namespace drivers {
namespace {

using core::InputError;

constexpr double kLargest = std::numeric_limits<double>::max();

/// What trains well where nothing is said.
struct ModelDefaults {
  const char* model;
  const char* summary;
  const char* precision;
  const char* rule;
  double learning_rate;
  std::size_t batch;
  double epochs;
};
constexpr std::array kModels{
    ModelDefaults{"ridge", "linear regression, squared loss", "double", "sgd", 0.05, 32, 5},
    ModelDefaults{"logistic", "logistic regression, two classes", "double", "sgd", 0.5, 64, 20},
    ModelDefaults{"softmax", "multinomial regression", "double", "sgd", 0.05, 32, 40},
    ModelDefaults{"mlp", "hidden layers of --hidden units, ReLU, softmax", "float", "sgd", 0.1, 32, 10},
    ModelDefaults{"cnn", "conv 3x3x32, pool, conv 3x3x64, pool, dense 64, softmax", "float", "rmsprop", 1e-3, 32, 8},
    ModelDefaults{"transformer", "encoder of --layers, --width and --heads, softmax", "float", "adam", 1e-3, 32, 5},
};

const ModelDefaults& defaults_of(const std::string& model) {
  suggest_known("model", model, names_in(kModels, &ModelDefaults::model));
  std::vector<std::string_view> names;
  for (const ModelDefaults& defaults : kModels) {
    if (model == defaults.model) return defaults;
    names.emplace_back(defaults.model);
  }
  throw InputError(fmt::format("unknown model '{}': one of {}", model, fmt::join(names, ", ")));
}

std::string footer() {
  std::string text = "Models (defaults: rule, learning rate, batch, epochs):\n";
  for (const ModelDefaults& m : kModels)
    text += fmt::format("  {:<11} {} ({}, {:g}, {}, {:g})\n", m.model, m.summary, m.rule, m.learning_rate, m.batch,
                        m.epochs);
  text += "\nCompression:\n";
  for (const ps::CompressorInfo& c : ps::compressors()) {
    text += fmt::format("  {:<10} {}", c.name, c.summary);
    text += c.amount.empty() ? "\n" : fmt::format("; in {}:{} the number is {}\n", c.name, c.usual_amount, c.amount);
  }
  text += "\nStrategies:\n";
  for (const ps::StrategyInfo& s : ps::strategies()) text += fmt::format("  {:<10} {}\n", s.name, s.summary);
  return text;
}

void add_data_options(CLI::App& app, PstrainOptions& o) {
  app.add_option("model", o.model, "what to train (see below)");
  app.add_option(
         "--data", o.data,
         "libsvm text, CSV with a line of names, or IDX images, compressed or not; - for standard input; digits; or "
         "synthetic:ridge,rows=N,features=D,noise=S,seed=K "
         "| synthetic:logistic,... | synthetic:softmax,classes=C,... | synthetic:images,size=12,classes=C,... "
         "| synthetic:sequences,length=16,classes=C,...")
      ->group("Data and model");
  app.add_option("--test", o.test, "file to test on (digits and synthetic data have a test part of their own)")
      ->group("Data and model");
  app.add_option("--label", o.label, "CSV: the column with the labels (default: label)")->group("Data and model");
  app.add_option("--features", o.features, "inputs of the model (default: from the data)")
      ->check(whole_number(1))
      ->group("Data and model");
  app.add_option("--classes", o.classes, "outputs of the model (default: the greatest label + 1)")
      ->check(CLI::Range(2, 65536))
      ->group("Data and model");
  app.add_option("--pixel-max", o.pixel_max, "IDX: what numbers are divided by (default: by the greatest of them)")
      ->check(CLI::IsMember({1, 16, 255}))
      ->group("Data and model");
  app.add_option("--precision", o.precision, "float or double (default: double for linear models, float for networks)")
      ->check(CLI::IsMember({"float", "double"}))
      ->group("Data and model");
  app.add_option("--l2", o.l2, "loss gets L2/2 times the squared weights")
      ->check(real_between(0, kLargest))
      ->capture_default_str()
      ->group("Data and model");
  app.add_option("--hidden", o.hidden, "mlp: units of each hidden layer, separated by commas")
      ->delimiter(',')
      ->check(whole_number(1))
      ->capture_default_str()
      ->group("Data and model");
  for (const auto& [name, size, what] : {std::tuple{"--layers", &o.encoder.layers, "transformer: encoder layers"},
                                         {"--width", &o.encoder.width, "transformer: numbers a token"},
                                         {"--heads", &o.encoder.heads, "transformer: heads of the attention"}})
    app.add_option(name, *size, what)->check(whole_number(1))->capture_default_str()->group("Data and model");
  app.add_option("--alpha", o.alpha,
                 "deal each class to the workers in proportions from Dirichlet(ALPHA): the smaller, the more their "
                 "shares differ (default: row by row)")
      ->check(real_between(1e-6, 1e9))
      ->group("Data and model");
  app.add_option("--memory-limit", o.memory,
                 "what the rows of the ranks of a machine may take together: auto (half of what is available), off, or "
                 "bytes as 500M or 12G; more rows are streamed from files in TMPDIR")
      ->capture_default_str()
      ->group("Data and model");
}

CLI::Validator bound_on_staleness() {
  return {[](const std::string& text) -> std::string {
            if (text == "inf" || whole_number()(text).empty()) return {};
            return fmt::format("{} is neither a whole number of at least 0 nor inf, or too large", text);
          },
          "NUMBER|inf"};
}

void add_strategy_options(CLI::App& app, PstrainOptions& o) {
  app.add_option("--strategy", o.training.strategy, "when a worker may use what others are changing (see below)")
      ->capture_default_str()
      ->group("Strategy");
  app.add_option("--workers", o.workers,
                 "logical workers, spread over the ranks that are not only servers (default: one each; with --resume "
                 "as many as before); the numbers "
                 "of a run depend on this, not on ranks")
      ->check(whole_number(1))
      ->group("Strategy");
  app.add_option("--servers", o.servers,
                 "so many ranks, the last ones, keep parameters and nothing else; all: every rank is worker and server "
                 "(default where the strategy needs servers: one more than --replicas, or all if that leaves no rank)")
      ->group("Strategy");
  app.add_option("--staleness", o.staleness,
                 for_strategies("staleness", "rounds that a worker may be ahead of the slowest; or inf"))
      ->check(bound_on_staleness())
      ->capture_default_str()
      ->group("Strategy");
  app.add_flag("--racy", o.training.racy, for_strategies("racy", "read parameters without atomicity (Hogwild)"))
      ->group("Strategy");
  app.add_option("--table", o.table,
                 "dense: workers pull and push all parameters; sparse: those of the features in their batch, for "
                 "linear models on sparse rows, async and ssp, sgd and adagrad")
      ->check(CLI::IsMember({"dense", "sparse"}))
      ->capture_default_str()
      ->group("Strategy");
  app.add_option("--local-steps", o.training.local_steps,
                 for_strategies("local-steps", "gradients between two exchanges"))
      ->check(whole_number(1))
      ->capture_default_str()
      ->group("Strategy");
  app.add_option("--rho", o.training.rho,
                 for_strategies("rho", "elastic force, as (learning rate x rho) (default: 0.9 / workers)"))
      ->check(real_between(1e-300, kLargest))
      ->group("Strategy");
  app.add_option("--topology", o.training.topology,
                 for_strategies("topology",
                                "ring, torus, complete, exponential (one peer, another in each round), or a "
                                "file with a line A B for each edge, or A -> B for an arc"))
      ->capture_default_str()
      ->group("Strategy");
}

void add_training_options(CLI::App& app, PstrainOptions& o) {
  app.add_option("--epochs", o.epochs, "times that all rows are gone through")
      ->check(real_between(1e-9, 1e9))
      ->group("Training");
  app.add_option("--gradients", o.gradients, "gradients of each worker, instead of --epochs")
      ->check(whole_number(1))
      ->group("Training");
  app.add_option("--target-loss", o.training.target_loss, "stop when the monitored loss is no greater")
      ->check(real_between(-kLargest, kLargest))
      ->group("Training");
  app.add_option("--batch", o.batch, "rows of one gradient")->check(whole_number(1))->group("Training");
  app.add_option("--learning-rate", o.learning_rate, "step size")
      ->check(real_between(1e-300, kLargest))
      ->group("Training");
  app.add_option("--optimizer", o.rule, "sgd, momentum, adagrad, rmsprop or adam")->group("Training");
  app.add_option("--momentum", o.training.update.momentum, "momentum: part of the velocity that stays")
      ->capture_default_str()
      ->group("Training");
  app.add_option("--seed", o.training.seed, "of start values and of the order of rows")
      ->check(whole_number())
      ->capture_default_str()
      ->group("Training");
  app.add_option("--loss-sample", o.loss_sample, "the curve's loss is that of the first N training rows; 0: no curve")
      ->check(whole_number())
      ->capture_default_str()
      ->group("Training");
  app.add_option("--loss-every", o.training.loss_every,
                 "updates between two looks at the loss (default: at most a twentieth of the time)")
      ->check(whole_number(1))
      ->group("Training");
}

void add_drill_options(CLI::App& app, PstrainOptions& o) {
  app.add_option("--inject", o.inject,
                 "a fault: rank=R,step=S[,signal=KILL|STOP|TERM] | rank=R,where=recovery | rank=R,write=N | "
                 "bitflip,worker=W,step=S[,where=wire|compute][,element=E][,bit=B]; may be repeated")
      ->allow_extra_args(false)
      ->group("Drills");
  app.add_option("--straggler", o.stragglers,
                 "WORKER:FACTOR: a gradient of this worker takes that many times as long as it would; may be repeated")
      ->group("Drills");
  app.add_option("--gradient-seconds", o.gradient_seconds,
                 "every gradient takes at least so long, by sleeping (default: 0); a straggler's that times its factor")
      ->check(real_between(0, 1e6))
      ->group("Drills");
  app.add_option("--straggler-mode", o.straggler_mode, "sleep, or compute: repeat the computation instead")
      ->check(CLI::IsMember({"sleep", "compute"}))
      ->capture_default_str()
      ->group("Drills");
}

void add_output_options(CLI::App& app, PstrainOptions& o) {
  app.add_option("--output", o.output, "the trained model, HDF5; with --predict: text, a line a row")->group("Output");
  app.add_option("--metrics", o.metrics, "what the run did, as JSON")->group("Output");
  app.add_option(
         "--predict", o.predict,
         "apply the model of this file to --data (of digits and synthetic data: the test part) instead of training")
      ->group("Output");
  auto* progress =
      app.add_flag("--progress", o.progress, "progress line even if standard error is no terminal")->group("Output");
  app.add_flag("--quiet", o.quiet, "print errors only")->excludes(progress)->group("Output");
}

void complete_pace(PstrainOptions& o) {
  ps::PaceOptions& pace = o.training.pace;
  for (const std::string& text : o.stragglers) pace.stragglers.push_back(parse_straggler(text, "WORKER"));
  pace.by_computing = o.straggler_mode == "compute";
  if (pace.by_computing) {
    if (o.gradient_seconds) throw InputError("--gradient-seconds does not go with --straggler-mode compute");
    if (pace.stragglers.empty()) throw InputError("--straggler-mode compute needs --straggler");
    return;
  }
  pace.gradient_seconds = o.gradient_seconds.value_or(0);
}

/// Options that one strategy, rule or model reads and others would silently ignore.
void check_pairings(const PstrainOptions& o) {
  const auto only_for = [&](const std::string& option, const char* chooser, const std::string& chosen,
                            const std::vector<std::string_view>& names) {
    if (o.given.contains(option) && std::ranges::find(names, chosen) == names.end())
      throw InputError(
          fmt::format("{} does not go with {}{}; it is for {}", option, chooser, chosen, fmt::join(names, ", ")));
  };
  // In the order of --help.
  for (const char* const option : {"staleness", "racy", "local-steps", "rho", "topology"})
    only_for(core::option_name(option), "--strategy ", o.training.strategy, ps::strategies_that_read(option));
  only_for("--momentum", "--optimizer ", o.training.update.rule, {"momentum"});
  only_for("--classes", "", o.model, {"softmax", "mlp", "cnn", "transformer"});
  only_for("--hidden", "", o.model, {"mlp"});
  for (const char* const option : {"--layers", "--width", "--heads"}) only_for(option, "", o.model, {"transformer"});
}

void complete_prediction(const PstrainOptions& o) {
  constexpr std::array<std::string_view, 6> kUsed{"--predict", "--data",     "--output",
                                                  "--metrics", "--progress", "--quiet"};
  if (!o.model.empty()) throw InputError("--predict knows its model from its file: leave '" + o.model + "' out");
  for (const std::string& option : o.given)
    if (std::ranges::find(kUsed, option) == kUsed.end())
      throw InputError(fmt::format("--predict goes with --data, --output and --metrics: leave {} out", option));
  if (o.output.empty()) throw InputError("--predict needs --output FILE for its predictions");
}

void check_files(const PstrainOptions& o) {
  std::vector<NamedFile> inputs;
  for (const NamedFile& input : {NamedFile{"--data", &o.data}, {"--test", &o.test}, {"--predict", &o.predict}})
    if (!input.path->starts_with("synthetic:")) inputs.push_back(input);
  const NamedFile targets[] = {{"--output", &o.output}, {"--metrics", &o.metrics}};
  require_separate_files(inputs, targets);
  if (!o.predicts()) core::require_plain_name(o.output);
  for (const std::optional<std::string>& reason :
       {misleading_ending(o.metrics, "metrics", {".json"}),
        o.predicts() ? misleading_ending(o.output, "predictions", {".txt"})
                     : misleading_ending(o.output, "models", {".h5", ".hdf5"})}) {
    if (reason) core::log_warning("warning: " + *reason);
  }
}

} // namespace

std::string for_strategies(std::string_view option, std::string_view what) {
  return fmt::format("{}: {}", fmt::join(ps::strategies_that_read(option), ", "), what);
}

std::optional<PstrainOptions> parse_pstrain_options(const core::Communicator& comm, int argc, char** argv) {
  PstrainOptions options;
  CLI::App app{
      "Trains a model on MPI ranks: workers compute gradients of their share of the data, servers keep the parameters "
      "and are read and written by one-sided communication."};
  app.name("pstrain");
  app.footer(footer());
  app.set_version_flag("--version", "pstrain " + core::build_stamp().at("version").get<std::string>());
  add_data_options(app, options);
  add_strategy_options(app, options);
  add_training_options(app, options);
  add_mode_options(app, options);
  add_resilience_options(app, options);
  add_drill_options(app, options);
  add_output_options(app, options);
  add_monitor_options(app, options.monitor);
  for (const char* name : {"--data", "--test", "--label", "--servers", "--topology", "--predict", "--checkpoint-dir"})
    app.get_option(name)->check(not_empty());
  for (const char* name : {"--output", "--metrics"}) app.get_option(name)->transform(output_name());
  if (answers_itself(comm, app, argc, argv)) return std::nullopt;
  for (const CLI::Option* option : app.get_options())
    if (option->count() > 0 && !option->get_positional()) options.given.insert(option->get_name());
  return options;
}

void complete_pstrain_options(PstrainOptions& o, int ranks) {
  if (o.data.empty()) throw InputError("give --data FILE, digits or synthetic:...");
  if (o.predicts()) return complete_prediction(o);
  if (o.model.empty()) throw InputError("give a model: ridge, logistic, softmax, mlp, cnn or transformer");
  const ModelDefaults& defaults = defaults_of(o.model);
  choose_strategy(o);
  suggest_known("strategy", o.training.strategy, names_in(ps::strategies(), &ps::StrategyInfo::name));
  const ps::StrategyInfo& strategy = ps::find_strategy(o.training.strategy);
  o.training.update.rule = o.rule.empty() ? defaults.rule : o.rule;
  check_pairings(o);
  complete_resilience_options(o);
  complete_pace(o);

  if (o.precision.empty()) o.precision = defaults.precision;
  if (o.servers.empty() && !strategy.needs_servers) o.servers = "0";
  if (o.servers.empty())
    o.servers = std::cmp_less(o.job.least_servers, ranks) ? std::to_string(o.job.least_servers) : "all";
  if (strategy.needs_servers && o.servers == "0")
    throw InputError(fmt::format("--strategy {} needs a server: give --servers 1 or more, or all", strategy.name));
  if (!strategy.needs_servers && o.servers != "0")
    throw InputError(fmt::format("--strategy {} has no servers: leave --servers out", strategy.name));
  if (o.epochs && o.gradients) throw InputError("give either --epochs or --gradients: one of them ends the run");
  if (!o.epochs && !o.gradients) o.epochs = defaults.epochs;
  if (o.training.target_loss && o.loss_sample == 0)
    throw InputError("--target-loss needs a loss to look at: leave --loss-sample 0 out");

  o.training.batch = o.batch.value_or(defaults.batch);
  complete_mode_options(o);
  if (o.memory != "auto") o.memory_limit = parse_memory_limit(o.memory);
  o.training.update.learning_rate = o.learning_rate.value_or(defaults.learning_rate);
  (void)ps::make_update_rule<double>(o.training.update, 0); // refuses unknown ones
  o.training.sparse_table = o.table == "sparse";
  if (o.training.sparse_table) ps::require_sparse_table_fits(o.training, o.model, o.l2);
  o.training.staleness = o.staleness == "inf" ? ps::TrainingOptions::kUnbounded : std::stoull(o.staleness);
  o.training.progress = !o.quiet;
}

void check_pstrain_files(const core::Communicator& comm, const PstrainOptions& options) {
  core::agree(comm, [&] {
    if (comm.rank() == 0) check_files(options);
  });
}

void take_over_from_checkpoint(const core::Communicator& comm, PstrainOptions& o) {
  if (!o.checkpoints.resume) return;
  const nlohmann::json before = core::agree(
      comm, [&] { return comm.rank() == 0 ? ps::newest_identity(o.checkpoints.directory) : nlohmann::json(); });
  const auto earlier = [&](const char* option, std::size_t otherwise) {
    const bool has = before.contains(option) && before.at(option).is_number_unsigned();
    return core::broadcast_value(comm, has ? before.at(option).get<std::size_t>() : otherwise, 0);
  };
  if (!o.checkpoints.elastic && o.workers == 0) o.workers = earlier("--workers", 0);
  if (o.training.parallel && !o.given.contains("--micro-batches"))
    o.training.parallel->micro_batches = o.spread.micro_batches = earlier("--micro-batches", o.spread.micro_batches);
}

ps::Roles roles_of(const PstrainOptions& options, int ranks) {
  std::size_t workers = options.workers;
  if (const auto& parallel = options.training.parallel; parallel && workers == 0)
    workers = std::max<std::size_t>(1, static_cast<std::size_t>(ranks) / parallel->pipeline / parallel->tensor);
  ps::Roles roles = ps::Roles::parse(options.servers, ranks, workers);
  ps::require_strategy_fits(options.training, roles);
  ps::check_pace(options.training.pace, roles.workers());
  if (const std::size_t replicas = options.training.replicas; replicas > 0 && replicas >= roles.servers().size())
    throw InputError(fmt::format("--replicas {}: must be fewer than the servers, of which there are {}", replicas,
                                 roles.servers().size()));
  return roles;
}

nlohmann::json identity_of(const PstrainOptions& o, const ps::Roles& roles, const ps::DataShape& shape,
                           std::uint64_t fingerprint) {
  const ps::TrainingOptions& t = o.training;
  nlohmann::json identity = {{"model", o.model},
                             {"--precision", o.precision},
                             {"--strategy", t.strategy},
                             {"--workers", roles.workers()},
                             {"rows of --data", shape.rows},
                             {"features of --data", shape.features},
                             {"classes of --data", shape.classes},
                             {"the fingerprint of --data", fmt::format("{:016x}", fingerprint)},
                             {"--batch", t.batch},
                             {"--optimizer", t.update.rule},
                             {"--learning-rate", t.update.learning_rate},
                             {"--momentum", t.update.momentum},
                             {"--seed", t.seed},
                             {"--l2", o.l2}};
  if (o.model == "mlp") identity["--hidden"] = o.hidden;
  if (o.model == "transformer")
    identity.update({{"--layers", o.encoder.layers}, {"--width", o.encoder.width}, {"--heads", o.encoder.heads}});
  const ps::StrategyInfo& strategy = ps::find_strategy(t.strategy);
  if (strategy.reads("local-steps")) identity["--local-steps"] = t.local_steps;
  if (strategy.needs_servers) identity["--table"] = o.table;
  if (strategy.reads("rho")) identity["--rho"] = t.rho ? nlohmann::json(*t.rho) : nlohmann::json();
  if (strategy.reads("topology")) identity["--topology"] = t.topology;
  const auto if_used = [](bool used, nlohmann::json value) { return used ? std::move(value) : nlohmann::json(); };
  identity["--compress"] = if_used(t.compresses(), t.compression);
  identity["--error-feedback"] = if_used(t.compresses(), o.error_feedback);
  identity["--coding"] = if_used(!t.coding.empty(), t.coding);
  identity["--tolerate"] = if_used(!t.coding.empty(), t.tolerated);
  identity["--alpha"] = if_used(o.alpha != 0, o.alpha);
  add_modes_to_identity(o, identity);
  return identity;
}

} // namespace drivers
