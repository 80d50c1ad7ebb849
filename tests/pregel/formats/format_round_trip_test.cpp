// What is written in a format is read again as the same graph, and the bytes are the same for every number of ranks.
#include <filesystem>
#include <fstream>
#include <iterator>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "core/error.hpp"
#include "core/mpi/collectives.hpp"
#include "io/formats/graph_writer.hpp"
#include "pregel/detail/job/prepare/prepare.hpp"
#include "pregel/support/pregel_testing.hpp"
#include "reader_testing.hpp"

namespace pregel {
namespace {

using testing_support::ScratchDirectory;
using testing_support::selected_graphs;
using testing_support::share_of;
using testing_support::world;

/// An ending for each format, and both of csv, which have different separators.
std::vector<WrittenEnding> endings_of_formats() {
  std::vector<WrittenEnding> chosen;
  for (const WrittenEnding& written : testing_support::own_endings()) {
    if (chosen.empty() || chosen.back().format != written.format || written.ending == ".tsv") chosen.push_back(written);
  }
  return chosen;
}

bool keeps_isolated(GraphFormat format) {
  return format != format_named("edgelist") && format != format_named("csv");
}
/// Whether the file says that its edges have weights.
bool declares_weights(GraphFormat format) {
  return format == format_named("matrixmarket") || format == format_named("metis") ||
         format == format_named("dimacs") || format == format_named("hdf5") || format == format_named("graphml");
}

std::string bytes_in(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

class FormatRoundTrip : public testing::TestWithParam<WrittenEnding> {
 protected:
  static BuildOptions options_of(const oracle::Graph& graph) {
    BuildOptions options;
    options.directed = graph.directed;
    options.partition = PartitionKind::range;
    options.needs = {.weights = !graph.weights.empty(), .push = false, .out_edges = true};
    return options;
  }

  /// As a graph of this format has it: numbered from 1, without what the format drops.
  GraphInput input_of(const oracle::Graph& graph, const core::Communicator& comm) const {
    GraphInput input = share_of(graph, comm);
    if (!keeps_isolated(GetParam().format)) input.vertices.clear();
    if (numbers_from_one(GetParam().format)) input = renumber(comm, std::move(input), NewOrder::ascending, 1);
    return input;
  }

  DistributedGraph write(const oracle::Graph& graph, const core::Communicator& comm, const std::string& path) const {
    DistributedGraph built = build_graph(comm, input_of(graph, comm), options_of(graph));
    write_graph(comm, built, nullptr, GetParam().format, "a header\nof two lines", path);
    return built;
  }

  /// Reads it as a user would, and builds what was built before.
  void expect_same(const DistributedGraph& expected, const oracle::Graph& graph, const core::Communicator& comm,
                   const std::string& path) {
    ReadOptions read;
    read.graph_file = path;
    read.weights_if_declared = true;
    const bool declares = declares_weights(GetParam().format);
    if (!declares) read.weighted = !graph.weights.empty();
    GraphInput input = read_graph(comm, read, team_);
    BuildOptions options = options_of(graph);
    // An undirected edge is two arcs in this format.
    if (GetParam().format == format_named("dimacs")) options.directed = true;
    const bool says = declares && GetParam().format != format_named("dimacs");
    if (says) {
      EXPECT_EQ(input.directed, graph.directed);
    }
    if (GetParam().format != format_named("dimacs")) {
      EXPECT_EQ(input.edges.weighted(), options.needs.weights);
    }
    const DistributedGraph again = build_graph(comm, std::move(input), options);
    EXPECT_EQ(again.vertex_count, expected.vertex_count);
    EXPECT_EQ(again.arc_count, expected.arc_count);
    EXPECT_EQ(again.fingerprint, expected.fingerprint);
  }

  core::ThreadTeam team_{1};
  ScratchDirectory directory_{world()};
};

TEST_P(FormatRoundTrip, gives_the_graph_back) {
  const core::Communicator alone = world().split(world().rank(), 0);
  const std::string ending(GetParam().ending);
  const std::string path = directory_.path("graph" + ending);
  const std::string mine = directory_.path("alone" + std::to_string(world().rank()) + ending);
  for (const oracle::NamedGraph& named : selected_graphs()) {
    for (const bool weighted : {false, true}) {
      // Each graph with weights in half of the formats and without in the others: files are fsynced, which takes time.
      const std::size_t place = static_cast<std::size_t>(&named - selected_graphs().data());
      if ((place + testing_support::place_of(GetParam().format)) % 2 == (weighted ? 1 : 0)) continue;
      const oracle::Graph graph = weighted ? oracle::with_weights(named.graph, 7) : named.graph;
      if (GetParam().format == format_named("metis") && graph.directed) continue;
      if (weighted && graph.edges.empty()) continue;
      SCOPED_TRACE(named.name + (weighted ? " weighted" : ""));
      const DistributedGraph together = write(graph, world(), path);
      expect_same(together, graph, world(), path);
      const DistributedGraph single = write(graph, alone, mine);
      if (GetParam().format == format_named("hdf5")) {
        expect_same(together, graph, alone, path);
        expect_same(single, graph, alone, mine);
      }
      EXPECT_TRUE(bytes_in(path) == bytes_in(mine)) << "other bytes on one rank";
      EXPECT_FALSE(bytes_in(path).empty() && graph.edges.size() > 0);
      core::barrier(world());
    }
  }
}

INSTANTIATE_TEST_SUITE_P(formats, FormatRoundTrip, testing::ValuesIn(endings_of_formats()),
                         [](const auto& instance) { return std::string(instance.param.ending.substr(1)); });

TEST(FormatNames, lead_to_formats) {
  EXPECT_EQ(format_named("auto"), GraphFormat());
  for (const std::string& name : graph_format_names()) EXPECT_EQ(format_named(name).name(), name);
  EXPECT_THROW(std::ignore = format_named("excel"), core::InputError);
}

TEST(FormatsWritten, names_stay_names) {
  const ScratchDirectory directory(world());
  core::ThreadTeam team(1);
  ReadOptions read;
  read.ids = IdKind::text;
  read.graph_file = directory.write("names.txt", "ann bob\nbob \"c,y\"\ndan dan\n7 bob\n");
  const testing_support::NameOutcome expected = testing_support::read_names(world(), read);
  for (const char* name : {"out.txt", "out.csv", "out.tsv", "out.adj", "out.h5", "out.e"}) {
    GraphInput input = read_graph(world(), read, team);
    const auto names = input.names;
    BuildOptions options;
    options.partition = PartitionKind::range;
    options.needs = {.push = false, .out_edges = true};
    const DistributedGraph graph = build_graph(world(), std::move(input), options);
    ReadOptions again = read;
    again.graph_file = directory.path(name);
    write_graph(world(), graph, names.get(), format_to_write(again.graph_file), "", again.graph_file);
    EXPECT_EQ(testing_support::read_names(world(), again).edges, expected.edges) << name;
    EXPECT_EQ(testing_support::read_names(world(), again).error, "") << name;
    EXPECT_THROW(write_graph(world(), graph, names.get(), format_named("metis"), "", directory.path("x.graph")),
                 core::InputError);
  }
}

TEST(FormatsWritten, what_a_format_cannot_hold_is_refused) {
  const ScratchDirectory directory(world());
  BuildOptions options;
  options.partition = PartitionKind::range;
  options.needs = {.push = false, .out_edges = true};
  oracle::Graph graph;
  graph.edges = {{0, 1}, {1, 2}};
  oracle::normalise(graph);
  const DistributedGraph from_zero = testing_support::build(graph, options);
  EXPECT_THROW(write_graph(world(), from_zero, nullptr, format_named("dimacs"), "", directory.path("x.gr")),
               core::Error);
  graph = {};
  graph.edges = {{1, 2}};
  oracle::normalise(graph);
  const DistributedGraph directed = testing_support::build(graph, options);
  EXPECT_THROW(write_graph(world(), directed, nullptr, format_named("metis"), "", directory.path("x.graph")),
               core::InputError);
  for (const char* name : {"x.gml", "x.dot", "x.net", "x.json.gz", "x.h5.zst", "x.mtx.xz"})
    EXPECT_THROW(std::ignore = format_to_write(name), core::InputError) << name;
}

} // namespace
} // namespace pregel
