// Weakly connected components: at the end every vertex has the smallest id of its component, whatever the direction of
// edges.
//
// - standard: each rank finds the components of its own part by union-find. Only labels of boundary vertices travel,
//   in four supersteps (part_engine.hpp). Most vertices of most graphs are in one component, and most edges only say so
//   once more: they are skipped (Sutton, Ben-Nun, Barak, "Optimizing parallel graph connectivity computation via
//   subgraph sampling", IPDPS 2018: Afforest).
//     begin        joins every vertex with its first neighbours
//     sampled      knows the labels of the other ranks, and proposes that of its largest set
//     completing   joins all other edges, but for those whose two ends have the label that was agreed on
//     contracting  joins the labels that still differ across ranks, by pointer jumping (label_forest.hpp)
// - textbook: every vertex keeps the smallest id it has heard of and passes on improvements (label propagation, the
//   "HCC" of Kang, Tsourakakis, Faloutsos, "PEGASUS", ICDM 2009). No vertex votes to halt in superstep 0; later those
//   that improved stay active.
#include <algorithm>
#include <atomic>
#include <cstdint>
#include <numeric>
#include <span>
#include <vector>

#include "core/threads/batches.hpp"
#include "kernel_support.hpp"
#include "label_forest.hpp"
#include "pregel/part/part_engine.hpp"
#include "spreading_programs.hpp"

namespace pregel {
namespace {

/// Sets of slots, each named by its smallest slot once compress() has run. Several threads may join at a time.
class SlotSets {
 public:
  SlotSets(std::uint32_t slots, int threads) : parents_(slots), concurrent_(threads > 1) {
    std::iota(parents_.begin(), parents_.end(), 0U);
  }

  void join(std::uint32_t a, std::uint32_t b) {
    for (std::uint32_t p = parent(a), q = parent(b); p != q;) {
      const std::uint32_t high = std::max(p, q), low = std::min(p, q);
      std::uint32_t above = parent(high);
      if (above == low) return;
      if (above == high && !concurrent_) return at(high).store(low, std::memory_order_relaxed);
      if (above == high && at(high).compare_exchange_strong(above, low, std::memory_order_relaxed)) return;
      p = parent(parent(high));
      q = parent(low);
    }
  }
  void compress(std::uint32_t begin, std::uint32_t end) {
    for (std::uint32_t s = begin; s < end; ++s) {
      while (parent(s) != parent(parent(s))) at(s).store(parent(parent(s)), std::memory_order_relaxed);
    }
  }
  /// The set of a slot, after compress().
  [[nodiscard]] std::uint32_t of(std::uint32_t slot) const { return parents_[slot]; }

 private:
  std::atomic_ref<std::uint32_t> at(std::uint32_t slot) { return std::atomic_ref(parents_[slot]); }
  [[nodiscard]] std::uint32_t parent(std::uint32_t slot) { return at(slot).load(std::memory_order_relaxed); }
  core::HugeVector<std::uint32_t> parents_;
  bool concurrent_; // a single thread needs no compare-and-swap, which waits for all loads before it
};

/// The components of a rank's part.
class LocalComponents {
 public:
  using Value = GlobalId; ///< the smallest id that is known of a vertex's component
  using LocalPart = Part<Value>;

  LocalComponents(std::uint32_t slots, int threads) : sets_(slots, threads), labels_(slots) {}

  void declare(AggregatorRegistry& registry) { common_ = registry.min<std::uint64_t>(""); }

  void begin(LocalPart& part, Context& context) {
    if (context.superstep() > 0) { // after a recovery: at once all that is left to do
      complete(part, kNoVertex);
      stage_ = Stage::contracting;
      return;
    }
    const DistributedGraph& graph = part.graph();
    for_vertices(part, [&](std::uint32_t v) {
      if (const std::size_t ahead = v + core::kPrefetchDistance; ahead < graph.local_count)
        __builtin_prefetch(graph.in_arcs.row(ahead).data());
      const std::span<const Slot> senders = graph.in_arcs.row(v);
      for (std::size_t i = 0; i < std::min(senders.size(), kFirstNeighbours); ++i) sets_.join(v, index(senders[i]));
    });
    relabel(part);
    part.stay_active();
  }

  void go_on(LocalPart& part, Context& context) {
    if (stage_ == Stage::contracting) return contract(part);
    if (stage_ == Stage::sampled) {
      pass_labels(part);
      context.aggregate(common_, number(label_of_many(part)));
      stage_ = Stage::completing;
      part.stay_active();
    } else {
      complete(part, GlobalId{context.aggregated(common_).value_or(number(kNoVertex))});
      stage_ = Stage::contracting;
    }
  }

 private:
  enum class Stage { sampled, completing, contracting };
  static constexpr std::size_t kFirstNeighbours = 2;

  template <class Body>
  static void for_vertices(LocalPart& part, Body&& body) {
    part.team().for_blocks(part.graph().local_count, 4096, [&](int, std::size_t begin, std::size_t end) {
      for (std::size_t v = begin; v < end; ++v) body(static_cast<std::uint32_t>(v));
    });
  }

  /// After sets have been joined.
  void relabel(LocalPart& part) {
    part.team().for_blocks(part.graph().slot_count(), 65536, [&](int, std::size_t begin, std::size_t end) {
      sets_.compress(static_cast<std::uint32_t>(begin), static_cast<std::uint32_t>(end));
    });
    pass_labels(part);
  }

