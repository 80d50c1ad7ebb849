#include "strategies/decentralised/mixing.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

#include "core/random.hpp"

namespace ps {
namespace {

/// Subtracts the mean, scales to length 1, and returns the length before that.
double normalise_disagreement(std::vector<double>& values) {
  const double mean = std::accumulate(values.begin(), values.end(), 0.0) / static_cast<double>(values.size());
  for (double& value : values) value -= mean;
  const double length = std::sqrt(std::inner_product(values.begin(), values.end(), values.begin(), 0.0));
  if (length > 0)
    for (double& value : values) value /= length;
  return length;
}

} // namespace

Mixing::Mixing(const core::Communicator& comm, const std::string& word, std::size_t workers, bool pushes) {
  if (word == "exponential") {
    for (std::size_t hop = 1; hop == 1 || hop < workers; hop *= 2) graphs_.push_back(Topology::one_peer(workers, hop));
  } else {
    graphs_.push_back(Topology::named(comm, word, workers));
  }
  if (pushes)
    for (Topology& graph : graphs_) graph = graph.for_push_sum();
  gap_ = find_spectral_gap();
}

void Mixing::mix(std::uint64_t round, std::vector<double>& values) const {
  std::vector<double> mixed(values.size());
  for (std::size_t worker = 0; worker < values.size(); ++worker)
    for (const Topology::Neighbour& neighbour : of_round(round).neighbourhood(worker))
      mixed[worker] += neighbour.weight * values[neighbour.worker];
  values = std::move(mixed);
}

/// Eigenvalues of a directed graph are complex, so the length does not shrink evenly: the rate is a geometric mean.
double Mixing::find_spectral_gap() const {
  constexpr double kRounding = 1e-12;
  std::vector<double> values(graphs_.front().workers());
  std::size_t weights = 0;
  for (std::size_t worker = 0; worker < values.size(); ++worker) {
    values[worker] = core::CounterRandom(1, worker).normal();
    weights += period() * graphs_.front().neighbourhood(worker).size();
  }
  const std::size_t half = std::clamp<std::size_t>(5'000'000 / weights, 5, 4000);
  double log_of_rates = 0;
  for (std::size_t iteration = 0; iteration < 2 * half; ++iteration) {
    for (std::size_t round = 0; round < period(); ++round) mix(round, values);
    const double rate = normalise_disagreement(values);
    if (rate < kRounding) return 1;
    if (iteration >= half) log_of_rates += std::log(rate);
  }
  return std::max(1 - std::exp(log_of_rates / static_cast<double>(half)), kRounding);
}

} // namespace ps
