// Greedy colouring by priorities: a vertex takes the smallest colour that no neighbour of higher priority has (Jones,
// Plassmann, "A parallel graph coloring heuristic", SIAM J. Scientific Computing, 1993). The colours are those of a
// greedy walk through the vertices by descending priority, at most largest degree + 1 of them.
//
// A vertex waits until all neighbours of higher priority have a colour. Between two barriers a rank colours all
// vertices that it can, one after the other (part_engine.hpp): chains of vertices that wait for each other are long,
// but a superstep ends only where they cross ranks. A vertex waits in the list of one such neighbour at a time, first
// of that with the lowest priority, which is mostly the last to get a colour. So a new colour is told to few vertices,
// and not along every arc.
//
// Neighbours are a set: direction, loops and repeated edges do not count.
#include <algorithm>
#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/detail/threads/batches.hpp"
#include "kernel_support.hpp"
#include "pregel/part/part_engine.hpp"

namespace pregel {
namespace {

class LocalColoring {
 public:
  using Value = std::uint32_t; ///< the colour
  using LocalPart = Part<Value>;
  static constexpr Value kNone = std::numeric_limits<Value>::max();

  explicit LocalColoring(std::uint64_t seed) : seed_(seed) {}
  static std::string describe(Value color) { return color == kNone ? "none" : trace_text(std::uint64_t{color}); }

  void begin(LocalPart& part, Context& /*context*/) {
    const DistributedGraph& graph = part.graph();
    upper_halves_.resize(graph.slot_count());
    std::ranges::transform(graph.slot_ids, upper_halves_.begin(),
                           [&](GlobalId id) { return static_cast<std::uint32_t>(priority_of(seed_, id) >> 32U); });
    waiting_.resize(graph.local_count);
    earlier_.resize(graph.in_arcs.entries.size());
    part.team().for_blocks(graph.local_count, 4096, [&](int, std::size_t first, std::size_t last) {
      std::uint64_t place = graph.in_arcs.offsets[first];
      for (auto v = static_cast<std::uint32_t>(first); v < last; ++v) place += list_earlier(graph, v, place);
    });
    first_waiting_.assign(graph.slot_count(), kEnd);
    for (std::uint32_t v = 0; v < graph.local_count; ++v) {
      if (part.values()[v] == kNone) color_or_wait(part, v);
    }
    visit_woken(part);
  }

  void go_on(LocalPart& part, Context& /*context*/) {
    part.for_each_changed([&](std::uint32_t mirror) { wake(first_waiting_[mirror]); });
    visit_woken(part);
  }

 private:
  static constexpr std::uint32_t kEnd = std::numeric_limits<std::uint32_t>::max(); // of a list

  /// A local vertex until it has its colour.
  struct Waiting {
    std::uint64_t first;   ///< where its neighbours of higher priority begin in earlier_
    std::uint32_t count;   ///< of them
    std::uint32_t colored; ///< so many from the first on are known to have a colour
    std::uint32_t next;    ///< the next vertex that waits for the same neighbour
  };

  /// Lists the neighbours of `v` with a higher priority from `place` on, the lowest first. Returns their number.
  std::uint32_t list_earlier(const DistributedGraph& graph, std::uint32_t v, std::uint64_t place) {
    const std::span<const Slot> slots = graph.in_arcs.entries;
    const std::uint32_t* const halves = upper_halves_.data();
    const std::uint32_t own = halves[v];
    std::uint32_t* const list = earlier_.data() + place;
    std::uint32_t count = 0;
    std::uint64_t lowest = ~std::uint64_t{0}; // how much higher its priority is, and its place in the list
    const auto half_of = [=](std::size_t a) {
      __builtin_prefetch(halves + index(slots[std::min(a + core::kPrefetchDistance, slots.size() - 1)]));
      return halves[index(slots[a])];
    };
    core::in_batches(graph.in_arcs.offsets[v], graph.in_arcs.offsets[v + std::size_t{1}], half_of,
                     [&](std::size_t a, std::uint32_t half) {
                       list[count] = index(slots[a]);
                       lowest =
                           std::min(lowest, std::uint64_t{half - own - 1} << 32U | count); // lower ones wrap around
                       count += half > own ? 1 : 0;
                       if (half == own) [[unlikely]]
                         count += outranks(graph.slot_ids[index(slots[a])], graph.slot_ids[v]) ? 1 : 0;
                     });
    if (const auto at = static_cast<std::uint32_t>(lowest); at < count) std::swap(list[0], list[at]);
    waiting_[v] = {place, count, 0, kEnd};
    return count;
  }
  [[nodiscard, gnu::noinline]] bool outranks(GlobalId a, GlobalId b) const noexcept {
    return priority_of(seed_, a) > priority_of(seed_, b);
  }

