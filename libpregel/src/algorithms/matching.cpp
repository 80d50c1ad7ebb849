// Maximal matchings: sets of edges without common ends to which no edge can be added.
//
// - standard: of any graph; direction is ignored. Every edge has a random priority, a function of (seed, its ends).
//   Each free vertex picks the free neighbour behind its edge of highest priority; who picked each other are matched.
//   The matching is the one that a greedy walk through the edges by descending priority finds (Preis, "Linear time
//   1/2-approximation algorithm for maximum weighted matching", STACS 1999, for such locally heaviest edges), and is at
//   least half as large as the largest one. A superstep is one such round, and O(log n) are expected.
// - textbook: of a bipartite graph whose edges lead from left to right, in rounds of four supersteps (Malewicz et al.,
//   "Pregel", SIGMOD 2010, section 5.4): left vertices ask all their neighbours; right ones grant one request, chosen
//   at random, and deny the others; left ones accept one grant; right ones note who accepted. A left vertex that gets
//   no answer has no free neighbour and is done; one that was only denied tries again.
#include <algorithm>
#include <atomic>
#include <cstdint>
#include <numeric>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/random.hpp"
#include "core/run/option_name.hpp"
#include "kernel_support.hpp"
#include "on_threads.hpp"
#include "pregel/error.hpp"
#include "pregel/part/part_program.hpp"

namespace pregel {
namespace {

class GreedyMatching final : public PartProgram {
 public:
  GreedyMatching(const DistributedGraph& graph, core::ThreadTeam& team, std::uint64_t seed)
      : graph_(graph),
        seed_(seed),
        is_matched_(graph.slot_count()),
        picks_(graph.local_count),
        open_(array_on_threads(team, graph.local_count, [](std::size_t v) { return static_cast<std::uint32_t>(v); })),
        block_(detail::batch_size(detail::Threshold::part_blocks, open_.size(), kBlock)),
        picked_ids_(graph.plan.mirrors_everywhere == 0 ? 0 : graph.slot_count(), kNoVertex) {
    for (std::size_t first = 0; first < open_.size(); first += block_)
      blocks_.push_back(std::span(open_).subspan(first, std::min(block_, open_.size() - first)));
  }

  [[nodiscard]] GlobalId partner_of(std::size_t v) const {
    return is_matched_[v] != 0 ? graph_.slot_ids[picks_[v]] : kNoVertex;
  }

 private:
  static constexpr std::uint32_t kNone = ~std::uint32_t{0};
  static constexpr std::size_t kBlock = 4096;

  /// In a checkpoint.
  struct Value {
    GlobalId partner = kNoVertex, pick = kNoVertex;
  };

  void step(GraphPart& part) override {
    const bool is_first = std::exchange(begins_, false);
    keep_open(part, [&](std::uint32_t v) {
      if (is_first || is_matched_[picks_[v]] != 0) picks_[v] = is_matched_[v] != 0 ? picks_[v] : best_neighbour(v);
      return picks_[v] != kNone && is_matched_[v] == 0;
    });
    tell_mirrors(part, picked_ids_, [&](std::uint32_t v) {
      const GlobalId id = graph_.slot_ids[picks_[v]];
      return picks_[v] >= graph_.local_count && std::exchange(picked_ids_[v], id) != id;
    });
    const std::uint64_t picking = for_blocks(part, [&](std::span<std::uint32_t> block) {
      for (const std::uint32_t v : block) is_matched_[v] = is_picked_back(v) ? 1 : 0;
      return block.size();
    });
    tell_mirrors(part, is_matched_, [&](std::uint32_t v) { return is_matched_[v] != 0; });
    part.count(picking, 0);
    if (keep_open(part, [&](std::uint32_t v) { return is_matched_[v] == 0; }) != 0) part.stay_active();
  }

  [[nodiscard]] core::checkpoint::Part save() override {
    std::vector<Value> values(graph_.local_count);
    for (std::size_t v = 0; v < values.size(); ++v) values[v] = {partner_of(v), partner_of(v)};
    return save_values(graph_, elements_at(values.data()));
  }

