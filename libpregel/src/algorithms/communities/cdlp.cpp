// Communities by label propagation, as LDBC Graphalytics defines it (Raghavan, Albert, Kumara, "Near linear time
// algorithm to detect community structures in large-scale networks", Physical Review E 76, 2007, made synchronous and
// deterministic). Every vertex starts with its id as label; in each round all vertices at once take the label that most
// of their neighbours have, the smallest one where several are equally frequent. On a bipartite graph the two sides
// may exchange their labels for ever.
//
// Unless the number of rounds is given, the labels then settle: a vertex keeps a label that is among the most frequent,
// and only a random half of the others change in a round. The run ends when every vertex keeps its label, which is the
// paper's criterion, and that of NetworkX and igraph. Most of these rounds change few labels, so a part program makes
// them, which looks only at the neighbours of the changes.
//
// Neighbours are those of in-edges and of out-edges; one that is both counts twice, and so does every repeat of an
// edge. On a graph with weights a label has the weight of the edges to its neighbours instead of their number
// (heaviest_label.cpp).
//
// No combiner can express "most frequent", so each vertex sees all its labels; the work is in counting them, 31 million
// a round on a Kronecker graph of scale 20. Four things make it fast:
//   - In the first round labels are the senders' ids and arrive in ascending order: runs are counted.
//   - From the second or third round on, more than half of the neighbours of nearly every vertex have one label, and it
//     is the one that the vertex has. Counting that one is a loop without branches, and a majority needs no other
//     count.
//   - A few labels are compared pair by pair.
//   - The others are counted in an open-addressing table that grows with the number of DIFFERENT labels, stays in the
//     first-level cache for nearly all vertices and is cleared by walking what was used.
#include <algorithm>
#include <atomic>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "algorithms/edge_weights.hpp"
#include "algorithms/kernel_support.hpp"
#include "algorithms/on_threads.hpp"
#include "communities.hpp"
#include "core/detail/exact_sum.hpp"
#include "core/random.hpp"
#include "engine/program/long_rows.hpp"
#include "graph/keys/per_thread.hpp"
#include "pregel/error.hpp"
#include "pregel/part/part_program.hpp"

namespace pregel {
namespace {

/// Counts labels, one vertex after the other.
class LabelHistogram {
 public:
  LabelHistogram() : table_(kSmallest) {}

  /// The most frequent of `labels`, the smallest of those; there must be one.
  [[nodiscard]] GlobalId most_frequent(std::span<const GlobalId> labels) {
    for (const GlobalId label : labels) count(label);
    GlobalId best = kNoVertex;
    std::uint32_t most = 0;
    for (const std::uint32_t position : used_) {
      const Entry& entry = table_[position];
      if (entry.count > most || (entry.count == most && entry.label < best)) {
        best = entry.label;
        most = entry.count;
      }
    }
    for (const std::uint32_t position : used_) table_[position].count = 0;
    used_.clear();
    return best;
  }

 private:
  struct Entry {
    GlobalId label{};
    std::uint32_t count = 0; // zero: free
  };
  static constexpr std::size_t kSmallest = 128;

  void count(GlobalId label) {
    Entry& entry = table_[probe(label)];
    if (entry.count++ != 0) return;
    entry.label = label;
    used_.push_back(static_cast<std::uint32_t>(&entry - table_.data()));
    if (2 * used_.size() > table_.size()) grow();
  }

  /// Where `label` is, or would go.
  [[nodiscard]] std::size_t probe(GlobalId label) const noexcept {
    const int shift = std::countl_zero(table_.size()) + 1;
    std::size_t position = number(label) * 0x9e3779b97f4a7c15ULL >> shift;
    while (table_[position].count != 0 && table_[position].label != label) position = (position + 1) % table_.size();
    return position;
  }

  void grow() {
    std::vector<Entry> entries;
    entries.reserve(used_.size());
    for (const std::uint32_t position : used_) entries.push_back(table_[position]);
    const std::size_t size = table_.size() * 2;
    table_ = std::vector<Entry>(); // before the larger one is made
    table_.resize(size);
    used_.clear();
    for (const Entry& entry : entries) {
      const std::size_t position = probe(entry.label);
      table_[position] = entry;
      used_.push_back(static_cast<std::uint32_t>(position));
    }
  }

