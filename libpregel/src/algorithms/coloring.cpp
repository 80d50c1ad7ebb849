// Greedy colouring by priorities: a vertex takes the smallest colour that no neighbour of higher priority has (Jones,
// Plassmann, "A parallel graph coloring heuristic", SIAM J. Scientific Computing, 1993). The colours are those of a
// greedy walk through the vertices by descending priority, at most largest degree + 1 of them.
//
// Neighbours are a set: direction, loops and repeated edges do not count.
#include <algorithm>
#include <bit>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/detail/threads/batches.hpp"
#include "dependency_order.hpp"
#include "kernel_support.hpp"

namespace pregel {
namespace {

class Coloring final : public InDependencyOrder<Coloring, std::uint32_t> {
 public:
  Coloring(const DistributedGraph& graph, core::ThreadTeam& team, std::uint64_t seed)
      : InDependencyOrder(graph, team), seed_(seed), taken_(team.size()) {}

  static std::string describe(std::uint32_t color) {
    return color == kUnknown ? "none" : trace_text(std::uint64_t{color});
  }
  [[nodiscard]] static std::uint32_t vertex_at(std::size_t i) { return static_cast<std::uint32_t>(i); }
  /// The neighbours of higher priority.
  [[nodiscard]] std::span<const Slot> earlier(std::uint32_t v) const {
    return {earlier_.data() + lists_[v].first, lists_[v].count};
  }

  /// The smallest colour that none of these neighbours has.
  [[nodiscard]] std::uint32_t value_after(int thread, std::span<const Slot> neighbours) {
    constexpr std::uint32_t kLastBit = 63;
    std::uint64_t bits = 0;
    for (const Slot slot : neighbours) bits |= std::uint64_t{1} << std::min(value_of(slot), kLastBit);
    if (const auto color = static_cast<std::uint32_t>(std::countr_one(bits)); color < kLastBit) return color;
    const std::size_t ignored = neighbours.size() + 1; // stands for all colours that are too large to matter
    std::vector<std::uint8_t>& taken = taken_[thread];
    taken.assign(ignored + 1, 0);
    for (const Slot slot : neighbours) taken[std::min<std::size_t>(value_of(slot), ignored)] = 1;
    return static_cast<std::uint32_t>(std::ranges::find(taken, 0) - taken.begin());
  }

 private:
  struct [[gnu::packed, gnu::aligned(4)]] List {
    std::uint64_t first; ///< in earlier_
    std::uint32_t count;
  };

  void step(GraphPart& part) override {
    if (lists_.empty()) make_lists(part);
    InDependencyOrder::step(part);
  }

  void make_lists(GraphPart& part) {
    // The lower halves of priorities hardly ever matter.
    const auto upper_halves = array_on_threads(part.team(), graph_.slot_count(), [&](std::size_t slot) {
      return static_cast<std::uint32_t>(priority_of(seed_, graph_.slot_ids[slot]) >> 32U);
    });
    lists_.resize(graph_.local_count);
    earlier_.resize(graph_.in_arcs.entries.size());
    part.for_blocks(graph_.local_count, 4096, [&](int, std::size_t first, std::size_t last) {
      std::uint64_t place = graph_.in_arcs.offsets[first];
      for (auto v = static_cast<std::uint32_t>(first); v < last; place += lists_[v++].count)
        lists_[v] = {place, list_earlier(v, upper_halves.data(), earlier_.data() + place)};
    });
  }

  /// Puts the neighbour with the lowest of the higher priorities last. Returns the length of the list.
  std::uint32_t list_earlier(std::uint32_t v, const std::uint32_t* halves, Slot* list) const {
    const std::span<const Slot> slots = graph_.in_arcs.entries;
    const std::uint32_t own = halves[v];
    std::uint32_t count = 0;
    std::uint64_t lowest = ~std::uint64_t{0}; // how much higher its priority is, and its place in the list
    const auto half_of = [=](std::size_t a) {
      __builtin_prefetch(halves + index(slots[std::min(a + core::kPrefetchDistance, slots.size() - 1)]));
      return halves[index(slots[a])];
    };
    core::in_batches(graph_.in_arcs.offsets[v], graph_.in_arcs.offsets[v + std::size_t{1}], half_of,
                     [&](std::size_t a, std::uint32_t half) {
                       list[count] = slots[a];
                       lowest =
                           std::min(lowest, std::uint64_t{half - own - 1} << 32U | count); // lower ones wrap around
                       count += half > own ? 1 : 0;
                       if (half == own) [[unlikely]]
                         count += outranks(graph_.slot_ids[index(slots[a])], graph_.slot_ids[v]) ? 1 : 0;
                     });
    if (const auto at = static_cast<std::uint32_t>(lowest); at < count) std::swap(list[count - 1], list[at]);
    return count;
  }
  [[nodiscard, gnu::noinline]] bool outranks(GlobalId a, GlobalId b) const noexcept {
    return priority_of(seed_, a) > priority_of(seed_, b);
  }

  std::uint64_t seed_;
  core::UntouchedVector<Slot> earlier_;
  core::UntouchedVector<List> lists_;          // by local vertex
  PerThread<std::vector<std::uint8_t>> taken_; // by colour
};

} // namespace

static AlgorithmRun run_local_coloring(const DistributedGraph& graph, core::ThreadTeam& team,
                                       const AlgorithmOptions& /*options*/, const RunOptions& run_options) {
  Coloring program(graph, team, run_options.seed);
  RunReport report = run_part_program(program, graph, team, run_options);
  const auto color = [colors = program.values()](LocalId v) { return std::uint64_t{colors[index(v)]}; };
  return {std::move(report),
          table_of(ids_on_threads(graph, team), NamedColumn{"color", rows_on_threads(graph, team, color)})};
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
