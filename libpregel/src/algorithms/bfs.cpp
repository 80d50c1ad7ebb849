// Breadth-first search: the number of edges on a shortest path from the source. By default it is a search that looks
// ahead (search/search_program.hpp).
//
// The vertex programs here go level by level. A vertex is settled by its first message, and the superstep is its depth,
// so depths travel as mere bits. Levels with many frontier arcs run as PULL with early exit.
//
// With --parents the message is the sender's id; of all neighbours one level nearer the parent is the one with the
// smallest id.
#include "engine/program/option_effects.hpp"
#include "kernel_support.hpp"
#include "search/search.hpp"
#include "source_sets.hpp"

namespace pregel {
namespace {

struct Bfs {
  using Value = std::int64_t;
  struct Message {};
  static constexpr bool combine_in_any_order = true;
  static constexpr bool one_is_enough = true;
  static Message combine(Message a, Message) { return a; }
  static bool needs_messages(const Value& depth) { return depth == kUnreachableDepth; }
  static std::string describe(Message) { return "visited"; }
  static std::string describe(Value depth) { return trace_text(depth); }

  GlobalId source;

  void compute(Vertex<Bfs>& vertex, std::span<const Message> messages, Context& context) const {
    if (context.superstep() == 0) vertex.value() = kUnreachableDepth;
    if (!messages.empty() || (context.superstep() == 0 && vertex.id() == source)) {
      vertex.value() = static_cast<std::int64_t>(context.superstep());
      vertex.send_to_neighbors({});
    }
    vertex.vote_to_halt();
  }
};

struct BfsWithParents {
  static constexpr bool kUntuned = true;
  struct Value {
    std::int64_t depth = kUnreachableDepth;
    GlobalId parent = kNoVertex;
  };
  using Message = GlobalId;
  static constexpr bool combine_in_any_order = true;
  static constexpr bool one_is_enough = true; // in ascending order of senders the first is the smallest
  static Message combine(Message a, Message b) { return std::min(a, b); }
  static bool needs_messages(const Value& value) { return value.depth == kUnreachableDepth; }
  static std::string describe(Message parent) { return trace_text(parent); }
  static std::string describe(const Value& value) { return trace_text(value.depth); }

  GlobalId source;

  void compute(Vertex<BfsWithParents>& vertex, std::span<const Message> messages, Context& context) const {
    if (context.superstep() == 0) vertex.value() = {};
    const bool is_source = context.superstep() == 0 && vertex.id() == source;
    if (is_source || !messages.empty()) {
      vertex.value() = {static_cast<std::int64_t>(context.superstep()),
                        is_source ? source : *std::ranges::min_element(messages)};
      vertex.send_to_neighbors(vertex.id());
    }
    vertex.vote_to_halt();
  }
};

AlgorithmRun bfs_by_levels(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& options,
                           const RunOptions& run_options) {
  const GlobalId source = options.source.value_or(kNoVertex);
  if (!options[option::kParents]) return run_for("depth", graph, team, Bfs{source}, run_options);
  Engine<BfsWithParents> engine(graph, {source}, team, run_options);
  RunReport report = run_engine(graph, engine);
  const auto values = std::as_const(engine).values();
  return {std::move(report),
          table_of(ids_ascending(graph), NamedColumn{"depth", rows(graph, values, &BfsWithParents::Value::depth)},
                   NamedColumn{"parent", rows(graph, values, &BfsWithParents::Value::parent)})};
}

} // namespace

static AlgorithmRun run_bfs_with_barriers(const DistributedGraph& graph, core::ThreadTeam& team,
                                          const AlgorithmOptions& options, const RunOptions& run_options) {
  const auto search = [&](const RunOptions& how) { return run_search(graph, team, options, how, true); };
  const auto levels = [&](const RunOptions& how) { return bfs_by_levels(graph, team, options, how); };
  if (needs_search(options)) return search(run_options);
  return detail::run_fastest_method(graph, run_options, {search, levels, can_search(graph)});
}

Algorithm bfs_algorithm() {
  return {.name = "bfs",
          .summary = "breadth-first search: number of hops from the source",
          .parameters = {option::kParents, option::kCutoff, option::kSourcesOfSearchAs},
          .reads = {.sources = SourceUse::one},
          .capabilities = {.combines = true,
                           .lacks = {"overlap-exchange"},
                           .async_form = std::make_shared<AsyncForm>(bfs_form()),
                           .incremental_form = &kIncrementalBfs,
                           .has_faster_method = always(true)},
          .meaning = {.accuracy = Accuracy::exact, .weights = WeightUse::lengths},
          .needs =
              [](const AlgorithmOptions& options) {
                const bool compact = options.traits.may_be_compact;
                return GraphNeeds{.undirected_push = !compact, .compact = compact};
              },
          .memory = memory_of_source_columns,
          .run = with_source_columns(run_bfs_with_barriers, {"depth", std::vector<std::int64_t>()}),
          .state_version = 2};
}

} // namespace pregel
