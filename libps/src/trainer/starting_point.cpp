#include "trainer/starting_point.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

#include <fmt/format.h>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "ps/detail/strategies/strategy.hpp"
#include "ps/error.hpp"
#include "strategies/training/state_tables.hpp"

namespace ps {
namespace {

std::uint64_t count_in(const nlohmann::json& object, const char* key) {
  constexpr std::uint64_t kMostRounds = std::uint64_t{1} << 62; // clocks are signed
  const nlohmann::json& value = object.at(key);
  if (!value.is_number_integer() || value.get<std::uint64_t>() > kMostRounds)
    throw PsError(fmt::format("{} is {}", key, value.dump()));
  return value.get<std::uint64_t>();
}

/// The file may be of another program, or damaged on purpose: whatever is not as the trainer has written it is refused
/// here, before a strategy trusts in it.
StartingPoint described_by(const nlohmann::json& meta, bool sparse_table, std::size_t workers, bool elastic) {
  StartingPoint point(workers);
  point.source = StateSource::checkpoint;
  point.strategy = meta.at("strategy");
  (void)count_in(point.strategy, "version");
  if (!sparse_table) (void)count_in(point.strategy, "rule_steps");
  point.measured = Measurements::from_json(meta.at("measured"));
  point.seconds = meta.at("seconds").get<double>();
  point.curve = curve_of(meta.at("curve"));
  const std::size_t workers_before = point.measured.wait_seconds.size();
  if (workers_before != workers && !elastic) throw PsError(fmt::format("{} workers have waited", workers_before));
  if (workers_before == workers)
    point.stopping = meta.value("stopping", nlohmann::json()); // else other rows are held out
  const std::uint64_t rounds = count_in(meta, "rounds");
  std::ranges::fill(point.rounds, point.strategy.contains("passes") ? rounds : rounds * workers_before / workers);
  point.in_all_shards = point.rounds;
  return point;
}

} // namespace

StartingPoint from_checkpoint(const core::Communicator& comm, core::checkpoint::Restored found,
                              const TrainingOptions& options, std::size_t workers, bool elastic) {
  StartingPoint point = core::agree(comm, [&] {
    try {
      return described_by(found.meta, options.sparse_table, workers, elastic);
    } catch (const std::exception& error) {
      throw PsError(fmt::format("the checkpoint of step {} is not one of pstrain: {}", found.number, error.what()));
    }
  });
  point.parts = std::move(found.parts);
  if (point.measured.wait_seconds.size() != workers) {
    point.measured.wait_seconds.resize(workers);
    drop_senders(point.parts);
    (void)fit_worker_copies(comm, point.parts, workers); // most strategies have none
  }
  return point;
}

std::optional<StartingPoint> from_survivors(const core::Communicator& comm, const InterruptedRun& mine,
                                            const TrainingOptions& options, std::size_t workers) {
  std::optional<AssembledState> state = assemble(comm, mine.state, workers);
  if (!state) return std::nullopt;
  StartingPoint point(workers);
  point.source = StateSource::survivors;
  point.parts = std::move(state->parts);
  point.rounds = state->rounds;
  point.in_all_shards = state->in_all_shards;
  point.strategy = {{"version", std::reduce(point.rounds.begin(), point.rounds.end())},
                    {"rule_steps", state->rule_steps}};
  point.seconds = core::all_reduce_value(comm, mine.seconds, core::Reduce::max);
  point.measured = gather(comm, mine.measured); // what the dead have measured is lost, but their gradients are known
  point.measured.gradients = 0;
  for (const std::uint64_t rounds : point.rounds)
    point.measured.gradients += std::min(rounds * steps_per_round(options), options.gradients);
  const std::vector<std::size_t> lengths = core::all_gather(comm, mine.curve.size());
  const auto longest = std::ranges::max_element(lengths);
  point.curve = mine.curve;
  point.curve.resize(*longest);
  core::broadcast(comm, std::span(point.curve), static_cast<int>(longest - lengths.begin()));
  return point;
}

std::uint64_t updates_lost(const core::Communicator& comm, const InterruptedRun& mine, const StartingPoint& point) {
  std::uint64_t lost = 0;
  for (const auto& [worker, rounds] : mine.state.acknowledged)
    lost += rounds - std::min(rounds, point.in_all_shards[worker]);
  return core::all_reduce_value(comm, lost, core::Reduce::sum);
}

nlohmann::json to_json(const std::vector<LossPoint>& curve) {
  nlohmann::json points = nlohmann::json::array();
  for (const LossPoint& point : curve)
    points.push_back({{"seconds", point.seconds}, {"gradients", point.gradients}, {"loss", point.loss}});
  return points;
}

LossPoint point_of(const nlohmann::json& json) {
  // JSON has no NaN: null stands for a loss that is not finite.
  const nlohmann::json& loss = json.at("loss");
  return {json.at("seconds").get<double>(), json.at("gradients").get<std::uint64_t>(),
          loss.is_null() ? std::nan("") : loss.get<double>()};
}

std::vector<LossPoint> curve_of(const nlohmann::json& points) {
  std::vector<LossPoint> curve;
  for (const nlohmann::json& point : points) curve.push_back(point_of(point));
  return curve;
}

} // namespace ps