  std::vector<Entry> table_; // a power of two, at most half full
  std::vector<std::uint32_t> used_;
};

/// The same of ascending labels: equal ones stand together.
GlobalId most_frequent_of_ascending(std::span<const GlobalId> labels) {
  GlobalId best = labels[0];
  std::size_t most = 0;
  for (std::size_t begin = 0, end = 0; begin < labels.size(); begin = end) {
    for (end = begin + 1; end < labels.size() && labels[end] == labels[begin];) ++end;
    if (end - begin <= most) continue;
    best = labels[begin];
    most = end - begin;
  }
  return best;
}

/// The same of a few labels, by comparing all pairs without a branch.
GlobalId most_frequent_of_few(std::span<const GlobalId> labels) {
  core::Uint128 best = 0; // its count, and then the bits of the label inverted
  for (const GlobalId label : labels) {
    std::uint64_t count = 0;
    for (const GlobalId other : labels) count += other == label ? 1 : 0;
    best = std::max(best, core::Uint128{count} << 64U | ~number(label));
  }
  return GlobalId{~static_cast<std::uint64_t>(best)};
}

/// `own`: the label most likely to have the majority.
GlobalId most_frequent(std::span<const GlobalId> labels, GlobalId own) {
  std::uint64_t same = 0;
  for (const GlobalId label : labels) same += label == own ? 1 : 0;
  if (2 * same > labels.size()) return own;
  if (labels.size() == 1) return labels[0];
  if (labels.size() == 2) return std::min(labels[0], labels[1]); // equal or a tie
  if (std::ranges::is_sorted(labels)) return most_frequent_of_ascending(labels);
  constexpr std::size_t kFewLabels = 16;
  if (labels.size() <= kFewLabels) return most_frequent_of_few(labels);
  thread_local LabelHistogram histogram; // scratch: empty between two calls
  return histogram.most_frequent(labels);
}

GlobalId heaviest(std::span<const WeightedLabel> labels, GlobalId own) {
  if (const std::optional<GlobalId> label = heaviest_label(labels, own)) return *label;
  throw GraphError("the weights of a vertex's edges add up to more than the largest double");
}

/// What the two vertex programs share.
struct LabelRounds {
  using Value = GlobalId;
  static constexpr bool always_active = true;

  std::uint64_t rounds;

  void master(MasterContext& context) const {
    if (context.superstep() >= rounds) context.halt();
  }
};

struct LabelPropagation : LabelRounds {
  using Message = GlobalId;

  void compute(Vertex<LabelPropagation>& vertex, std::span<const Message> labels, Context& context) const {
    if (context.superstep() == 0)
      vertex.value() = vertex.id();
    else if (!labels.empty())
      vertex.value() = most_frequent(labels, vertex.value());
    if (context.superstep() < rounds) vertex.send_to_neighbors(vertex.value());
  }
};

struct WeightedLabelPropagation : LabelRounds {
  using Message = WeightedLabel;
  /// An edge against the way that it points counts as one along it, and has a negative weight (SignedWeight).
  static Message along(Message m, double weight) { return {m.label, std::abs(weight)}; }
  static std::string describe(const Message& m) { return trace_text(m.label); }
  static std::string describe(GlobalId label) { return trace_text(label); }

  void compute(Vertex<WeightedLabelPropagation>& vertex, std::span<const Message> labels, Context& context) const {
    if (context.superstep() == 0)
      vertex.value() = vertex.id();
    else if (!labels.empty())
      vertex.value() = heaviest(labels, vertex.value());
    if (context.superstep() < rounds) vertex.send_to_neighbors({vertex.value(), 0});
  }
};

/// The labels around one vertex after the other, for one thread. Members are local.
class LabelsAround {
 public:
  LabelsAround(const DistributedGraph& graph, std::span<const GlobalId> by_slot, bool weighs)
      : arcs_(graph.in_arcs), by_slot_(by_slot), weighs_(weighs) {}

  /// Its own label if it has no neighbours.
  [[nodiscard]] GlobalId best_for(std::size_t v) {
    const std::span<const Slot> row = arcs_.row(v);
    if (row.empty()) return by_slot_[v];
    if (room_.size() < row.size()) room_.resize(row.size());
    labels_ = std::span(room_).first(row.size());
    std::ranges::transform(row, labels_.begin(), [&](Slot from) { return by_slot_[index(from)]; });
    if (!weighs_) return most_frequent(labels_, by_slot_[v]);
    weighted_.resize(row.size());
    for (std::size_t i = 0; i < row.size(); ++i)
      weighted_[i] = {labels_[i], std::abs(arcs_.weights[arcs_.start(v) + i])};
    return heaviest(weighted_, by_slot_[v]);
  }

  /// Around the last vertex. Sums of weights are rounded once.
  [[nodiscard]] bool are_tied(GlobalId one, GlobalId other) const {
    if (!weighs_) return std::ranges::count(labels_, one) == std::ranges::count(labels_, other);
    const auto weight_of = [&](GlobalId label) {
      core::ExactSum sum;
      for (const WeightedLabel& item : weighted_)
        if (item.label == label) sum.add(item.weight);
      return sum.value();
    };
    return weight_of(one) == weight_of(other);
  }

