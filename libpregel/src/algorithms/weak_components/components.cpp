// Weakly connected components: at the end every vertex has the smallest id of its component, whatever the direction of
// edges.
//
// - standard: each rank finds the components of its own part by union-find, and only the labels of boundary vertices
//   travel. Most vertices of most graphs are in one component, and most edges only say so once more: they are skipped
//   (Sutton, Ben-Nun, Barak, "Optimizing parallel graph connectivity computation via subgraph sampling", IPDPS 2018:
//   Afforest). There are three supersteps:
//     0  joins every vertex with two of its neighbours
//     1  joins all other edges, but for those of the rank's largest set, and gives each set its smallest id as a label
//     2  joins the sets across ranks, by pointer jumping (label_forest.hpp)
//   Where ranks have many mirrors, these steps are those of giant_component.hpp if its search succeeds.
// - textbook: every vertex keeps the smallest id it has heard of and passes on improvements (label propagation, the
//   "HCC" of Kang, Tsourakakis, Faloutsos, "PEGASUS", ICDM 2009). No vertex votes to halt in superstep 0; later those
//   that improved stay active.
#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <numeric>
#include <optional>
#include <span>
#include <vector>

#include "algorithms/kernel_support.hpp"
#include "algorithms/slot_sets.hpp"
#include "algorithms/spreading_programs.hpp"
#include "giant_component.hpp"
#include "label_forest.hpp"
#include "pregel/detail/graph/thresholds.hpp"
#include "pregel/part/part_program.hpp"

namespace pregel {
namespace {

class Components final : public PartProgram {
 public:
  Components(const DistributedGraph& graph, core::ThreadTeam& team)
      : graph_(graph),
        sets_(graph.slot_count(), team),
        labels_(array_on_threads(team, graph.slot_count(), [&](std::size_t slot) { return graph.id_at(slot); })) {}

  /// By local vertex.
  [[nodiscard]] std::span<const GlobalId> labels() const { return std::span(labels_).first(graph_.local_count); }
  /// For a run that was cut short: gives each vertex what its set knows.
  void spread_labels() {
    for (std::size_t v = 0; v < graph_.local_count; ++v) labels_[v] = label_of(v);
  }

 private:
  static constexpr std::size_t kBlock = 4096, kAhead = 16, kPrefetched = 4;

  [[nodiscard]] GlobalId label_of(std::size_t v) const { return sets_have_labels_ ? labels_[sets_.of(v)] : labels_[v]; }

  void declare(PartState& state) override {
    (void)state.aggregators.min<std::uint64_t>(""); // checkpoints have its words
    state.keep_values(labels_);
  }

  void step(GraphPart& part) override {
    if (part.superstep() == 0) begin(part);
    if (part.superstep() == 1) complete(part);
    if (part.superstep() >= 2) join_labels(part);
    part.count(graph_.local_count, part.superstep() == 1 ? graph_.plan.send_vertices.size() : 0);
    part.continue_if(part.superstep() < 2);
  }

  void restore(GraphPart& part, const core::checkpoint::Part& /*tables*/) override {
    begin(part);
    if (part.superstep() >= 2) complete(part);
  }

  void begin(GraphPart& part) {
    constexpr std::uint64_t kFewMirrors = 16384;
    if (graph_.plan.mirrors_everywhere >= graph_.vertex_count / 2 &&
        detail::reaches(detail::Threshold::giant_component, graph_.plan.mirrors_everywhere, kFewMirrors)) {
      if (giant_.emplace(graph_, sets_, labels_).search(part)) return;
      giant_.reset();
    }
    join_sample(part);
  }

  void trace(TraceDetails& details, bool describe_vertices) const override {
    if (!describe_vertices) return;
    graph_.for_each_ascending([&](LocalId v) {
      details.vertices.push_back({graph_.id_of(v), true, 0, trace_text(label_of(index(v))), ""});
    });
  }

