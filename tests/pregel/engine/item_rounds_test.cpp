// Streams of items arrive whole and in order, in rounds of bounded size.
#include <climits>
#include <map>
#include <string>
#include <vector>

#include <boost/serialization/map.hpp>
#include <gtest/gtest.h>

#include "pregel/engine/engine.hpp"
#include "pregel/engine/serialization.hpp"
#include "pregel/graph/item_exchange.hpp"
#include "scripted_messages.hpp"

namespace pregel::item_rounds_test {
namespace {

using testing_support::world;

/// A round has about so many items.
class ItemRounds : public testing::Test {
 protected:
  static constexpr std::size_t kItems = 20'000;
  void SetUp() override { core::set_count_limit(kItems); }
  void TearDown() override { core::set_count_limit(INT_MAX); }

  const std::size_t ranks_ = static_cast<std::size_t>(world().size());
  const std::size_t self_ = static_cast<std::size_t>(world().rank());
};

/// Some are longer than a round.
std::string record_of(std::size_t sender, std::size_t number) {
  const std::size_t length = number % 500 == 499 ? 70'000 : number % 100;
  return std::string(length, static_cast<char>('a' + (sender + number) % 26));
}

TEST_F(ItemRounds, RecordsOfAnyLengthArriveWholeAtOneRank) {
  constexpr std::size_t kRecords = 3000;
  std::size_t sent = 0;
  std::vector<std::size_t> arrived(ranks_);
  const auto produce = [&](collectives::detail::RoutedStage& stage) {
    std::string packed;
    const std::string record = record_of(self_, sent);
    detail::append_with_length(packed, std::as_bytes(std::span(record)));
    stage.push(0, std::as_bytes(std::span(packed)));
    return ++sent < kRecords;
  };
  ItemExchange(world()).route({1, 1}, produce, [&](int sender, std::span<const std::byte> records) {
    const auto from = static_cast<std::size_t>(sender);
    const std::size_t bytes = records.size();
    std::string record;
    while (!records.empty()) {
      detail::assign_bytes(record, detail::take_with_length(records));
      EXPECT_TRUE(record == record_of(from, arrived[from]++));
    }
    EXPECT_LE(bytes - record.size() - sizeof(std::size_t), kItems / ranks_) << "only the last record exceeds a segment";
  });
  EXPECT_EQ(arrived, std::vector<std::size_t>(ranks_, self_ == 0 ? kRecords : 0));
}

TEST_F(ItemRounds, ArchivesAndSerializedItemsArriveBySender) {
  const auto block_of = [](std::size_t sender, std::size_t receiver) {
    std::string block;
    for (std::size_t i = 0; i < (sender + 2 * receiver + 1) % 3 * 600; ++i) block += record_of(sender, i + receiver);
    return block;
  };
  std::vector<std::string> blocks, wanted;
  std::vector<std::vector<std::string>> items;
  for (std::size_t peer = 0; peer < ranks_; ++peer) {
    blocks.push_back(block_of(self_, peer));
    items.push_back({blocks.back(), "end"});
    wanted.push_back(block_of(peer, self_));
  }
  EXPECT_TRUE(exchange_archives(world(), blocks) == wanted);
  const SerializedDelivery<std::string> delivery = exchange_serialized(world(), items);
  for (std::size_t peer = 0; peer < ranks_; ++peer)
    EXPECT_TRUE(delivery.items[peer] == (std::vector<std::string>{wanted[peer], "end"}));
}

template <class M>
M message_of(std::uint64_t id) {
  if constexpr (std::is_same_v<M, std::uint64_t>)
    return id;
  else if constexpr (std::is_same_v<M, std::string>)
    return record_of(0, id) + std::to_string(id);
  else
    return {{id, id % 7}};
}

template <class M>
struct Collect {
  using Message = M;
  using Value = std::vector<M>;
  const testing_support::Script* script;

  void compute(Vertex<Collect>& vertex, std::span<const Message> messages, Context& context) const {
    const std::uint64_t id = number(vertex.id());
    vertex.value().assign(messages.begin(), messages.end());
    vertex.vote_to_halt();
    if (context.superstep() != 0) return;
    for (const std::uint64_t target : script->targets(id)) vertex.send(GlobalId{target}, message_of<M>(id));
    if (script->publishes(id)) vertex.send_to_neighbors(message_of<M>(id));
  }
};

template <class M>
void expect_messages_in_order() {
  constexpr std::uint64_t kVertices = 4000;
  const oracle::Graph edges = oracle::random_graph(kVertices, 3 * kVertices, true, 5);
  const DistributedGraph graph = testing_support::build(edges);
  testing_support::Script script;
  script.publishes = [](std::uint64_t id) { return id % 4 != 0; };
  script.targets = [&](std::uint64_t id) {
    std::vector<std::uint64_t> targets(24);
    for (std::size_t i = 0; i < targets.size(); ++i)
      targets[i] = edges.vertices[(id * 7 + i / 2) % edges.vertices.size()];
    return targets;
  };
  auto senders = testing_support::deliveries(edges, script);
  core::ThreadTeam team(3);
  Engine<Collect<M>> engine(graph, {&script}, team, {});
  engine.run();
  for (std::uint32_t v = 0; v < graph.local_count; ++v) {
    std::vector<M> wanted;
    for (const std::uint64_t sender : senders[number(graph.id_of(LocalId{v}))]) wanted.push_back(message_of<M>(sender));
    EXPECT_TRUE(engine.values()[v] == wanted) << "vertex " << number(graph.id_of(LocalId{v}));
  }
}

TEST_F(ItemRounds, NumbersKeepTheirOrder) {
  expect_messages_in_order<std::uint64_t>();
}
TEST_F(ItemRounds, ListsKeepTheirOrder) {
  expect_messages_in_order<std::string>();
}
TEST_F(ItemRounds, ObjectsKeepTheirOrder) {
  expect_messages_in_order<std::map<std::uint64_t, std::uint64_t>>();
}

} // namespace
} // namespace pregel::item_rounds_test
