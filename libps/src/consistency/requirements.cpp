// What the options of a run require of its strategy, its roles and its data.
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/error.hpp"
#include "core/run/option_name.hpp"
#include "ps/compression/compressor.hpp"
#include "ps/consistency/strategy.hpp"
#include "stragglers/gradient_code.hpp"

namespace ps {

void require_strategy_fits(const TrainingOptions& options, const Roles& roles) {
  using core::InputError, core::option_name;
  const StrategyInfo& strategy = find_strategy(options.strategy);
  const std::string chosen = option_name("strategy") + " " + options.strategy;
  if (strategy.needs_servers && roles.servers().empty())
    throw InputError(fmt::format("{} needs a server: give {} 1 or more, or all", chosen, option_name("servers")));
  if (!strategy.needs_servers && (!roles.servers().empty() || options.replicas > 0))
    throw InputError(fmt::format("{} has no servers: leave {} out", chosen,
                                 option_name(roles.servers().empty() ? "replicas" : "servers")));
  (void)full_scheme_name(options.compression);
  const bool codes = !options.coding.empty();
  const std::pair<std::string_view, bool> asked[] = {{"coding", codes},
                                                     {"backup", options.backups > 0},
                                                     {"evict", options.evict_after > 0},
                                                     {"compress", options.compresses()}};
  for (const auto& [option, is_asked] : asked) {
    if (is_asked && !strategy.reads(option))
      throw InputError(fmt::format("{} does not go with {}; it is for {}", option_name(option), chosen,
                                   fmt::join(strategies_that_read(option), ", ")));
    if (is_asked && codes && option != "coding")
      throw InputError(fmt::format("{} does not go with {}, which is to give the exact average", option_name(option),
                                   option_name("coding")));
  }
  if (options.backups >= roles.workers())
    throw InputError(fmt::format("{} {}: must be fewer than the workers, of which there are {}", option_name("backup"),
                                 options.backups, roles.workers()));
  if (codes) (void)GradientCode(options.coding, roles.workers(), options.tolerated);
}

std::vector<std::size_t> coded_shares_of(const TrainingOptions& options, const Roles& roles, int rank) {
  if (options.coding.empty()) return {};
  const GradientCode code(options.coding, roles.workers(), options.tolerated);
  std::set<std::size_t> shares;
  for (const std::size_t worker : roles.workers_of(rank)) {
    for (const GradientCode::Term& term : code.terms_of(worker))
      if (roles.rank_of(term.share) != rank) shares.insert(term.share);
  }
  return {shares.begin(), shares.end()};
}

} // namespace ps
