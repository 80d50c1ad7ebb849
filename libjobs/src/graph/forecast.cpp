// Sizes of arrays are those that build_graph() makes (distributed_graph.hpp); what it all came to in real runs is in
// docs/reference/memory.md.
#include "forecast.hpp"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/copy_placement.hpp"
#include "core/run/log.hpp"
#include "core/threads/disk_memory.hpp"
#include "core/threads/memory.hpp"
#include "core/threads/memory_limits.hpp"
#include "pregel/error.hpp"
#include "pregel/generators/generators.hpp"

namespace jobs {
namespace {

/// Measured with a graph of one vertex.
constexpr std::uint64_t kProcessBytes = 30 << 20;
/// The same under a limit, where a process gives back the code that it does not run.
constexpr std::uint64_t kLeanProcessBytes = 14 << 20;
/// The estimate of a real peak is too high by at most so much (docs/reference/memory.md): less is not refused.
constexpr double kSurelyExact = 0.75, kSurelySampled = 0.5;
/// For each slot while a graph is built.
constexpr double kTableBytes = 34;

/// One graph on one rank, in expectation.
struct Shares {
  double vertices, edges, arcs, slots;
};

Shares shares_of(const pregel::GraphSize& size, const pregel::GraphNeeds& needs, bool directed, double ranks) {
  const auto all_vertices = static_cast<double>(size.vertices), all_edges = static_cast<double>(size.edges);
  const bool both_ways = !directed || needs.path == pregel::MessagePath::both_ways;
  Shares s{all_vertices / ranks, all_edges / ranks, all_edges / ranks * (both_ways ? 2 : 1), 0};
  // A remote vertex has a mirror here unless all its arcs go elsewhere; few arcs on hubs make it fewer.
  const double remote = all_vertices - s.vertices;
  s.slots = s.vertices + (all_vertices > 0 ? remote * (1 - std::exp(-s.arcs / all_vertices)) : 0);
  return s;
}

double weight_bytes(const pregel::GraphNeeds& needs, bool directed) {
  const bool marks = needs.directions && directed;
  return needs.weights || marks ? 4 : 0; // most weights fit a float
}

double graph_bytes(const Shares& s, const pregel::GraphNeeds& needs, bool directed) {
  const double arc = 4 + weight_bytes(needs, directed);
  double bytes = s.vertices * (8 + 8 + 4 + 4) + s.arcs * arc;        // rows and their offsets, order, degrees
  bytes += s.slots * (8 + 4 + 2) + (s.slots - s.vertices) * (4 + 8); // ids and their index, the exchange's lists
  if (needs.has_push_arcs(directed)) bytes += s.slots * 8 + s.arcs * arc;
  if (needs.compact) bytes -= s.vertices * (4 + 4 + 4) + s.slots * 4; // narrow offsets and ids, no order
  if (needs.out_edges) bytes += s.vertices * 8 + s.edges * 8;
  if (needs.dense && s.slots > pregel::ArcSegments::kFewSlots)
    bytes += s.arcs * (arc - 2 + 1); // a sender and a run for eight arcs
  return bytes;
}

/// What stays in memory of a graph whose edges are on disk: ids of the slots and their index, and the lists of the
/// exchange.
double table_bytes(const Shares& s) {
  return s.slots * (8 + 4 + 2) + (s.slots - s.vertices) * (4 + 8) + s.vertices * 4;
}

/// Each step frees what the one before has made, so that arcs take as much as two tables of rows. Rows for PUSH, and
/// segments, are made beside the graph with 2 bytes an arc.
double building_bytes(const Shares& s, const pregel::GraphNeeds& needs, bool directed) {
  const double sorting = s.arcs * 2 * (4 + weight_bytes(needs, directed)) + s.slots * kTableBytes;
  return std::max(sorting, graph_bytes(s, needs, directed) + 2 * s.arcs);
}

/// `prepared`: nothing has to be built. The graph `saved` is copied for --save-graph, when all are there.
MemoryForecast memory_of(const pregel::GraphSize& size, bool directed, const std::vector<pregel::GraphNeeds>& plan,
                         int ranks, bool prepared, std::optional<std::size_t> saved) {
  double kept = 0, most = 0, slots = 0, vertices = 0, kept_tables = 0, most_tables = 0;
  for (std::size_t g = 0; g < plan.size(); ++g) {
    const Shares s = shares_of(size, plan[g], directed, ranks);
    const double listed = s.edges * (size.weighted ? 16 : 8);
    const bool is_last = g + 1 == plan.size();
    if (!prepared)
      most = std::max(most, kept + (is_last ? 0 : listed) + std::max(listed, building_bytes(s, plan[g], directed)));
    kept += graph_bytes(s, plan[g], directed);
    most_tables = std::max(most_tables, kept_tables + s.slots * kTableBytes);
    kept_tables += table_bytes(s);
    slots = std::max(slots, s.slots);
    vertices = s.vertices;
  }
  const double copied = saved ? graph_bytes(shares_of(size, plan[*saved], directed, ranks), plan[*saved], directed) : 0;
  most = std::max(most, kept + copied);
  const auto bytes = [](double x) { return static_cast<std::uint64_t>(x); };
  return {kProcessBytes,     bytes(most),        bytes(kept),       bytes(vertices * (16 + 16)),
          bytes(slots * 17), bytes(most_tables), bytes(kept_tables)};
}

pregel::GraphSize size_of_input(const core::Communicator& comm, const PregelOptions& o, bool& directed) {
  if (o.size) {
    directed = o.asked_direction().value_or(true);
    return *o.size;
  }
  if (!o.generate.empty()) {
    const pregel::GeneratorSpec spec = pregel::parse_generator(o.generate);
    directed = o.asked_direction().value_or(spec.directed);
    return pregel::size_of(spec);
  }
  pregel::GraphSize size = pregel::size_of(comm, graph_source_of(o, o.graph, "").file);
  if (const auto asked = o.asked_direction())
    directed = *asked;
  else
    directed = size.directed ? *size.directed : pregel::is_directed_by_properties(comm, o.graph);
  return size;
}

/// The ranks that share this one's machine, and what there is for each: of the machine with the least. Collective.
void look_at_machines(const core::Communicator& comm, const PregelOptions& o, Forecast& f) {
  const auto here = static_cast<std::uint64_t>(core::ranks_on_this_node(comm));
  const std::uint64_t available = o.memory_limit.value_or(core::available_bytes());
  const std::uint64_t share = available / here;
  const std::uint64_t least = core::all_reduce_value(comm, share, core::Reduce::min);
  const std::uint64_t ranks_there =
      core::all_reduce_value(comm, share == least ? here : std::uint64_t{0}, core::Reduce::max);
  const std::uint64_t address_space = core::all_reduce_value(comm, core::address_space_left(), core::Reduce::min);
  const bool is_off = o.memory_limit == ~std::uint64_t{0};
  if (address_space != ~std::uint64_t{0} && !is_off) f.address_space = address_space;
  f.is_limited = o.memory_limit.has_value();
  f.ranks_here = static_cast<int>(ranks_there);
  f.available = core::all_reduce_value(comm, share == least && here == ranks_there ? available : ~std::uint64_t{0},
                                       core::Reduce::min);
}

/// Bytes beside the graph, its values and its messages.
struct WorkingMemory {
  double by_vertex = 0, by_edge = 0, by_mirror = 0;
};

/// The graph that takes the changes. A stream also holds a batch's result and checkpoint.
constexpr WorkingMemory kOneBatch{25, 25, 80}, kStream{90, 55, 200};

/// Adds what the algorithms take beside their graph, by their rows of the table.
void add_working_memory(const PregelOptions& o, const Shares& s, Forecast& f) {
  WorkingMemory most = o.changes.streams() ? kStream : o.changes.any() ? kOneBatch : WorkingMemory{};
  std::uint64_t words = 1;
  for (const AlgorithmChoice* choice : o.choices()) {
    const pregel::Algorithm& row = pregel::find_algorithm(choice->algorithm);
    if (row.bytes_a_vertex != nullptr)
      most.by_vertex = std::max(most.by_vertex, static_cast<double>(row.bytes_a_vertex(choice->parameters)));
    if (row.bounded_bytes_a_vertex != nullptr)
      most.by_vertex =
          std::max(most.by_vertex, row.bounded_bytes_a_vertex(choice->parameters, f.size.vertices, f.size.edges));
    if (row.bytes_an_edge != nullptr) most.by_edge = std::max(most.by_edge, row.bytes_an_edge(choice->parameters));
    if (row.bytes_a_vertex == nullptr || row.bytes_a_vertex(choice->parameters) != 0)
      most.by_mirror = std::max(most.by_mirror, static_cast<double>(row.bytes_a_mirror));
    words = std::max(words, row.message_words);
  }
  f.memory.values += static_cast<std::uint64_t>(most.by_vertex * s.vertices + most.by_edge * s.edges +
                                                most.by_mirror * (s.slots - s.vertices));
  f.memory.messages *= words;
}

/// What takes memory by edge while it runs, as an algorithm does whose messages are not combined; or nothing.
std::string needs_memory_by_edge(const PregelOptions& o) {
  for (const AlgorithmChoice* choice : o.choices()) {
    const pregel::Algorithm& algorithm = pregel::find_algorithm(choice->algorithm);
    if (!algorithm.combines) return choice->algorithm;
    if (std::ranges::count(algorithm.uncombined_variants, choice->parameters.variant) != 0)
      return choice->algorithm + " --variant " + choice->parameters.variant;
    if (choice->combiner == "off") return choice->algorithm + " with --combiner off";
  }
  if (o.changes.any()) return "a changing graph";
  if (o.checkpoint_memory) return "--checkpoint-memory";
  return "";
}

/// Whether the ranks of a machine may find room with `bytes` each, if the forecast is too high.
bool may_fit(const Forecast& f, std::uint64_t bytes) {
  const double surely = f.size.exact ? kSurelyExact : kSurelySampled;
  return static_cast<double>(bytes) * f.ranks_here * surely <= static_cast<double>(f.available);
}

/// More than the code that a process gives back under a limit.
bool gains_by_disk(const Forecast& f) {
  return f.needs_edges.empty() && f.memory.least() + (kProcessBytes - kLeanProcessBytes) < f.memory.peak();
}

/// What a rank has yet to allocate.
std::uint64_t bytes_to_allocate(const Forecast& f) {
  return f.memory.peak() - f.memory.process;
}

/// Edges on disk do not help here: they are mapped.
bool lacks_address_space(const Forecast& f) {
  const double surely = f.size.exact ? kSurelyExact : kSurelySampled;
  return f.address_space && static_cast<double>(bytes_to_allocate(f)) * surely > static_cast<double>(*f.address_space);
}

enum class Fit { in_memory, on_disk, refused };

Fit fit_of(const Forecast& f) {
  if (lacks_address_space(f)) return Fit::refused;
  if (!f.is_limited) return may_fit(f, f.memory.peak()) ? Fit::in_memory : Fit::refused;
  if (f.of_machine(f.memory.peak()) <= f.available) return Fit::in_memory;
  return gains_by_disk(f) && may_fit(f, f.memory.least()) ? Fit::on_disk : Fit::refused;
}

std::string refusal_of(const Forecast& f) {
  if (lacks_address_space(f))
    return fmt::format(
        "{} vertices and {} edges take about {} on each rank, where ulimit -v or -d leaves {}; raise that limit, take "
        "more ranks, or --memory-limit off to try",
        f.size.vertices, f.size.edges, core::bytes_text(bytes_to_allocate(f)),
        core::bytes_text(f.address_space.value_or(0)));
  const bool disk_suffices = gains_by_disk(f) && may_fit(f, f.memory.least());
  const bool even_on_disk = gains_by_disk(f) && !disk_suffices;
  const std::string available = core::bytes_text(f.available);
  return fmt::format(
      "{} vertices and {} edges take about {}{} on {} rank{}{}{}; take more machines, {}or "
      "--memory-limit off to try",
      f.size.vertices, f.size.edges, core::bytes_text(f.of_machine(even_on_disk ? f.memory.least() : f.memory.peak())),
      even_on_disk ? " with the edges on disk" : "", f.ranks_here, f.ranks_here == 1 ? "" : "s",
      f.is_limited ? ", where --memory-limit allows " + available
                   : " of a machine that has " + available + " available",
      f.needs_edges.empty() ? "" : ", and " + f.needs_edges + " needs edges in memory",
      disk_suffices ? fmt::format("--memory-limit {}M to keep edges on disk, ", f.available >> 20) : "");
}

} // namespace

std::uint64_t MemoryForecast::peak() const noexcept {
  return process + std::max(loading, graphs + values + messages);
}

std::uint64_t MemoryForecast::least() const noexcept {
  return std::min(process, kLeanProcessBytes) + 2 * core::kLeastWindow +
         std::max(loading_tables, tables + values + messages);
}

Forecast forecast(const core::Communicator& comm, const PregelOptions& o, const std::vector<GraphUser>& users,
                  const pregel::Placement& placement) {
  Forecast f;
  f.size = size_of_input(comm, o, f.directed);
  pregel::BuildOptions build;
  placement.apply_to(build);
  build.directed = f.directed;
  const bool cleans_itself = !o.generate.empty() && o.self_loops == "auto" && o.multi_edges == "auto" &&
                             pregel::parse_generator(o.generate).default_multi_edges() == pregel::MultiEdges::drop;
  if (cleans_itself) {
    build.self_loops = pregel::SelfLoops::drop;
    build.multi_edges = pregel::MultiEdges::drop;
  }
  const bool prepared = plan_prepared(comm, graph_source_of(o, o.graph, o.generate), users, placement).has_value();
  const GraphPlan plan = plan_graphs(users, build, f.size.weighted);
  f.graphs = plan.needs.size();
  const bool saves = users.back().algorithm == nullptr;
  f.memory = memory_of(f.size, f.directed, plan.needs, comm.size(), prepared,
                       saves ? std::optional(plan.graph_of.back()) : std::nullopt);
  add_working_memory(o, shares_of(f.size, plan.needs.front(), f.directed, comm.size()), f);
  f.needs_edges = needs_memory_by_edge(o);
  look_at_machines(comm, o, f);
  return f;
}

std::vector<std::string> lines_of(const Forecast& f) {
  std::vector<std::string> lines;
  lines.push_back(fmt::format("graph: {}{} vertices, {}{} edges listed, {}{} (from {})", f.size.exact ? "" : "about ",
                              f.size.vertices, f.size.exact ? "" : "about ", f.size.edges,
                              f.directed ? "directed" : "undirected", f.size.weighted ? ", weighted" : "",
                              f.size.source));
  lines.push_back(fmt::format("memory of a rank: at most {} at once", core::bytes_text(f.memory.peak())));
  lines.push_back(fmt::format("  loading   {:>9}", core::bytes_text(f.memory.loading)));
  lines.push_back(fmt::format("  graph     {:>9}{}", core::bytes_text(f.memory.graphs),
                              f.graphs > 1 ? fmt::format("  ({} graphs)", f.graphs) : ""));
  lines.push_back(fmt::format("  values    {:>9}", core::bytes_text(f.memory.values)));
  lines.push_back(fmt::format("  messages  {:>9}", core::bytes_text(f.memory.messages)));
  lines.push_back(fmt::format("  process   {:>9}", core::bytes_text(f.memory.process)));
  lines.push_back(fmt::format("memory of a machine: {} for {} rank{}, {} available",
                              core::bytes_text(f.of_machine(f.memory.peak())), f.ranks_here,
                              f.ranks_here == 1 ? "" : "s", core::bytes_text(f.available)));
  if (gains_by_disk(f))
    lines.push_back(
        fmt::format("  with edges on disk: {} (--memory-limit)", core::bytes_text(f.of_machine(f.memory.least()))));
  if (f.address_space)
    lines.push_back(fmt::format("  ulimit -v or -d leaves {} to a rank", core::bytes_text(*f.address_space)));
  if (const Fit fit = fit_of(f); fit == Fit::refused)
    lines.push_back("  the job would be refused: " + refusal_of(f));
  else if (fit == Fit::on_disk)
    lines.emplace_back("  the job would keep its edges on disk");
  return lines;
}

std::optional<std::uint64_t> plan_memory(const core::Communicator& comm, const PregelOptions& o,
                                         const std::vector<GraphUser>& users, const pregel::Placement& placement) {
  if (!o.generate.empty()) pregel::require_room_for(comm, pregel::parse_generator(o.generate));
  Forecast f;
  try {
    f = forecast(comm, o, users, placement);
  } catch (const core::InputError&) { // on all ranks; the reader is about to say the same, with the line
    return std::nullopt;
  }
  const Fit fit = fit_of(f);
  if (fit == Fit::in_memory) return std::nullopt;
  if (fit == Fit::on_disk) {
    if (const std::uint64_t least = f.of_machine(f.memory.least()); least > f.available && comm.rank() == 0)
      core::log_warning(fmt::format("warning: with its edges on disk, the job may take {}, more than --memory-limit",
                                    core::bytes_text(least)));
    return f.available / static_cast<std::uint64_t>(f.ranks_here);
  }
  pregel::refuse_on_all_ranks(refusal_of(f));
}

} // namespace jobs
