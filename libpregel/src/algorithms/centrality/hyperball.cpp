// HyperBall (Boldi, Vigna, "In-core computation of geometric centralities with HyperBall", ICDMW 2013). After t supersteps
// each vertex has a HyperLogLog counter of the sources within distance t, as the union of its neighbours' counters. The
// counter's growth in a superstep estimates how many lie at exactly that distance.
//
// A counter is one cache line of 64 registers, with a relative standard error of 0.13. Runs with other hash functions are
// averaged until the error is as small as was asked for, so the memory does not depend on it.
#include <array>
#include <bit>
#include <cmath>

#include "algorithms/kernel_support.hpp"
#include "closeness.hpp"
#include "pregel/engine/serialization.hpp"

namespace pregel {
namespace {

constexpr std::size_t kRegisters = 64;
constexpr double kErrorOfOneRun = 0.13;
using Counter = std::array<std::uint8_t, kRegisters>;

/// Ertl's estimator ("New cardinality estimation algorithms for HyperLogLog sketches", 2017), which needs no separate
/// case for small sets: empty registers count by his function sigma.
double size_of_set(const Counter& counter) {
  static constexpr auto kOfEmpty = [] {
    std::array<double, kRegisters> terms{};
    for (std::size_t empty = 0; empty < kRegisters; ++empty) {
      double power = static_cast<double>(empty) / kRegisters, sigma = power;
      for (double factor = 1; power > 1e-30; factor *= 2) sigma += (power *= power) * factor;
      terms[empty] = kRegisters * sigma;
    }
    return terms;
  }();
  std::uint64_t empty = 0, sum = 0; // in units of 2^-58
  for (const std::uint8_t rank : counter) {
    empty += rank == 0 ? 1U : 0U;
    sum += rank == 0 ? 0 : (std::uint64_t{1} << 58) >> (rank % 64);
  }
  constexpr double kScale = 0.709 * kRegisters * kRegisters;
  return empty == kRegisters ? 0 : kScale / (kOfEmpty[empty] + static_cast<double>(sum) * 0x1p-58);
}

struct HyperBall {
  struct Value {
    Counter ball{};
    double size = 0, sum = 0, count = 0; ///< the last two of all runs
  };
  using Message = Counter;
  static constexpr bool combine_in_any_order = true;
  static Message combine(Message a, const Message& b) {
    for (std::size_t i = 0; i < kRegisters; ++i) a[i] = std::max(a[i], b[i]);
    return a;
  }
  static std::string describe(const Message& counter) { return trace_text(size_of_set(counter)); }
  static std::string describe(const Value& value) { return trace_text(value.size); }

  const std::vector<GlobalId>* chosen; ///< ascending; none: every vertex is a source
  bool reciprocals;
  std::uint64_t runs_left, distance = 0;

  void compute(Vertex<HyperBall>& vertex, std::span<const Message> messages, Context& context) const {
    Value& value = vertex.value();
    vertex.vote_to_halt();
    if (distance == 0) value = {{}, 0, value.sum, value.count};
    Counter ball = value.ball;
    if (distance == 0 && (chosen->empty() || std::ranges::binary_search(*chosen, vertex.id()))) {
      const std::uint64_t hash = context.random(vertex.id()).next();
      ball[hash % kRegisters] = static_cast<std::uint8_t>(std::countl_zero(hash | 127) + 1);
    }
    for (const Message& message : messages) ball = combine(ball, message);
    if (ball == value.ball) return;
    value.ball = ball;
    vertex.send_to_neighbors(ball);
    const double size = size_of_set(ball), growth = size - std::exchange(value.size, size);
    if (distance == 0) return;
    value.sum += reciprocals ? growth / static_cast<double>(distance) : growth * static_cast<double>(distance);
    value.count += growth;
  }
  void master(MasterContext& context) {
    distance = context.messages_sent() != 0 ? distance + 1 : 0;
    if (distance == 0) --runs_left == 0 ? context.halt() : context.wake_all();
  }
  template <class Archive>
  void serialize(Archive& archive, unsigned /*version*/) {
    archive& runs_left& distance;
  }
};

} // namespace

DistanceSums estimate_distance_sums(const DistributedGraph& graph, core::ThreadTeam& team,
                                    const AlgorithmOptions& options, const RunOptions& run_options, bool reciprocals) {
  const double error = options[kHyperballError], runs = std::ceil(std::pow(kErrorOfOneRun / error, 2));
  if (error < 0.01)
    refuse_on_all_ranks(core::option_name("error") + " must be 0.01 or more for hyperball, whose bias is that large");
  std::vector<GlobalId> sources = options.sources;
  std::ranges::sort(sources);
  Engine<HyperBall> engine(graph, HyperBall{&sources, reciprocals, static_cast<std::uint64_t>(runs)}, team,
                           run_options);
  DistanceSums found{run_engine(graph, engine), {}, {}};
  found.report.aggregates.emplace_back("standard_error", kErrorOfOneRun / std::sqrt(runs));
  const auto values = std::as_const(engine).values();
  found.sums = rows(graph, values, [&](const HyperBall::Value& value) { return value.sum / runs; });
  found.counts = rows(graph, values, [&](const HyperBall::Value& value) { return value.count / runs; });
  return found;
}

} // namespace pregel
