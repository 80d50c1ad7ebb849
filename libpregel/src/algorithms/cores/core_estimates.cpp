// The support of a vertex is the number of its neighbours whose estimates are not below its own. A vertex looks at its
// neighbours again only when its support has fallen below its estimate. Any upper bounds lead to the same limit, so a
// checkpoint has the estimates alone.
#include "core_estimates.hpp"

#include <algorithm>
#include <atomic>
#include <numeric>
#include <vector>

#include "algorithms/kernel_support.hpp"
#include "core/detail/threads/batches.hpp"
#include "engine/part/choice_of_method.hpp"
#include "pregel/detail/graph/thresholds.hpp"
#include "pregel/part/part_program.hpp"

namespace pregel {
namespace {

class CoreEstimates final : public PartProgram {
 public:
  CoreEstimates(const DistributedGraph& graph, int threads)
      : graph_(graph),
        estimates_(graph.slot_count()),
        supports_(graph.local_count),
        changed_(graph.slot_count()),
        workers_(static_cast<std::size_t>(threads)) {}

  /// By slot.
  [[nodiscard]] std::span<const std::uint32_t> estimates() const { return estimates_; }

 private:
  static constexpr std::size_t kAtATime = 64;

  struct Fall {
    std::uint32_t slot, from, to;
  };
  struct alignas(128) Worker {
    std::vector<std::uint32_t> seen, histogram; // of the estimates of one vertex's neighbours
    std::vector<Fall> falls;
    std::vector<std::uint32_t> unsupported;
  };

  void declare(PartState& state) override {
    state.keep(mark_);
    state.keep_values(estimates_);
  }

  void restore(GraphPart& part, const core::checkpoint::Part& /*tables*/) override {
    for (std::uint32_t v = 0; v < graph_.local_count; ++v)
      if (estimates_[v] > graph_.degree(v)) throw GraphError("the checkpoint has a core number above a degree");
    begin(part);
  }

  void begin(GraphPart& part) {
    part.update_mirrors(estimates_);
    queue_all();
  }

  void step(GraphPart& part) override {
    constexpr std::uint64_t kArcsOfARound = 65536; // a rank goes on alone until it has read so many
    if (part.superstep() == 0) {
      for (std::uint32_t v = 0; v < graph_.local_count; ++v) estimates_[v] = graph_.degree(v);
      begin(part);
    }
    changed_.clear();
    for (std::uint64_t arcs = estimate_queued(part);
         !falls_.empty() && !detail::reaches(detail::Threshold::core_rounds, arcs, kArcsOfARound);
         arcs += estimate_queued(part))
      withdraw_support(part);
    part.send_values(Towards::mirrors, estimates_, changed_,
                     [&](int thread, std::span<const std::uint32_t> slots, std::span<const std::uint32_t> values) {
                       for (std::size_t i = 0; i < slots.size(); ++i)
                         worker(thread).falls.push_back({slots[i], estimates_[slots[i]], values[i]});
                     });
    apply_falls();
    withdraw_support(part);
    part.continue_if(part.reduce(queue_.size(), core::Reduce::max) != 0);
  }

  [[nodiscard]] Worker& worker(int thread) { return workers_[static_cast<std::size_t>(thread)]; }

  void queue_all() {
    queue_.resize(graph_.local_count);
    std::iota(queue_.begin(), queue_.end(), 0U);
  }

  /// Sets the support of `v`, and notes a fall of its estimate.
  void estimate(std::uint32_t v, Worker& own) {
    const std::span<const Slot> row = graph_.in_arcs.row(v);
    const std::uint32_t before = estimates_[v];
    if (own.seen.size() < row.size()) own.seen.resize(row.size());
    std::uint32_t* const seen = own.seen.data();
    std::uint32_t support = 0;
    for (std::size_t a = 0; a < row.size(); ++a) {
      seen[a] = estimates_[index(row[a])];
      support += seen[a] >= before ? 1U : 0U;
    }
    std::uint32_t k = before;
    if (support < k) {
      own.histogram.assign(std::size_t{before} + 1, 0);
      core::in_batches(
          0, row.size(), [=](std::size_t a) { return std::min(seen[a], before); },
          [counts = own.histogram.data()](std::size_t, std::uint32_t level) { ++counts[level]; });
      while (support < k) support += own.histogram[--k];
      own.falls.push_back({v, before, k});
    }
    supports_[v] = support;
  }

