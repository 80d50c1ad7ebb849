// The fold of hubs is the one that is defined, however the graph is spread and its messages travel. The combiner is
// neither associative nor commutative, so any other order or any other block shows.
#include <map>
#include <optional>

#include <gtest/gtest.h>

#include "core/random.hpp"
#include "pregel/engine/engine.hpp"
#include "pregel/support/pregel_testing.hpp"

namespace pregel::testing_support {
namespace {

constexpr std::uint64_t kHubTestVertices = 9000, kLastSuperstep = 8;

struct Digest {
  using Value = std::uint64_t;
  using Message = std::uint64_t;
  static Message combine(Message a, Message b) { return core::mix64(a) + b; }
  static Message along(Message m, double weight) { return m + static_cast<Message>(weight); }

  /// All (PULL, and messages are sent early), half, few (PUSH), and none.
  static bool publishes(std::uint64_t id, std::uint64_t superstep) {
    constexpr std::uint64_t kOneIn[] = {1, 1, 2, 200, 200, 1, 1, 0, 0};
    return kOneIn[superstep] != 0 && core::mix64(id + superstep) % kOneIn[superstep] == 0;
  }
  /// To vertex 0 (LIST).
  static bool writes(std::uint64_t id, std::uint64_t superstep) { return superstep / 2 == 2 && id % 1000 == 7; }

  std::uint64_t throws_in = ~std::uint64_t{0};

  void compute(Vertex<Digest>& vertex, std::span<const Message> messages, Context& context) const {
    const std::uint64_t id = number(vertex.id()), k = context.superstep();
    if (k == throws_in && id % 4000 == 3) throw GraphError("thrown by a vertex");
    vertex.value() = combine(vertex.value() + id, messages.empty() ? 1 : messages[0]);
    if (publishes(id, k)) vertex.send_to_neighbors(vertex.value());
    if (writes(id, k)) vertex.send(GlobalId{0}, id);
    if (k == kLastSuperstep) vertex.vote_to_halt();
  }
};

/// Vertex 0 has three blocks; 1 has exactly one; 2 has one arc more; 3 has a sender whose arcs would fill two.
oracle::Graph graph_with_hubs() {
  oracle::Graph graph = oracle::random_graph(kHubTestVertices, kHubTestVertices, true, 3);
  std::erase_if(graph.edges, [](const oracle::Edge& edge) { return edge.target < 4; });
  for (std::uint64_t v = 0; v < kHubTestVertices; ++v) {
    graph.edges.insert(graph.edges.end(), {{v, 0}, {v, 3}, {4000, 3}});
    if (v < 4096) graph.edges.push_back({v, 1});
    if (v < 4097) graph.edges.push_back({2 * v, 2});
  }
  for (const oracle::Edge& edge : graph.edges) graph.weights.push_back(static_cast<double>(edge.source % 5));
  return graph;
}

std::map<std::uint64_t, std::uint64_t> digests_by_definition(const oracle::Graph& graph) {
  using Folded = std::optional<std::uint64_t>;
  const auto add = [](Folded& folded, std::uint64_t m) { folded = folded ? Digest::combine(*folded, m) : m; };
  std::vector<std::vector<std::uint64_t>> senders(kHubTestVertices);
  for (const oracle::Edge& edge : graph.edges) senders[edge.target].push_back(edge.source);
  for (auto& row : senders) std::ranges::sort(row);
  std::vector<std::uint64_t> values(kHubTestVertices);
  for (std::uint64_t k = 0; k <= kLastSuperstep; ++k) {
    const std::vector<std::uint64_t> sent = values;
    for (std::uint64_t v = 0; v < kHubTestVertices; ++v) {
      std::map<std::ptrdiff_t, Folded> blocks; // a sender belongs to the block of its last arc
      for (const std::uint64_t u : senders[v]) {
        if (k > 0 && Digest::publishes(u, k - 1))
          add(blocks[(std::ranges::upper_bound(senders[v], u) - senders[v].begin() - 1) / 4096], sent[u] + u % 5);
      }
      Folded total;
      for (const auto& [block, folded] : blocks) add(total, *folded);
      for (std::uint64_t u = 0; v == 0 && k > 0 && u < kHubTestVertices; ++u)
        if (Digest::writes(u, k - 1)) add(total, u);
      values[v] = Digest::combine(values[v] + v, total.value_or(1));
    }
  }
  return by_id(graph, values);
}

/// Bits 0 to 4 switch a technique on each.
BuildOptions spread_as(unsigned bits) {
  const auto use = [bits](unsigned bit) { return (bits >> bit & 1) != 0 ? Use::on : Use::off; };
  return {.layout = use(4) == Use::on ? ArcLayout::segments : ArcLayout::rows,
          .tile_side = 1024,
          .needs = {.weights = true, .dense = true, .hubs = HubSplit::by_block},
          .distribution = {.hub_threshold = use(3) == Use::on ? 5000 : Distribution::kNoCut,
                           .exchange = {use(0), use(1), use(2), 2}}};
}

class Hubs : public testing::Test {
 protected:
  Hubs() { (void)comm_.use_node_memory(); }

  RunReport run(const BuildOptions& options, Digest program = {}, RunOptions run_options = {}) {
    const DistributedGraph built = build(graph_, options, comm_);
    core::ThreadTeam team(1);
    RunReport report = Engine<Digest>(built, program, team, std::move(run_options)).run();
    report.reduce(comm_);
    return report;
  }

  core::Communicator comm_ = world().duplicate();
  const oracle::Graph graph_ = graph_with_hubs();
};

TEST_F(Hubs, AreFoldedAsDefinedInEveryCombination) {
  const auto wanted = digests_by_definition(graph_);
  std::vector<Partitioner> partitioners;
  for (const PartitionKind kind : computed_partitions())
    partitioners.push_back(build(graph_, {.partition = kind}, comm_).partitioner);
  for (unsigned bits = 0; bits < 64; ++bits) {
    BuildOptions options = spread_as(bits);
    options.partitioner = partitioners[core::mix64(bits) % partitioners.size()];
    const DistributedGraph built = build(graph_, options, comm_);
    EXPECT_EQ(built.cut.hub_count, (bits & 8) != 0 ? 2U : 0U);
    core::ThreadTeam team(bits < 32 ? 1 : 2);
    Engine<Digest> engine(built, {}, team, {});
    engine.run();
    EXPECT_TRUE(gather(built, engine.values()) == wanted) << "combination " << bits;
  }
}

TEST_F(Hubs, AnExceptionEndsAllRanksWhileMessagesAreInTransit) {
  for (const unsigned bits : {2U, 31U}) EXPECT_THROW(run(spread_as(bits), {1}), core::Error);
}

TEST_F(Hubs, ACutThatWouldChangeTheResultIsRefused) {
  BuildOptions options = spread_as(8);
  EXPECT_THROW(run(options, {}, {.use_combiner = false}), core::InputError);
  options.needs.hubs = HubSplit::by_sender;
  EXPECT_THROW(run(options), core::InputError);
}

TEST_F(Hubs, ARelaySparesTheNetworkAndSendingEarlySendsNothingTwice) {
  BuildOptions plain = spread_as(0), early = spread_as(2), relayed = spread_as(4);
  const RunReport before = run(plain);
  EXPECT_EQ(run(early).values_sent, before.values_sent);
  EXPECT_EQ(run(relayed).bytes_between_hosts<before.bytes_between_hosts, world().size()> 2);
}

} // namespace
} // namespace pregel::testing_support
