#include "ps/detail/strategies/training/surviving_state.hpp"

#include <algorithm>
#include <limits>

#include "core/mpi/collectives.hpp"
#include "strategies/training/state_tables.hpp"

namespace ps {
namespace {

constexpr std::uint64_t kUnknownRounds = std::numeric_limits<std::uint64_t>::max();

/// A copy of a shard, as its holder announces it.
struct Offer {
  std::uint64_t shard, version;
  std::int32_t holder;
  std::uint32_t position; // among the holder's copies
};

/// The newest copy of each shard that has one, by shard; in lockstep, of the newest version that all shards have.
std::map<std::uint64_t, Offer> choose_copies(const core::Communicator& comm, const SurvivingState& mine) {
  std::vector<Offer> offers;
  for (std::uint32_t i = 0; i < mine.shards.size(); ++i)
    offers.push_back({mine.shards[i].index, mine.shards[i].version, comm.rank(), i});
  offers = core::all_gather_varying<Offer>(comm, offers);
  std::ranges::stable_sort(offers, std::greater(), &Offer::version);
  std::map<std::uint64_t, Offer> chosen;
  for (const Offer& offer : offers) {
    if (chosen.size() == mine.shard_count) break;
    if (mine.in_lockstep && !chosen.empty() && chosen.begin()->second.version != offer.version) chosen.clear();
    chosen.try_emplace(offer.shard, offer);
  }
  return chosen;
}

} // namespace

std::optional<AssembledState> assemble(const core::Communicator& comm, const SurvivingState& mine,
                                       std::size_t workers) {
  if (core::all_reduce_value(comm, mine.usable ? 1 : 0, core::Reduce::min) == 0) return std::nullopt;
  const std::map<std::uint64_t, Offer> chosen = choose_copies(comm, mine);
  if (chosen.size() < mine.shard_count) return std::nullopt;
  AssembledState state{
      {mine.of_workers}, std::vector<std::uint64_t>(workers), std::vector(workers, kUnknownRounds), mine.rule_steps};
  for (const auto& [index, offer] : chosen) {
    if (offer.holder != comm.rank()) continue;
    const SurvivingShard& shard = mine.shards[offer.position];
    state.parts.emplace_back().push_back(shard.make_table ? shard.make_table() : shard.table);
    state.rule_steps = std::max(state.rule_steps, shard.rule_steps);
    for (std::size_t worker = 0; worker < shard.rounds.size(); ++worker) {
      state.rounds[worker] = std::max(state.rounds[worker], shard.rounds[worker]);
      state.in_all_shards[worker] = std::min(state.in_all_shards[worker], shard.rounds[worker]);
    }
  }
  state.rule_steps = core::all_reduce_value(comm, state.rule_steps, core::Reduce::max);
  core::all_reduce(comm, std::span(state.rounds), core::Reduce::max);
  core::all_reduce(comm, std::span(state.in_all_shards), core::Reduce::min);
  const bool has_copies = mine.has_worker_copies && fit_worker_copies(comm, state.parts, workers);
  if (mine.shard_count > 0) return state;
  if (!has_copies) return std::nullopt;
  // Workers alone, whose rules make one step a round: all go on with the furthest.
  state.rounds = state.in_all_shards = std::vector(workers, state.rule_steps);
  return state;
}

} // namespace ps
