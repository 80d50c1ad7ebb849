#include "strategies/passes/numeric_keys.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "strategies/training/worker.hpp"

namespace ps::detail {
namespace {

template <class T>
void add_frequent_numbers(const Examples<T>& share, std::set<std::uint64_t>& keys) {
  constexpr std::size_t kSampledRows = 128;
  BatchBuilder<T> builder;
  const Batch<T> rows = builder.range(share, 0, std::min(kSampledRows, share.rows));
  if (!rows.is_sparse()) {
    for (std::uint64_t feature = 0; feature < rows.features; ++feature) keys.insert(feature);
    return;
  }
  std::map<std::uint64_t, std::size_t> counts;
  for (std::size_t e = rows.row_begin.front(); e < rows.row_begin.back(); ++e)
    if (rows.values[e] != 1) ++counts[rows.keys[e]];
  for (const auto& [key, count] : counts)
    if (2 * count > rows.rows) keys.insert(key);
}

} // namespace

template <class T>
std::vector<std::uint64_t> numeric_keys(const TrainingSite<T>& site, std::size_t most) {
  const std::vector<std::uint64_t> mine = core::agree(site.comm, [&] {
    std::set<std::uint64_t> keys;
    if (site.workers.empty() || site.workers.front().number() != 0) return std::vector<std::uint64_t>();
    add_frequent_numbers(site.workers.front().share(), keys);
    const TableColumns& columns = site.data.columns;
    for (std::size_t c = 0; columns.hashed && c < columns.factors.size(); ++c) {
      if (columns.factors[c] != 0)
        keys.insert(c);
      else
        keys.erase(c);
    }
    std::vector<std::uint64_t> ascending(keys.begin(), keys.end());
    ascending.resize(std::min(most, keys.size()));
    return ascending;
  });
  return core::all_gather_varying<std::uint64_t>(site.comm, mine);
}

template std::vector<std::uint64_t> numeric_keys(const TrainingSite<float>&, std::size_t);
template std::vector<std::uint64_t> numeric_keys(const TrainingSite<double>&, std::size_t);

} // namespace ps::detail
