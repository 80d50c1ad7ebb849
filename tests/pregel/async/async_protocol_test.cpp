// When a run without barriers ends, how far ranks run ahead, what channels hold, and what becomes of errors.
#include <ranges>
#include <set>

#include <nlohmann/json.hpp>

#include "async_testing.hpp"
#include "engine/async/clocks.hpp"
#include "engine/async/waves.hpp"
#include "pregel/async/async_program.hpp"

namespace pregel::testing_support {
namespace {

/// A program of one's own. Tokens jump from vertex to vertex, and each vertex counts those that it has had.
struct Tokens {
  using Value = std::uint64_t;
  using Message = std::uint64_t;
  static constexpr bool async_safe = true;
  static Message combine(Message a, Message b) { return a + b; }

  std::uint64_t starters = 3; // vertices below it start a token
  std::uint64_t stride = 1;
  std::uint64_t beyond = 0; // tokens go to so many ids that do not exist
  std::uint64_t throws_at = ~std::uint64_t{0};

  void compute(Vertex<Tokens>& vertex, std::span<const Message> messages, Context& context) const {
    vertex.vote_to_halt();
    const std::uint64_t id = number(vertex.id());
    Message tokens = context.superstep() == 0 && id < starters ? 1 : 0;
    for (const Message m : messages) tokens += m;
    if (tokens != 0 && id == throws_at) throw std::runtime_error("the token fell");
    vertex.value() += tokens;
    if (tokens != 0 && id + stride < context.vertex_count() + beyond) vertex.send(GlobalId{id + stride}, tokens);
  }
};

struct TokenRun {
  std::map<std::uint64_t, std::uint64_t> counts;
  AsyncReport async;
  RunReport report;
};

TokenRun run_tokens(std::size_t vertices, const Tokens& program, const AsyncOptions& async, RunOptions options = {}) {
  const DistributedGraph graph =
      build(oracle::random_graph(vertices, 0, true, 1), {.partition = PartitionKind::modulo});
  core::ThreadTeam team(1);
  AsyncEngine<Tokens> engine(graph, program, team, std::move(options), async);
  RunReport report = engine.run();
  return {gather(graph, engine.values()), engine.async_report(), std::move(report)};
}

std::string error_of(const std::function<void()>& run) {
  try {
    run();
  } catch (const core::Error& error) {
    return error.what();
  }
  return "no error";
}

TEST(OwnProgram, RunsInBothEnginesAsItIsWritten) {
  const Algorithm algorithm = async_program<Tokens>("tokens", "tokens that have passed");
  const DistributedGraph graph = build(oracle::random_graph(30, 0, true, 1));
  core::ThreadTeam team(1);
  const FormRun done = algorithm.capabilities.async_form->run(graph, team, {}, {});
  EXPECT_TRUE(done.run.result.columns[0].values == algorithm.run(graph, team, {}, {}).result.columns[0].values);
}

struct WeightedTokens : Tokens {
  static constexpr GraphNeeds needs{.weights = true};
  void compute(Vertex<WeightedTokens>& vertex, std::span<const Message>, Context&) const { vertex.vote_to_halt(); }
};

TEST(OwnProgram, KeepsItsNeedsInAllModes) {
  const Algorithm algorithm = async_program<WeightedTokens>("weighted-tokens", "needs weights");
  EXPECT_TRUE(algorithm.needs({}).weights);
  EXPECT_TRUE(algorithm.capabilities.async_form->needs.weights);
}

struct LargeSum : Tokens {
  std::int64_t addend = 0;
  SumAggregator<std::int64_t> sum{};
  void declare(AggregatorRegistry& registry) { sum = registry.sum<std::int64_t>("sum"); }
  void compute(Vertex<LargeSum>& vertex, std::span<const Message> /*messages*/, Context& context) const {
    context.aggregate(sum, addend);
    vertex.vote_to_halt();
  }
};

TEST(OwnProgram, ASignedSumDoesNotWrap) {
  const DistributedGraph graph = build(oracle::random_graph(32, 0, true, 1));
  core::ThreadTeam team(1);
  const auto run_with = [&](std::int64_t addend) {
    LargeSum program;
    program.addend = addend;
    return error_of([&] { (void)AsyncEngine<LargeSum>(graph, program, team, {}, {}).run(); });
  };
  EXPECT_EQ(run_with(-(std::int64_t{1} << 58)), "no error");
  EXPECT_TRUE(run_with(std::int64_t{1} << 58).contains("`sum` does not fit"));
}

TEST(Termination, AllIdleWithAPacketInAChannelIsNoEnd) {
  FourCounters counters;
  EXPECT_FALSE(counters.ended({.sent = 1, .received = 0}));
  EXPECT_FALSE(counters.ended({.sent = 1, .received = 0}));
  EXPECT_FALSE(counters.ended({.sent = 1, .received = 1}));
  EXPECT_TRUE(counters.ended({.sent = 1, .received = 1}));
}

// The wave passes A. Then a packet of B wakes A, which answers and goes on computing. The wave finds B idle, with one
// packet sent and one received: equal counts, of different packets.
TEST(Termination, EqualCountsOfOneWaveAreNoEnd) {
  FourCounters counters;
  EXPECT_FALSE(counters.ended({.sent = 1, .received = 1}));
  EXPECT_FALSE(counters.ended({.sent = 2, .received = 2, .busy = 1}));
  EXPECT_FALSE(counters.ended({.sent = 2, .received = 2})) << "the wave before found a rank at work";
  EXPECT_TRUE(counters.ended({.sent = 2, .received = 2}));
}

// There is one token, so whenever it is between two ranks all of them are idle.
TEST(Termination, ATokenInAChannelKeepsTheRunAlive) {
  const TokenRun run = run_tokens(150, {.starters = 1}, {.delay_seconds = 1e-3});
  for (const auto& [id, count] : run.counts) EXPECT_EQ(count, 1U) << id;
  EXPECT_GT(run.async.deceptive_waves, 0U) << "no wave met the fault";
}

TEST(BackPressure, FullChannelsLoseNothingAndStayBounded) {
  constexpr std::uint64_t kVertices = 1200, kStride = 401;
  const TokenRun run = run_tokens(kVertices, {.starters = kVertices, .stride = kStride}, {.flush_messages = 1});
  for (const auto& [id, count] : run.counts) EXPECT_EQ(count, id / kStride + 1) << id;
  EXPECT_EQ(run.async.most_in_flight, Channels::kWindow);
}

TEST(BackPressure, ARankWithTooManyMessagesToIdsGoesOnWhenTheyHaveLeft) {
  const std::uint64_t half = 70001 * static_cast<std::uint64_t>(world().size()) + 1;
  const TokenRun run = run_tokens(2 * half, {.starters = half, .stride = half}, {});
  EXPECT_TRUE(std::ranges::all_of(run.counts, [](const auto& entry) { return entry.second == 1; }));
}

TEST(Flush, MessagesWaitForTheirSizeOrAgeAndAreCombinedMeanwhile) {
  FormOnGraph form("pagerank", oracle::random_graph(3000, 12000, false, 5));
  const FormRun eager = form.run({.flush_messages = 16}),
                patient = form.run({.flush_messages = 1 << 20, .flush_seconds = 1});
  EXPECT_TRUE(form.agrees(eager));
  EXPECT_TRUE(form.agrees(patient));
  EXPECT_LE(eager.run.report.values_sent, 16 * eager.async.packets);
  EXPECT_GT(patient.run.report.values_sent, 32 * patient.async.packets);
}

TEST(Staleness, NoRankLeadsByMoreThanTheBound) {
  FormOnGraph form("pagerank", oracle::random_graph(1000, 4000, false, 6));
  for (const std::uint64_t bound : {0, 2}) {
    const FormRun done = form.run({.mode = Mode::adaptive, .staleness = bound, .delay_seconds = 1e-3});
    EXPECT_EQ(done.async.clock_lead.max(), bound);
    EXPECT_TRUE(form.agrees(done));
  }
  EXPECT_GT(form.run({.delay_seconds = 1e-3}).async.clock_lead.max(), 2U);
}

TEST(Staleness, TheAdaptiveBoundFollowsTheArrivalRate) {
  const auto bound_at = [](std::uint64_t arrivals, double crossing = 0, double round_seconds = 1e-5) {
    Clocks clocks({.mode = Mode::adaptive}, 0, 2, crossing);
    for (std::uint64_t round = 1; round <= 20; ++round) {
      clocks.heard(1, round);
      clocks.arrived(arrivals, 2e-8 * static_cast<double>(arrivals));
      clocks.round_done(1050, round_seconds);
    }
    return clocks.bound();
  };
  EXPECT_EQ(bound_at(200), 0U);
  EXPECT_EQ(bound_at(10), 13U);
  EXPECT_EQ(bound_at(0), Clocks::kUnbounded);
  EXPECT_EQ(bound_at(0, 0.05), 2U);
  EXPECT_EQ(bound_at(200, 1, 0.01), Clocks::kUnbounded); // messages cost nothing beside such rounds
  EXPECT_EQ(bound_at(1, 1, 1e-4), 0U);                   // the slow rank has sent little so far
}

/// The order in which a worklist for many vertices serves 8000 of them, which came in descending order with rising
/// priorities. After the first, a message makes `hurried` the most urgent.
std::vector<std::uint32_t> order_of_service(Schedule schedule, std::uint32_t hurried) {
  constexpr std::uint32_t kBegin = 640, kEnd = kBegin + 200'000, kScheduled = 8000;
  std::vector<WorkState> states(kEnd);
  AsyncWorklist worklist(schedule, kBegin, kEnd);
  for (std::uint32_t i = 0; i < kScheduled; ++i)
    worklist.push(kBegin + kScheduled - 1 - i, states[kBegin + kScheduled - 1 - i], i / 1000 + 1);
  std::vector<std::uint32_t> order;
  while (worklist.size() != 0) {
    order.push_back(worklist.pop([&](std::uint32_t v) -> WorkState& { return states[v]; }) - kBegin);
    if (order.size() == 1) worklist.push(kBegin + hurried, states[kBegin + hurried], 0);
  }
  EXPECT_EQ(order.size(), kScheduled);
  EXPECT_EQ(std::set(order.begin(), order.end()).size(), kScheduled);
  return order;
}

TEST(Worklist, ALongOneIsServedInBatchesInTheOrderOfMemory) {
  EXPECT_TRUE(std::ranges::is_sorted(order_of_service(Schedule::fifo, 7500)));
  const std::vector<std::uint32_t> within = order_of_service(Schedule::priority, 7500);
  EXPECT_TRUE(std::ranges::equal(std::span(within).first(1000), std::views::iota(7000U, 8000U)));
  EXPECT_EQ(order_of_service(Schedule::priority, 5)[1000], 5U); // the first of the next batch
}

TEST(AsyncErrors, ReachAllRanksAndLeaveNoPacketBehind) {
  EXPECT_TRUE(
      error_of([] { (void)run_tokens(40, {.starters = 9, .throws_at = 21}, {}); }).starts_with("the token fell"));
  const Tokens too_far{.starters = 1, .beyond = 1};
  EXPECT_NE(error_of([&] { (void)run_tokens(9, too_far, {}); }).find("vertex 9, which does not"), std::string::npos);
  EXPECT_EQ(run_tokens(9, too_far, {}, {.unknown_target = UnknownTarget::drop}).counts.at(8), 1U);
}

TEST(AsyncErrors, WhatCannotBeDoneIsRefused) {
  const auto refusal = [](const AsyncOptions& async, const RunOptions& options) {
    return error_of([&] { (void)run_tokens(4, {.starters = 1}, async, options); });
  };
  EXPECT_NE(refusal({.schedule = Schedule::priority}, {}).find("priority(message)"), std::string::npos);
  EXPECT_NE(refusal({.staleness = 1}, {}).find("staleness"), std::string::npos);
  EXPECT_NE(refusal({}, {.use_combiner = false}).find("combiner"), std::string::npos);
  EXPECT_NE(refusal({}, {.trace_file = "trace.csv"}).find("trace"), std::string::npos);
}

TEST(AsyncLimit, CutsARunShort) {
  const TokenRun run = run_tokens(2000, {.starters = 1}, {}, {.max_supersteps = 5});
  EXPECT_TRUE(run.report.cut_short);
  EXPECT_EQ(run.report.supersteps(), 5U);
}

} // namespace
} // namespace pregel::testing_support
