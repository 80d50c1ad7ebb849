#include "faults.hpp"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/random.hpp"
#include "drill_faults.hpp"

namespace command {
namespace {

/// Rank 0 writes the results and the index of checkpoints, so every fifth run has it.
std::vector<int> draw_victims(core::CounterRandom& random, int count, int ranks, int number) {
  std::vector<int> victims;
  if (number % 5 == 1) victims.push_back(0);
  while (std::ssize(victims) < count) {
    const auto rank = static_cast<int>(random.below(static_cast<std::uint64_t>(ranks)));
    if (std::ranges::count(victims, rank) == 0) victims.push_back(rank);
  }
  return victims;
}

/// After the second checkpoint has begun, by when the first is complete; in a short job earlier.
std::uint64_t draw_step(core::CounterRandom& random, const JobLength& length) {
  const std::uint64_t steps = std::max<std::uint64_t>(length.steps, 1);
  const std::uint64_t first = std::min(2 * length.checkpoint_every + 1, steps - 1);
  return first + random.below(steps - first);
}

} // namespace

const char* name_of_step(const UserJob& job) noexcept {
  return job.kind() == UserJob::Kind::graph ? "superstep" : "step";
}

Fault draw_fault(const DrillOptions& options, const UserJob& job, const JobLength& length, int number, int attempt) {
  constexpr double kLongestPause = 0.5; // between two victims, so that the second may die during the recovery
  Fault fault;
  if (job.has("--inject")) return fault;
  core::CounterRandom random(options.seed, static_cast<std::uint64_t>(number), static_cast<std::uint64_t>(attempt));
  fault.freezes = number >= options.kills;
  // Spares take no steps, and the first run must show a recovery.
  const bool has_spares = options.between && (number > 0 || options.victims > job.working_ranks());
  fault.ranks = draw_victims(random, options.victims, has_spares ? job.ranks() : job.working_ranks(), number);
  if (!options.between) {
    fault.step = draw_step(random, length);
    return fault;
  }
  // The steps may be the smaller part of the job.
  const Interval& span = number % 2 == 0 ? length.of_steps : length.whole;
  const double first = span.at(options.between->at(random.uniform()));
  const double pause = random.below(2) == 0 ? 0 : kLongestPause * random.uniform();
  for (int victim = 0; victim < options.victims; ++victim) fault.seconds.push_back(first + victim * pause);
  return fault;
}

void arm(const Fault& fault, UserJob& job) {
  const char* const signal = fault.freezes ? "STOP" : "KILL";
  Words timers;
  for (std::size_t i = 0; i < fault.ranks.size(); ++i) {
    if (fault.seconds.empty())
      job.add("--inject",
              fmt::format("rank={},{}={},signal={}", fault.ranks[i], name_of_step(job), fault.step, signal));
    else
      timers.push_back(
          fmt::format("rank={},microseconds={:.0f},signal={}", fault.ranks[i], fault.seconds[i] * 1e6, signal));
  }
  const std::string value = timers.empty() ? core::kNoFaults : fmt::to_string(fmt::join(timers, "+"));
  setenv(core::kDrillVariable, value.c_str(), 1);
}

std::string description_of(const Fault& fault, const UserJob& job) {
  if (fault.ranks.empty()) return "the job's own --inject " + job.option("--inject");
  const std::string who = fault.ranks.size() == 1 ? fmt::format("rank {} is", fault.ranks.front())
                                                  : fmt::format("ranks {} are", fmt::join(fault.ranks, ", "));
  const std::string when = fault.seconds.empty()
                               ? fmt::format("in {} {}", name_of_step(job), fault.step)
                               : fmt::format("{:.3f} s after the ranks have started", fmt::join(fault.seconds, ", "));
  return fmt::format("{} {} {}", who, fault.freezes ? "frozen" : "killed", when);
}

} // namespace command
