// The options of pstrain for models that are spread over ranks (docs/reference/parallel_training.md) and for federated training
// (docs/reference/federated.md), and what it says of such runs.
#include <algorithm>
#include <array>
#include <map>
#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "command_line.hpp"
#include "core/error.hpp"
#include "core/parse_integer.hpp"
#include "options.hpp"
#include "ps/detail/strategies/strategy.hpp"
#include "ps/federated/accountant.hpp"

namespace drivers {
namespace {

constexpr std::array kParallelOptions{"--parallel", "--micro-batches", "--schedule", "--zero", "--recompute"};
constexpr std::array kFederatedOptions{
    "--method", "--participation",    "--drop-outs", "--drop-out-rate", "--proximal",          "--server-learning-rate",
    "--clip",   "--noise-multiplier", "--delta",     "--noise-seed",    "--secure-aggregation"};

/// Unless they are given. Four keep the bubble below a fifth (Huang et al. 2019, section 2.3).
constexpr std::size_t kMicroBatchesOfAStage = 4;

void add_parallel_options(OptionTable& add, PstrainOptions& o) {
  add.group = "Model parallelism (allreduce)";
  add("parallel", o.parallel,
      "D workers (default: ranks / (P * T)), each with P pipeline stages whose layers are split T ways (defaults: 1); "
      "every option of this group implies --strategy allreduce",
      {"data=D,pipeline=P,tensor=T"});
  add("micro-batches", o.spread.micro_batches,
      "micro-batches per batch (default: 4 per pipeline stage, limited by the batch size; 1 without a pipeline)",
      {.least = 1});
  add("schedule", o.schedule,
      "pipeline schedule: gpipe runs all forward passes first, 1f1b alternates forward and backward passes",
      {.choices = {"gpipe", "1f1b"}});
  add("zero", o.spread.zero, "ZeRO stage: 1 shards the optimizer state across the workers, 2 also the gradients",
      {.placeholder = "0|1|2", .most = 2});
  add("recompute", o.spread.recompute, "save memory by recomputing activations (activation checkpointing)");
}

void add_federated_options(OptionTable& add, PstrainOptions& o) {
  add.group = "Federated training";
  ps::FederatedOptions& f = o.training.federated;
  add("federated", o.federated, "the same as --strategy federated");
  add("method", o.method, "FedAvg, FedProx (with a proximal term) or FedAdam (Adam on the server)",
      {.choices = {"fedavg", "fedprox", "fedadam"}});
  add("participation", f.participation, "fraction of the workers selected in each round", {.least = 1e-9, .most = 1});
  add("drop-outs", f.drop_outs, "number of selected workers that drop out in each round (default: 0)");
  add("drop-out-rate", f.drop_out_rate,
      "probability that a selected worker drops out, in addition to --drop-outs (default: 0)", {.most = 1});
  add("proximal", f.proximal, "weight mu of FedProx's proximal term", {.most = 1e9});
  add("server-learning-rate", f.server_learning_rate, "step size of the server (default: 1; fedadam: 0.01)",
      {.least = 1e-300, .most = 1e9});
  add("secure-aggregation", f.secure, "mask the updates, so that the server sees only their sum");
  add("clip", f.privacy.clip, "clip each worker's update to this norm", {.least = 1e-9, .most = 1e6});
  add("noise-multiplier", f.privacy.noise_multiplier,
      "differential privacy: add noise with standard deviation X times --clip to the sum of the updates",
      {.least = ps::kLeastNoiseMultiplier, .most = 1e6});
  add("delta", f.privacy.delta, "the delta for which epsilon is reported", {.least = 1e-300, .most = 1});
  add("noise-seed", f.privacy.noise_seed,
      "seed for reproducible experiments; anyone who knows it can remove the noise (default: a secret seed)");
}

/// The first of these options that the command line has, or null.
const char* first_given(const PstrainOptions& o, std::span<const char* const> options) {
  const auto found = std::ranges::find_if(options, [&](const char* option) { return o.given.contains(option); });
  return found == options.end() ? nullptr : *found;
}

/// The degrees that `text` names.
std::map<std::string, std::size_t> parse_degrees(const std::string& text) {
  std::map<std::string, std::size_t> degrees;
  std::istringstream items(text + ",");
  for (std::string item; std::getline(items, item, ',');) {
    const std::string name = item.substr(0, item.find('='));
    const std::size_t degree =
        core::parse_integer<std::size_t>(item.substr(std::min(name.size() + 1, item.size()))).value_or(0);
    if ((name != "data" && name != "pipeline" && name != "tensor") || degree == 0 || degree > ps::kMostWorkers ||
        !degrees.emplace(name, degree).second) {
      throw core::InputError(
          fmt::format("--parallel {}: data=D,pipeline=P,tensor=T is wanted, each at most once and from 1 to {}", text,
                      ps::kMostWorkers));
    }
  }
  return degrees;
}

void complete_parallel_options(PstrainOptions& o) {
  ps::ParallelOptions& spread = o.spread;
  for (const auto& [name, degree] :
       o.parallel.empty() ? std::map<std::string, std::size_t>() : parse_degrees(o.parallel)) {
    if (name == "data" && o.workers != 0 && o.workers != degree)
      throw core::InputError(fmt::format("--parallel data={} is the number of workers: leave --workers out", degree));
    (name == "data" ? o.workers : name == "pipeline" ? spread.pipeline : spread.tensor) = degree;
  }
  if (!o.given.contains("--micro-batches") && spread.pipeline > 1)
    spread.micro_batches = std::min(kMicroBatchesOfAStage * spread.pipeline, o.training.batch);
  if (o.schedule == "gpipe") spread.schedule = ps::PipelineSchedule::gpipe;
  o.training.parallel = spread;
}

void complete_federated_options(PstrainOptions& o) {
  ps::FederatedOptions& f = o.training.federated;
  if (o.method != "fedavg")
    f.method = o.method == "fedprox" ? ps::FederatedMethod::fedprox : ps::FederatedMethod::fedadam;
  if (o.given.contains("--proximal") && o.method != "fedprox")
    throw core::InputError("--proximal needs --method fedprox");
  const bool adds_noise = f.privacy.noise_multiplier > 0;
  if (const char* const option = first_given(o, std::array{"--delta", "--noise-seed"});
      option != nullptr && !adds_noise)
    throw core::InputError(fmt::format("{} needs --noise-multiplier", option));
  if (adds_noise && o.checkpoints.elastic)
    throw core::InputError(
        "--elastic does not go with --noise-multiplier: changing the workers would invalidate the privacy accounting");
  if (adds_noise && o.training.target_loss)
    throw core::InputError("--target-loss does not go with --noise-multiplier: the loss is computed without noise");
}

void describe_parallel(const PstrainOptions& o, const nlohmann::json& found, std::vector<std::string>& lines) {
  const auto count = [&](const char* key) { return found.at(key).get<std::size_t>(); };
  lines.push_back(fmt::format("ranks: {} data x {} pipeline x {} tensor{}", count("data_ranks"), count("stages"),
                              count("tensor_ranks"),
                              count("spare_ranks") == 0 ? "" : fmt::format(", {} spare", count("spare_ranks"))));
  if (count("stages") > 1) {
    lines.push_back(fmt::format("{} with {} micro-batches: bubble {:.3f}, (p-1)/(m+p-1) = {:.3f}", o.schedule,
                                count("micro_batches"), found.at("bubble").get<double>(),
                                found.at("bubble_predicted").get<double>()));
  }
  const auto most = [&](const char* key) {
    double bytes = 0;
    for (const nlohmann::json& rank : found.at("memory_by_rank")) bytes = std::max(bytes, rank.at(key).get<double>());
    return bytes / 1e6;
  };
  lines.push_back(
      fmt::format("peak MB per rank: parameters {:.3f}, gradients {:.3f}, optimizer {:.3f}, activations {:.3f}",
                  most("parameter_bytes"), most("gradient_bytes"), most("optimizer_bytes"), most("activation_bytes")));
}

void describe_federated(const PstrainOptions& o, const nlohmann::json& found, std::vector<std::string>& lines) {
  const auto count = [&](const char* key) { return found.at(key).get<std::uint64_t>(); };
  const ps::FederatedOptions& f = o.training.federated;
  std::string line = fmt::format("{}: {} rounds, {} updates requested, {} dropped out", o.method, count("rounds"),
                                 count("asked"), count("vanished"));
  if (f.secure) line += fmt::format("; masked, {} rounds had too few to unmask", count("abandoned_rounds"));
  lines.push_back(line);
  if (count("asked") == count("vanished") || count("abandoned_rounds") == count("rounds"))
    lines.emplace_back("warning: no update has reached the server");
  if (f.privacy.noise_multiplier == 0) return;
  if (found.at("epsilon").is_null()) {
    lines.push_back("privacy: no epsilon, as " + found.at("why_no_epsilon").get<std::string>());
    return;
  }
  lines.push_back(fmt::format("privacy of a worker's rows: epsilon {:.4g} at delta {:g}{}",
                              found.at("epsilon").get<double>(), found.at("delta").get<double>(),
                              f.privacy.noise_seed ? ", against those who do not know --noise-seed" : ""));
  lines.emplace_back("  it covers the model file, for this assignment of rows to workers");
  lines.emplace_back("  it does not cover this output, metrics, the live view and checkpoints, which have no noise");
}

} // namespace

void add_mode_options(OptionTable& add, PstrainOptions& options) {
  add_parallel_options(add, options);
  add_federated_options(add, options);
}

void choose_strategy(PstrainOptions& o) {
  const char* const parallel = first_given(o, kParallelOptions);
  std::string& strategy = o.training.strategy;
  if (!o.given.contains("--strategy") && (o.federated || parallel != nullptr))
    strategy = o.federated ? "federated" : "allreduce";
  const auto require = [&](const char* option, std::string_view mode) {
    const std::vector<std::string_view> readers = ps::strategies_that_read(mode);
    if (option != nullptr && std::ranges::find(readers, strategy) == readers.end())
      throw core::InputError(
          fmt::format("{} does not go with --strategy {}; it is for {}", option, strategy, fmt::join(readers, ", ")));
  };
  require(parallel, "parallel");
  require(o.federated ? "--federated" : first_given(o, kFederatedOptions), "federated");
}

void complete_mode_options(PstrainOptions& o) {
  o.federated = ps::find_strategy(o.training.strategy).reads("federated");
  if (o.federated) complete_federated_options(o);
  if (first_given(o, kParallelOptions) != nullptr) complete_parallel_options(o);
}

/// Stages, schedule, recomputation and ZeRO's stage 1 may change: they change no bit. A run without an option
/// has null for it, so that the difference is found from both sides.
void add_modes_to_identity(const PstrainOptions& o, nlohmann::json& identity) {
  const auto unless = [](bool is_usual, nlohmann::json value) {
    return is_usual ? nlohmann::json() : std::move(value);
  };
  identity["--parallel tensor"] = unless(!o.training.parallel, o.spread.tensor);
  identity["--micro-batches"] = unless(!o.training.parallel, o.spread.micro_batches);
  identity["--zero"] = unless(o.spread.zero < 2, o.spread.zero);
  if (!o.federated) return;
  const ps::FederatedOptions& f = o.training.federated;
  identity.update({{"--method", o.method},
                   {"--participation", f.participation},
                   {"--drop-outs", f.drop_outs},
                   {"--drop-out-rate", f.drop_out_rate},
                   {"--proximal", f.proximal},
                   {"--server-learning-rate", unless(!f.server_learning_rate, f.server_learning_rate.value_or(0))},
                   {"--secure-aggregation", f.secure},
                   {"--clip", f.privacy.clip},
                   {"--noise-multiplier", f.privacy.noise_multiplier},
                   {"--noise-seed", unless(!f.privacy.noise_seed, f.privacy.noise_seed.value_or(0))}});
}

std::vector<std::string> describe_findings(const PstrainOptions& o, const nlohmann::json& findings) {
  std::vector<std::string> lines;
  if (findings.contains("parallel")) describe_parallel(o, findings.at("parallel"), lines);
  if (findings.contains("federated")) describe_federated(o, findings.at("federated"), lines);
  if (findings.contains("consensus")) {
    const nlohmann::json& found = findings.at("consensus");
    const auto period = found.at("period").get<std::size_t>();
    lines.push_back(fmt::format("{}: spectral gap {:.4g}{}; consensus distance {:.3g}, the gap predicts up to {:.3g}",
                                o.training.topology, found.at("spectral_gap").get<double>(),
                                period == 1 ? "" : fmt::format(" in {} rounds", period),
                                found.at("distance").get<double>(), found.at("distance_predicted").get<double>()));
  }
  return lines;
}

} // namespace drivers