  /// Empties the queue, and returns the number of arcs that it has read.
  std::uint64_t estimate_queued(GraphPart& part) {
    part.for_blocks(queue_.size(), kAtATime, [&](int thread, std::size_t begin, std::size_t end) {
      for (std::size_t i = begin; i < end; ++i) estimate(queue_[i], worker(thread));
    });
    std::uint64_t arcs = 0;
    for (const std::uint32_t v : queue_) arcs += graph_.in_arcs.length(v);
    part.count(queue_.size(), arcs);
    queue_.clear();
    apply_falls();
    for (const Fall& fall : falls_) changed_.insert(fall.slot);
    return arcs;
  }

  /// Moves the falls of all threads to falls_.
  void apply_falls() {
    for (Worker& each : workers_) {
      for (const Fall& fall : each.falls) estimates_[fall.slot] = fall.to;
      falls_.insert(falls_.end(), each.falls.begin(), each.falls.end());
      each.falls.clear();
    }
  }

  /// Empties falls_, and queues the vertices that these leave without enough support; or all, if that is faster.
  void withdraw_support(GraphPart& part) {
    const Rows<LocalId>& arcs = graph_.arcs_from_slot;
    if (falls_.empty()) return;
    std::uint64_t count = 0;
    for (const Fall& fall : falls_) count += arcs.built() ? arcs.length(fall.slot) : graph_.in_arcs.entries.size();
    if (2 * count >= graph_.in_arcs.entries.size()) {
      falls_.clear();
      queue_all();
      return;
    }
    part.for_blocks(falls_.size(), 4 * kAtATime, [&](int thread, std::size_t begin, std::size_t end) {
      for (const Fall fall : std::span(falls_).first(end).subspan(begin)) {
        for (const LocalId neighbour : arcs.row(fall.slot)) {
          const std::uint32_t v = index(neighbour);
          const std::uint32_t k = estimates_[v];
          if (fall.from - k >= fall.from - fall.to) continue; // unless to < k <= from
          if (std::atomic_ref(supports_[v]).fetch_sub(1, std::memory_order_relaxed) == k)
            worker(thread).unsupported.push_back(v);
        }
      }
    });
    falls_.clear();
    for (Worker& each : workers_) {
      queue_.insert(queue_.end(), each.unsupported.begin(), each.unsupported.end());
      each.unsupported.clear();
    }
  }

  const DistributedGraph& graph_;
  core::HugeVector<std::uint32_t> estimates_; // by slot
  core::HugeVector<std::uint32_t> supports_;  // by vertex, before falls_
  std::vector<Fall> falls_;                   // that the estimates show, and the supports do not
  std::vector<std::uint32_t> queue_;          // vertices to estimate
  VertexSet changed_;                         // vertices whose mirrors have an older estimate
  std::vector<Worker> workers_;
  std::uint64_t mark_ = detail::kMarkOfSearch;
};

} // namespace

bool are_estimates_faster(const DistributedGraph& graph, const core::ThreadTeam& team) {
  // Estimates take about 100 ns an arc more than peeling, which takes about 1,000 rounds of 200 microseconds more.
  constexpr std::uint64_t kMostArcsPerThread = std::uint64_t{1} << 21U;
  if (!graph.spans_hosts || !graph.arcs_from_slot.built()) return false;
  const auto threads = core::all_reduce_value(*graph.comm, static_cast<std::uint64_t>(team.size()), core::Reduce::sum);
  return !detail::exceeds(detail::Threshold::core_peeling, graph.arc_count, kMostArcsPerThread * threads);
}

AlgorithmRun kcore_by_estimates(const DistributedGraph& graph, core::ThreadTeam& team, const RunOptions& options) {
  CoreEstimates program(graph, team.size());
  RunReport report = run_part_program(program, graph, team, options);
  const auto widen = [](std::uint32_t k) { return std::uint64_t{k}; };
  return {std::move(report),
          table_of(ids_ascending(graph), NamedColumn{"core", rows(graph, program.estimates(), widen)})};
}

} // namespace pregel
