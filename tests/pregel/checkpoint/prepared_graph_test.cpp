// Prepared graphs: read back they are the graph that was built, array by array; on other ranks and for other needs they
// are built anew from their edges. What was no such graph is refused.
#include "pregel/detail/io/stored/prepared_graph.hpp"

#include <filesystem>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "core/detail/checkpoint/store.hpp"
#include "core/error.hpp"
#include "forged_state.hpp"
#include "pregel/detail/job/prepare/graph_source.hpp"
#include "pregel/formats/reader_testing.hpp"
#include "resumption.hpp"

namespace pregel::testing_support {
namespace {

core::ThreadTeam& two_threads() {
  static core::ThreadTeam team(2);
  return team;
}

template <class Entry>
void expect_same_rows(const Rows<Entry>& found, const Rows<Entry>& wanted) {
  EXPECT_EQ(found.offsets, wanted.offsets);
  EXPECT_EQ(found.entries, wanted.entries);
  ASSERT_EQ(found.weights.size(), wanted.weights.size());
  for (std::size_t a = 0; a < wanted.weights.size(); ++a) EXPECT_EQ(found.weights[a], wanted.weights[a]);
}

/// Every array that the engine reads.
void expect_same_arrays(const DistributedGraph& found, const DistributedGraph& wanted) {
  expect_same_summary(found, wanted);
  EXPECT_EQ(found.largest_id, wanted.largest_id);
  EXPECT_EQ(found.local_count, wanted.local_count);
  EXPECT_EQ(found.slot_ids, wanted.slot_ids);
  EXPECT_EQ(found.ascending, wanted.ascending);
  EXPECT_EQ(found.slot_of_ordinal, wanted.slot_of_ordinal);
  EXPECT_EQ(found.out_degrees, wanted.out_degrees);
  expect_same_rows(found.in_arcs, wanted.in_arcs);
  expect_same_rows(found.arcs_from_slot, wanted.arcs_from_slot);
  expect_same_rows(found.out_edges, wanted.out_edges);
  EXPECT_EQ(found.segments.bounds, wanted.segments.bounds);
  EXPECT_EQ(found.segments.first_tile, wanted.segments.first_tile);
  expect_same_rows(found.segments.runs, wanted.segments.runs);
  expect_same_rows(found.segments.senders, wanted.segments.senders);
  expect_same_rows(found.segments.arcs, wanted.segments.arcs);
  EXPECT_EQ(found.plan.send_offsets, wanted.plan.send_offsets);
  EXPECT_EQ(found.plan.send_vertices, wanted.plan.send_vertices);
  EXPECT_EQ(found.plan.receive_offsets, wanted.plan.receive_offsets);
  EXPECT_EQ(found.plan.mirrors_of.offsets, wanted.plan.mirrors_of.offsets);
  EXPECT_EQ(found.plan.fits_int, wanted.plan.fits_int);
  EXPECT_EQ(found.plan.mirrors_everywhere, wanted.plan.mirrors_everywhere);
}

/// Each graph without weights, with floats or with doubles.
std::vector<oracle::NamedGraph> prepared_graphs() {
  std::vector<oracle::NamedGraph> all = selected_graphs();
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (i % 3 == 0) continue;
    all[i].graph = oracle::with_weights(all[i].graph, 17);
    if (i % 3 == 1) continue;
    for (double& weight : all[i].graph.weights) weight /= 7; // no float has these
  }
  return all;
}

/// Saves the graph of all ranks and returns its index.
std::string save(const ScratchDirectory& scratch, const oracle::Graph& graph, PartitionKind partition,
                 ArcLayout layout) {
  BuildOptions options;
  options.partition = partition;
  options.layout = layout;
  options.needs = needs_of_prepared_graphs();
  options.needs.weights = !graph.weights.empty();
  LoadedGraph loaded;
  loaded.graph = build(graph, options);
  loaded.description = "some file";
  EXPECT_GT(save_prepared_graph(loaded, scratch.path("graph")), 0U);
  return prepared_graph_in(world(), scratch.path("graph"));
}

/// What different programs need.
std::vector<GraphNeeds> kinds_of_needs(bool weighted) {
  std::vector<GraphNeeds> all;
  for (const bool weights : {false, true}) {
    if (weights && !weighted) continue;
    all.push_back({.weights = weights});
    all.push_back({.weights = weights, .push = false, .dense = true});
    if (weights == weighted) all.push_back({.weights = weights, .push = false, .dense = true, .any_order = true});
    all.push_back({.weights = weights, .out_edges = true});
    all.push_back({.path = MessagePath::both_ways, .weights = weights});
    all.push_back({.weights = weights, .simple = true});
  }
  return all;
}

TEST(PreparedGraph, SameArrays) {
  const ScratchDirectory scratch(world());
  int served = 0, count = 0;
  for (const auto& [name, graph] : prepared_graphs()) {
    SCOPED_TRACE(name);
    const PartitionKind partition = kAllPartitions[count / 2 % 3];
    const ArcLayout saved = count % 2 == 0 ? ArcLayout::segments : ArcLayout::automatic;
    ++count;
    const PreparedGraph prepared(world(), save(scratch, graph, partition, saved));
    EXPECT_EQ(prepared.size().weighted, !graph.weights.empty());
    for (const GraphNeeds& needs : kinds_of_needs(!graph.weights.empty())) {
      for (const ArcLayout layout : {ArcLayout::segments, ArcLayout::rows}) {
        const Placement placement{partition, std::nullopt, layout};
        if (!prepared.serves(needs, placement)) continue;
        ++served;
        BuildOptions options;
        placement.apply_to(options);
        options.needs = needs;
        const LoadedGraph loaded = prepared.load(needs, placement, two_threads());
        EXPECT_EQ(loaded.description, "some file");
        expect_same_arrays(loaded.graph, build(graph, options));
      }
    }
  }
  EXPECT_GT(served, 4 * count);
}

TEST(PreparedGraph, MoreThreadsGetMoreSegments) {
  const ScratchDirectory scratch(world());
  const oracle::Graph graph = oracle::random_graph(10000, 40000, false, 8);
  const PreparedGraph prepared(world(), save(scratch, graph, PartitionKind::hash, ArcLayout::segments));
  const Placement placement{PartitionKind::hash, std::nullopt, ArcLayout::segments};
  core::ThreadTeam four(4);
  const ArcSegments saved = prepared.load({.dense = true}, placement, two_threads()).graph.segments;
  const ArcSegments made = prepared.load({.dense = true}, placement, four).graph.segments;
  EXPECT_GT(made.count(), saved.count());
  EXPECT_EQ(made.arcs.entries.size(), saved.arcs.entries.size());
}

/// Arrays of a huge page and more may be mapped.
TEST(PreparedGraph, LargeArraysOutliveTheirFilesAndAreChecked) {
  const ScratchDirectory scratch(world());
  const oracle::Graph graph = oracle::random_graph(2000, 600'000 * static_cast<std::uint64_t>(world().size()), true, 8);
  const std::filesystem::path index = save(scratch, graph, PartitionKind::hash, ArcLayout::rows);
  const PreparedGraph prepared(world(), index);
  const std::filesystem::path part = index.parent_path() / ("part-0000" + std::to_string(world().rank()) + ".h5");
  const LoadedGraph loaded = prepared.load({}, {}, two_threads());

  const std::filesystem::path copy = part.string() + ".new";
  std::filesystem::copy_file(part, copy);
  std::fstream(copy).seekp(1 << 20) << "damage";
  std::filesystem::rename(copy, part);
  EXPECT_THROW((void)prepared.load({}, {}, two_threads()), core::InputError);
  expect_same_arrays(loaded.graph, build(graph));
}

/// The counts that hold for any number of ranks.
TEST(PreparedGraph, OnOtherRanksAndForOtherNeeds) {
  const ScratchDirectory scratch(world());
  for (const auto& [name, graph] : prepared_graphs()) {
    SCOPED_TRACE(name);
    const std::string index = save(scratch, graph, PartitionKind::hash, ArcLayout::automatic);
    for (int ranks = 1; ranks <= world().size(); ++ranks) {
      const bool takes_part = world().rank() < ranks;
      const core::Communicator comm = world().split(takes_part ? 0 : 1, world().rank());
      if (!takes_part) continue;
      const std::vector<GraphNeeds> kinds = kinds_of_needs(!graph.weights.empty());
      for (std::size_t k = 0; k < kinds.size(); ++k) {
        if (world().size() > 1 && k % static_cast<std::size_t>(world().size()) + 1 != static_cast<std::size_t>(ranks))
          continue; // each kind on some number of ranks
        const GraphNeeds& needs = kinds[k];
        GraphSource source;
        source.file.graph_file = index;
        source.file.weighted = needs.weights;
        BuildOptions options;
        options.needs = needs;
        const LoadedGraph found = load_graph(comm, source, needs, {}, two_threads());
        const DistributedGraph wanted = build(graph, options, comm);
        EXPECT_EQ(found.graph.fingerprint, wanted.fingerprint);
        EXPECT_EQ(found.graph.vertex_count, wanted.vertex_count);
        EXPECT_EQ(found.graph.edge_count, wanted.edge_count);
        EXPECT_EQ(found.graph.directed, wanted.directed);
        EXPECT_EQ(found.graph.out_edges.built(), wanted.out_edges.built());
      }
    }
    core::barrier(world()); // the next graph replaces this one
  }
}

TEST(PreparedGraph, Names) {
  const ScratchDirectory scratch(world());
  std::vector<std::string> names;
  for (int i = 0; i < 100; ++i) names.push_back("vertex " + std::to_string(i * 7));
  std::vector<GlobalId> ids;
  LoadedGraph loaded;
  loaded.names = std::make_shared<const NameDirectory>(NameDirectory::build(world(), names, ids));
  BuildOptions options;
  options.needs = needs_of_prepared_graphs();
  options.needs.weights = false;
  loaded.graph = build(oracle::random_graph(100, 300, true, 8), options);
  (void)save_prepared_graph(loaded, scratch.path("graph"));
  const PreparedGraph prepared(world(), prepared_graph_in(world(), scratch.path("graph")));
  ASSERT_TRUE(prepared.named());
  const LoadedGraph found = prepared.load({}, {}, two_threads());
  for (const std::string& name : names) EXPECT_EQ(found.names->find(world(), name), loaded.names->find(world(), name));
}

/// Whatever tables and description say: a graph or an exception. Each rank tries its own.
TEST(PreparedGraph, Forged) {
  const core::Communicator alone = world().split(world().rank(), 0);
  const ScratchDirectory scratch(alone);
  BuildOptions options;
  options.layout = ArcLayout::segments;
  options.needs = needs_of_prepared_graphs();
  LoadedGraph loaded;
  loaded.graph = build(oracle::with_weights(oracle::random_graph(30, 100, true, 4), 5), options, alone);
  (void)save_prepared_graph(loaded, scratch.path("graph"));
  const core::checkpoint::Store store(scratch.path("graph"), "prepared", 1);
  const nlohmann::json description = store.read_meta(1);
  const core::checkpoint::Part whole = store.read_latest(alone)->parts.front();
  const FuzzBudget budget(alone, 150);
  std::uint64_t round = 0, refused = 0;
  for (; budget.allows(round); ++round) {
    core::CounterRandom random(67 + static_cast<std::uint64_t>(world().rank()), round);
    core::checkpoint::Part part = whole;
    nlohmann::json said = description;
    if (random.below(4) == 0) change_one_leaf(said, random);
    core::checkpoint::Table& table = part[random.below(part.size())];
    table = forge(table, random);
    try {
      (void)store.write(alone, 1, part, said);
      const PreparedGraph prepared(alone, store.index_path_of(1));
      const Placement placement{PartitionKind::hash, std::nullopt, ArcLayout::segments};
      const GraphNeeds needs{.weights = prepared.size().weighted, .dense = true};
      if (prepared.serves(needs, placement)) (void)prepared.load(needs, placement, two_threads());
      (void)prepared.edges(false);
    } catch (const std::exception&) {
      ++refused;
    }
  }
  EXPECT_GT(refused, round / 4);
}

TEST(PreparedGraph, RefusesCheckpointsOfJobs) {
  const ScratchDirectory scratch(world());
  const core::checkpoint::Store store(scratch.path("job"), "graph", 1);
  (void)store.write(world(), 0, {}, {{"job", 1}});
  EXPECT_EQ(prepared_graph_in(world(), scratch.path("job")), scratch.path("job"));
  EXPECT_THROW(PreparedGraph(world(), store.index_path_of(0)), core::InputError);
}

} // namespace
} // namespace pregel::testing_support