  /// Wakes the first vertex of a list, which will wake the next.
  void wake(std::uint32_t v) {
    if (v == kEnd) return;
    __builtin_prefetch(&waiting_[v]);
    woken_.push_back(v);
  }

  void visit_woken(LocalPart& part) {
    constexpr std::size_t kAhead = 4;
    for (std::size_t i = 0; i < woken_.size(); ++i) { // it grows
      if (i + kAhead < woken_.size()) {
        __builtin_prefetch(earlier_.data() + waiting_[woken_[i + kAhead]].first);
        __builtin_prefetch(&first_waiting_[woken_[i + kAhead]]);
      }
      wake(waiting_[woken_[i]].next);
      color_or_wait(part, woken_[i]);
    }
    woken_.clear();
  }

  void color_or_wait(LocalPart& part, std::uint32_t v) {
    const Value* const colors = part.values().data();
    Waiting& waiting = waiting_[v];
    const std::span<const std::uint32_t> earlier(earlier_.data() + waiting.first, waiting.count);
    for (std::uint32_t i = waiting.colored; i < earlier.size(); ++i) {
      if (colors[earlier[i]] != kNone) continue;
      waiting.colored = i;
      waiting.next = std::exchange(first_waiting_[earlier[i]], v);
      return;
    }
    part.change(v, smallest_free(colors, earlier));
    wake(first_waiting_[v]);
  }

  /// The smallest colour that none of these neighbours has.
  [[nodiscard]] Value smallest_free(const Value* colors, std::span<const std::uint32_t> neighbours) {
    const std::size_t ignored = neighbours.size() + 1; // stands for all colours that are too large to matter
    taken_.assign(ignored + 1, 0);
    core::in_batches(
        0, neighbours.size(), [=](std::size_t i) { return std::min<std::size_t>(colors[neighbours[i]], ignored); },
        [taken = taken_.data()](std::size_t, std::size_t color) { taken[color] = 1; });
    return static_cast<Value>(std::ranges::find(taken_, 0) - taken_.begin());
  }

  std::uint64_t seed_;
  core::UntouchedVector<std::uint32_t> upper_halves_; // of priorities, by slot; the lower halves hardly ever matter
  core::UntouchedVector<std::uint32_t> earlier_;      // each vertex's neighbours of higher priority, as slots
  core::UntouchedVector<Waiting> waiting_;            // by LocalId
  core::HugeVector<std::uint32_t> first_waiting_;     // by slot: the list of vertices that wait for it
  std::vector<std::uint32_t> woken_;                  // vertices whose awaited neighbour has got its colour
  std::vector<std::uint8_t> taken_;                   // by colour
};

} // namespace

static AlgorithmRun run_local_coloring(const DistributedGraph& graph, core::ThreadTeam& team,
                                       const AlgorithmOptions& /*options*/, const RunOptions& run_options) {
  PartEngine<LocalColoring> engine(graph, LocalColoring(run_options.seed), team, run_options,
                                   [](GlobalId) { return LocalColoring::kNone; });
  RunReport report = run_engine(graph, engine);
  const auto widen = [](LocalColoring::Value color) { return std::uint64_t{color}; };
  return {std::move(report),
          table_of(ids_ascending(graph), NamedColumn{"color", rows(graph, std::as_const(engine).values(), widen)})};
}

Algorithm coloring_algorithm() {
  return {.name = "coloring",
          .summary = "greedy colouring: neighbours have different colours, from 0",
          .variants = {{.by_part = true}},
          .reads = {.seed = true},
          .capabilities = {.async_form = std::make_shared<AsyncForm>(coloring_form())},
          .meaning = {.accuracy = Accuracy::heuristic},
          .time = {.growth = 0.15},
          .needs = always(GraphNeeds{.path = MessagePath::both_ways, .push = false, .simple = true}),
          .memory = always(MemoryUse{.per_vertex = 40}),
          .run = run_local_coloring};
}

} // namespace pregel
