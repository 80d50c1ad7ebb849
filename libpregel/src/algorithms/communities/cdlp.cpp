// Communities by label propagation, as LDBC Graphalytics defines it (Raghavan, Albert, Kumara, "Near linear time
// algorithm to detect community structures in large-scale networks", Physical Review E 76, 2007, made synchronous and
// deterministic). Every vertex starts with its id as label; in each round all vertices at once take the label that most
// of their neighbours have, the smallest one where several are equally frequent. On a bipartite graph the two sides
// may exchange their labels for ever.
//
// Unless the number of rounds is given, the labels then settle: a vertex keeps a label that is among the most frequent,
// and only a random half of the others change in a round. The run ends when every vertex keeps its label, which is the
// paper's criterion, and that of NetworkX and igraph.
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
#include "communities.hpp"
#include "core/detail/exact_sum.hpp"
#include "core/random.hpp"
#include "engine/program/long_rows.hpp"
#include "pregel/error.hpp"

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

/// What both programs share: when a vertex changes its label, and when they end.
struct LabelRounds {
  std::uint64_t synchronous; ///< rounds in which all vertices take the most frequent label
  bool settles;              ///< after these
  CountAggregator waiting{};

  void declare(AggregatorRegistry& registry) {
    if (settles) waiting = registry.count("");
  }
  /// is_tied() tells whether the vertex's `label` is as frequent as the `best`.
  template <class IsTied>
  void update(GlobalId id, GlobalId& label, GlobalId best, Context& context, const IsTied& is_tied) const {
    if (context.superstep() > synchronous) {
      if (best == label || is_tied()) return;
      context.aggregate(waiting, 1);
      if (priority_of(context.superstep(), id) % 2 == 0) return;
    }
    label = best;
  }
  [[nodiscard]] bool sends(const Context& context) const { return settles || context.superstep() < synchronous; }
  void master(MasterContext& context) const {
    if (settles ? context.superstep() > synchronous && !context.aggregated(waiting)
                : context.superstep() >= synchronous)
      context.halt();
  }
};

/// Whether the weights of two labels have the same sum, if that is rounded once.
bool are_equally_heavy(std::span<const WeightedLabel> labels, GlobalId one, GlobalId other) {
  const auto weight_of = [&](GlobalId label) {
    core::ExactSum sum;
    for (const WeightedLabel& item : labels)
      if (item.label == label) sum.add(item.weight);
    return sum.value();
  };
  return weight_of(one) == weight_of(other);
}

struct LabelPropagation : LabelRounds {
  using Value = GlobalId;
  using Message = GlobalId;
  static constexpr bool always_active = true;

  void compute(Vertex<LabelPropagation>& vertex, std::span<const Message> labels, Context& context) const {
    if (context.superstep() == 0) {
      vertex.value() = vertex.id();
    } else if (!labels.empty()) {
      const GlobalId best = most_frequent(labels, vertex.value());
      update(vertex.id(), vertex.value(), best, context,
             [&] { return std::ranges::count(labels, vertex.value()) == std::ranges::count(labels, best); });
    }
    if (sends(context)) vertex.send_to_neighbors(vertex.value());
  }
};

struct WeightedLabelPropagation : LabelRounds {
  using Value = GlobalId;
  using Message = WeightedLabel;
  static constexpr bool always_active = true;
  /// An edge against the way that it points counts as one along it, and has a negative weight (SignedWeight).
  static Message along(Message m, double weight) { return {m.label, std::abs(weight)}; }
  static std::string describe(const Message& m) { return trace_text(m.label); }
  static std::string describe(GlobalId label) { return trace_text(label); }

  void compute(Vertex<WeightedLabelPropagation>& vertex, std::span<const Message> labels, Context& context) const {
    if (context.superstep() == 0) {
      vertex.value() = vertex.id();
    } else if (!labels.empty()) {
      const std::optional<GlobalId> heaviest = heaviest_label(labels, vertex.value());
      if (!heaviest) throw GraphError("the weights of a vertex's edges add up to more than the largest double");
      update(vertex.id(), vertex.value(), *heaviest, context,
             [&] { return are_equally_heavy(labels, vertex.value(), *heaviest); });
    }
    if (sends(context)) vertex.send_to_neighbors({vertex.value(), 0});
  }
};

/// The vertices whose labels another round would change. Collective.
std::uint64_t count_unsettled(const DistributedGraph& graph, core::ThreadTeam& team, std::span<const GlobalId> by_slot,
                              bool weighs) {
  constexpr std::size_t kRowsAtATime = 1024;
  const Rows<Slot>& arcs = graph.in_arcs;
  std::atomic<std::uint64_t> count = 0;
  team.for_blocks(graph.local_count, kRowsAtATime, [&](int, std::size_t begin, std::size_t end) {
    std::vector<GlobalId> labels;
    std::vector<WeightedLabel> weighted;
    std::uint64_t changes = 0;
    for (std::size_t v = begin; v < end; ++v) {
      if (arcs.length(v) == 0) continue;
      labels.resize(arcs.length(v));
      std::ranges::transform(arcs.row(v), labels.begin(), [&](Slot from) { return by_slot[index(from)]; });
      weighted.resize(weighs ? labels.size() : 0);
      for (std::size_t i = 0; i < weighted.size(); ++i)
        weighted[i] = {labels[i], std::abs(arcs.weights[arcs.start(v) + i])};
      changes +=
          (weighs ? heaviest_label(weighted, by_slot[v]) : most_frequent(labels, by_slot[v])) != by_slot[v] ? 1U : 0U;
    }
    count += changes;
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
  constexpr std::uint64_t kRoundsBeforeSettling = 10;
  const std::optional<std::uint64_t> stated = options.given(kLabelRounds);
  const LabelRounds rounds{stated.value_or(kRoundsBeforeSettling), !stated};
  const auto take = [&](AlgorithmRun& done, std::span<const GlobalId> own) {
    done.result.columns.push_back(
        {"community", rows_on_threads(graph, team, [&](LocalId v) { return own[index(v)]; })});
    const std::vector<GlobalId> with_mirrors =
        graph.comm->size() > 1 ? values_by_slot(graph, own.first(graph.local_count)) : std::vector<GlobalId>();
    const std::span<const GlobalId> labels = graph.comm->size() > 1 ? with_mirrors : own;
    if (const std::uint64_t unsettled = rounds.settles ? 0 : count_unsettled(graph, team, labels, weighs);
        unsettled != 0)
      done.report.aggregates.emplace_back("unsettled", static_cast<double>(unsettled));
    if (const std::optional<double> quality = modularity(graph, team, labels))
      done.report.aggregates.emplace_back("modularity", *quality);
  };
  const auto run = [&]<class Program>(Program program) {
    Engine<Program> engine(graph, program, team, stated ? run_options : with_end(run_options, kMostUpdates));
    AlgorithmRun done{run_engine(graph, engine), table_of(ids_on_threads(graph, team))};
    take(done, std::as_const(engine).values());
    return done;
  };
  return weighs ? run(WeightedLabelPropagation{rounds}) : run(LabelPropagation{rounds});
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
