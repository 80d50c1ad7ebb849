#include "ps/detail/strategies/strategy.hpp"

#include <algorithm>
#include <type_traits>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/error.hpp"
#include "core/mpi/agreement.hpp"
#include "core/run/option_name.hpp"
#include "ps/models/sparse_model.hpp"
#include "strategies/capabilities.hpp"
#include "strategies/passes/whole_passes.hpp"

namespace ps {

// clang-format off
/// The row that `NAME_strategy()` of its own file returns.
#define STRATEGY(name) [] { extern StrategyInfo name##_strategy(); return name##_strategy(); }()
const std::vector<StrategyInfo>& strategies() {
  static const std::vector<StrategyInfo> all{
      STRATEGY(sync),
      STRATEGY(async),
      STRATEGY(ssp),
      STRATEGY(local),
      STRATEGY(easgd),
      STRATEGY(gossip),
      STRATEGY(allreduce),
      STRATEGY(pushsum),
      STRATEGY(adpsgd),
      STRATEGY(federated),
  };
  return all;
}
#undef STRATEGY
// clang-format on

bool StrategyInfo::reads(std::string_view option) const noexcept {
  return std::ranges::find(options, option) != options.end();
}

bool StrategyInfo::has(std::string_view ability) const noexcept {
  return std::ranges::find(lacks, ability) == lacks.end();
}

const StrategyInfo& find_strategy(std::string_view name) {
  std::vector<std::string_view> names;
  for (const StrategyInfo& strategy : strategies()) {
    if (strategy.name == name) return strategy;
    names.push_back(strategy.name);
  }
  throw core::InputError(fmt::format("{} {}: one of {}", core::option_name("strategy"), name, fmt::join(names, ", ")));
}

std::vector<std::string_view> strategies_that_read(std::string_view option) {
  std::vector<std::string_view> names;
  for (const StrategyInfo& strategy : strategies())
    if (strategy.reads(option)) names.push_back(strategy.name);
  return names;
}

std::uint64_t steps_per_round(const TrainingOptions& options) {
  return find_strategy(options.strategy).reads("local-steps") ? options.local_steps : 1;
}

template <class T>
std::unique_ptr<Strategy<T>> make_strategy(const TrainingSite<T>& site) {
  const StrategyInfo& strategy = find_strategy(site.options.strategy);
  if (site.options.makes_whole_passes()) return detail::make_whole_passes(site);
  if (dynamic_cast<const SparseModel<T>*>(&site.model) != nullptr)
    core::agree(site.comm, [&] { detail::require_sparse_table_fits(site.options); });
  else if (site.options.sparse_table)
    core::agree(site.comm, [&] { require_sparse_table_fits(site.options, site.model.kind(), site.model.l2()); });
  if constexpr (std::is_same_v<T, float>)
    return strategy.make_float(site);
  else
    return strategy.make_double(site);
}

template std::unique_ptr<Strategy<float>> make_strategy(const TrainingSite<float>&);
template std::unique_ptr<Strategy<double>> make_strategy(const TrainingSite<double>&);

} // namespace ps
