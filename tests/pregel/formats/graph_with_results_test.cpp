// GraphML and GEXF are written in batches of rows, whose size does not show in the file.
#include <fstream>
#include <iterator>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "core/error.hpp"
#include "core/threads/little_room.hpp"
#include "io/formats/graph_writer.hpp"
#include "pregel/support/pregel_testing.hpp"
#include "reader_testing.hpp"

namespace pregel {
namespace {

using testing_support::ScratchDirectory;
using testing_support::world;

constexpr std::uint64_t kNodesWritten = 90;

/// Vertex 40 is a hub, with a loop and repeated edges.
std::string weighted_edges_with(std::string_view prefix) {
  std::string lines;
  for (std::uint64_t v = 0; v < kNodesWritten; ++v)
    lines += fmt::format("{0}{1:02} {0}{2:02} {3}\n{0}40 {0}{1:02} 0.5\n", prefix, v, v * v % kNodesWritten, v);
  return lines;
}

/// The bytes of the graph with a result and two carried columns. Names are numbered as they are spelled.
std::string file_with_results(const core::Communicator& comm, const std::string& edges, bool named, bool directed,
                              const std::string& path) {
  core::ThreadTeam team(1);
  ReadOptions read;
  read.graph_file = edges;
  read.weighted = true;
  if (named) read.ids = IdKind::text;
  GraphInput input = read_graph(comm, read, team);
  const auto names = input.names;
  BuildOptions options;
  options.directed = directed;
  options.partition = PartitionKind::range;
  options.needs = {.weights = true, .push = false, .out_edges = true};
  const DistributedGraph graph = build_graph(comm, std::move(input), options);

  std::vector<GlobalId> ids, parents;
  detail::StringPack rows;
  for (std::uint64_t v = 0; v < kNodesWritten && comm.rank() == 0; ++v) {
    ids.push_back(GlobalId{v});
    parents.push_back(v == 0 ? kNoVertex : GlobalId{v / 2});
    std::string row;
    const std::array values{fmt::format("a{}", v), fmt::format("b{}", v)};
    VertexColumns::pack(row, values.size(), [&](std::size_t c) { return std::optional<std::string_view>(values[c]); });
    rows.add(row);
  }
  const VertexColumns carried(comm, {{"first", ""}, {"second", ""}}, ids, rows);
  write_graph_with_results(graph, names.get(), {ids, {{"parent", parents}}}, ResultKind::values, path, &carried);
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

TEST(GraphWithResults, little_memory_and_ranks_change_no_byte) {
  const ScratchDirectory directory(world());
  const core::Communicator alone = world().split(world().rank(), 0);
  for (const bool named : {false, true}) {
    const std::string prefix = named ? "v" : "";
    const std::string edges = directory.write(prefix + "edges.txt", weighted_edges_with(prefix));
    for (const bool directed : {false, true}) {
      const std::string ending = named == directed ? ".graphml" : ".gexf";
      const std::string mine = directory.path(fmt::format("alone{}{}", world().rank(), ending));
      const std::string wanted = file_with_results(alone, edges, named, directed, mine);
      if (ending == ".graphml") {
        const std::string node = fmt::format(
            R"(<node id="{0}77"><data key="n0">{0}38</data><data key="n1">a77</data><data key="n2">b77</data></node>)",
            prefix);
        EXPECT_NE(wanted.find(node), std::string::npos) << wanted;
        const std::string edge =
            fmt::format(R"(<edge source="{0}77" target="{0}79"><data key="e0">77</data></edge>)", prefix);
        EXPECT_NE(wanted.find(edge), std::string::npos) << wanted;
      }
      const core::detail::LittleRoom room(named ? 20'000 : 3'000);
      EXPECT_EQ(file_with_results(world(), edges, named, directed, directory.path("all" + ending)), wanted);
    }
  }
}

} // namespace
} // namespace pregel