  /// Hooking each vertex to the smallest slot among its first neighbours needs no search and no branch.
  void join_sample(GraphPart& part) {
    constexpr std::size_t kLookedAt = 4;
    const Rows<Slot>& arcs = graph_.in_arcs;
    core::UntouchedVector<std::uint32_t> seconds(graph_.local_count);
    part.for_blocks(graph_.local_count, kBlock, [&](int, std::size_t begin, std::size_t end) {
      for (auto v = static_cast<std::uint32_t>(begin); v < end; ++v) {
        __builtin_prefetch(arcs.row(std::min<std::size_t>(v + 2 * kAhead, end - 1)).data());
        const std::span<const Slot> row = arcs.row(v);
        std::uint32_t parent = v, second = v;
        for (const Slot slot : row.first(std::min(row.size(), kLookedAt))) {
          second = std::min(std::max(parent, index(slot)), second == v ? ~0U : second);
          parent = std::min(parent, index(slot));
        }
        sets_.hook(v, parent);
        seconds[v] = second;
      }
    });
    sets_.compress(part.team());
    part.for_blocks(graph_.local_count, kBlock, [&](int, std::size_t begin, std::size_t end) {
      SlotSets::Joiner joiner(sets_);
      for (auto v = static_cast<std::uint32_t>(begin); v < end; ++v) joiner.add(v, seconds[v]);
    });
    sets_.compress(part.team());
  }

  /// By slot: 1 for the members of each rank's largest set. No set is marked unless it has a tenth of a sample.
  core::HugeVector<std::uint8_t> mark_largest_sets(GraphPart& part) {
    constexpr std::uint32_t kLookedAt = 1024;
    std::vector<std::uint32_t> sample;
    for (std::size_t v = 0; v < graph_.local_count; v += graph_.local_count / kLookedAt + 1)
      sample.push_back(sets_.of(v));
    std::ranges::sort(sample);
    std::size_t times = sample.size() / 10;
    largest_ = graph_.slot_count();
    for (std::size_t i = 0, end = 0; i < sample.size(); i = end) {
      while (end < sample.size() && sample[end] == sample[i]) ++end;
      if (end - i > times) std::tie(largest_, times) = std::pair(sample[i], end - i);
    }
    core::HugeVector<std::uint8_t> marks(graph_.slot_count());
    part.for_blocks(graph_.local_count, 16 * kBlock,
                    [&, first = marks.data()](int, std::size_t begin, std::size_t end) {
                      std::ranges::transform(sets_.all().subspan(begin, end - begin), first + begin,
                                             [largest = largest_](std::uint32_t set) { return set == largest; });
                    });
    part.update_mirrors(marks);
    return marks;
  }

  /// An edge is seen from its unmarked end, on whichever rank that is. Of the edges between two marked sets one is enough.
  void complete(GraphPart& part) {
    if (giant_) return giant_->label_the_rest(part);
    marks_ = mark_largest_sets(part);
    const std::span<const std::uint8_t> marks = marks_;
    const Rows<Slot>& arcs = graph_.in_arcs;
    part.for_blocks(graph_.local_count, kBlock, [&](int, std::size_t begin, std::size_t end) {
      std::array<std::uint32_t, kBlock> unmarked;
      std::size_t count = 0;
      for (std::size_t v = begin; v < end; ++v) {
        unmarked[count] = static_cast<std::uint32_t>(v);
        count += 1U - marks[v];
      }
      SlotSets::Joiner joiner(sets_);
      for (std::size_t i = 0; i < count; ++i) {
        __builtin_prefetch(arcs.row(unmarked[std::min(i + kAhead, count - 1)]).data());
        const std::span<const Slot> next = arcs.row(unmarked[std::min(i + kAhead / 2, count - 1)]);
        for (std::size_t k = 0; k < kPrefetched && !next.empty(); ++k)
          __builtin_prefetch(&sets_.all()[index(next[std::min(k, next.size() - 1)])]);
        joiner.add_row(unmarked[i], arcs.row(unmarked[i]));
      }
    });
    if (largest_ < graph_.slot_count()) join_marked_mirrors(marks);
    sets_.compress(part.team());

    part.for_blocks(graph_.slot_count(), 4 * kBlock, [&](int, std::size_t begin, std::size_t end) {
      for (std::size_t slot = begin; slot < end; ++slot) {
        __builtin_prefetch(&labels_[sets_.of(std::min(slot + 2 * kAhead, end - 1))], 1);
        const GlobalId label = std::atomic_ref(labels_[slot]).load(std::memory_order_relaxed);
        sets_.lower(labels_[sets_.of(slot)], label);
      }
    });
    sets_have_labels_ = true;
  }

