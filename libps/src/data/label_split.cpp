#include "data/label_split.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <numeric>
#include <utility>

#include <fmt/format.h>

#include "core/mpi/agreement.hpp"
#include "core/random.hpp"
#include "core/run/option_name.hpp"
#include "data/row_file.hpp"

namespace ps {
namespace {

constexpr std::uint64_t kStreamOfProportions = std::uint64_t{1} << 61;

/// The logarithm of a number from Gamma(shape), which for small shapes is itself too small for a double (Marsaglia,
/// Tsang, "A simple method for generating gamma variables", 2000: Gamma(a) is Gamma(a + 1) · U^(1/a)).
double log_of_gamma_number(double shape, core::CounterRandom& random) {
  const double d = shape + 1 - 1.0 / 3, c = 1 / std::sqrt(9 * d);
  while (true) {
    const double x = random.normal(), v = std::pow(1 + c * x, 3);
    if (v > 0 && std::log(1 - random.uniform()) < x * x / 2 + d - d * v + d * std::log(v))
      return std::log(d * v) + std::log(1 - random.uniform()) / shape;
  }
}

/// Running sums of proportions from Dirichlet(alpha), up to a common factor.
std::vector<double> cumulative_proportions(std::size_t workers, double alpha, core::CounterRandom random) {
  std::vector<double> sums(workers);
  for (double& x : sums) x = log_of_gamma_number(alpha, random);
  const double greatest = std::ranges::max(sums);
  for (double& x : sums) x = std::exp(x - greatest);
  std::partial_sum(sums.begin(), sums.end(), sums.begin());
  return sums;
}

/// The rows `which` of `all`, on disk as far as `limit` asks for.
template <class T>
std::vector<Examples<T>> copy_shares(const Examples<T>& all, std::span<const std::vector<std::size_t>> rows_of,
                                     std::span<const std::size_t> my_workers, std::uint64_t limit) {
  std::vector<Examples<T>> shares(my_workers.size());
  for (Examples<T>& share : shares) share.row_begin.resize(all.is_sparse() ? 1 : 0);
  const auto append = [](auto& to, auto from) { to.insert(to.end(), from.begin(), from.end()); };
  BatchBuilder<T> builder;
  RowSpiller<T> spiller;
  for (std::size_t i = 0; i < shares.size(); ++i) {
    for (const std::size_t& row : rows_of[my_workers[i]]) {
      const Batch<T> one = builder.gather(all, {&row, 1});
      Examples<T>& share = shares[i];
      append(share.labels, one.labels);
      append(share.weights, one.weights);
      append(share.dense, one.dense);
      append(share.keys, one.keys);
      append(share.values, one.values);
      if (one.is_sparse()) share.row_begin.push_back(share.keys.size());
      ++share.rows;
      spiller.added(shares, i, limit);
    }
  }
  spiller.finish(shares);
  for (Examples<T>& share : shares) share.features = all.features;
  return shares;
}

} // namespace

std::vector<std::vector<std::size_t>> split_by_label(std::span<const std::size_t> classes, std::size_t workers,
                                                     double alpha, std::uint64_t seed) {
  std::map<std::size_t, std::vector<std::size_t>> of_class;
  for (std::size_t row = 0; row < classes.size(); ++row) of_class[classes[row]].push_back(row);
  std::vector<std::vector<std::size_t>> of_worker(workers);
  for (const auto& [label, rows] : of_class) {
    const auto sums = cumulative_proportions(workers, alpha, core::CounterRandom(seed, kStreamOfProportions, label));
    for (std::size_t i = 0; i < rows.size(); ++i) {
      const double place = (static_cast<double>(i) + 0.5) / static_cast<double>(rows.size()) * sums.back();
      of_worker[static_cast<std::size_t>(std::ranges::lower_bound(sums, place) - sums.begin())].push_back(rows[i]);
    }
  }
  for (std::vector<std::size_t>& rows : of_worker) {
    if (!rows.empty()) continue;
    auto& largest = *std::ranges::max_element(of_worker, {}, [](const auto& share) { return share.size(); });
    rows.push_back(largest.back());
    largest.pop_back();
  }
  for (std::vector<std::size_t>& rows : of_worker) std::ranges::sort(rows);
  return of_worker;
}

template <class T>
Dataset<T> load_by_label(const core::Communicator& comm, const DataOptions& options,
                         std::span<const std::size_t> my_workers, std::size_t workers) {
  const std::string name = core::option_name("alpha");
  if (!(options.alpha >= 1e-6 && options.alpha <= 1e9))
    throw core::InputError(fmt::format("{} {}: from 1e-6 to 1e9", name, options.alpha));
  if (options.labels == LabelKind::real)
    throw core::InputError(name + " splits the rows by their classes, and a regression has none");
  DataOptions whole = options;
  whole.alpha = 0;
  whole.memory_limit = (options.memory_limit + 1) / 2;               // the shares get the other half
  const std::vector<std::size_t> reader(my_workers.empty() ? 0 : 1); // worker 0 of one
  Dataset<T> data = load_dataset<T>(comm, whole, reader, 1);
  if (data.shape.rows < workers) {
    throw core::InputError(
        fmt::format("{}: {} rows for {} workers; each needs at least one", options.source, data.shape.rows, workers));
  }
  core::agree(comm, [&] {
    if (my_workers.empty()) return;
    const Examples<T> all = std::move(data.shares.front());
    BatchBuilder<T> builder;
    std::vector<std::size_t> classes(all.rows);
    for (std::size_t r = 0; r < all.rows; ++r)
      classes[r] = static_cast<std::size_t>(builder.range(all, r, 1).labels[0]);
    data.shares = copy_shares<T>(all, split_by_label(classes, workers, options.alpha, options.seed), my_workers,
                                 whole.memory_limit);
    std::size_t rows = 0;
    for (const Examples<T>& share : data.shares) rows += share.rows;
    data.volume.entries = std::min(data.volume.entries, static_cast<double>(rows) * data.volume.longest_row);
  });
  return data;
}

template Dataset<float> load_by_label(const core::Communicator&, const DataOptions&, std::span<const std::size_t>,
                                      std::size_t);
template Dataset<double> load_by_label(const core::Communicator&, const DataOptions&, std::span<const std::size_t>,
                                       std::size_t);

} // namespace ps
