#include "calibration.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <string_view>

#include <fmt/format.h>

#include "core/detail/clock.hpp"
#include "core/error.hpp"
#include "core/mpi/collectives.hpp"
#include "engine/program/option_effects.hpp"
#include "io/formats/edge_list.hpp"
#include "tables/fields.hpp"

namespace drivers {
namespace {

constexpr std::uint64_t kMostSources = 64; // of one run, which share its passes over the edges
constexpr int kSmallestScale = 6, kLargestScale = 15;
constexpr std::uint64_t kDegree = 16, kUsualWidth = 16;
/// So many of a long run are measured.
constexpr std::uint64_t kMostIterations = 10, kMostSupersteps = 1000;
/// Shorter runs are measured twice, as the first one meets cold caches.
constexpr double kShortRun = 0.1;

/// The job's options, for a Kronecker graph that is no larger than its own.
PregelOptions on_small_graph(const PregelOptions& o, const pregel::GraphSize& size, bool directed) {
  PregelOptions small = o;
  static_cast<GraphFileOptions&>(small) = {};
  small.directed = directed;
  small.undirected = !directed;
  small.self_loops = o.self_loops;
  small.multi_edges = o.multi_edges;
  small.graph.clear();
  small.changes = {};
  std::uint64_t widest = 1; // rows of numbers take memory as many single ones do
  for (const AlgorithmChoice* choice : o.choices())
    widest = std::max(widest, choice->parameters[pregel::option::kWidth] / kUsualWidth);
  const int fitting = kLargestScale + 1 - static_cast<int>(std::bit_width(widest));
  const int scale = std::clamp(static_cast<int>(std::bit_width(size.edges / kDegree)) - 1, kSmallestScale, fitting);
  small.generate = fmt::format("kron:scale={},degree={}{}", scale, kDegree, size.weighted ? ",weights=real" : "");
  return small;
}

/// Seconds of this rank for a line of an edge list, with all threads at work.
double seconds_a_line(core::ThreadTeam& team, bool weighted) {
  constexpr std::uint64_t kLines = 50'000;
  std::string text;
  for (std::uint64_t i = 0; i < kLines; ++i) {
    text += fmt::format("{} {}", i * 7919 % 1'000'003, i * 104'729 % 1'000'003);
    text += weighted ? " 0.5123\n" : "\n";
  }
  const std::size_t length = text.size();
  text.append(tables::kFieldPadding, '\0');
  const std::string_view lines = std::string_view(text).substr(0, length);
  std::vector<double> sums(static_cast<std::size_t>(team.size()));
  const core::Stopwatch watch;
  team.run([&](int thread) {
    double sum = 0;
    const auto take = [&](std::uint64_t source, std::uint64_t target, double weight) {
      sum += static_cast<double>(source ^ target) + weight;
      return true;
    };
    const auto bad_line =
        weighted ? pregel::parse_edge_lines<true>(lines, take) : pregel::parse_edge_lines<false>(lines, take);
    sums[static_cast<std::size_t>(thread)] = bad_line ? 0 : sum; // kept, or the compiler would leave the work out
  });
  return watch.seconds() / static_cast<double>(kLines * sums.size());
}

/// The vertex with most edges: a search from it reaches as much as any. Collective.
pregel::GlobalId largest_hub(const core::Communicator& comm, const pregel::DistributedGraph& graph) {
  std::uint64_t most = 0, hub = 0;
  graph.for_each_ascending([&](pregel::LocalId v) {
    const std::uint64_t degree = graph.degree(index(v));
    if (degree > most) {
      most = degree;
      hub = number(graph.id_of(v));
    }
  });
  const std::uint64_t most_of_all = core::all_reduce_value(comm, most, core::Reduce::max);
  return pregel::GlobalId{core::all_reduce_value(comm, most == most_of_all ? hub : 0, core::Reduce::max)};
}

/// Those with the smallest ids, which a Kronecker graph has in random order. Collective.
std::vector<pregel::GlobalId> some_vertices(const core::Communicator& comm, const pregel::DistributedGraph& graph,
                                            std::size_t count) {
  std::vector<pregel::GlobalId> ids;
  graph.for_each_ascending([&](pregel::LocalId v) {
    if (ids.size() < count) ids.push_back(graph.id_of(v));
  });
  ids = core::all_gather_varying(comm, std::span<const pregel::GlobalId>(ids));
  std::ranges::sort(ids);
  ids.resize(std::min(ids.size(), count));
  return ids;
}

/// The sources of a run that is given none.
std::uint64_t own_sources(const pregel::AlgorithmOptions& options, std::uint64_t vertices) {
  if (const auto samples = options.given(pregel::option::kSamples)) return std::min(*samples, vertices);
  const std::optional<double> error = options.given(pregel::option::kSamplingError);
  if (!error) return vertices;
  return static_cast<std::uint64_t>(std::min(static_cast<double>(vertices), pregel::bc_samples_for(*error, vertices)));
}

/// One algorithm with its options, all its runs. `ratio`: edges of the job's graph over those of the small one;
/// `sources`: how many there will be. Nothing if it cannot run on the small graph. Collective.
AlgorithmTime measure(const core::Communicator& comm, core::ThreadTeam& team, const pregel::Algorithm& algorithm,
                      const AlgorithmChoice& choice, const pregel::DistributedGraph& graph, double ratio,
                      std::uint64_t sources) {
  if (algorithm.reads.vertex_table) return {choice.algorithm, std::nullopt, "it depends on the table of vertices"};
  pregel::AlgorithmOptions options = algorithm_options_of(choice);
  if (const auto iterations = options.given(pregel::option::kIterations))
    options.set(pregel::option::kIterations, std::min(*iterations, kMostIterations));
  const pregel::GlobalId hub = largest_hub(comm, graph);
  options.source = hub;
  options.sources = {hub};
  const bool lists_best = algorithm.has_option("pairs"), has_sources = !(choice.source + choice.sources_file).empty();
  if (options.texts.contains("pairs") || pregel::has_rows_of_sources(options) || (lists_best && has_sources))
    return {choice.algorithm, std::nullopt, "it depends on the pairs"};
  if (options.variant == "hyperball" || lists_best) { // it takes all sources at once
    options.sources.clear();
    sources = 0;
  } else if (algorithm.takes_sources()) {
    if (sources > 1) options.sources = some_vertices(comm, graph, std::min(sources, kMostSources));
    options.numbers.erase("samples");
    options.numbers.erase("error");
  }
  pregel::RunOptions run_options;
  run_options.use_combiner = choice.combiner == "on";
  run_options.seed = choice.seed_or_usual();
  run_options.max_supersteps = std::min(choice.max_supersteps, kMostSupersteps);

  const auto run = [&] { return algorithm.run(graph, team, options, run_options).report; };
  const pregel::RunReport report = run();
  double seconds = report.run_seconds;
  if (seconds < kShortRun) seconds = std::min(seconds, run().run_seconds);

  const std::uint64_t supersteps = report.supersteps();
  const double an_edge = seconds / std::max<double>(1, static_cast<double>(graph.edge_count)) * 1e9;
  const std::string nanoseconds = an_edge < 10 ? fmt::format("{:.2g}", an_edge) : fmt::format("{:.0f}", an_edge);
  AlgorithmTime time{
      choice.algorithm, seconds * std::pow(ratio, 1 + algorithm.time.growth),
      fmt::format("{} ns per edge in {} superstep{}", nanoseconds, supersteps, supersteps == 1 ? "" : "s")};
  if (report.cut_short && run_options.max_supersteps < choice.max_supersteps) time.basis += " and more";
  struct Part {
    std::uint64_t wanted, measured;
    const char* what;
  };
  const std::uint64_t iterations =
      report.cut_short ? 0 : choice.parameters[pregel::option::kIterations]; // a limit ends both runs
  for (const Part& part : {Part{iterations, kMostIterations, "iterations"},
                           Part{sources, std::max<std::uint64_t>(options.sources.size(), 1), "sources"},
                           Part{static_cast<std::uint64_t>(choice.repeat), 1, "repetitions"}}) {
    if (part.wanted <= part.measured) continue;
    *time.seconds *= static_cast<double>(part.wanted) / static_cast<double>(part.measured);
    time.basis += fmt::format(", {} of {} {}", part.measured, part.wanted, part.what);
  }
  return time;
}

std::string text_of(double seconds) {
  return seconds < 10 ? fmt::format("{:.2g} s", seconds) : fmt::format("{:.0f} s", seconds);
}

} // namespace

JobTime measure_job_time(const core::Communicator& comm, core::ThreadTeam& team, const PregelOptions& options,
                         const std::vector<GraphUser>& users, const pregel::GraphSize& size, bool directed) {
  const LoadedGraphs loaded = load_graphs(comm, on_small_graph(options, size, directed), users, {}, team);
  const pregel::LoadedGraph& first = loaded.graphs.front();
  const auto edges = static_cast<double>(size.edges);
  const double ratio = edges / std::max<double>(1, static_cast<double>(first.graph.edge_count));
  JobTime time{first.graph.edge_count, (first.seconds - loaded.read_seconds) * ratio, {}};
  if (options.graph.empty()) {
    time.load_seconds += loaded.read_seconds * ratio;
  } else {
    const double a_line = core::all_reduce_value(comm, seconds_a_line(team, size.weighted), core::Reduce::max);
    time.load_seconds += a_line * edges / comm.size();
  }
  const std::vector<const AlgorithmChoice*> choices = options.choices();
  for (std::size_t i = 0; i < choices.size(); ++i) {
    const pregel::Algorithm& algorithm = *users[i].algorithm;
    std::uint64_t sources = count_sources(comm, options, *choices[i]);
    if (algorithm.takes_sources() && sources == 0) sources = own_sources(choices[i]->parameters, size.vertices);
    try {
      const pregel::DistributedGraph& graph = loaded.graphs[loaded.graph_of[i]].graph;
      time.algorithms.push_back(measure(comm, team, algorithm, *choices[i], graph, ratio, sources));
    } catch (const core::Error& error) {
      if (!error.rank()) throw; // else all ranks have it
      time.algorithms.push_back({choices[i]->algorithm, std::nullopt, error.what()});
    }
  }
  return time;
}

std::vector<std::string> lines_of(const JobTime& time) {
  std::vector<std::string> lines{
      fmt::format("time, measured here on a Kronecker graph of {} edges and scaled:", time.measured_edges),
      fmt::format("  {:<12} {:>8}", "load", text_of(time.load_seconds))};
  for (const AlgorithmTime& algorithm : time.algorithms) {
    const std::string seconds = algorithm.seconds ? text_of(*algorithm.seconds) : "?";
    lines.push_back(fmt::format("  {:<12} {:>8}  ({})", algorithm.algorithm, seconds, algorithm.basis));
  }
  return lines;
}

} // namespace drivers
