#include "training.hpp"

#include <algorithm>
#include <memory>
#include <numeric>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/mpi/agreement.hpp"
#include "ps/compression/compressor.hpp"
#include "ps/trainer.hpp"

namespace python {
namespace {

std::vector<int> all_ranks(const core::Communicator& comm) {
  std::vector<int> ranks(static_cast<std::size_t>(comm.size()));
  std::iota(ranks.begin(), ranks.end(), 0);
  return ranks;
}

/// The model of an estimator. It asks before each gradient whether the user wants to stop. Its features were scaled,
/// each by its own factor, so each has its own regularisation.
template <class T>
class EstimatorModel final : public ps::Model<T> {
 public:
  /// `feature_l2`: what is added to the model's l2 for each row of the first tensor, or empty. `check` may be null.
  EstimatorModel(ps::Model<T>& model, const std::vector<double>& feature_l2, const InterruptCheck* check)
      : model_(model), check_(check) {
    for (const double l2 : feature_l2)
      added_l2_.resize(added_l2_.size() + model.tensors().front().count / feature_l2.size(), static_cast<T>(l2));
  }

  [[nodiscard]] const std::string& kind() const noexcept override { return model_.kind(); }
  [[nodiscard]] std::span<const ps::Tensor> tensors() const noexcept override { return model_.tensors(); }
  [[nodiscard]] std::size_t parameter_count() const noexcept override { return model_.parameter_count(); }
  [[nodiscard]] std::size_t outputs() const noexcept override { return model_.outputs(); }
  [[nodiscard]] double l2() const noexcept override { return model_.l2(); }
  [[nodiscard]] double flops_per_row() const noexcept override { return model_.flops_per_row(); }
  void initialise(std::span<T> parameters, std::uint64_t seed) const override { model_.initialise(parameters, seed); }
  double loss_and_gradient(std::span<const T> parameters, const ps::Batch<T>& batch, std::span<T> gradient,
                           const ps::GradientReady& ready) override {
    if (check_ != nullptr) (*check_)();
    if (added_l2_.empty()) return model_.loss_and_gradient(parameters, batch, gradient, ready);
    double penalty = 0;
    const double loss =
        model_.loss_and_gradient(parameters, batch, gradient, [&](std::size_t first, std::size_t count) {
          for (std::size_t i = first; i < std::min(first + count, added_l2_.size()); ++i) {
            gradient[i] += added_l2_[i] * parameters[i];
            penalty += static_cast<double>(added_l2_[i] * parameters[i] * parameters[i]);
          }
          if (ready) ready(first, count);
        });
    return loss + penalty / 2;
  }
  [[nodiscard]] ps::Evaluation evaluate(std::span<const T> parameters, const ps::Batch<T>& batch) override {
    return model_.evaluate(parameters, batch);
  }
  void predict(std::span<const T> parameters, const ps::Batch<T>& batch, std::span<T> output) override {
    model_.predict(parameters, batch, output);
  }

 private:
  ps::Model<T>& model_;
  const InterruptCheck* check_;
  std::vector<T> added_l2_; // by parameter
};

ps::TrainingOptions training_options_of(const nlohmann::json& settings) {
  ps::TrainingOptions options = strategy_options_of(settings);
  settings.at("batch").get_to(options.batch);
  settings.at("seed").get_to(options.seed);
  options.gradients =
      ps::gradients_for(settings.at("epochs"), settings.at("rows"), settings.at("workers"), options.batch);
  return options;
}

} // namespace

ps::TrainingOptions strategy_options_of(const nlohmann::json& settings) {
  ps::TrainingOptions options;
  settings.at("strategy").get_to(options.strategy);
  settings.at("optimizer").get_to(options.update.rule);
  settings.at("learning_rate").get_to(options.update.learning_rate);
  options.staleness = settings.value("staleness", options.staleness);
  options.local_steps = settings.value("local_steps", options.local_steps);
  options.topology = settings.value("topology", options.topology);
  options.backups = settings.value("backup", options.backups);
  options.compression = ps::full_scheme_name(settings.value("compress", options.compression));
  if (settings.contains("rho")) options.rho = settings.at("rho").get<double>();
  return options;
}

ParameterTable::ParameterTable(const core::Communicator& world, std::size_t size)
    : comm(world.duplicate()),
      values(comm, size, all_ranks(comm)),
      clocks(comm, static_cast<std::size_t>(comm.size()), 0) {}

std::vector<std::size_t> workers_here(const core::Communicator& world, std::size_t workers) {
  return ps::Roles::colocated(world.size(), workers).workers_of(world.rank());
}

template <class T>
Trained<T> train(const core::Communicator& world, const std::string& settings, std::vector<ps::Examples<T>> shares,
                 const std::vector<std::string>& states, const InterruptCheck& check) {
  const nlohmann::json given = nlohmann::json::parse(settings);
  const core::Communicator comm = world.duplicate(); // as for a ParameterTable
  const ps::TrainingOptions options = core::agree(comm, [&] { return training_options_of(given); });
  const ps::Roles roles = core::agree(comm, [&] {
    return ps::Roles::parse(ps::find_strategy(options.strategy).needs_servers ? "all" : "0", comm.size(),
                            given.at("workers"));
  });
  ps::Dataset<T> data;
  data.shape = {.rows = given.at("rows"), .features = given.at("features"), .classes = given.at("classes")};
  data.shares = std::move(shares);
  const std::unique_ptr<ps::Model<T>> model = core::agree(comm, [&] {
    return ps::make_model<T>({given.at("model"), data.shape, given.at("l2"), given.at("hidden")});
  });
  // A worker that left alone would keep the others waiting.
  EstimatorModel<T> estimator(*model, given.at("feature_l2").get<std::vector<double>>(),
                              comm.size() == 1 ? &check : nullptr);
  const ps::Examples<T> no_sample;
  ps::Trainer<T> trainer(comm, roles, options, estimator, data, no_sample);
  if (!states.empty()) {
    std::vector<ps::TrainerState> earlier;
    core::agree(comm, [&] {
      for (auto i = static_cast<std::size_t>(comm.rank()); i < states.size();
           i += static_cast<std::size_t>(comm.size()))
        earlier.push_back({core::checkpoint::unpack(std::as_bytes(std::span(states[i]))), given.at("state")});
    });
    trainer.start_from(std::move(earlier));
  }
  const ps::TrainingReport report = trainer.run();
  const ps::TrainerState state = trainer.state();
  const core::checkpoint::Bytes packed = core::checkpoint::pack(state.part);

  nlohmann::json document = report.to_json(options.batch);
  document["state"] = state.strategy;
  document["diverged"] = report.diverged;
  document["train_loss"] = report.train.loss_sum / static_cast<double>(report.train.rows);
  for (const ps::Tensor& tensor : model->tensors())
    document["tensors"].push_back({{"name", tensor.name}, {"shape", tensor.shape}, {"first", tensor.first}});
  return {{trainer.parameters().begin(), trainer.parameters().end()},
          document.dump(),
          {reinterpret_cast<const char*>(packed.data()), packed.size()}};
}

template Trained<float> train(const core::Communicator&, const std::string&, std::vector<ps::Examples<float>>,
                              const std::vector<std::string>&, const InterruptCheck&);
template Trained<double> train(const core::Communicator&, const std::string&, std::vector<ps::Examples<double>>,
                               const std::vector<std::string>&, const InterruptCheck&);

} // namespace python
