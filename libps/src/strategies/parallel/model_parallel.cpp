// The strategy around the stages: rounds in lockstep, the curve of losses, checkpoints and the findings.
//
// A checkpoint has every parameter once, under its index in the whole model, as those of `allreduce` have; so it is
// restored on any grid. No survivor has the parameters of a dead stage: after a death the run goes back to one.
#include "strategies/parallel/model_parallel.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "strategies/consistency/lockstep_loop.hpp"
#include "strategies/parallel/pipeline_stage.hpp"
#include "strategies/training/state_tables.hpp"

namespace ps {
namespace {

template <class T>
class ModelParallel final : public Strategy<T> {
 public:
  /// Collective.
  ModelParallel(const TrainingSite<T>& site, const Network<T>& network);

  void train(std::uint64_t rounds, StopAsked stop_asked) override {
    loop_.run(rounds, stop_asked, nullptr, [this] { train_round(); });
  }
  [[nodiscard]] std::uint64_t rounds_done() const noexcept override { return loop_.round(); }
  [[nodiscard]] bool stopped() const noexcept override { return loop_.stopped(); }
  void read_parameters(std::span<T> parameters) override {
    collect(parameters);
    core::broadcast(comm_, parameters, 0);
  }
  void add_findings(nlohmann::json& findings) override;
  [[nodiscard]] core::checkpoint::Part save() override;
  [[nodiscard]] nlohmann::json describe() override {
    return {{"version", loop_.round()}, {"rule_steps", loop_.round()}};
  }
  void restore(std::span<const std::uint64_t> rounds, std::vector<core::checkpoint::Part> parts,
               const nlohmann::json& meta) override;

 private:
  void train_round();
  /// Rank 0 evaluates the whole model when its monitor wants to. Collective.
  void watch_loss(std::uint64_t rounds);
  /// All parameters on rank 0; other ranks may pass an empty span. Collective.
  void collect(std::span<T> whole);

