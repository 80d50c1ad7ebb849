#include "triangle_program.hpp"

#include <algorithm>
#include <atomic>
#include <numeric>
#include <utility>

#include "../kernel_support.hpp"
#include "core/detail/checkpoint/table.hpp"
#include "core/mpi/collectives.hpp"
#include "graph/cells.hpp"
#include "pregel/detail/engine/services/trace.hpp"
#include "pregel/error.hpp"
#include "pregel/part/mailbox.hpp"
#include "short_rows.hpp"

namespace pregel {

using core::checkpoint::Part;
using core::checkpoint::Table;

void TriangleProgram::declare(PartState& state) {
  edge_sum_ = state.aggregators.sum<std::uint64_t>("simple_edges");
  triangle_sum_ = state.aggregators.sum<std::uint64_t>("triangles");
  if (triangles_.mean_clustering) mean_clustering_ = state.aggregators.sum<double>("mean_clustering");
  state.keep(rounds_);
}

double TriangleProgram::clustering(LocalId v) const {
  const double d = degrees_.empty() ? 0 : degrees_[index(v)];
  if (d < 2) return 0;
  const auto between = static_cast<double>(triangles_.weigh_sides ? counts_[index(v)] : 2 * counts_[index(v)]);
  return between / (d * (d - 1));
}

// ---- supersteps ---------------------------------------------------------------------------------------------------

void TriangleProgram::step(GraphPart& part) {
  superstep_ = part.superstep();
  Context context = part.context();
  std::uint64_t sent = 0;
  if (superstep_ == 0) {
    exchange_degrees(part);
    sent = std::accumulate(degrees_.begin(), degrees_.begin() + graph_.local_count, std::uint64_t{0});
    context.aggregate(edge_sum_, sent); // twice the number of edges, as their ends may be on two ranks
  } else if (superstep_ == 1) {
    choose_rounds(context);
    if (has_short_rows_)
      rounds_ = 1;
    else
      prepare_lists(part.team());
  }
  // The aggregate is a running total: rank 0 feeds what it was again.
  if (graph_.comm->rank() == 0) context.aggregate(triangle_sum_, context.aggregated(triangle_sum_).value_or(0));
  if (lists_arrived()) context.aggregate(triangle_sum_, intersect_round(part));
  if (lists_leave()) {
    sent = exchange_->exchange(part, superstep_ - 1, rounds_);
  } else if (counts_leave()) {
    core::HugeVector<std::uint64_t> of_mirrors(graph_.slot_count() - graph_.local_count);
    if (has_short_rows_)
      context.aggregate(triangle_sum_, count_in_short_rows(part, counts_, of_mirrors));
    else
      collect_counts(part, of_mirrors);
    exchange_counts(part, of_mirrors);
    sent = vertices_with_neighbours();
  }
  part.count(graph_.local_count, sent);
  if (superstep_ == rounds_ + 2)
    aggregate_results(context);
  else if (graph_.local_count != 0)
    part.stay_active();
}

void TriangleProgram::exchange_degrees(GraphPart& part) {
  degrees_ = count_neighbours(graph_, part.team());
  // A checkpoint of several rounds has counted some of the triangles already.
  has_short_rows_ = !triangles_.weigh_sides && rounds_ <= 1 && has_short_rows(part);
  if (!has_short_rows_) part.update_mirrors(degrees_);
}

void TriangleProgram::choose_rounds(Context& context) {
  const std::uint64_t ends = context.aggregated(edge_sum_).value_or(0);
  const std::uint64_t edges_of_a_rank = ends / 2 / static_cast<std::uint64_t>(graph_.comm->size());
  rounds_ = (std::max<std::uint64_t>(1, edges_of_a_rank) - 1) / triangles_.entries_per_round + 1;
  // From here on the aggregate is the number of edges.
  if (graph_.comm->rank() == 0) context.aggregate(edge_sum_, ends / 2);
}

void TriangleProgram::prepare_lists(core::ThreadTeam& team) {
  lists_ = orient(graph_, degrees_, triangles_.weigh_sides, team);
  exchange_ = std::make_unique<ListExchange>(graph_, lists_);
  workers_.clear();
  workers_.resize(static_cast<std::size_t>(team.size()));
}

/// Returns the number of triangles found.
std::uint64_t TriangleProgram::intersect_round(GraphPart& part) {
  std::atomic<std::uint64_t> found{0};
  std::vector<ListBatch> batches(workers_.size());
  part.for_blocks(exchange_->size(), 4, [&](int thread, std::size_t begin, std::size_t end) {
    std::optional<Intersector>& worker = workers_[static_cast<std::size_t>(thread)];
    ListBatch& batch = batches[static_cast<std::size_t>(thread)];
    if (!worker) worker.emplace(lists_);
    for (std::size_t i = begin; i < end; ++i) {
      exchange_->read(i, batch);
      found += worker->intersect(batch);
    }
  });
  return found;
}

std::uint64_t TriangleProgram::vertices_with_neighbours() const {
  return static_cast<std::uint64_t>(
      std::count_if(degrees_.begin(), degrees_.begin() + graph_.local_count, [](std::uint32_t d) { return d > 0; }));
}

void TriangleProgram::aggregate_results(Context& context) {
  complete_ = true;
  if (!triangles_.mean_clustering) return;
  const auto n = static_cast<double>(graph_.vertex_count);
  for (std::uint32_t v = 0; v < graph_.local_count; ++v)
    context.aggregate(mean_clustering_, clustering(LocalId{v}) / n);
}

/// Adds up what the threads have counted.
void TriangleProgram::collect_counts(GraphPart& part, std::span<std::uint64_t> of_mirrors) {
  part.for_blocks(graph_.slot_count(), 65536, [&](int, std::size_t begin, std::size_t end) {
    for (const std::optional<Intersector>& worker : workers_) {
      if (!worker) continue;
      const std::size_t local_end = std::clamp<std::size_t>(graph_.local_count, begin, end);
      for (std::size_t v = begin; v < local_end; ++v) counts_[v] += worker->counts()[v];
      for (std::size_t slot = local_end; slot < end; ++slot)
        of_mirrors[slot - graph_.local_count] += worker->counts()[slot];
    }
  });
  workers_.clear();
}

/// Counts of mirrors go the way back on which messages come. Those that are 0 stay, which are most.
void TriangleProgram::exchange_counts(GraphPart& part, std::span<const std::uint64_t> of_mirrors) {
  Mailbox<std::uint64_t> mail(graph_);
  for (std::uint32_t mirror = 0; mirror < of_mirrors.size(); ++mirror)
    if (of_mirrors[mirror] != 0) mail.to_owner(0, graph_.local_count + mirror, of_mirrors[mirror]);
  mail.exchange(part);
  for (const auto& message : mail.arrived()) counts_[message.slot] += message.value;
}

std::uint64_t TriangleProgram::counted(std::size_t slot) const noexcept {
  std::uint64_t sum = 0;
  for (const std::optional<Intersector>& worker : workers_) sum += worker ? worker->counts()[slot] : 0;
  return sum;
}

// ---- trace --------------------------------------------------------------------------------------------------------

/// Messages that reached each local vertex at this barrier: degrees, lists that name it, or its count.
std::vector<std::uint64_t> TriangleProgram::count_deliveries() const {
  std::vector<std::uint64_t> delivered(graph_.local_count, 0);
  if (lists_leave()) {
    ListBatch batch;
    for (std::size_t i = 0; i < exchange_->size(); ++i) {
      exchange_->read(i, batch);
      const std::uint32_t* next = batch.entries.data();
      for (const ListBatch::Head& head : batch.heads) {
        for (const std::uint32_t x : std::span(std::exchange(next, next + head.length), head.length))
          if (x < graph_.local_count) ++delivered[x];
      }
    }
  } else if (superstep_ == 0 || counts_leave()) {
    for (std::uint32_t v = 0; v < graph_.local_count; ++v)
      delivered[v] = superstep_ == 0 ? degrees_[v] : std::min(degrees_[v], 1U);
  }
  return delivered;
}

void TriangleProgram::trace(TraceDetails& details, bool describe_vertices) const {
  const std::vector<std::uint64_t> delivered = count_deliveries();
  details.delivered = std::accumulate(delivered.begin(), delivered.end(), std::uint64_t{0});
  if (!describe_vertices) return;
  for (const LocalId v : graph_.ascending) {
    // Until the end counts are spread over ranks.
    std::string value = "0";
    if (complete_) value = triangles_.mean_clustering ? trace_text(clustering(v)) : trace_text(counts_[index(v)]);
    details.vertices.push_back({graph_.id_of(v), true, delivered[index(v)], value, ""});
  }
}

// ---- checkpoints --------------------------------------------------------------------------------------------------

/// A row a vertex with what this rank has counted for its own, and as a message what it has counted for a mirror. The
/// lists under way are not saved: they are made again.
Part TriangleProgram::save() {
  const bool counting = !workers_.empty();
  std::vector<std::uint64_t> counts(counts_.begin(), counts_.end());
  std::vector<GlobalId> targets;
  std::vector<std::uint64_t> owed;
  for (std::uint32_t s = 0; counting && s < graph_.slot_count(); ++s) {
    const std::uint64_t count = counted(s);
    if (s < graph_.local_count) {
      counts[s] += count;
    } else if (count != 0) {
      targets.push_back(graph_.slot_ids[s]);
      owed.push_back(count);
    }
  }
  Table vertices("vertices", graph_.local_count);
  vertices.add<GlobalId>("id", std::span<const GlobalId>(graph_.slot_ids.data(), graph_.local_count));
  vertices.add<std::uint64_t>("count", counts);
  Table direct("direct", targets.size());
  direct.add<GlobalId>("target", targets);
  direct.add<std::uint64_t>("count", owed);
  Part part;
  part.push_back(std::move(vertices));
  part.push_back(std::move(direct));
  return part;
}

void TriangleProgram::restore(GraphPart& part, const Part& tables) {
  const auto add = [&](const Table& table, const char* key) {
    const std::uint64_t* count = cells_of<std::uint64_t>(table, "count").data();
    for (const std::uint32_t v : positions_of(graph_, cells_of<GlobalId>(table, key))) counts_[v] += *count++;
  };
  std::ranges::fill(counts_, 0);
  add(core::checkpoint::require_table(tables, "vertices"), "id");
  add(core::checkpoint::require_table(tables, "direct"), "target");

  // Degrees and lists again, and the lists that were under way.
  superstep_ = part.superstep();
  exchange_degrees(part);
  if (superstep_ > 1 && !has_short_rows_) prepare_lists(part.team());
  if (lists_arrived()) (void)exchange_->exchange(part, superstep_ - 2, rounds_);
}

} // namespace pregel