  /// Gives every set the smallest label of its slots, and its vertices that label.
  void pass_labels(LocalPart& part) {
    const std::span<const GlobalId> values = part.values();
    for (std::uint32_t s = 0; s < values.size(); ++s) {
      const std::uint32_t set = sets_.of(s);
      if (set == s || values[s] < labels_[set]) labels_[set] = values[s]; // the smallest slot of its set comes first
    }
    for (std::uint32_t v = 0; v < part.graph().local_count; ++v) {
      if (const GlobalId label = labels_[sets_.of(v)]; label < values[v]) part.change(v, label);
    }
  }

  /// The label that most of some vertices have.
  [[nodiscard]] static GlobalId label_of_many(const LocalPart& part) {
    constexpr std::uint32_t kLookedAt = 1024;
    std::vector<GlobalId> labels;
    const std::uint32_t step = std::max(1U, part.graph().local_count / kLookedAt);
    for (std::uint32_t v = 0; v < part.graph().local_count; v += step) labels.push_back(part.values()[v]);
    std::ranges::sort(labels);
    GlobalId most = kNoVertex;
    std::size_t times = 0;
    for (std::size_t i = 0, end = 0; i < labels.size(); i = end) {
      while (end < labels.size() && labels[end] == labels[i]) ++end;
      if (end - i > times) {
        most = labels[i];
        times = end - i;
      }
    }
    return most;
  }

  /// Joins the ends of every edge, unless both have the label `common`: those are connected, and become one set here.
  /// An edge between ranks is looked at on both, which know the same labels of its ends, and so decide alike.
  void complete(LocalPart& part, GlobalId common) {
    const DistributedGraph& graph = part.graph();
    const std::span<const GlobalId> values = part.values();
    const auto first = static_cast<std::uint32_t>(std::ranges::find(values, common) - values.begin());
    for_vertices(part, [&](std::uint32_t v) {
      if (values[v] == common) return sets_.join(v, first);
      for (const Slot sender : graph.in_arcs.row(v)) sets_.join(v, index(sender));
    });
    for (std::uint32_t mirror = graph.local_count; mirror < graph.slot_count(); ++mirror) {
      if (values[mirror] == common) {
        sets_.join(mirror, first);
      } else {
        for (const LocalId target : graph.arcs_from_slot.row(mirror)) sets_.join(mirror, index(target));
      }
    }
    relabel(part);
  }

  /// Gives every vertex its final label. Where the ends of an edge differ, the smaller label has just arrived.
  void contract(LocalPart& part) {
    const DistributedGraph& graph = part.graph();
    const std::span<const GlobalId> values = part.values();
    std::vector<LabelLink> links;
    part.for_each_changed([&](std::uint32_t mirror) {
      const LabelLink link{labels_[sets_.of(mirror)], values[mirror]};
      if (link.low < link.high && (links.empty() || links.back() != link)) links.push_back(link);
    });
    part.whole().halt();
    if (part.whole().reduce(std::uint64_t{links.size()}, core::Reduce::max) == 0) return;

    std::vector<GlobalId> roots;
    for (std::uint32_t v = 0; v < graph.local_count; ++v) {
      if (sets_.of(v) == v) roots.push_back(labels_[v]);
    }
    roots = smallest_linked(part.whole(), std::move(links), roots);
    for (std::uint32_t v = 0, next = 0; v < graph.local_count; ++v) {
      if (sets_.of(v) == v) labels_[v] = roots[next++];
      if (const GlobalId label = labels_[sets_.of(v)]; label < values[v]) part.change(v, label);
    }
  }

  SlotSets sets_;
  core::HugeVector<GlobalId> labels_; // by set
  MinAggregator<std::uint64_t> common_{};
  Stage stage_ = Stage::sampled;
};

} // namespace

GraphNeeds WccOptions::needs() const {
  return {.path = MessagePath::both_ways};
}

ResultTable ComponentsResult::table() && {
  return table_of(std::move(ids), NamedColumn{"component", std::move(component)});
}

ComponentsResult wcc(const DistributedGraph& graph, core::ThreadTeam& team, const WccOptions& options,
                     const RunOptions& run_options) {
  const auto take = [&](ComponentsResult& result, std::span<const GlobalId> labels) {
    result.component = rows(graph, labels);
  };
  if (options.textbook) return run_program<ComponentsResult>(graph, team, PropagatedLabels{}, run_options, take);
  PartEngine<LocalComponents> engine(graph, LocalComponents(graph.slot_count(), team.size()), team, run_options,
                                     [](GlobalId id) { return id; });
  return run_engine<ComponentsResult>(graph, engine, take);
}

Algorithm wcc_algorithm() {
  return entry_of({.name = "wcc",
                   .summary = "weakly connected components, named by their smallest id",
                   .variants = {"standard", "textbook"},
                   .result = ResultKind::groups,
                   .by_part = {"standard"},
                   .combines = true,
                   .variant_help = "textbook propagates the minimum label",
                   .async_form = wcc_form,
                   .incremental_form = &kIncrementalWcc},
                  wcc, [](const AlgorithmOptions& all) { return WccOptions{all.variant == "textbook"}; });
}

} // namespace pregel
