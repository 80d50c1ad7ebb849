#include "pregel/detail/engine/run_core.hpp"

#include <algorithm>
#include <limits>
#include <string>

#include "core/detail/threads/memory_budget.hpp"
#include "core/threads/interruption.hpp"
#include "pregel/detail/graph/thresholds.hpp"
#include "pregel/error.hpp"

namespace pregel::detail {

WorkerCore::WorkerCore(const Context& own) : context(own) {}
WorkerCore::WorkerCore(WorkerCore&&) noexcept = default;
WorkerCore::~WorkerCore() = default;

void WorkerCore::begin(std::uint64_t superstep, bool sparse) {
  context.enter_superstep(superstep);
  listing = sparse;
  keeps_rows = may_keep_rows && !sparse;
  edge_slots = nullptr;
  published.clear();
  active.clear();
}

Publishers::Publishers(const DistributedGraph& graph) : set(graph.slot_count()) {}
Publishers::Publishers(Publishers&&) noexcept = default;
Publishers& Publishers::operator=(Publishers&&) noexcept = default;
Publishers::~Publishers() = default;

RunCore::RunCore(const DistributedGraph& on, const ProgramTraits& of_program, core::ThreadTeam& threads, bool combines)
    : graph(on),
      team(threads),
      traits(of_program),
      use_combiner(combines),
      ranges(on.in_arcs, threads.size()),
      active(on.local_count),
      next_active(on.local_count),
      worker_cores(static_cast<std::size_t>(threads.size())),
      outboxes(worker_cores.size()),
      touched(on.local_count),
      hubs(on, combines && traits.has_combiner && !traits.any_order && !traits.mutates),
      skipped(hubs),
      edges(on, traits.mutates) {
  if (!traits.always_active) {
    place(last_computed);
    std::ranges::fill(last_computed, std::numeric_limits<std::uint32_t>::max());
  }
  if (traits.waits) waiting.emplace(threads.size(), last_computed, active);
}
RunCore::RunCore(RunCore&&) noexcept = default;
RunCore::~RunCore() = default;

void RunCore::place(UntypedVector& vector, std::size_t mirrors) const {
  vector.reserve(graph.local_count + mirrors);
  const auto touch = [&](std::size_t first, std::vector<std::size_t> bounds) {
    for (std::size_t& bound : bounds) bound *= vector.traits().bytes;
    core::first_touch(team, vector.element(first), std::span<const std::size_t>(bounds));
  };
  touch(0, {ranges.bounds().begin(), ranges.bounds().end()});
  touch(graph.local_count, core::even_bounds(mirrors, team.size()));
  vector.resize(graph.local_count + mirrors);
}

void RunCore::register_worker(std::size_t thread, WorkerCore& worker, UntypedVector& outbox) {
  worker_cores.at(thread) = &worker;
  outboxes.at(thread) = &outbox;
}

void RunCore::begin_workers(bool sparse) {
  for (WorkerCore* const worker : worker_cores) worker->begin(superstep, sparse);
}

/// Of what a thread computes between two looks at the memory: arcs on disk take some as they are read.
static std::uint32_t end_of_piece(const Rows<Slot>& arcs, std::uint32_t begin, std::uint32_t end) {
  constexpr std::uint32_t kMostVertices = 8192, kLeastVertices = 64, kMostArcs = 1 << 17;
  std::uint32_t count = std::min(kMostVertices, end - begin);
  if (!core::detail::is_short_of_memory()) return begin + count;
  while (count > kLeastVertices && arcs.start(begin + count) - arcs.start(begin) > kMostArcs) count /= 2;
  return begin + count;
}

void RunCore::for_ranges(RangeBody body) {
  begin_workers(false);
  const auto on_thread = [&](int thread, std::uint32_t begin, std::uint32_t end) {
    WorkerCore& worker = *worker_cores[static_cast<std::size_t>(thread)];
    for (std::uint32_t next = begin; begin < end; begin = next) {
      core::interruption_point();
      next = end_of_piece(graph.in_arcs, begin, end);
      skipped.for_others({begin, next}, [&](std::uint32_t first, std::uint32_t last) { body(worker, first, last); });
    }
    let_messages_travel(worker);
  };
  if (stage != nullptr)
    share_among_threads(team, stage->size(),
                        [&](int thread, std::size_t i) { on_thread(thread, (*stage)[i].begin, (*stage)[i].end); });
  else if (team.size() == 1 || !reaches(Threshold::engine_threads, graph.local_count, kWorthThreads))
    on_thread(0, 0, graph.local_count);
  else
    ranges.shared(team, on_thread);
}

void RunCore::for_fixed_ranges(std::size_t work, RangeBody body) {
  const bool on_one_thread = team.size() == 1 || !reaches(Threshold::engine_threads, work, kWorthThreads);
  begin_workers(on_one_thread);
  if (on_one_thread) {
    body(*worker_cores.front(), 0, graph.local_count);
    return;
  }
  ranges.fixed(team, [&](int thread, std::uint32_t begin, std::uint32_t end) {
    body(*worker_cores[static_cast<std::size_t>(thread)], begin, end);
  });
}

void RunCore::let_messages_travel(const WorkerCore& worker) const {
  if (in_transit != nullptr && &worker == worker_cores.front()) in_transit->progress();
}

SuperstepCounts RunCore::end_compute(Publishers& incoming, Publishers& outgoing) {
  SuperstepCounts total;
  active.clear();
  for (WorkerCore* const worker : worker_cores) {
    total += worker->counts;
    outgoing.set.account(worker->counts.published, worker->published, worker->listing);
    if (!traits.always_active) next_active.account(worker->counts.still_active, worker->active, worker->listing);
    worker->counts = {};
  }
  if (total.published != graph.local_count) outgoing.set.relist_if_few();
  next_active.relist_if_few();
  std::swap(active, next_active);
  if (!incoming.all) incoming.set.clear();
  incoming.all = false;
  return total;
}

UntypedVector& RunCore::merged_outbox() {
  UntypedVector& merged = *outboxes.front();
  for (UntypedVector* const outbox : std::span(outboxes).subspan(1)) {
    const std::size_t count = outbox->count();
    for (std::size_t i = 0; i < count; ++i) merged.append_moved(outbox->element(i));
    outbox->clear();
  }
  return merged;
}

std::span<const std::uint32_t> RunCore::degrees_of(WorkerCore& worker, std::uint32_t first, std::uint32_t count) const {
  if (graph.short_degrees.empty()) return std::span(graph.out_degrees).subspan(first, count);
  const std::span<const std::uint8_t> degrees = std::span(graph.short_degrees).subspan(first, count);
  worker.degrees.assign(degrees.begin(), degrees.end());
  return worker.degrees;
}

void RunCore::refuse_second_message(std::uint32_t v) const {
  throw GraphError(
      "vertex " + std::to_string(number(graph.id_at(v))) +
      " called send_to_neighbors() twice in a superstep, and its program has no combiner for what it sends");
}

void RunCore::refuse_out_edges() {
  throw GraphError("vertex.edges() needs a graph that was built with GraphNeeds::out_edges");
}

void RunCore::refuse_in_edges() {
  throw GraphError("vertex.in_edges() needs a graph that is not compact, has no vertex cut and does not mutate");
}

std::uint32_t RunCore::address_of(GlobalId id) const noexcept {
  return index(graph.find(id).value_or(LocalId{kNoAddress}));
}

void RunCore::use_cells(const ProgramCells& cells) noexcept {
  vertex_cells = cells.vertices;
  edges.out.cells = cells.out_edges;
  edges.in.cells = cells.in_edges;
}

} // namespace pregel::detail
