// Single-source shortest paths with non-negative weights: every vertex keeps its best known distance and informs its
// neighbours when it improves; an arc adds its weight to what passes along it (Bellman-Ford by messages; Malewicz et
// al., "Pregel", SIGMOD 2010, section 5.3). The result is the smallest sum over all paths, whatever the order of
// relaxations, because min ignores order and each path's sum is added from the source outwards.
//
// - standard: votes to halt in every superstep; messages wake
// - textbook: a vertex that improved stays active for one more superstep; aggregates how many vertices are reachable
//
// With parents a second phase follows when no distance improves any more. An arc is tight if the distance of its sender
// and its weight make the distance of its receiver. A wave from the source runs along tight arcs alone; the parent of a
// vertex is the smallest id among those from which the wave comes. Choosing among all tight arcs at once would not do:
// where edges weigh nothing, two vertices could become each other's parent.
#include <algorithm>
#include <cmath>
#include <limits>
#include <optional>
#include <tuple>

#include "edge_weights.hpp"
#include "kernel_support.hpp"
#include "pregel/engine/serialization.hpp"
#include "pregel/error.hpp"
#include "spreading_programs.hpp"

namespace pregel {
namespace {

constexpr double kInfinity = Distances::kInfinity;

struct ShortestPathTree {
  struct Value {
    double distance = kInfinity;
    GlobalId parent = kNoVertex;
  };
  struct Message {
    double distance = kInfinity;
    GlobalId sender = kNoVertex;
  };
  static constexpr bool combine_in_any_order = true;
  static Message combine(const Message& a, const Message& b) {
    return std::tie(a.distance, a.sender) < std::tie(b.distance, b.sender) ? a : b;
  }
  static Message along(Message m, double weight) { return {m.distance + weight, m.sender}; }
  static std::string describe(const Message& m) { return trace_text(m.distance); }
  static std::string describe(const Value& value) { return trace_text(value.distance); }

  GlobalId source;
  bool distances_known = false;

  void compute(Vertex<ShortestPathTree>& vertex, std::span<const Message> messages, Context& context) const {
    vertex.vote_to_halt();
    Value& value = vertex.value();
    if (context.superstep() == 0) value = {};
    const bool is_source = vertex.id() == source;
    Message best; // without a combiner there are several
    for (const Message& m : messages) best = combine(best, m);
    if (distances_known) {
      if (value.parent != kNoVertex || !(is_source || best.distance == value.distance)) return;
      if (!is_source && messages.empty()) return; // unreachable
      value.parent = is_source ? source : best.sender;
    } else {
      const double distance = is_source && context.superstep() == 0 ? 0.0 : best.distance;
      if (distance >= value.distance) return;
      value.distance = distance;
    }
    vertex.send_to_neighbors({value.distance, vertex.id()});
  }
  void master(MasterContext& context) {
    if (distances_known || context.messages_sent() != 0) return;
    distances_known = true;
    context.wake_all();
  }
  template <class Archive>
  void serialize(Archive& archive, unsigned) {
    archive& distances_known;
  }
};

struct TextbookShortestPaths : Distances {
  SumAggregator<std::uint64_t> reachable{};

  void declare(AggregatorRegistry& registry) { reachable = registry.sum<std::uint64_t>("reachable"); }
  void compute(Vertex<TextbookShortestPaths>& vertex, std::span<const Message> messages, Context& context) const {
    if (!relax(vertex, messages, context)) vertex.vote_to_halt();
    if (context.superstep() > 0) context.aggregate(reachable, std::isinf(vertex.value()) ? 0 : 1);
  }
};

SsspOptions sssp_options(const AlgorithmOptions& all) {
  return {all.source.value_or(kNoVertex), all.parents, all.variant == "textbook", all.names};
}

} // namespace

void require_finite_sums(const DistributedGraph& graph, const NameDirectory* names, std::span<const double> distances) {
  const Rows<Slot>& arcs = graph.in_arcs;
  if (!graph.weighted) return;
  double longest = 0;
  for (const double distance : distances) longest = std::isinf(distance) ? longest : std::max(longest, distance);
  longest = core::all_reduce_value(*graph.comm, longest, core::Reduce::max);
  /// The smallest vertex without a path, for which an arc from a vertex with `distance_of` it is too long a way.
  const auto first_beyond = [&](const auto& distance_of) {
    for (const LocalId v : graph.ascending) {
      if (!std::isinf(distances[index(v)])) continue;
      for (std::uint64_t a = arcs.offsets[index(v)]; a < arcs.offsets[index(v) + std::size_t{1}]; ++a) {
        const double distance = distance_of(arcs.entries[a]);
        if (!std::isinf(distance) && std::isinf(distance + arcs.weights[a])) return number(graph.id_of(v));
      }
    }
    return number(kNoVertex);
  };
  // Nearly always this shows that there is none, and nothing need be exchanged.
  std::uint64_t first = first_beyond([longest](Slot) { return longest; });
  if (core::all_reduce_value(*graph.comm, first, core::Reduce::min) == number(kNoVertex)) return;
  const std::vector<double> by_slot = values_by_slot(graph, distances);
  first = first_beyond([&](Slot slot) { return by_slot[index(slot)]; });
  first = core::all_reduce_value(*graph.comm, first, core::Reduce::min);
  if (first == number(kNoVertex)) return;
  throw_on_all_ranks(GraphError("the distance of vertex " + word_for(graph, names, GlobalId{first}) +
                                " is larger than the largest double"));
}

GraphNeeds SsspOptions::needs() const {
  return {.weights = true};
}

ResultTable SsspResult::table() && {
  ResultTable table = table_of(std::move(ids), NamedColumn{"distance", std::move(distance)});
  if (parent) table.columns.push_back({"parent", std::move(*parent)});
  return table;
}

SsspResult sssp(const DistributedGraph& graph, core::ThreadTeam& team, const SsspOptions& options,
                const RunOptions& run_options) {
  require_non_negative_weights(graph, options.names, "shortest paths need");
  const auto take = [&](SsspResult& result, std::span<const double> distances) {
    require_finite_sums(graph, options.names, distances);
    result.distance = rows(graph, distances);
  };
  const auto take_tree = [&](SsspResult& result, std::span<const ShortestPathTree::Value> values) {
    take(result, members_of(values, &ShortestPathTree::Value::distance));
    result.parent = rows(graph, values, &ShortestPathTree::Value::parent);
  };
  if (options.parents)
    return run_program<SsspResult>(graph, team, ShortestPathTree{options.source}, run_options, take_tree);
  if (options.textbook)
    return run_program<SsspResult>(graph, team, TextbookShortestPaths{{options.source}}, run_options, take);
  return run_program<SsspResult>(graph, team, ShortestPaths{{options.source}}, run_options, take);
}

Algorithm sssp_algorithm() {
  return entry_of({.name = "sssp",
                   .summary = "single-source shortest paths, weighted or unweighted",
                   .variants = {"standard", "textbook"},
                   .options = {"target"},
                   .needs_source = true,
                   .reads_weights = true,
                   .combines = true,
                   .parameters = {parents_parameter()},
                   .variant_help = "textbook is plain Bellman-Ford",
                   .lacks = {"overlap-exchange"},
                   .async_form = sssp_form,
                   .incremental_form = &kIncrementalSssp},
                  sssp, sssp_options);
}

} // namespace pregel
