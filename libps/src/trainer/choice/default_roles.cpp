#include "trainer/choice/default_roles.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/run/option_name.hpp"
#include "ps/detail/strategies/strategy.hpp"
#include "strategies/capabilities.hpp"
#include "strategies/training/worker.hpp"
#include "trainer/choice/fitted_steps.hpp"
#include "trainer/choice/model_defaults.hpp"

namespace ps::detail {
namespace {

/// How many workers have enough to compute between two exchanges. It does not depend on the network, as results must not.
double workers_with_enough_rows(const TrainingSettings& o, const DataTraits& data) {
  constexpr double kEntriesOfAPass = 200'000; // about a millisecond
  constexpr double kRowsOfSparseSteps = 50'000;
  constexpr double kFlopsOfAnEpoch = 5e7;
  const auto rows = static_cast<double>(data.shape.rows);
  if (o.training.makes_whole_passes()) {
    constexpr std::size_t kEntriesLikeALoss = 10;
    const std::size_t outputs = o.model == "softmax" ? data.shape.classes : 1;
    return rows * static_cast<double>((data.entries + kEntriesLikeALoss) * outputs) / kEntriesOfAPass;
  }
  if (o.training.sparse_table) return rows / kRowsOfSparseSteps;
  try {
    return rows * make_model<float>(o.model_options(data.shape))->flops_per_row() / kFlopsOfAnEpoch;
  } catch (const core::InputError&) { // training will refuse the data
    return rows;
  }
}

/// Generated data are for experiments, and these options speak of single workers or of what each one does.
bool may_leave_ranks_idle(const TrainingSettings& o) {
  const PaceOptions& pace = o.training.pace;
  const bool is_paced = pace.gradient_seconds > 0 || !pace.stragglers.empty();
  return !o.has_generated_data && !o.batch && o.alpha == 0 && !is_paced;
}

} // namespace

bool leaves_roles_open(const TrainingSettings& o) {
  return !o.stated.strategy && o.servers.empty() && !o.gradients && !o.federated && !o.training.parallel &&
         first_asked(o.training, &Capability::needs_fixed_roles, true) == nullptr;
}

bool leaves_method_open(const TrainingSettings& o) {
  const TrainingOptions& t = o.training;
  const bool states_steps = o.learning_rate || o.batch || o.epochs || o.gradients || t.target_loss;
  const bool watches_sample = t.loss_every != 0 || (o.stated.loss_sample && o.loss_sample != 0);
  TrainingOptions asked = t;
  asked.stopping = {}; // an earlier choice has set it
  const bool needs_batches = first_asked(asked, &Capability::with_whole_passes, false) != nullptr;
  return !o.stated.strategy && !o.federated && !t.parallel && !needs_batches && !states_steps && !watches_sample &&
         !o.stated.drill;
}

Roles roles_of(const TrainingSettings& options, const std::string& servers, std::size_t workers, int ranks) {
  if (const auto& parallel = options.training.parallel; parallel && workers == 0)
    workers = std::max<std::size_t>(1, static_cast<std::size_t>(ranks) / parallel->pipeline / parallel->tensor);
  Roles roles = Roles::parse(servers, ranks, workers);
  require_strategy_fits(options.training, roles);
  check_pace(options.training.pace, roles.workers());
  if (const std::size_t replicas = options.training.replicas; replicas > 0 && replicas >= roles.servers().size())
    throw core::InputError(fmt::format("{} {}: must be fewer than the servers, of which there are {}",
                                       core::option_name("replicas"), replicas, roles.servers().size()));
  return roles;
}

Roles open_roles(TrainingSettings& o, const DataTraits& data, std::size_t workers, int ranks) {
  if (workers == 0) {
    workers = static_cast<std::size_t>(ranks);
    if (data.has_all_rows && may_leave_ranks_idle(o))
      workers = static_cast<std::size_t>(std::clamp<double>(workers_with_enough_rows(o, data), 1, ranks));
  }
  // An all-reduce has the same bits as servers on all ranks, and leaves the whole model with every survivor.
  const bool all_compute = std::cmp_greater_equal(workers, ranks);
  const bool is_dense = !o.training.sparse_table && !o.training.makes_whole_passes();
  const bool reduces = all_compute && is_dense && ranks > 1;
  o.training.strategy = reduces ? "allreduce" : "sync";
  const Roles on_all = roles_of(o, reduces ? "0" : "all", workers, ranks);
  return all_compute ? on_all : Roles::on_first_ranks(ranks, workers);
}

double fit_to_workers(TrainingSettings& o, std::size_t rows, std::size_t workers) {
  constexpr std::size_t kMostBatchesInOne = 16, kLeastBatch = 8;
  constexpr double kMostMomentum = 0.9;
  constexpr double kBatchesWithoutLoss = 8; // so many can be joined before more epochs are needed
  constexpr double kEnoughUpdates = 100;
  TrainingOptions& t = o.training;
  if (!o.fitted_workers) {
    const bool averages = (t.strategy == "sync" || t.strategy == "allreduce") && !t.compresses() && !t.sparse_table;
    o.fitted_workers = averages && !o.learning_rate && o.rule.empty() && !o.gradients ? workers : 1;
  }
  if (*o.fitted_workers <= 1) return 1;

  const std::size_t batch_of_one = t.batch;
  if (!o.batch && !t.parallel)
    t.batch = std::clamp(kMostBatchesInOne * batch_of_one / *o.fitted_workers, kLeastBatch, batch_of_one);
  const double joined = static_cast<double>(t.batch * *o.fitted_workers) / static_cast<double>(batch_of_one);
  if (t.update.rule == "sgd" || t.update.rule == "momentum") {
    // Momentum m lengthens the steps by 1 / (1 - m), and unlike a higher rate keeps them stable.
    if (o.rule.empty()) t.update.rule = "momentum";
    if (!o.stated.momentum) t.update.momentum = rounded(std::min(kMostMomentum, 1 - 1 / joined));
  } else if (!o.learning_rate) {
    t.update.learning_rate = rounded(t.update.learning_rate * std::sqrt(std::min<double>(joined, kMostBatchesInOne)));
  }
  const double updates_of_one =
      defaults_of(o.model).epochs * static_cast<double>(rows) / static_cast<double>(batch_of_one);
  return std::max({1.0, joined / kBatchesWithoutLoss, joined * std::min(1.0, kEnoughUpdates / updates_of_one)});
}

} // namespace ps::detail
