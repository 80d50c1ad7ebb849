#include "measurement.hpp"

#include <algorithm>
#include <cmath>

#include "core/detail/clock.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"

namespace ringbench {
namespace {

constexpr int kLeastRounds = 5;
/// A sample should last this long: what a clock and a barrier add is then below a hundredth.
constexpr double kSampleSeconds = 2e-4;
constexpr int kMostCalls = 200;

double median_of(std::vector<double> values) {
  const auto middle = values.begin() + static_cast<std::ptrdiff_t>(values.size() / 2);
  std::nth_element(values.begin(), middle, values.end());
  if (values.size() % 2 == 1) return *middle;
  return (*middle + *std::max_element(values.begin(), middle)) / 2;
}

/// The smallest value that 99 of 100 do not pass.
double percentile_99(std::vector<double> values) {
  const auto at = static_cast<std::ptrdiff_t>(std::ceil(0.99 * static_cast<double>(values.size()))) - 1;
  std::nth_element(values.begin(), values.begin() + at, values.end());
  return values[static_cast<std::size_t>(at)];
}

} // namespace

struct Measuring::Entrant {
  Candidate* candidate;
  Job job;
  double seconds = 0; ///< of a call, roughly
  int calls = 1;      ///< in a sample
  std::vector<double> samples{};
  std::size_t errors = 0;
  std::optional<SentVolume> traffic{}; ///< of one call
};

Measuring::Measuring(const core::Communicator& world, const Options& options,
                     std::span<const std::unique_ptr<Candidate>> candidates)
    : world_(world), options_(options), candidates_(candidates), vectors_(options, world.rank(), world.size()) {
  const std::size_t element = collectives::element_bytes(options.type), longest = counts_of(options).back();
  core::agree(world, [&] {
    if (!works_in_place(options)) input_.resize(vectors_.input_count(longest) * element);
    output_.resize(vectors_.output_count(longest) * element);
  });
}

std::vector<Measurement> Measuring::measure(std::size_t count) {
  std::vector<Entrant> entrants;
  for (const auto& candidate : candidates_) {
    if (candidate->can_take(count)) entrants.push_back({candidate.get(), job_for(*candidate, count)});
  }
  if (!works_in_place(options_)) vectors_.fill_input(input_.data(), count);
  for (Entrant& entrant : entrants) {
    verify_once(entrant);
    calibrate(entrant);
  }
  compete(entrants);
  return conclude(entrants);
}

Job Measuring::job_for(const Candidate& candidate, std::size_t count) {
  if (!works_in_place(options_)) return {input_.data(), output_.data(), count};
  std::byte* const data = candidate.memory() != nullptr ? candidate.memory() : output_.data();
  return {data, data, count};
}

/// So that what lies in the output afterwards is this call's doing.
void Measuring::prepare(const Job& job) const {
  if (options_.in_place || (options_.collective == Collective::broadcast && world_.rank() == options_.root))
    vectors_.fill_input(job.output, job.count);
  else
    vectors_.spoil_output(job.output, job.count);
}

/// This rank's seconds of a call. Collective.
double Measuring::time(Candidate& candidate, const Job& job, int calls) const {
  core::barrier(world_);
  const core::Stopwatch watch;
  for (int call = 0; call < calls; ++call) candidate.run(job);
  return watch.seconds() / calls;
}

void Measuring::verify_once(Entrant& entrant) {
  prepare(entrant.job);
  const std::optional<SentVolume> before = entrant.candidate->traffic();
  entrant.seconds = time(*entrant.candidate, entrant.job, 1);
  if (const std::optional<SentVolume> after = entrant.candidate->traffic())
    entrant.traffic = SentVolume{after->bytes_sent - before->bytes_sent, after->steps - before->steps};
  entrant.errors = vectors_.errors(entrant.job.output, entrant.job.count);
}

/// Warms up, and finds out how many calls make a sample: one where each call in place is to be verified, because the
/// next one starts from its result.
void Measuring::calibrate(Entrant& entrant) const {
  constexpr int kFew = 10;
  constexpr double kShort = 1e-3;
  for (int call = 0; call < options_.warmup; ++call) entrant.seconds = time(*entrant.candidate, entrant.job, 1);
  entrant.seconds = core::all_reduce_value(world_, entrant.seconds, core::Reduce::max);
  if (options_.warmup > 0 && entrant.seconds < kShort)
    entrant.seconds = core::all_reduce_value(world_, time(*entrant.candidate, entrant.job, kFew), core::Reduce::max);
  if (options_.in_place && options_.check) return;
  entrant.calls = static_cast<int>(std::clamp(kSampleSeconds / entrant.seconds, 1.0, double{kMostCalls}));
}

/// Whether another round follows after `done` ones, the first of which began `seconds` ago: rank 0's clock decides for
/// all. Collective.
bool Measuring::goes_on(int done, double seconds) const {
  if (options_.iterations) return done < *options_.iterations;
  if (done < kLeastRounds) return true;
  return core::broadcast_value(world_, seconds < options_.seconds ? 1 : 0, 0) != 0;
}

void Measuring::compete(std::span<Entrant> entrants) const {
  const core::Stopwatch watch;
  for (int round = 0; goes_on(round, watch.seconds()); ++round) {
    for (std::size_t turn = 0; turn < entrants.size(); ++turn) {
      // Another one begins each round, so that none always follows the same one.
      Entrant& entrant = entrants[(turn + static_cast<std::size_t>(round)) % entrants.size()];
      if (options_.check) prepare(entrant.job);
      entrant.samples.push_back(time(*entrant.candidate, entrant.job, entrant.calls));
      if (options_.check) entrant.errors += vectors_.errors(entrant.job.output, entrant.job.count);
    }
  }
  for (Entrant& entrant : entrants) core::all_reduce(world_, std::span(entrant.samples), core::Reduce::max);
}

std::vector<Measurement> Measuring::conclude(std::span<Entrant> entrants) const {
  const auto mpi = std::ranges::find_if(entrants, [](const Entrant& one) { return one.candidate->name() == kMpi; });
  std::vector<Measurement> measurements;
  for (const Entrant& entrant : entrants) {
    Measurement m;
    m.algorithm = entrant.candidate->name();
    m.runs_as = entrant.candidate->runs_as(entrant.job.count);
    m.count = entrant.job.count;
    m.bytes = m.count * collectives::element_bytes(options_.type);
    m.median = median_of(entrant.samples);
    m.min = *std::ranges::min_element(entrant.samples);
    m.p99 = percentile_99(entrant.samples);
    m.errors = core::all_reduce_value(world_, entrant.errors, core::Reduce::sum);
    m.rounds = static_cast<int>(entrant.samples.size());
    m.calls_in_a_round = entrant.calls;
    if (mpi != entrants.end()) {
      std::vector<double> ratios;
      for (std::size_t i = 0; i < entrant.samples.size(); ++i) ratios.push_back(mpi->samples[i] / entrant.samples[i]);
      m.times_mpi = median_of(std::move(ratios));
    }
    if (entrant.traffic) {
      m.bytes_sent = core::all_gather(world_, entrant.traffic->bytes_sent);
      m.steps = core::all_reduce_value(world_, entrant.traffic->steps, core::Reduce::max);
    }
    measurements.push_back(std::move(m));
  }
  return measurements;
}

} // namespace ringbench
