// Vertices that wait for a bucket or a superstep, messages that are not taken, and PUSH on several threads.
#include <cstdint>
#include <map>
#include <vector>

#include <gtest/gtest.h>

#include "pregel/engine/engine.hpp"
#include "pregel/support/pregel_testing.hpp"

namespace pregel::testing_support {
namespace {

/// On a chain 0 .. 9. Vertices 1 to 4 wait for what `awaited` has for them; each value is its vertex's last superstep.
struct Waiter {
  using Value = std::uint64_t;
  using Message = std::uint64_t;
  static constexpr bool waits_in_buckets = true;

  std::vector<std::uint64_t> awaited;
  bool for_supersteps = false;
  std::uint64_t busy_until = 0; ///< vertex 0 stays active so long, and then tells vertex 1

  void compute(Vertex<Waiter>& vertex, std::span<const Message> /*messages*/, Context& context) const {
    const std::uint64_t id = number(vertex.id());
    vertex.value() = context.superstep();
    if (id == 0 && context.superstep() < busy_until) return;
    if (id == 0 && busy_until != 0) vertex.send_to_neighbors(1);
    vertex.vote_to_halt();
    if (context.superstep() != 0 || id == 0 || id > awaited.size()) return;
    for_supersteps ? vertex.wait_for_superstep(awaited[id - 1]) : vertex.wait_for_bucket(awaited[id - 1]);
  }
};

/// The last supersteps of vertices 1 to 4.
std::vector<std::uint64_t> last_supersteps(const Waiter& program, std::uint64_t computations) {
  oracle::Graph chain;
  for (oracle::Id v = 0; v < 9; ++v) chain.edges.push_back({v, v + 1});
  oracle::normalise(chain);
  const DistributedGraph graph = build(chain);
  core::ThreadTeam team(2);
  Engine<Waiter> engine(graph, program, team, {});
  EXPECT_EQ(engine.run().vertex_computations(), computations);
  std::map<std::uint64_t, std::uint64_t> last = gather(graph, engine.values());
  return {last[1], last[2], last[3], last[4]};
}

using Supersteps = std::vector<std::uint64_t>;

TEST(Waiting, LowestBucketFirstAndEmptyOnesAreSkipped) {
  EXPECT_EQ(last_supersteps({{~std::uint64_t{0}, 7, 1031, 7}}, 14), (Supersteps{3, 1, 2, 1}));
}

TEST(Waiting, ABucketOpensWhenAllIsQuietAndAMessageCancelsTheWait) {
  EXPECT_EQ(last_supersteps({.awaited = {1, 2, 3, 3}, .busy_until = 2}, 16), (Supersteps{3, 4, 5, 5}));
}

TEST(Waiting, ForASuperstep) {
  EXPECT_EQ(last_supersteps({.awaited = {40, 0, 1, 7}, .for_supersteps = true}, 14), (Supersteps{40, 1, 1, 7}));
  EXPECT_EQ(last_supersteps({.awaited = {40, 2, 9, 9}, .for_supersteps = true, .busy_until = 3}, 17),
            (Supersteps{4, 2, 9, 9}));
}

/// One vertex in `one_in` sends in superstep 0. The result of the fold tells the order of its messages.
struct OrderedSum {
  using Value = std::uint64_t;
  using Message = std::uint64_t;
  static Message combine(Message a, Message b) { return 31 * a + b; }

  std::uint64_t one_in;

  void compute(Vertex<OrderedSum>& vertex, std::span<const Message> messages, Context& context) const {
    for (const Message m : messages) vertex.value() = combine(vertex.value(), m);
    if (context.superstep() == 0 && number(vertex.id()) % one_in == 0) vertex.send_to_neighbors(number(vertex.id()));
    vertex.vote_to_halt();
  }
};

/// Counts its computations for messages, of which it takes only those above its id.
struct TakesLarger {
  struct Value {
    std::uint64_t id, largest, computed;
    friend bool operator==(const Value&, const Value&) = default;
  };
  using Message = std::uint64_t;
  static constexpr bool combine_in_any_order = true;
  static Message combine(Message a, Message b) { return std::max(a, b); }
  static bool takes_message(const Value& value, Message m) { return m > value.id; }

  std::uint64_t one_in;

  void compute(Vertex<TakesLarger>& vertex, std::span<const Message> messages, Context& context) const {
    Value& value = vertex.value();
    value = {number(vertex.id()), messages.empty() ? 0 : std::ranges::max(messages), context.superstep()};
    if (context.superstep() == 0 && value.id % one_in == 0) vertex.send_to_neighbors(value.id);
    vertex.vote_to_halt();
  }
};

class PushingThreads : public testing::TestWithParam<std::uint64_t> {
 protected:
  static const oracle::Graph& edges() {
    static const oracle::Graph graph = oracle::random_graph(6000, 900'000, true, 3);
    return graph;
  }
  template <class P>
  auto values_of(P program, int threads, bool use_combiner) {
    core::ThreadTeam team(threads);
    Engine<P> engine(graph_, program, team, {.use_combiner = use_combiner});
    const FoldMode mode = engine.run().per_superstep.at(1).mode;
    EXPECT_EQ(mode == FoldMode::push, use_combiner && GetParam() > 1);
    return gather(graph_, engine.values());
  }

  const DistributedGraph graph_ = build(edges());
};

INSTANTIATE_TEST_SUITE_P(OneIn, PushingThreads, testing::Values(1, 5, 200)); // PULL; many rounds; one round

TEST_P(PushingThreads, KeepTheOrderOfSenders) {
  const auto wanted = values_of(OrderedSum{GetParam()}, 1, false);
  for (const int threads : {1, 2, 3})
    EXPECT_TRUE(values_of(OrderedSum{GetParam()}, threads, true) == wanted) << threads;
}

TEST_P(PushingThreads, DropMessagesThatAreNotTaken) {
  std::map<std::uint64_t, TakesLarger::Value> wanted;
  for (const oracle::Id id : edges().vertices) wanted[id] = {id, 0, 0};
  for (const auto& [u, v] : edges().edges)
    if (u % GetParam() == 0 && u > v) wanted[v] = {v, std::max(wanted[v].largest, u), 1};
  for (const bool use_combiner : {true, false})
    EXPECT_TRUE(values_of(TakesLarger{GetParam()}, 2, use_combiner) == wanted);
}

} // namespace
} // namespace pregel::testing_support
