// The graph library without its command line. Reads web.txt and names.txt, and writes degrees.csv.
#include <cassert>

#include "pregel/pregel.hpp"

struct Degree {
  using Value = std::uint64_t;
  using Message = std::uint64_t;
  static void compute(pregel::Vertex<Degree>& vertex, std::span<const Message> /*messages*/,
                      pregel::Context& /*context*/) {
    vertex.value() = vertex.degree();
    vertex.vote_to_halt();
  }
};

void use_the_lowest_level(const core::Communicator& world) {
  core::ThreadTeam team(1);
  pregel::GraphInput input =
      pregel::read_graph(world, {.graph_file = "names.txt", .ids = pregel::IdKind::text, .weighted = false}, team);
  const std::shared_ptr<const pregel::NameDirectory> names = input.names;
  const pregel::DistributedGraph graph =
      pregel::build_graph(world, std::move(input), {.directed = false, .needs = {}}, team);
  pregel::Engine<Degree> engine(graph, {}, team, pregel::RunOptions{});
  engine.run();

  pregel::ResultTable table;
  std::vector<std::uint64_t> degrees;
  for (const pregel::LocalId v : graph.ascending) {
    table.ids.push_back(graph.id_of(v));
    degrees.push_back(engine.values()[pregel::index(v)]);
  }
  table.columns.push_back(pregel::NamedColumn{"degree", degrees});
  pregel::write_results(world, table, names.get(), "degrees.csv");

  const std::vector<pregel::GlobalId> ids{names->find(world, "bob").value_or(pregel::kNoVertex)};
  assert(names->names_of(world, ids) == std::vector<std::string>{"bob"});
}

void call_algorithms(pregel::Job& job) {
#include "writing_a_vertex_program_8.inc"
  assert(ranks.rank.size() == ranks.ids.size());

  const pregel::Algorithm& search = pregel::find_algorithm("bfs");
  assert(search.state_version > 0 && !pregel::find_algorithm("katz").parameters.empty());
  pregel::AlgorithmOptions from_first;
  from_first.source = pregel::GlobalId{1};
  const pregel::LoadedGraph loaded = job.load_graph({.file = {.graph_file = "web.txt"}}, search.needs(from_first));
  const pregel::AlgorithmRun run = search.run(loaded.graph, job.team(), from_first, job.run_options());
  assert(run.result.ids == ranks.ids && run.report.supersteps() > 0);
}

/// Only linked: each algorithm needs a graph of its own.
void call_every_function(const pregel::DistributedGraph& graph, core::ThreadTeam& team, const pregel::RunOptions& how) {
  const pregel::GlobalId source{1};
  (void)pregel::aggregate(graph, team, pregel::AggregateOptions{}, how).value;
  (void)pregel::bc(graph, team, pregel::BcOptions{.weighted = true, .exact_ties = true}, how).centrality;
  (void)pregel::bfs(graph, team, pregel::BfsOptions{.source = source, .parents = true}, how).depth;
  (void)pregel::cdlp(graph, team, pregel::CdlpOptions{.iterations = 3}, how).community;
  (void)pregel::coloring(graph, team, pregel::ColoringOptions{}, how).color;
  (void)pregel::degree(graph, team, pregel::DegreeOptions{}, how).degree;
  (void)pregel::diameter(graph, team, pregel::DiameterOptions{}, how).eccentricity;
  (void)pregel::gcn(graph, team, pregel::GcnOptions{}, how).columns;
  (void)pregel::hits(graph, team, pregel::HitsOptions{}, how).authority;
  (void)pregel::kcore(graph, team, pregel::KcoreOptions{}, how).core;
  (void)pregel::ktruss(graph, team, pregel::KtrussOptions{}, how).truss;
  (void)pregel::lcc(graph, team, pregel::LccOptions{}, how).clustering;
  (void)pregel::leiden(graph, team, pregel::ModularityOptions{}, how).community;
  (void)pregel::louvain(graph, team, pregel::ModularityOptions{}, how).community;
  (void)pregel::matching(graph, team, pregel::MatchingOptions{}, how).partner;
  (void)pregel::mis(graph, team, pregel::MisOptions{}, how).in_set;
  (void)pregel::msf(graph, team, pregel::MsfOptions{}, how).weight;
  (void)pregel::ppr(graph, team, pregel::PprOptions{.source = source}, how).rank;
  (void)pregel::random_walk(graph, team, pregel::RandomWalkOptions{.weighted = true}, how).steps;
  (void)pregel::scc(graph, team, pregel::SccOptions{}, how).component;
  (void)pregel::sssp(graph, team, pregel::SsspOptions{.source = source}, how).distance;
  (void)pregel::triangles(graph, team, pregel::TrianglesOptions{}, how).triangles;
  (void)pregel::wcc(graph, team, pregel::WccOptions{}, how).table();
}

core::ExitCode run(core::Session& session, int /*argc*/, char** /*argv*/) {
  use_the_lowest_level(session.world());
  try {
    (void)pregel::find_algorithm("unknown");
    assert(false);
  } catch (const core::Error& error) {
    assert(std::string_view(error.what()).find("unknown") != std::string_view::npos);
  }

  pregel::JobOptions options;
  options.partition = pregel::PartitionKind::hash;
  options.checkpoints = pregel::CheckpointOptions{.directory = "", .every = 2, .state_version = 1};
  pregel::Job job(session, options);
  job.run([&] { call_algorithms(job); });
  return core::ExitCode::success;
}

int main(int argc, char** argv) {
  return core::run_session("library", argc, argv, run);
}
