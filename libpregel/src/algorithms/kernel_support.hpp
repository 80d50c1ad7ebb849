// What several algorithms of the library share, beside what programs of one's own can use too (run_program.hpp).
#pragma once

#include <algorithm>
#include <cmath>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/error.hpp"
#include "core/random.hpp"
#include "core/run/option_name.hpp"
#include "core/threads/interruption.hpp"
#include "core/threads/thread_team.hpp"
#include "engine/program/shared_options.hpp"
#include "pregel/algorithms/run_program.hpp"
#include "pregel/detail/engine/async/forms.hpp"
#include "pregel/detail/engine/services/run_report.hpp"
#include "pregel/detail/exchange/boundary_exchange.hpp"
#include "pregel/detail/graph/input/types.hpp"
#include "pregel/error.hpp"

namespace pregel {

/// GraphError on a graph whose arcs have a SignedWeight where `algorithm` reads the marks of ArcDirection. Local.
inline void require_directions_alone(const DistributedGraph& graph, const char* algorithm) {
  if (graph.signed_weights)
    throw GraphError(std::string(algorithm) + " reads directions alone: build its graph without weights");
}

/// The local vertex that a start value is for. InputError if there is none. Local.
[[nodiscard]] inline std::uint32_t vertex_of_value(const DistributedGraph& graph, std::uint64_t id) {
  if (const std::optional<LocalId> v = graph.find(GlobalId{id})) return index(*v);
  throw core::InputError(core::option_name("values") + " names vertex " + std::to_string(id) +
                         ", which the graph does not have");
}

/// One member of each item. Local.
template <class Item, class T>
[[nodiscard]] std::vector<T> members_of(const auto& items, T Item::*member) {
  std::vector<T> members(items.size());
  std::ranges::transform(items, members.begin(), member);
  return members;
}

/// cell_of(LocalId) for each local vertex, in the order of rows(), on all threads. Local.
template <class CellOf>
[[nodiscard]] auto rows_on_threads(const DistributedGraph& graph, core::ThreadTeam& team, const CellOf& cell_of) {
  constexpr std::size_t kOrdinalsOfABlock = std::size_t{1} << 15;
  const std::span<const std::uint32_t> slots = graph.slot_of_ordinal;
  const auto is_local = [&](std::uint32_t slot) { return slot < graph.local_count; };
  std::vector<std::size_t> firsts(slots.size() / kOrdinalsOfABlock + 2);
  team.for_blocks(slots.size(), kOrdinalsOfABlock, [&](int, std::size_t begin, std::size_t end) {
    firsts[begin / kOrdinalsOfABlock + 1] =
        static_cast<std::size_t>(std::ranges::count_if(slots.subspan(begin, end - begin), is_local));
  });
  std::partial_sum(firsts.begin(), firsts.end(), firsts.begin());
  auto cells = core::reserved_on_huge_pages<std::decay_t<decltype(cell_of(LocalId{}))>>(graph.local_count);
  core::first_touch(team, cells.data(),
                    std::span<const std::size_t>(core::even_bounds(graph.local_count, team.size())));
  cells.resize(graph.local_count);
  team.for_blocks(slots.size(), kOrdinalsOfABlock, [&](int, std::size_t begin, std::size_t end) {
    auto* next = cells.data() + firsts[begin / kOrdinalsOfABlock];
    for (const std::uint32_t slot : slots.subspan(begin, end - begin))
      if (is_local(slot)) *next++ = cell_of(LocalId{slot});
  });
  return cells;
}

/// ids_ascending() on all threads. Local.
[[nodiscard]] inline std::vector<GlobalId> ids_on_threads(const DistributedGraph& graph, core::ThreadTeam& team) {
  return rows_on_threads(graph, team, [&](LocalId v) { return graph.id_of(v); });
}

/// Runs an Engine or a PartEngine; the report has the totals of all ranks. Collective.
[[nodiscard]] RunReport run_engine(const DistributedGraph& graph, auto& engine) {
  RunReport report = engine.run();
  report.reduce(*graph.comm);
  return report;
}

/// Runs a vertex program whose result has one `column`: f(value) of each vertex. Collective.
template <class P, class F = std::identity>
[[nodiscard]] AlgorithmRun run_for(const char* column, const DistributedGraph& graph, core::ThreadTeam& team, P program,
                                   const RunOptions& options, F f = {}) {
  AlgorithmRun run;
  {
    Engine<P> engine(graph, std::move(program), team, options);
    run.report = run_engine(graph, engine);
    const auto values = std::as_const(engine).values();
    run.result.columns.push_back(
        {column, rows_on_threads(graph, team, [&](LocalId v) { return std::invoke(f, values[index(v)]); })});
  } // its memory is free for the ids
  run.result.ids = ids_on_threads(graph, team);
  return run;
}

/// To be called before row(i) is read in a loop over i below `count`, as the rows of a frontier lie far apart.
template <class Entry, class Row>
void prefetch_rows(const Rows<Entry>& rows, std::size_t i, std::size_t count, const Row& row) {
  constexpr std::size_t kAhead = 8;
  __builtin_prefetch(&rows.offsets[row(std::min(i + 2 * kAhead, count - 1))]);
  __builtin_prefetch(rows.entries.data() + rows.offsets[row(std::min(i + kAhead, count - 1))]);
}

/// Divides the scores of all ranks by their Euclidean length. Collective.
inline void scale_to_length_one(const DistributedGraph& graph, std::vector<double>& scores) {
  core::ExactSum squares;
  for (const double score : scores) squares.add(score * score);
  const double length = std::sqrt(core::sum_over_ranks(*graph.comm, squares));
  for (double& score : scores) score /= length;
}

// What rows of the table share.

AsyncForm pagerank_form(), ppr_form(), sssp_form(), bfs_form(), wcc_form(), coloring_form();
extern const IncrementalForm kIncrementalPagerank, kIncrementalSssp, kIncrementalBfs, kIncrementalWcc,
    kIncrementalKcore, kIncrementalTriangles;

// Random orders of vertices that each rank can compute: what symmetry breaking needs.

/// The priority of a vertex, a function of seed and id alone. Two vertices never have the same: every step of the
/// generator is a bijection of the id.
[[nodiscard]] constexpr std::uint64_t priority_of(std::uint64_t seed, GlobalId id) noexcept {
  return core::CounterRandom(seed, number(id)).next();
}

/// How much a value has changed, for --tolerance. Floats swing for ever by their last bits: that is no change.
template <class Real>
[[nodiscard]] double change_of(Real before, Real after) {
  const double difference = std::abs(static_cast<double>(after) - static_cast<double>(before));
  return std::same_as<Real, float> && difference <= 0x1p-21 * std::abs(static_cast<double>(after)) ? 0.0 : difference;
}

// An end for runs that go on until a change is small. With damping 1, or close to it, changes may take for ever to
// become small, and below the roundings they never do.

constexpr std::uint64_t kMostUpdates = 100'000;

/// Updates of a PageRank with `damping` after which no change is larger than `tolerance`, but for roundings, or
/// kMostUpdates if that is less. Update k changes all values together by at most 2 damping^k. Twice as many and a
/// hundred more leave the roundings their time.
[[nodiscard]] inline std::uint64_t updates_until(double damping, double tolerance) {
  if (damping <= 0) return 100;
  if (damping >= 1) return kMostUpdates;
  const double needed = std::max(0.0, std::log(tolerance / 2) / std::log(damping));
  return needed < static_cast<double>(kMostUpdates) / 2 ? 2 * static_cast<std::uint64_t>(needed) + 100 : kMostUpdates;
}

/// `options` with an end after so many supersteps, unless they have one. The first superstep is no update.
[[nodiscard]] inline RunOptions with_end(RunOptions options, std::uint64_t supersteps) {
  if (options.max_supersteps == RunOptions{}.max_supersteps) options.max_supersteps = supersteps;
  return options;
}

/// InputError for a run that --max-supersteps has ended before there was any result; alike on all ranks. Local.
[[noreturn]] inline void refuse_cut_short(const std::string& before) {
  refuse_on_all_ranks(core::option_name("max-supersteps") + " ended the run before " + before + "; leave it out");
}

// What algorithms need when they look at neighbours' values outside supersteps.

/// The values of this rank's vertices, `local` by LocalId, and behind them those of their neighbours on other ranks: by
/// slot, as arcs name their senders. Collective.
template <class T>
[[nodiscard]] std::vector<T> values_by_slot(const DistributedGraph& graph, std::span<const T> local) {
  std::vector<T> slots(graph.slot_count());
  std::ranges::copy(local, slots.begin());
  VertexSet published;
  BoundaryExchange(graph, sizeof(T)).exchange(reinterpret_cast<std::byte*>(slots.data()), published, true);
  return slots;
}

} // namespace pregel