  TrainingSite<T> site_;
  const Network<T>* network_;
  const ParallelOptions& options_;
  LockstepLoop<T> loop_;
  core::Communicator comm_;
  Grid grid_;
  GridGroups groups_;
  std::optional<PipelineStage<T>> stage_; // none on a spare rank
};

template <class T>
ModelParallel<T>::ModelParallel(const TrainingSite<T>& site, const Network<T>& network)
    : site_(site),
      network_(&network),
      options_(*site.options.parallel),
      loop_(site, 1),
      comm_(site.comm.duplicate()),
      grid_(Grid::fit(site.roles.workers(), options_, comm_.size())),
      groups_(comm_, grid_) {
  const bool is_spare = comm_.rank() >= grid_.ranks();
  ModelSlice<T> slice = core::agree(
      comm_, [&] { return ModelSlice<T>(network, options_, grid_, grid_.place_of(is_spare ? 0 : comm_.rank())); });
  if (!is_spare) stage_.emplace(site, network, groups_, std::move(slice));
}

template <class T>
void ModelParallel<T>::train_round() {
  if (stage_) stage_->train_round(loop_.round());
  Measurements& measured = site_.measured;
  measured.gradients += site_.workers.size();
  measured.clock_lead.add(0, site_.workers.size());
  measured.version_staleness.add(0, site_.workers.size());
  if (grid_.stages > 1 || grid_.ranks() < comm_.size()) core::quiet_barrier(comm_); // some ranks wait for long
  watch_loss(loop_.round() + 1);
}

template <class T>
void ModelParallel<T>::watch_loss(std::uint64_t rounds) {
  LossMonitor<T>& monitor = site_.monitor;
  const std::uint64_t gradients = rounds * site_.roles.workers();
  if (monitor.may_count()) monitor.count(gradients);
  if (core::broadcast_value(comm_, monitor.may_look() && monitor.due(rounds) ? 1 : 0, 0) == 0) return;
  const core::Stopwatch reading;
  std::vector<T> whole(comm_.rank() == 0 ? network_->parameter_count() : 0);
  collect(whole);
  if (comm_.rank() == 0) monitor.look(rounds, gradients, whole, reading.seconds());
}

template <class T>
void ModelParallel<T>::collect(std::span<T> whole) {
  const auto for_each_message = [](std::span<T> values, auto&& transfer) {
    core::for_each_piece(values.size(), [&](std::size_t first, int length) {
      core::Request request = transfer(values.subspan(first, static_cast<std::size_t>(length)));
      wait_politely(request);
    });
  };
  if (comm_.rank() != 0) {
    if (!stage_ || groups_.data.rank() != 0) return;
    return for_each_message(stage_->parameters(), [&](auto piece) { return core::start_send<T>(comm_, piece, 0, 0); });
  }
  for (int rank = 0; rank < grid_.ranks(); rank += static_cast<int>(grid_.data)) {
    const ModelSlice<T> slice(*network_, options_, grid_, grid_.place_of(rank));
    std::vector<T> received(rank == 0 ? 0 : slice.parameter_count());
    for_each_message(received, [&](auto piece) { return core::start_receive(comm_, piece, rank, 0); });
    const std::span<const T> values = rank == 0 ? stage_->parameters() : std::span(received);
    slice.for_each_run([&](const auto& run) { std::copy_n(&values[run.first], run.count, &whole[run.whole_first]); });
  }
}

template <class T>
core::checkpoint::Part ModelParallel<T>::save() {
  core::checkpoint::Part part;
  if (!stage_) return part;
  ShardedOptimiser<T>& optimiser = stage_->optimiser();
  std::vector<std::uint64_t> index;
  std::vector<std::size_t> from;
  stage_->slice().for_each_run([&](const auto& run) {
    const std::size_t end = std::min(run.first + run.count, optimiser.shard_end());
    for (std::size_t i = std::max(run.first, optimiser.shard_begin()); i < end && !run.is_copy; ++i) {
      index.push_back(run.whole_first + i - run.first);
      from.push_back(i);
    }
  });
  part.push_back(
      scattered_parameter_table<T>(index, from, stage_->parameters(), optimiser.rule(), optimiser.rule_begin()));
  return part;
}

/// Each rank takes an even share of the checkpoint; then the parameters and each state pass by all ranks in turn.
template <class T>
void ModelParallel<T>::restore(std::span<const std::uint64_t> rounds, std::vector<core::checkpoint::Part> parts,
                               const nlohmann::json& meta) {
  const ShardMap shares(network_->parameter_count(), static_cast<std::size_t>(comm_.size()));
  std::vector<T> mine(shares.length(static_cast<std::size_t>(comm_.rank())));
  const auto share = make_update_rule<T>(site_.options.update, mine.size());
  take_parameters<T>(
      comm_, parts, [&](std::size_t index) { return static_cast<int>(shares.server_of(index)); }, mine, share.get());
  std::vector<T> whole = core::all_gather_varying<T>(comm_, mine);
  if (stage_) stage_->slice().take_from(whole, stage_->parameters());
  for (std::size_t s = 0; s < share->state().size(); ++s) {
    whole = core::all_gather_varying<T>(comm_, share->state()[s].values);
    if (!stage_) continue;
    ShardedOptimiser<T>& optimiser = stage_->optimiser();
    stage_->slice().take_from(whole, optimiser.rule().state()[s].values, optimiser.rule_begin());
  }
  if (stage_) stage_->optimiser().rule().set_steps(meta.at("rule_steps").get<std::uint64_t>());
  loop_.restore(rounds.front());
}

template <class T>
void ModelParallel<T>::add_findings(nlohmann::json& findings) {
  const double busy = core::all_reduce_value(comm_, stage_ ? stage_->busy_seconds() : 0.0, core::Reduce::sum);
  const double span = core::all_reduce_value(comm_, stage_ ? stage_->schedule_seconds() : 0.0, core::Reduce::max);
  nlohmann::json memory = nlohmann::json::array();
  for (const RankMemory& rank : core::all_gather(comm_, stage_ ? stage_->memory() : RankMemory())) {
    memory.push_back({{"parameter_bytes", rank.parameters},
                      {"gradient_bytes", rank.gradients},
                      {"optimizer_bytes", rank.optimiser},
                      {"activation_bytes", rank.activations}});
  }
  const auto waits = static_cast<double>(grid_.stages - 1);
  findings["parallel"] = {{"data_ranks", grid_.data},
                          {"stages", grid_.stages},
                          {"tensor_ranks", grid_.tensor},
                          {"spare_ranks", comm_.size() - grid_.ranks()},
                          {"micro_batches", options_.micro_batches},
                          {"bubble", span > 0 ? 1 - busy / grid_.ranks() / span : 0.0},
                          {"bubble_predicted", waits / (static_cast<double>(options_.micro_batches) + waits)},
                          {"memory_by_rank", std::move(memory)}};
}

} // namespace

template <class T>
std::unique_ptr<Strategy<T>> make_model_parallel(const TrainingSite<T>& site) {
  const auto* const network = dynamic_cast<const Network<T>*>(&site.model);
  if (network == nullptr) throw core::InputError("only the models of make_model() can be spread over ranks");
  return std::make_unique<ModelParallel<T>>(site, *network);
}

template std::unique_ptr<Strategy<float>> make_model_parallel(const TrainingSite<float>&);
template std::unique_ptr<Strategy<double>> make_model_parallel(const TrainingSite<double>&);

} // namespace ps
