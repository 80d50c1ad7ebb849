#include "strategies/federated/participation.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <random>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/random.hpp"
#include "core/run/option_name.hpp"
#include "ps/federated/accountant.hpp"
#include "strategies/federated/secret_random.hpp"
#include "strategies/federated/secure_aggregation.hpp"

namespace ps {
namespace {

constexpr std::uint64_t kStreamOfMembers = (std::uint64_t{1} << 60) + 1, kStreamOfDropOuts = kStreamOfMembers + 1;

std::size_t members_of_a_round(const FederatedOptions& options, std::size_t workers) {
  return std::max<std::size_t>(
      1, static_cast<std::size_t>(std::llround(options.participation * static_cast<double>(workers))));
}

/// `count` of the items at random, and each other one with `probability`; ascending.
std::vector<std::size_t> draw(std::vector<std::size_t> items, std::size_t count, double probability,
                              core::CounterRandom random) {
  for (std::size_t i = 0; i < count; ++i) std::swap(items[i], items[i + random.below(items.size() - i)]);
  for (std::size_t i = count; i < items.size(); ++i)
    if (random.uniform() < probability) std::swap(items[count++], items[i]);
  items.resize(count);
  std::ranges::sort(items);
  return items;
}

/// Of exactly `k` successes in `n` trials.
double binomial_chance(std::size_t n, std::size_t k, double p) {
  if (p == 1) return k == n ? 1 : 0;
  const auto hits = static_cast<double>(k), misses = static_cast<double>(n - k);
  return std::exp(std::lgamma(hits + misses + 1) - std::lgamma(hits + 1) - std::lgamma(misses + 1) +
                  hits * std::log(p) + misses * std::log1p(-p));
}

void require_option(bool holds, const char* option, const std::string& reason) {
  if (!holds) throw core::InputError(fmt::format("{}: {}", core::option_name(option), reason));
}

void check_privacy(const FederatedOptions& options) {
  const PrivacyOptions& privacy = options.privacy;
  require_option(privacy.clip >= 0 && privacy.clip <= 1e6, "clip", "from 0 to 1e6");
  if (privacy.noise_multiplier == 0) return;
  require_option(privacy.noise_multiplier >= kLeastNoiseMultiplier && privacy.noise_multiplier <= 1e6,
                 "noise-multiplier", fmt::format("from {} to 1e6", kLeastNoiseMultiplier));
  require_option(privacy.clip > 0, "noise-multiplier", "needs " + core::option_name("clip"));
  require_option(privacy.delta > 0 && privacy.delta < 1, "delta", "above 0 and below 1");
  require_option(
      options.drop_outs == 0, "drop-outs",
      "the accountant needs workers that drop out independently: give " + core::option_name("drop-out-rate"));
}

} // namespace

void check_federated(const FederatedOptions& options, std::size_t workers) {
  require_option(options.participation > 0 && options.participation <= 1, "participation", "above 0 and at most 1");
  require_option(options.drop_out_rate >= 0 && options.drop_out_rate < 1, "drop-out-rate", "at least 0 and below 1");
  require_option(options.proximal >= 0 && std::isfinite(options.proximal), "proximal", "at least 0");
  const double rate = options.server_learning_rate.value_or(1);
  require_option(rate > 0 && std::isfinite(rate), "server-learning-rate", "above 0");
  check_privacy(options);
  const std::size_t members = members_of_a_round(options, workers);
  require_option(options.drop_outs < members, "drop-outs", fmt::format("fewer than the {} of a round", members));
  if (!options.secure) return;
  require_option(members <= kMostSecureMembers, "secure-aggregation",
                 fmt::format("at most {} workers per round, not {}", kMostSecureMembers, members));
  require_option(members - options.drop_outs >= secure_threshold(members), "secure-aggregation",
                 fmt::format("a round needs {} updates, and would have {}", secure_threshold(members),
                             members - options.drop_outs));
}

std::vector<std::size_t> choose_members(const FederatedOptions& options, std::size_t workers, std::uint64_t seed,
                                        std::uint64_t round) {
  std::vector<std::size_t> all(workers);
  std::iota(all.begin(), all.end(), std::size_t{0});
  return draw(std::move(all), members_of_a_round(options, workers), 0,
              core::CounterRandom(seed, kStreamOfMembers, round));
}

std::vector<std::size_t> choose_members_secretly(const FederatedOptions& options, std::size_t workers,
                                                 const cryptography::Key& secret, std::uint64_t round) {
  SecretRandom random(secret, SecretRandom::Purpose::members, round);
  std::bernoulli_distribution is_asked(options.participation);
  std::vector<std::size_t> members;
  for (std::size_t worker = 0; worker < workers; ++worker)
    if (is_asked(random)) members.push_back(worker);
  return members;
}

double chance_of_a_lone_member(const FederatedOptions& options, std::size_t workers) {
  const auto count = static_cast<double>(workers);
  return count * options.participation * std::pow(1 - options.participation, count - 1);
}

double chance_of_withheld_updates(const FederatedOptions& options, std::size_t workers) {
  double chance = 0;
  for (std::size_t members = 1; members <= workers; ++members) {
    const double asked = binomial_chance(workers, members, options.participation);
    for (std::size_t updates = 1; asked > 0 && updates < secure_threshold(members); ++updates)
      chance += asked * binomial_chance(members, updates, 1 - options.drop_out_rate);
  }
  return chance;
}

std::vector<std::size_t> choose_drop_outs(const FederatedOptions& options, std::span<const std::size_t> members,
                                          std::uint64_t seed, std::uint64_t round) {
  return draw({members.begin(), members.end()}, options.drop_outs, options.drop_out_rate,
              core::CounterRandom(seed, kStreamOfDropOuts, round));
}

std::vector<std::size_t> choose_drop_outs_secretly(const FederatedOptions& options,
                                                   std::span<const std::size_t> members,
                                                   const cryptography::Key& secret, std::uint64_t round) {
  SecretRandom random(secret, SecretRandom::Purpose::drop_outs, round);
  std::bernoulli_distribution vanishes(options.drop_out_rate);
  std::vector<std::size_t> gone;
  for (std::size_t worker = 0; !members.empty() && worker <= members.back(); ++worker) // a draw each, asked or not
    if (vanishes(random) && std::ranges::binary_search(members, worker)) gone.push_back(worker);
  return gone;
}

} // namespace ps
