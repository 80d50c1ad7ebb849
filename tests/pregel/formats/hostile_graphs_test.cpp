// Whatever vertices are called and edges weigh: every form gives the same graph back, or refuses it before it writes
// anything. Random small graphs go through all endings that graphs are written under.
#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "core/error.hpp"
#include "core/files/compression.hpp"
#include "core/mpi/collectives.hpp"
#include "core/random.hpp"
#include "io/formats/graph_writer.hpp"
#include "pregel/detail/job/prepare/prepare.hpp"
#include "pregel/graph/graph_builder.hpp"
#include "reader_testing.hpp"
#include "tables/cell.hpp"

namespace pregel {
namespace {

using testing_support::FuzzBudget;
using testing_support::ScratchDirectory;

/// The same on all ranks. Every vertex has an edge, because some forms have no others.
struct HostileGraph {
  struct Line {
    std::size_t source, target;
    double weight;
  };
  std::vector<std::string> names; ///< empty for vertices that are numbers
  std::vector<std::uint64_t> numbers;
  std::vector<Line> edges;
  bool directed = true, weighted = false;
};

std::string hostile_name(core::CounterRandom& random) {
  static constexpr std::string_view kPieces[] = {
      "a",    "Ann",  "7", "-1", "0",  "1.5",    " ",      "\t", ",",    ";",  "\"",    "'", "#",
      "%",    ":",    "|", "*",  "\\", "source", "target", "id", "from", "to", "c",     "p", "infinity",
      "\x01", "\xff", "é", "<",  "{",  "[",      "%%",     "//", "=",    "&",  "weight"};
  std::string name;
  for (std::uint64_t pieces = 1 + random.below(3); pieces > 0; --pieces)
    name += kPieces[random.below(std::size(kPieces))];
  return name;
}

HostileGraph hostile_graph(std::uint64_t round) {
  static constexpr double kWeights[] = {0,    -0.0,   1,      3,      0.5,       -2.25,
                                        1e16, 1e-300, 5e-324, 905.68, 0.1 + 0.2, 1.7976931348623157e308};
  core::CounterRandom random(77, round);
  HostileGraph graph;
  graph.directed = random.below(2) == 0;
  graph.weighted = random.below(2) == 0;
  const bool whole_weights = random.below(2) == 0, tame_names = random.below(4) == 0;
  const std::uint64_t vertices = 1 + random.below(6), edges = 1 + random.below(9);
  if (random.below(4) == 0) {
    for (std::uint64_t v = 0; v < vertices; ++v)
      graph.numbers.push_back(random.below(3) == 0 ? random.next() - 1 : random.below(9));
  } else {
    for (std::uint64_t v = 0; v < vertices; ++v)
      graph.names.push_back(tame_names ? "v" + std::to_string(random.below(20)) : hostile_name(random));
  }
  for (std::uint64_t e = 0; e < edges; ++e) {
    const double weight =
        whole_weights ? static_cast<double>(1 + random.below(9)) : kWeights[random.below(std::size(kWeights))];
    graph.edges.push_back({random.below(vertices), random.below(vertices), graph.weighted ? weight : 1});
  }
  return graph;
}

/// All of it on rank 0.
GraphInput input_of(const HostileGraph& graph, const core::Communicator& comm) {
  GraphInput input;
  input.description = "a hostile graph";
  input.edges = EdgeBlocks(graph.weighted);
  std::vector<GlobalId> ids;
  if (graph.names.empty()) {
    for (const std::uint64_t id : graph.numbers) ids.push_back(GlobalId{id});
  } else {
    std::set<std::size_t> used;
    for (const auto& edge : graph.edges) used.insert({edge.source, edge.target});
    std::vector<std::string> names;
    if (comm.rank() == 0)
      for (const std::size_t vertex : used) names.push_back(graph.names[vertex]);
    std::vector<GlobalId> used_ids;
    input.names = std::make_shared<const NameDirectory>(NameDirectory::build(comm, names, used_ids));
    ids.resize(graph.names.size());
    if (comm.rank() == 0) {
      auto next = used_ids.begin();
      for (const std::size_t vertex : used) ids[vertex] = *next++;
    }
  }
  if (comm.rank() != 0) return input;
  for (const auto& edge : graph.edges) input.edges.append({ids[edge.source], ids[edge.target]}, edge.weight);
  return input;
}

bool is_torn(std::string_view name) {
  return name.find(' ') != std::string_view::npos || name.find('\t') != std::string_view::npos;
}
bool is_comment(std::string_view name) {
  return name.starts_with('#') || name.starts_with('%');
}

/// What the documentation says that the form cannot hold.
bool is_refused(const HostileGraph& graph, GraphFormat format) {
  const auto any_edge = [&](const auto& holds) { return std::ranges::any_of(graph.edges, holds); };
  const auto weighs_in_whole = [&](double least) {
    return !any_edge(
        [&](const auto& e) { return !(e.weight >= least && e.weight <= 0x1p53 && std::fmod(e.weight, 1) == 0); });
  };
  if (graph.names.empty()) {
    if (format == format_named("metis")) return graph.directed || !weighs_in_whole(1);
    return format == format_named("dimacs") && !weighs_in_whole(0);
  }
  if (numbers_from_one(format)) return true;
  if (format == format_named("csv") || format == format_named("hdf5")) return false;
  if (format == format_named("graphml")) {
    const auto is_no_xml = [](std::string_view name) {
      return !tables::is_utf8(name) || std::ranges::any_of(name, [](unsigned char c) { return c < ' ' && c != '\t'; });
    };
    return any_edge(
        [&](const auto& edge) { return is_no_xml(graph.names[edge.source]) || is_no_xml(graph.names[edge.target]); });
  }
  return any_edge([&](const auto& edge) {
    std::string_view first = graph.names[edge.source], second = graph.names[edge.target];
    if (!graph.directed && second < first) std::swap(first, second);
    const bool lists_all = format != format_named("edgelist");
    return is_torn(first) || is_torn(second) || is_comment(first) || (lists_all && is_comment(second));
  });
}

std::string content_of(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

class HostileGraphs : public testing::Test {
 protected:
  static BuildOptions options_of(const HostileGraph& graph) {
    BuildOptions options;
    options.directed = graph.directed;
    options.partition = PartitionKind::range;
    options.needs = {.weights = graph.weighted, .push = false, .out_edges = true};
    return options;
  }
  std::vector<std::string> names_of(const NameDirectory* names) const {
    std::vector<GlobalId> ids;
    for (std::uint64_t id = 0; names != nullptr && id < names->size(); ++id) ids.push_back(GlobalId{id});
    return names == nullptr ? std::vector<std::string>() : names->names_of(world_, ids);
  }

  /// True if it was written and read again.
  bool through(const HostileGraph& graph, const WrittenEnding& form, const std::string& path) {
    GraphInput input = input_of(graph, world_);
    const auto names = input.names;
    if (names == nullptr && numbers_from_one(form.format))
      input = renumber(world_, std::move(input), NewOrder::ascending, 1);
    const DistributedGraph written = build_graph(world_, std::move(input), options_of(graph));
    if (world_.rank() == 0) std::filesystem::remove(path);
    core::barrier(world_);
    std::string refusal;
    try {
      write_graph(world_, written, names.get(), form.format, "a header", path);
    } catch (const core::InputError& error) {
      refusal = error.what();
    }
    EXPECT_EQ(!refusal.empty(), is_refused(graph, form.format)) << refusal;
    EXPECT_EQ(refusal.empty(), std::filesystem::exists(path));
    if (!refusal.empty()) return false;

    SCOPED_TRACE(content_of(path));
    ReadOptions read;
    read.graph_file = path;
    read.ids = names == nullptr ? IdKind::number : IdKind::text;
    read.weighted = graph.weighted;
    read.limits.block_bytes = 4096; // the usual buffers take longer to make than these files to read
    // Names above numbers look like a header.
    if (form.format == format_named("edgelist")) read.header = TableHeader::no;
    GraphInput again;
    try {
      again = read_graph(world_, read, team_);
    } catch (const core::InputError& error) { // here the traces tell the round and the file
      ADD_FAILURE() << error.what();
      return true;
    }
    EXPECT_EQ(names_of(again.names.get()), names_of(names.get()));
    BuildOptions options = options_of(graph);
    if (form.format == format_named("dimacs")) options.directed = true; // an undirected edge is two arcs in this format
    const DistributedGraph read_again = build_graph(world_, std::move(again), options);
    EXPECT_EQ(read_again.vertex_count, written.vertex_count);
    EXPECT_EQ(read_again.arc_count, written.arc_count);
    EXPECT_EQ(read_again.fingerprint, written.fingerprint);
    return true;
  }

  const core::Communicator world_ = core::Communicator::world();
  core::ThreadTeam team_{1};
};

TEST_F(HostileGraphs, come_back_from_every_form_or_are_refused) {
  // Thousands of files: each is synchronised with its disk, which memory has none of.
  if (std::filesystem::is_directory("/dev/shm")) setenv("TMPDIR", "/dev/shm", 1);
  const ScratchDirectory directory(world_);
  const FuzzBudget budget(world_, world_.size() == 1 ? 60 : 10);
  std::size_t written = 0, refused = 0;
  for (std::uint64_t round = 0; budget.allows(round) && !HasFailure(); ++round) {
    const HostileGraph graph = hostile_graph(round);
    const std::vector<WrittenEnding> forms = testing_support::own_endings();
    for (std::size_t i = 0; i < forms.size(); ++i) {
      const WrittenEnding& form = forms[i];
      const char* const compression =
          form.format == format_named("hdf5") ? "" : std::array{"", ".gz", ".zst"}[(round + i) % 3];
      const std::string name = "graph" + std::string(form.ending) + compression;
      SCOPED_TRACE(std::to_string(round) + " " + name);
      EXPECT_EQ(format_to_write(name), form.format);
      ++(through(graph, form, directory.path(name)) ? written : refused);
    }
    core::barrier(world_);
  }
  EXPECT_GT(written, refused / 4);
  EXPECT_GT(refused, written / 20);
}

} // namespace
} // namespace pregel
