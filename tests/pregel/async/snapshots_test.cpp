// Every snapshot of a run is a state from which the right result follows. PageRank shows a message that is lost or
// recorded twice, because it adds them up.
#include "async_testing.hpp"
#include "pregel/detail/engine/services/checkpointer.hpp"

namespace pregel::testing_support {
namespace {

/// Keeps the states of the first supersteps, or gives one to go on from.
class KeptStates final : public Checkpointer {
 public:
  KeptStates() = default;
  explicit KeptStates(EngineState from) : from_(std::move(from)) {}

  std::optional<EngineState> restore(const DistributedGraph& /*graph*/, std::uint64_t /*max_supersteps*/) override {
    return from_;
  }
  bool due(std::uint64_t superstep) override { return !from_ && superstep % 2 == 0 && superstep <= 12; }
  bool save(const DistributedGraph& /*graph*/, EngineState&& state) override {
    // Rank 0 alone saves the rows of the report; a store gives them to all.
    for (core::checkpoint::Table& table : state.tables) {
      if (table.name() != "supersteps") continue;
      const auto mine = world().rank() == 0 ? core::checkpoint::pack({table}) : core::checkpoint::Bytes();
      table = core::checkpoint::unpack(core::all_gather_varying(world(), std::span(mine))).front();
    }
    states.push_back(std::move(state));
    return true;
  }

  std::vector<EngineState> states;

 private:
  std::optional<EngineState> from_;
};

/// Returns the packets that the snapshots found in channels.
std::uint64_t expect_right_from_all_snapshots(FormOnGraph& form, SnapshotMethod method) {
  KeptStates kept;
  const FormRun whole =
      form.run({.flush_messages = 64, .snapshot = method, .delay_seconds = 2e-4}, {.checkpointer = &kept});
  EXPECT_TRUE(form.agrees(whole));
  EXPECT_GE(kept.states.size(), 2U);
  for (std::size_t i = 0; i < kept.states.size(); ++i) {
    KeptStates from(kept.states[i]);
    const FormRun rest = form.run(nth_mode(i, kSchedules[2 * (i % 2)]), {.checkpointer = &from});
    EXPECT_TRUE(form.agrees(rest)) << "from superstep " << kept.states[i].superstep;
    if (const double violations = aggregate_of(rest, "violations"); !std::isnan(violations)) {
      EXPECT_EQ(violations, 0);
    }
  }
  return whole.async.recorded_packets;
}

TEST(AsyncSnapshots, ByMarkersHoldTheMessagesInChannels) {
  std::uint64_t recorded = 0;
  for (const std::string_view name : {"pagerank", "ppr", "sssp", "ising"}) {
    FormOnGraph form(name, oracle::with_weights(oracle::random_graph(1500, 5000, false, 7), 8));
    if (name == "ising") form.options.algorithm.set(option::kIterations, 5);
    recorded += expect_right_from_all_snapshots(form, SnapshotMethod::markers);
  }
  EXPECT_GT(recorded, 0U);
}

TEST(AsyncSnapshots, ByQuiescenceFindTheChannelsEmpty) {
  FormOnGraph form("pagerank", oracle::random_graph(1500, 5000, true, 9));
  EXPECT_EQ(expect_right_from_all_snapshots(form, SnapshotMethod::quiescence), 0U);
}

} // namespace
} // namespace pregel::testing_support
