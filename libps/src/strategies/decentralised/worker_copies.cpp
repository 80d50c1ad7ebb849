#include "strategies/decentralised/worker_copies.hpp"

#include <cmath>
#include <numeric>

#include <nlohmann/json.hpp>

#include "collectives/all_reduce.hpp"
#include "core/mpi/collectives.hpp"
#include "models/layers/products.hpp"
#include "strategies/consistency/lockstep_loop.hpp"

namespace ps {

template <class T>
WorkerCopies<T>::WorkerCopies(const TrainingSite<T>& site, const Mixing& mixing)
    : site_(site),
      mixing_(&mixing),
      memory_(static_cast<double>(mixing.period()) / mixing.spectral_gap()),
      before_(site.model.parameter_count()) {
  site.model.initialise(before_, site.options.seed);
  for (Worker<T>& worker : site.workers) {
    replicas_.push_back(
        {&worker, before_, std::vector<T>(before_.size()), make_update_rule<T>(site.options.update, before_.size())});
  }
}

template <class T>
void WorkerCopies<T>::take_step(Replica& replica, T factor) {
  std::vector<T>& x = replica.parameters;
  before_ = x;
  replica.rule->apply(x, replica.gradient);
  if (factor != 1)
    for (std::size_t i = 0; i < x.size(); ++i) x[i] = before_[i] + factor * (x[i] - before_[i]);
  add_multiple(x.size(), T{-1}, x.data(), before_.data());
  const auto squares = static_cast<double>(dot_product(x.size(), before_.data(), before_.data()));
  replica.recent_steps = (1 - 1 / memory_) * replica.recent_steps + squares;
}

template <class T>
void WorkerCopies<T>::read_mean(std::span<T> mean) const {
  std::vector<std::size_t> numbers;
  std::vector<std::span<const T>> addends;
  for (const Replica& replica : replicas_) {
    numbers.push_back(replica.worker->number());
    addends.emplace_back(replica.parameters);
  }
  collectives::AllReducer reducer(site_.comm, mean_in_worker_order());
  const collectives::WorkerLayout layout(site_.comm, numbers);
  reducer.all_reduce_many(layout, std::span<const std::span<const T>>(addends), mean);
}

template <class T>
template <class F>
double WorkerCopies<T>::mean_over_workers(F&& number_of) const {
  std::vector<double> numbers;
  for (const Replica& replica : replicas_) numbers.push_back(number_of(replica));
  numbers = core::all_gather_varying<double>(site_.comm, numbers);
  return std::accumulate(numbers.begin(), numbers.end(), 0.0) / static_cast<double>(numbers.size());
}

template <class T>
void WorkerCopies<T>::add_findings(nlohmann::json& findings) const {
  std::vector<T> mean(before_.size());
  read_mean(mean);
  const double squares = mean_over_workers([&](const Replica& replica) {
    double sum = 0;
    for (std::size_t i = 0; i < mean.size(); ++i) sum += std::pow(replica.parameters[i] - mean[i], 2);
    return sum;
  });
  const double steps = mean_over_workers([](const Replica& replica) { return replica.recent_steps; });
  findings["consensus"] = {{"spectral_gap", mixing_->spectral_gap()},
                           {"period", mixing_->period()},
                           {"distance", std::sqrt(squares)},
                           {"distance_predicted", std::sqrt(memory_ * steps)}};
}

template <class T>
std::vector<CopyOfWorker<T>> WorkerCopies<T>::copies() {
  std::vector<CopyOfWorker<T>> all;
  for (Replica& replica : replicas_) all.push_back({replica.worker->number(), replica.parameters, replica.rule.get()});
  return all;
}

template <class T>
core::checkpoint::Part WorkerCopies<T>::save() {
  core::checkpoint::Part part;
  if (!replicas_.empty()) part.push_back(worker_table<T>(copies()));
  return part;
}

template <class T>
nlohmann::json WorkerCopies<T>::describe(std::uint64_t rounds) const {
  return {{"version", rounds},
          {"rule_steps", rounds},
          {"recent_steps", mean_over_workers([](const Replica& replica) { return replica.recent_steps; })}};
}

template <class T>
void WorkerCopies<T>::restore(std::span<const core::checkpoint::Part> parts, const nlohmann::json& meta) {
  take_workers<T>(site_.comm, parts, site_.roles, copies());
  const nlohmann::json recent = meta.value("recent_steps", nlohmann::json()); // survivors have none
  for (Replica& replica : replicas_) {
    replica.rule->set_steps(meta.at("rule_steps").get<std::uint64_t>());
    replica.recent_steps = recent.is_number() ? recent.get<double>() : 0;
  }
}

template class WorkerCopies<float>;
template class WorkerCopies<double>;

} // namespace ps
