// Trains a graph network on all training vertices at once, a layer a superstep, with Adam.
//
// An epoch is a pass forward and one back, and, if there are vertices to validate on, a pass forward without dropout. The
// parameters with the least validation loss, or else the last ones, predict in a final pass. Every rank makes the same
// update. A checkpoint has the parameters only: a run that resumes repeats the layers of the pass that it is in.
#include <algorithm>
#include <array>
#include <cmath>
#include <limits>

#include "core/error.hpp"
#include "core/mpi/agreement.hpp"
#include "core/run/status.hpp"
#include "graph_network.hpp"
#include "learn/algorithms.hpp"
#include "pregel/error.hpp"
#include "pregel/part/part_program.hpp"
#include "ps/update/update_rule.hpp"

namespace learn {
namespace {

constexpr pregel::KernelOption<std::uint64_t> kEpochs{
    .name = "epochs", .default_value = 200, .help = "updates of the parameters", .least = 1, .most = 1e9};
constexpr pregel::KernelOption<double> kAdamRate{
    .name = "learning-rate", .default_value = 0.01, .help = "step size of Adam", .least = 1e-9, .most = 10};
constexpr pregel::KernelOption<double> kDropout{.name = "dropout",
                                                .default_value = 0.5,
                                                .help = "fraction of each layer's inputs that training drops",
                                                .least = 0,
                                                .most = 0.99};
constexpr pregel::KernelOption<double> kL2{
    .name = "l2", .default_value = 5e-4, .help = "L2 penalty on the first layer's weights", .least = 0, .most = 1e6};

class ClassifyProgram final : public pregel::PartProgram {
 public:
  /// Collective.
  ClassifyProgram(const pregel::DistributedGraph& graph, const pregel::AlgorithmOptions& options, std::uint64_t seed)
      : graph_(graph),
        vertices_(read_labelled_vertices(graph, options)),
        shape_{options.variant == "sage", std::vector<std::size_t>(options.layers + 1, options.width),
               options[kDropout], seed},
        epochs_(options[kEpochs]),
        l2_(options[kL2]) {
    shape_.widths.front() = vertices_.width;
    shape_.widths.back() = vertices_.classes.size();
    for (const Split split : vertices_.splits) ++counts_.at(static_cast<std::size_t>(split));
    core::all_reduce(*graph.comm, std::span<std::uint64_t>(counts_), core::Reduce::sum);
    core::agree(*graph.comm, [&] {
      best_ = parameters_ = shape_.start_parameters();
      gradient_.resize(parameters_.size());
      rule_ = ps::make_update_rule<float>({.rule = "adam", .learning_rate = options[kAdamRate]}, parameters_.size());
    });
  }

  [[nodiscard]] std::uint64_t steps() const noexcept { return epochs_ * steps_an_epoch() + shape_.layers(); }

  /// Local.
  [[nodiscard]] pregel::ResultTable predictions() const {
    std::vector<std::int64_t> labels;
    std::vector<double> probabilities;
    for (const pregel::LocalId v : graph_.ascending) {
      const std::span<const float> row = network_->probabilities(index(v));
      labels.push_back(std::ranges::max_element(row) - row.begin());
      probabilities.push_back(std::round(std::ranges::max(row) * 1e6) / 1e6);
    }
    pregel::ResultTable result{pregel::ids_ascending(graph_), {}};
    result.columns.push_back({"predicted", std::move(labels)});
    result.labels["predicted"] = vertices_.classes;
    result.columns.push_back({"probability", std::move(probabilities)});
    return result;
  }

 private:
  struct Score {
    double loss, accuracy;
  };

  [[nodiscard]] std::uint64_t count_of(Split split) const { return counts_.at(static_cast<std::size_t>(split)); }
  [[nodiscard]] std::uint64_t steps_an_epoch() const {
    return shape_.layers() * (count_of(Split::validation) > 0 ? 3 : 2);
  }

  void declare(pregel::PartState& state) override {
    state.keep(best_epoch_);
    state.keep(best_loss_);
    state.keep(std::span(parameters_));
    state.keep(std::span(best_));
    for (const auto& moments : rule_->state()) state.keep(moments.values);
  }

  void step(pregel::GraphPart& part) override {
    if (!network_) network_ = std::make_unique<GraphNetwork>(part, shape_, vertices_);
    const std::uint64_t epoch = part.superstep() / steps_an_epoch(), phase = part.superstep() % steps_an_epoch();
    const std::size_t layers = shape_.layers();
    compute_layer(part, epoch, phase);
    part.count(graph_.local_count, 0);
    if (phase + 1 == 2 * layers) update(epoch);
    if (phase + 1 == 3 * layers) validate(part, epoch);
    if (part.superstep() + 1 < steps()) return part.stay_active();
    for (const auto& [name, split] :
         {std::pair{"train", Split::train}, {"validation", Split::validation}, {"test", Split::test}}) {
      if (count_of(split) == 0) continue;
      const Score found = score(part, split);
      part.report(name + std::string("_loss"), found.loss);
      part.report(name + std::string("_accuracy"), found.accuracy);
    }
    part.report("best_epoch", static_cast<double>(best_epoch_));
    part.halt();
  }

  void compute_layer(pregel::GraphPart& part, std::uint64_t epoch, std::uint64_t phase) {
    const std::size_t layers = shape_.layers(), layer = phase % layers;
    if (epoch == epochs_)
      network_->forward(part, layer, best_, std::nullopt);
    else if (phase / layers == 1)
      network_->backward(part, layers - 1 - layer, parameters_, gradient_);
    else
      network_->forward(part, layer, parameters_, phase < layers ? std::optional(epoch) : std::nullopt);
  }