 private:
  const Rows<Slot>& arcs_;
  std::span<const GlobalId> by_slot_;
  bool weighs_;
  std::vector<GlobalId> room_;
  std::span<GlobalId> labels_;
  std::vector<WeightedLabel> weighted_;
};

class SettlingLabels final : public PartProgram {
 public:
  SettlingLabels(const DistributedGraph& graph, core::ThreadTeam& team, bool weighs)
      : labels(array_on_threads(team, graph.slot_count(), [&](std::size_t slot) { return graph.id_at(slot); })),
        graph_(graph),
        is_due_(graph.slot_count(), 1),
        workers_(team.size(), Worker{{graph, labels, weighs}}) {}

  core::UntouchedVector<GlobalId> labels; ///< by slot

 private:
  static constexpr std::uint64_t kRoundsBeforeSettling = 10;

  struct Worker {
    LabelsAround around;
    std::vector<std::pair<std::uint32_t, GlobalId>> changes{};
    std::uint64_t vertices = 0, arcs = 0, arcs_of_changes = 0;
  };

  void declare(PartState& state) override {
    waiting_ = state.aggregators.count("");
    state.keep_values(labels);
    state.accepts_message_logs = true;
  }
  void restore(GraphPart& part, const core::checkpoint::Part& /*tables*/) override { part.update_mirrors(labels); }

  void step(GraphPart& part) override {
    part.stay_active();
    if (part.superstep() == 0) return part.count(graph_.local_count, 0);
    part.for_blocks(graph_.local_count, 2048, [&](int thread, std::size_t begin, std::size_t end) {
      Context context = part.context(thread);
      const std::uint8_t* const first = is_due_.data();
      for (const std::uint8_t* due = first + begin; due != first + end; ++due) {
        if (*due == 0 && (due = std::find(due, first + end, 1)) == first + end) return;
        choose(static_cast<std::uint32_t>(due - first), workers_[thread], context);
      }
    });
    change_labels(part);
  }
  void master(MasterContext& context) override {
    if (context.superstep() > kRoundsBeforeSettling && !context.aggregated(waiting_)) context.halt();
  }

  void trace(TraceDetails& details, bool describe_vertices) const override {
    if (!describe_vertices) return;
    for (const LocalId v : graph_.ascending)
      details.vertices.push_back({graph_.id_of(v), true, 0, trace_text(labels[index(v)]), ""});
  }

  void choose(std::uint32_t v, Worker& worker, Context& context) {
    is_due_[v] = 0;
    ++worker.vertices;
    worker.arcs += graph_.in_arcs.length(v);
    const GlobalId best = worker.around.best_for(v);
    if (best == labels[v]) return;
    if (context.superstep() > kRoundsBeforeSettling) {
      if (worker.around.are_tied(labels[v], best)) return;
      context.aggregate(waiting_, 1);
      is_due_[v] = priority_of(context.superstep(), graph_.id_at(v)) % 2 == 0 ? 1 : 0;
      if (is_due_[v] != 0) return;
    }
    worker.changes.emplace_back(v, best);
    worker.arcs_of_changes += graph_.in_arcs.length(v);
  }

  /// The neighbours of the changes are due in the next round, or all vertices if the changes have many arcs. Collective.
  void change_labels(GraphPart& part) {
    constexpr std::uint64_t kShareOfMany = 4;
    std::uint64_t arcs = 0;
    VertexSet changed(graph_.plan.mirrors_everywhere == 0 ? 0 : graph_.slot_count());
    for (int thread = 0; thread < workers_.size(); ++thread) {
      Worker& worker = workers_[thread];
      part.count(std::exchange(worker.vertices, 0), std::exchange(worker.arcs, 0));
      arcs += std::exchange(worker.arcs_of_changes, 0);
      if (graph_.plan.mirrors_everywhere != 0)
        for (const auto& change : worker.changes) changed.insert_new(change.first);
    }
    const bool are_many = part.reduce(arcs, core::Reduce::sum) * kShareOfMany > graph_.arc_count;
    const auto make_due = [&](std::uint32_t slot) {
      std::atomic_ref(is_due_[slot]).store(1, std::memory_order_relaxed);
    };
    std::ranges::fill(std::span(is_due_).subspan(graph_.local_count), 0);
    part.team().run([&](int thread) {
      for (const auto& [v, label] : workers_[thread].changes) {
        labels[v] = label;
        if (are_many) continue;
        for (const Slot slot : graph_.in_arcs.row(v)) make_due(index(slot));
      }
      workers_[thread].changes.clear();
    });
    if (are_many) std::ranges::fill(is_due_, 1);
    if (graph_.plan.mirrors_everywhere == 0) return;
    part.update_mirrors(labels, &changed);
    if (are_many) return;
    VertexSet mirrors(graph_.slot_count());
    for (std::uint32_t slot = graph_.local_count; slot < graph_.slot_count(); ++slot)
      if (is_due_[slot] != 0) mirrors.insert_new(slot);
    part.send_marks(Towards::owners, mirrors,
                    [&](int, std::span<const std::uint32_t> vertices) { std::ranges::for_each(vertices, make_due); });
  }