  /// Matches are a part of the result, whichever are known. One of the two partners may not know yet.
  void restore(GraphPart& part, const core::checkpoint::Part& tables) override {
    std::vector<Value> values(graph_.slot_count());
    load_values(tables, graph_, elements_at(values.data()));
    part.update_mirrors(values);
    for (std::uint32_t v = 0; v < graph_.local_count; ++v) {
      for (const Slot slot : graph_.in_arcs.row(v)) {
        const std::uint32_t other = index(slot);
        if (values[v].partner != graph_.slot_ids[other] && values[other].partner != graph_.slot_ids[v]) continue;
        picks_[v] = other;
        is_matched_[v] = 1;
      }
    }
    part.update_mirrors(is_matched_);
  }

  void trace(TraceDetails& details, bool describe_vertices) const override {
    if (!describe_vertices) return;
    for (const LocalId v : graph_.ascending) {
      const GlobalId partner = partner_of(index(v));
      details.vertices.push_back({graph_.id_of(v), true, 0, partner == kNoVertex ? "free" : trace_text(partner), ""});
    }
  }

  /// The free one behind the edge of highest priority, or kNone. Of equal priorities the last, with the larger id, wins.
  [[nodiscard]] std::uint32_t best_neighbour(std::uint32_t v) const {
    const std::span<const Slot> arcs = graph_.in_arcs.entries;
    const GlobalId* const ids = graph_.slot_ids.data();
    const std::uint64_t id = number(ids[v]);
    std::uint32_t best = kNone;
    std::uint64_t highest = 0;
    for (std::uint64_t a = graph_.in_arcs.offsets[v], end = graph_.in_arcs.offsets[v + std::size_t{1}]; a < end; ++a) {
      __builtin_prefetch(ids + index(arcs[std::min(a + kArcsAhead, arcs.size() - 1)]));
      const std::uint32_t slot = index(arcs[a]);
      const std::uint64_t other = number(ids[slot]), lower = other ^ ((id ^ other) & -std::uint64_t{id < other});
      const std::uint64_t priority = core::CounterRandom(seed_, lower, id ^ other ^ lower).next();
      // Without a branch, which could not be predicted.
      const std::uint64_t wins = -(std::uint64_t{priority >= highest} & (is_matched_[slot] ^ 1U));
      highest ^= (highest ^ priority) & wins;
      best ^= (best ^ slot) & static_cast<std::uint32_t>(wins);
    }
    return best;
  }
  static constexpr std::size_t kArcsAhead = 24;

  /// An id that a mirror has picked earlier is that of a matched vertex.
  [[nodiscard]] bool is_picked_back(std::uint32_t v) const {
    const std::uint32_t other = picks_[v];
    return other < graph_.local_count ? picks_[other] == v : picked_ids_[other] == graph_.slot_ids[v];
  }

  /// The sum of work(block), on all threads.
  template <class Work>
  std::uint64_t for_blocks(GraphPart& part, const Work& work) {
    std::atomic<std::uint64_t> sum = 0;
    part.team().for_blocks(blocks_.size(), 1, [&](int, std::size_t b, std::size_t) { sum += work(blocks_[b]); });
    return sum;
  }
  /// Returns how many vertices stay.
  template <class Stays>
  std::uint64_t keep_open(GraphPart& part, const Stays& stays) {
    return for_blocks(part, [&](std::span<std::uint32_t>& block) {
      std::size_t kept = 0;
      for (const std::uint32_t v : block) {
        block[kept] = v;
        kept += stays(v) ? 1U : 0U;
      }
      block = block.first(kept);
      return kept;
    });
  }
  /// Of the open vertices. Collective.
  template <class HasNews>
  void tell_mirrors(GraphPart& part, auto& by_slot, const HasNews& has_news) {
    if (graph_.plan.mirrors_everywhere == 0) return;
    VertexSet news(graph_.slot_count());
    for (const std::span<const std::uint32_t> block : blocks_)
      for (const std::uint32_t v : block)
        if (has_news(v)) news.insert_new(v);
    part.count(0, news.count());
    part.update_mirrors(by_slot, &news);
  }

