// Communities by label propagation, as LDBC Graphalytics defines it (Raghavan, Albert, Kumara, "Near linear time
// algorithm to detect community structures in large-scale networks", Physical Review E 76, 2007, made synchronous and
// deterministic). Every vertex starts with its id as label; in each round all vertices at once take the label that most
// of their neighbours have, the smallest one where several are equally frequent. The number of rounds is given: on a
// bipartite graph the two sides may exchange their labels for ever.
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
#include "core/random.hpp"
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
    for (const std::uint32_t position : used_) entries.push_back(table_[position]);
    table_.assign(table_.size() * 2, {});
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

struct LabelPropagation {
  using Value = GlobalId;
  using Message = GlobalId;
  static constexpr bool always_active = true;

  std::uint64_t iterations;

  void compute(Vertex<LabelPropagation>& vertex, std::span<const Message> labels, Context& context) const {
    if (context.superstep() == 0)
      vertex.value() = vertex.id();
    else if (!labels.empty())
      vertex.value() = most_frequent(labels, vertex.value());
    if (context.superstep() < iterations) vertex.send_to_neighbors(vertex.value());
  }
  void master(MasterContext& context) const {
    if (context.superstep() >= iterations) context.halt();
  }
};

struct WeightedLabelPropagation {
  using Value = GlobalId;
  using Message = WeightedLabel;
  static constexpr bool always_active = true;
  /// An edge against the way that it points counts as one along it, and has a negative weight (SignedWeight).
  static Message along(Message m, double weight) { return {m.label, std::abs(weight)}; }
  static std::string describe(const Message& m) { return trace_text(m.label); }
  static std::string describe(GlobalId label) { return trace_text(label); }

  std::uint64_t iterations;

  void compute(Vertex<WeightedLabelPropagation>& vertex, std::span<const Message> labels, Context& context) const {
    if (context.superstep() == 0) {
      vertex.value() = vertex.id();
    } else if (!labels.empty()) {
      const std::optional<GlobalId> heaviest = heaviest_label(labels, vertex.value());
      if (!heaviest) throw GraphError("the weights of a vertex's edges add up to more than the largest double");
      vertex.value() = *heaviest;
    }
    if (context.superstep() < iterations) vertex.send_to_neighbors({vertex.value(), 0});
  }
  void master(MasterContext& context) const {
    if (context.superstep() >= iterations) context.halt();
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
    .name = "iterations", .default_value = 10, .help = "number of iterations"};

} // namespace

static AlgorithmRun propagate_labels(const DistributedGraph& graph, core::ThreadTeam& team,
                                     const AlgorithmOptions& options, const RunOptions& run_options) {
  const bool weighs = graph.directed ? graph.signed_weights : graph.weighted; // else they are marks of directions
  if (weighs) require_non_negative_weights(graph, options.names, "communities need");
  const auto take = [&](AlgorithmRun& done, std::span<const GlobalId> own) {
    done.result.columns.push_back(
        {"community", rows_on_threads(graph, team, [&](LocalId v) { return own[index(v)]; })});
    const std::vector<GlobalId> with_mirrors =
        graph.comm->size() > 1 ? values_by_slot(graph, own.first(graph.local_count)) : std::vector<GlobalId>();
    const std::span<const GlobalId> labels = graph.comm->size() > 1 ? with_mirrors : own;
    if (const std::uint64_t unsettled = count_unsettled(graph, team, labels, weighs); unsettled != 0)
      done.report.aggregates.emplace_back("unsettled", static_cast<double>(unsettled));
    if (const std::optional<double> quality = modularity(graph, team, labels))
      done.report.aggregates.emplace_back("modularity", *quality);
  };
  const auto run = [&]<class Program>(Program program) {
    Engine<Program> engine(graph, program, team, run_options);
    AlgorithmRun done{run_engine(graph, engine), table_of(ids_on_threads(graph, team))};
    take(done, std::as_const(engine).values());
    return done;
  };
  return weighs ? run(WeightedLabelPropagation{options[kLabelRounds]}) : run(LabelPropagation{options[kLabelRounds]});
}

Algorithm cdlp_algorithm() {
  return {.name = "cdlp",
          .summary = "community detection by label propagation",
          .parameters = {kLabelRounds},
          .reads = {.weights = true},
          .capabilities = {.reads_edges_in_order = true, .lacks = {"combiner off"}},
          .meaning = {.result = ResultKind::groups, .accuracy = Accuracy::heuristic, .ignores_directions = true},
          .time = {.supersteps_an_iteration = 1, .usual_iterations = kLabelRounds.default_value},
          .needs = always(kNeedsOfCommunities),
          .memory =
              [](const AlgorithmOptions&, const GraphShare& share) {
                const double sums = 64 * share.vertices; // of modularity
                return MemoryUse{.per_vertex = 24, .per_mirror = 32, .further = sums};
              },
          .run = propagate_labels};
}

} // namespace pregel