  const DistributedGraph& graph_;
  std::vector<std::uint8_t> is_due_; // by slot
  PerThread<Worker> workers_;
  CountAggregator waiting_{};
};

/// The vertices whose labels another round would change. Collective.
std::uint64_t count_unsettled(const DistributedGraph& graph, core::ThreadTeam& team, std::span<const GlobalId> by_slot,
                              bool weighs) {
  constexpr std::size_t kRowsAtATime = 1024;
  std::atomic<std::uint64_t> count = 0;
  core::agree(*graph.comm, [&] {
    team.for_blocks(graph.local_count, kRowsAtATime, [&](int, std::size_t begin, std::size_t end) {
      LabelsAround around(graph, by_slot, weighs);
      std::uint64_t changes = 0;
      for (std::size_t v = begin; v < end; ++v) changes += around.best_for(v) != by_slot[v] ? 1U : 0U;
      count += changes;
    });
  });
  return core::all_reduce_value(*graph.comm, count.load(), core::Reduce::sum);
}

constexpr KernelOption<std::uint64_t> kLabelRounds{
    .name = "iterations", .help = "number of synchronous iterations (default: until all labels have settled)"};

} // namespace

static AlgorithmRun propagate_labels(const DistributedGraph& graph, core::ThreadTeam& team,
                                     const AlgorithmOptions& options, const RunOptions& run_options) {
  const bool weighs = graph.directed ? graph.signed_weights : graph.weighted; // else they are marks of directions
  if (weighs) require_non_negative_weights(graph, options.names, "communities need");
  const std::optional<std::uint64_t> stated = options.given(kLabelRounds);
  const auto take = [&](AlgorithmRun& done, std::span<const GlobalId> own) {
    done.result.columns.push_back(
        {"community", rows_on_threads(graph, team, [&](LocalId v) { return own[index(v)]; })});
    const std::vector<GlobalId> with_mirrors =
        graph.comm->size() > 1 ? values_by_slot(graph, own.first(graph.local_count)) : std::vector<GlobalId>();
    const std::span<const GlobalId> labels = graph.comm->size() > 1 ? with_mirrors : own;
    if (const std::uint64_t unsettled = stated ? count_unsettled(graph, team, labels, weighs) : 0; unsettled != 0)
      done.report.aggregates.emplace_back("unsettled", static_cast<double>(unsettled));
    if (const std::optional<double> quality = modularity(graph, team, labels))
      done.report.aggregates.emplace_back("modularity", *quality);
  };
  if (!stated) {
    SettlingLabels program(graph, team, weighs);
    AlgorithmRun done{run_part_program(program, graph, team, with_end(run_options, kMostUpdates)),
                      table_of(ids_on_threads(graph, team))};
    take(done, program.labels);
    return done;
  }
  const auto run = [&]<class Program>(Program program) {
    Engine<Program> engine(graph, program, team, run_options);
    AlgorithmRun done{run_engine(graph, engine), table_of(ids_on_threads(graph, team))};
    take(done, std::as_const(engine).values());
    return done;
  };
  return weighs ? run(WeightedLabelPropagation{{*stated}}) : run(LabelPropagation{{*stated}});
}

Algorithm cdlp_algorithm() {
  return {.name = "cdlp",
          .summary = "community detection by label propagation",
          .parameters = {kLabelRounds},
          .reads = {.weights = true},
          .capabilities = {.reads_edges_in_order = true, .lacks = {"combiner off"}},
          .meaning = {.result = ResultKind::groups,
                      .accuracy = Accuracy::heuristic,
                      .ignores_directions = true,
                      .counts_repeats = true},
          .time = {.supersteps_an_iteration = 1},
          .needs = always(kNeedsOfCommunities),
          .memory =
              [](const AlgorithmOptions&, const GraphShare& share) {
                const double sums = 64 * share.vertices; // of modularity
                const double histograms = 88 * detail::neighbours_in_longest_rows(share);
                return MemoryUse{.per_vertex = 24, .per_mirror = 32, .further = sums + histograms};
              },
          .run = propagate_labels,
          .result_version = 2};
}

} // namespace pregel