  /// As Kipf and Welling do, only the weights of the first layer are penalised.
  void update(std::uint64_t epoch) {
    const std::size_t penalised = shape_.widths.front() * shape_.columns(0);
    std::vector<float> mean(gradient_.size());
    for (std::size_t i = 0; i < mean.size(); ++i) {
      mean[i] = static_cast<float>(gradient_[i] / static_cast<double>(count_of(Split::train)) +
                                   (i < penalised ? l2_ * parameters_[i] : 0));
      if (!std::isfinite(mean[i])) throw core::Error("the training has diverged; try a smaller learning rate");
    }
    rule_->set_steps(epoch);
    rule_->apply(parameters_, mean);
    if (count_of(Split::validation) == 0) keep_as_best(epoch);
  }

  void validate(pregel::GraphPart& part, std::uint64_t epoch) {
    const double loss = score(part, Split::validation).loss;
    if (!(loss < best_loss_)) return;
    best_loss_ = loss;
    keep_as_best(epoch);
  }

  void keep_as_best(std::uint64_t epoch) {
    std::ranges::copy(parameters_, best_.begin());
    best_epoch_ = epoch + 1;
  }

  [[nodiscard]] Score score(pregel::GraphPart& part, Split split) const {
    core::ExactSum losses;
    std::uint64_t right = 0;
    for (std::size_t v = 0; v < graph_.local_count; ++v) {
      if (vertices_.splits[v] != split) continue;
      const std::span<const float> row = network_->probabilities(v);
      losses.add(
          -std::log(std::max(row[static_cast<std::size_t>(vertices_.labels[v])], std::numeric_limits<float>::min())));
      right += std::ranges::max_element(row) - row.begin() == vertices_.labels[v] ? 1 : 0;
    }
    double loss = 0;
    part.together([&] { loss = core::sum_over_ranks(*graph_.comm, losses); });
    const auto count = static_cast<double>(count_of(split));
    return {loss / count, static_cast<double>(part.reduce(right, core::Reduce::sum)) / count};
  }

  void restore(pregel::GraphPart& part, const core::checkpoint::Part& /*tables*/) override {
    network_ = std::make_unique<GraphNetwork>(part, shape_, vertices_);
    const std::uint64_t epoch = part.superstep() / steps_an_epoch(), phase = part.superstep() % steps_an_epoch();
    for (std::uint64_t done = phase < 2 * shape_.layers() ? 0 : 2 * shape_.layers(); done < phase; ++done)
      compute_layer(part, epoch, done);
  }

  const pregel::DistributedGraph& graph_;
  LabelledVertices vertices_;
  NetworkShape shape_;
  std::uint64_t epochs_;
  double l2_;
  std::array<std::uint64_t, 4> counts_{}; // of the vertices of all ranks, by Split
  std::vector<float> parameters_, best_;
  std::vector<double> gradient_;
  std::unique_ptr<ps::UpdateRule<float>> rule_;
  std::uint64_t best_epoch_ = 0;
  double best_loss_ = std::numeric_limits<double>::infinity();
  std::unique_ptr<GraphNetwork> network_;
};

} // namespace

pregel::Algorithm classify_algorithm() {
  pregel::Algorithm entry{
      .name = "classify",
      .summary = "a class for each vertex, learnt from features and some labels (GCN, GraphSAGE)",
      .variants = {"standard", "sage"},
      .options = {"seed"},
      .reads_weights = true,
      .reads_rows = true,
      .by_part = {"standard", "sage"},
      .parameters = {kLabelColumn, kSplitColumn, kIgnoredColumns,
                     pregel::with_member_default(
                         {"layers", &pregel::AlgorithmOptions::layers, "number of layers", 1, 64}),
                     pregel::with_member_default(
                         {"width", &pregel::AlgorithmOptions::width, "units in each hidden layer", 1, 4096}),
                     kEpochs, kAdamRate, kDropout, kL2},
      .variant_help = "standard is a graph convolutional network, sage is GraphSAGE with the mean of all neighbours",
      .lacks = {"trace-vertices", "relay-exchange"},
      .bytes_a_vertex = [](const pregel::AlgorithmOptions& all) { return 4 * all.width * (all.layers + 4); },
      .reads_vertex_table = true,
      .scores = {"train_accuracy", "validation_accuracy", "test_accuracy", "test_loss"},
      .example = "--vertices vertices.csv --output classes.csv"};
  entry.needs = [](const pregel::AlgorithmOptions&) {
    return pregel::GraphNeeds{.path = pregel::MessagePath::both_ways, .weights = true, .push = false, .simple = true};
  };
  entry.run = [](const pregel::DistributedGraph& graph, core::ThreadTeam& team, const pregel::AlgorithmOptions& options,
                 const pregel::RunOptions& run_options) {
    ClassifyProgram program(graph, options, run_options.seed);
    if (run_options.max_supersteps < program.steps())
      throw core::InputError("classify predicts at its end only: limit its epochs instead of its supersteps");
    core::begin_status("classify", {.steps = program.steps()});
    pregel::AlgorithmRun run{pregel::run_part_program(program, graph, team, run_options), {}};
    run.result = program.predictions();
    return run;
  };
  return entry;
}

} // namespace learn