  void join_marked_mirrors(std::span<const std::uint8_t> marks) {
    std::vector<std::uint8_t> is_wanted(marks.begin(),
                                        marks.end()); // by slot: a marked mirror of a rank not yet joined
    std::fill_n(is_wanted.begin(), graph_.local_count, 0);
    const auto mirrors_of = [&](std::size_t rank) {
      const auto& offsets = graph_.plan.receive_offsets;
      return std::span(is_wanted).subspan(graph_.local_count + offsets[rank], offsets[rank + 1] - offsets[rank]);
    };
    std::size_t left = 0; // ranks
    for (std::size_t rank = 0; rank + 1 < graph_.plan.receive_offsets.size(); ++rank)
      left += std::ranges::count(mirrors_of(rank), 1) != 0 ? 1U : 0U;
    for (std::uint32_t v = 0; v < graph_.local_count && left != 0; ++v) {
      if (marks[v] == 0) continue;
      for (const Slot other : graph_.in_arcs.row(v)) {
        if (is_wanted[index(other)] == 0) continue;
        std::ranges::fill(mirrors_of(static_cast<std::size_t>(graph_.owner_of(other))), 0);
        --left;
        sets_.join(v, index(other));
      }
    }
  }

  void take_labels_of_sets(GraphPart& part) {
    part.for_blocks(graph_.local_count, 4 * kBlock, [&](int, std::size_t begin, std::size_t end) {
      for (std::size_t v = begin; v < end; ++v) {
        const GlobalId label = std::atomic_ref(labels_[sets_.of(v)]).load(std::memory_order_relaxed);
        std::atomic_ref(labels_[v]).store(label, std::memory_order_relaxed);
      }
    });
  }

  /// Gives every vertex its final label. The owner of an unmarked mirror has followed the same edge.
  void join_labels(GraphPart& part) {
    if (giant_) return giant_->join_labels(part);
    join_sets_of_all_ranks(part, sets_, labels_, [&](std::size_t mirror) { return marks_[mirror] == 0; });
    take_labels_of_sets(part);
  }

  const DistributedGraph& graph_;
  SlotSets sets_;
  core::UntouchedVector<GlobalId> labels_; // by slot: the smallest id that is known of its component
  core::HugeVector<std::uint8_t> marks_;   // by slot: mark_largest_sets()
  std::optional<GiantComponent> giant_;
  bool sets_have_labels_ = false; // at their roots
  std::uint32_t largest_ = 0;     // the marked set, or the number of slots
};

} // namespace

static AlgorithmRun run_wcc_with_barriers(const DistributedGraph& graph, core::ThreadTeam& team,
                                          const AlgorithmOptions& options, const RunOptions& run_options) {
  if (options.variant == "textbook") return run_for("component", graph, team, PropagatedLabels{}, run_options);
  AlgorithmRun run;
  {
    Components program(graph, team);
    run.report = run_part_program(program, graph, team, run_options);
    if (run.report.cut_short) program.spread_labels();
    const auto label = [labels = program.labels()](LocalId v) { return labels[index(v)]; };
    run.result.columns.push_back({"component", rows_on_threads(graph, team, label)});
  } // its memory is free for the ids
  run.result.ids = ids_on_threads(graph, team);
  return run;
}

Algorithm wcc_algorithm() {
  return {.name = "wcc",
          .summary = "weakly connected components, named by their smallest id",
          .variants = {{.by_part = true}, {"textbook", "propagates the minimum label"}},
          .capabilities = {.combines = true,
                           .async_form = std::make_shared<AsyncForm>(wcc_form()),
                           .incremental_form = &kIncrementalWcc},
          .meaning = {.result = ResultKind::groups, .accuracy = Accuracy::exact, .ignores_directions = true},
          .needs =
              [](const AlgorithmOptions& options) {
                return GraphNeeds{.path = MessagePath::both_ways,
                                  .push = options.variant == "textbook",
                                  .compact = options.traits.may_be_compact};
              },
          .run = run_wcc_with_barriers};
}

} // namespace pregel