  const DistributedGraph& graph_;
  std::uint64_t seed_;
  core::HugeVector<std::uint8_t> is_matched_;  // by slot
  core::UntouchedVector<std::uint32_t> picks_; // by local vertex
  core::UntouchedVector<std::uint32_t> open_;  // free vertices that may have a free neighbour, in blocks with gaps
  std::size_t block_;
  std::vector<std::span<std::uint32_t>> blocks_;
  core::HugeVector<GlobalId> picked_ids_; // by slot, where the pick is on another rank
  bool begins_ = true;
};

struct FourPhaseMatching {
  static constexpr bool kUntuned = true;
  using Value = GlobalId; // the partner
  struct Message {
    GlobalId from = kNoVertex;
    std::uint64_t granted = 0;
  };
  static bool needs_messages(GlobalId partner) { return partner == kNoVertex; }
  static std::string describe(GlobalId partner) { return partner == kNoVertex ? "free" : trace_text(partner); }

  void compute(Vertex<FourPhaseMatching>& vertex, std::span<const Message> messages, Context& context) const {
    if (context.superstep() == 0) vertex.value() = kNoVertex;
    const bool is_left = vertex.degree() != 0;
    switch (context.superstep() % 4) {
      case 0:
        if (is_left) vertex.send_to_neighbors({vertex.id(), 0});
        return vertex.vote_to_halt();
      case 1:
        if (is_left && !messages.empty())
          throw GraphError("vertex " + std::to_string(number(vertex.id())) +
                           " has edges in and out: the variant textbook needs edges from left to right");
        if (!messages.empty()) answer(vertex, messages, context);
        if (!is_left) vertex.vote_to_halt();
        return;
      case 2: return accept(vertex, messages, context);
      default:
        if (!is_left && !messages.empty()) vertex.value() = messages.front().from;
        if (!is_left) vertex.vote_to_halt();
        return;
    }
  }

 private:
  static void answer(Vertex<FourPhaseMatching>& vertex, std::span<const Message> requests, const Context& context) {
    const std::uint64_t chosen = context.random(vertex.id()).below(requests.size());
    for (std::size_t i = 0; i < requests.size(); ++i)
      vertex.send(requests[i].from, {vertex.id(), i == chosen ? 1U : 0U});
  }
  static void accept(Vertex<FourPhaseMatching>& vertex, std::span<const Message> answers, const Context& context) {
    std::vector<GlobalId> grants;
    for (const Message& m : answers)
      if (m.granted != 0) grants.push_back(m.from);
    if (grants.empty()) return; // denied: stays active, to ask again
    vertex.value() = grants[context.random(vertex.id()).below(grants.size())];
    vertex.send(vertex.value(), {vertex.id(), 0});
    vertex.vote_to_halt();
  }
};

} // namespace

static AlgorithmRun run_matching(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& options,
                                 const RunOptions& run_options) {
  if (options.variant == "textbook") {
    if (!graph.directed)
      throw core::InputError("the variant textbook of matching needs a directed graph, with edges from left to right");
    return run_for("partner", graph, team, FourPhaseMatching{}, run_options);
  }
  GreedyMatching program(graph, team, run_options.seed);
  RunReport report = run_part_program(program, graph, team, run_options);
  const auto partner = [&](LocalId v) { return program.partner_of(index(v)); };
  return {std::move(report),
          table_of(ids_on_threads(graph, team), NamedColumn{"partner", rows_on_threads(graph, team, partner)})};
}

Algorithm matching_algorithm() {
  return {.name = "matching",
          .summary = "a maximal matching: each vertex's partner, -1 if it has none",
          .variants = {{.by_part = true}, {"textbook", "is Pregel's bipartite matching"}},
          .reads = {.seed = true},
          .capabilities = {.lacks = {"combiner off", "overlap-exchange"}},
          .meaning = {.result = ResultKind::matching, .accuracy = Accuracy::heuristic, .disregards_weights = true},
          .needs =
              [](const AlgorithmOptions& options) {
                const bool textbook = options.variant == "textbook";
                return GraphNeeds{.path = textbook ? MessagePath::along_edges : MessagePath::both_ways,
                                  .push = textbook,
                                  .simple = true};
              },
          .memory = always(MemoryUse{.per_vertex = 8, .per_mirror = 24}),
          .run = run_matching};
}

} // namespace pregel
