#include "strategies/parallel/grid.hpp"

#include <algorithm>
#include <chrono>
#include <limits>

#include "core/mpi/waiting.hpp"

namespace ps {

Grid Grid::fit(std::size_t workers, const ParallelOptions& options, int ranks) {
  Grid grid{.data = std::min(workers, static_cast<std::size_t>(ranks))};
  const std::size_t of_a_worker = static_cast<std::size_t>(ranks) / grid.data;
  for (std::size_t stages = 1; stages <= std::min(options.pipeline, of_a_worker); ++stages) {
    const Grid other{grid.data, stages, std::min(options.tensor, of_a_worker / stages)};
    if (other.ranks() >= grid.ranks()) grid = other;
  }
  return grid;
}

std::vector<Turn> turns_of(PipelineSchedule schedule, std::size_t stage, std::size_t stages,
                           std::size_t micro_batches) {
  const std::size_t most_in_flight = schedule == PipelineSchedule::gpipe ? micro_batches : stages - stage;
  std::vector<Turn> turns;
  for (std::size_t forward = 0, backward = 0; backward < micro_batches;) {
    if (forward < micro_batches && forward - backward < most_in_flight)
      turns.push_back({true, forward++});
    else
      turns.push_back({false, backward++});
  }
  return turns;
}

std::vector<std::size_t> balance_stages(std::span<const double> costs, std::size_t stages) {
  struct Choice {
    double worst = std::numeric_limits<double>::infinity();
    std::size_t last_begin = 0;
  };
  // best[s][end]: of s stages over the blocks before `end`.
  std::vector best(stages + 1, std::vector<Choice>(costs.size() + 1));
  best[0][0].worst = 0;
  for (std::size_t s = 1; s <= stages; ++s) {
    for (std::size_t end = s; end <= costs.size(); ++end) {
      double cost = 0;
      for (std::size_t begin = end; begin-- > s - 1;) {
        cost += costs[begin];
        const double worst = std::max(cost, best[s - 1][begin].worst);
        if (worst < best[s][end].worst) best[s][end] = {worst, begin};
      }
    }
  }
  std::vector<std::size_t> begins(stages + 1, costs.size());
  for (std::size_t s = stages; s > 0; --s) begins[s - 1] = best[s][begins[s]].last_begin;
  return begins;
}

void wait_politely(core::Request& request) {
  core::Backoff backoff(std::chrono::microseconds{100}); // longer sleeps would add to the bubble
  while (!request.test()) backoff.pause();
}

} // namespace ps
