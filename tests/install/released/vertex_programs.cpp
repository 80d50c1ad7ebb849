// The pages on vertex programs, mutations and asynchronous execution, as one command line.
// NOLINTBEGIN(*-naming): the engine finds members by their names
#include <cassert>

#include "pregel/program.hpp"

namespace paths {
#include "writing_a_vertex_program_0.inc"

void try_the_program() {
#include "writing_a_vertex_program_7.inc"
}
} // namespace paths

struct Options {
#include "writing_a_vertex_program_1.inc"
};

#include "writing_a_vertex_program_4.inc"

struct Peeling {
#include "writing_a_vertex_program_5.inc"
};

struct Aggregating {
  using Best = std::array<double, 2>;
#include "writing_a_vertex_program_6.inc"
};

/// Each adult asks the next stations by rail. The result is the sum of all ages, and who has asked.
struct Travellers : Aggregating {
  struct Value {
    double distance = 0;
    std::vector<pregel::GlobalId> path;
    template <class Archive>
    void serialize(Archive& archive, unsigned /*version*/) {
      archive& distance& path;
    }
  };
  using Message = Question;
  static constexpr pregel::GraphNeeds needs{.path = pregel::MessagePath::along_edges,
                                            .weights = false,
                                            .push = true,
                                            .simple = false,
                                            .out_edges = true,
                                            .dense = false,
                                            .hubs = pregel::HubSplit::whole,
                                            .compact = false};
  static constexpr bool waits_in_buckets = true;
#include "writing_a_vertex_program_2.inc"
#include "writing_a_vertex_program_3.inc"
  pregel::VertexColumn<pregel::Category> town{"town"};
  pregel::Option<std::optional<std::string>> only_town{"only-town", "the others stay at home"};

  pregel::SumAggregator<std::int64_t> years;
  pregel::MaxAggregator<double> oldest;
  pregel::AndAggregator all_adult;
  pregel::OrAggregator any_adult;
  bool is_first = true;

  void declare(pregel::AggregatorRegistry& registry) {
    Aggregating::declare(registry);
    years = registry.sum<std::int64_t>("years");
    oldest = registry.max<double>("oldest");
    all_adult = registry.logical_and("all_adult");
    any_adult = registry.logical_or("any_adult");
  }

  void begin_superstep(const pregel::Context& context) {
    is_first = context.superstep() == 0;
  }

  void compute(pregel::Vertex<Travellers>& vertex, std::span<const Message> messages, pregel::Context& context) const {
    if (!is_first) {
      vertex.value().distance = static_cast<double>(context.aggregated(years).value_or(0));
      for (const Question& question : messages) vertex.value().path.push_back(question.from);
      return vertex.vote_to_halt();
    }
    const int own_age = vertex[age].value_or(0);
    context.aggregate(years, own_age);
    context.aggregate(oldest, own_age);
    context.aggregate(all_adult, own_age >= 18);
    context.aggregate(any_adult, own_age >= 18);
    context.aggregate(histogram[3], 1.0);
    context.aggregate(best, {1.0, static_cast<double>(context.vertex_count())});
    auto random = context.random(vertex.id());
    assert(random.uniform() < 1 && random.normal() < 100 && random.below(3) < 3);
    vertex.wait_for_superstep(1);

    for (const auto edge : vertex.in_edges()) assert(edge.source != vertex.id() && edge.weight == 1);
    for (const pregel::InEdgeView edge : vertex.in_edges()) assert(edge.source != vertex.id());
    for (const pregel::OutEdgeView edge : vertex.edges()) assert(edge.target != vertex.id());
    for (const pregel::EdgeWithColumns<pregel::OutEdgeView> edge : vertex.edges().with_columns())
      assert(edge[departure] > pregel::Time());
    if (own_age < 18 || town.text(vertex[town]) != (*only_town).value_or("Bern")) return;
    for (const auto edge : vertex.edges())
      if (edge[kind] == "rail") vertex.send(edge.target, {vertex.id(), {}});
  }

  void master(pregel::MasterContext& context) {
    if (context.superstep() == 1) return context.halt();
    const std::vector<double> bins = context.aggregated(histogram);
    const Best* const found = context.aggregated(best);
    assert(bins[3] == 3 && found != nullptr && context.aggregated(oldest) == 40.0);
    assert(context.aggregated(all_adult) == false && context.aggregated(any_adult) == true);
  }

  template <class Archive>
  void serialize(Archive& archive, unsigned /*version*/) {
    archive& is_first;
  }

  static std::string describe(const Value& value) {
    return std::to_string(value.path.size());
  }
  static std::string describe(const Message& message) {
    return std::to_string(pregel::number(message.from));
  }
};
static_assert(pregel::HubSplit::by_block != pregel::HubSplit::by_sender);

#include "pregel/mutation/mutating_engine.hpp"

namespace pruning {
#include "changing_graphs_0.inc"

void change(pregel::Context& context, pregel::GlobalId u, pregel::GlobalId v) {
  context.remove_edge(u, v);
  context.add_vertex(u);
  context.add_edge(u, v, 2.0);
}

pregel::Algorithm with_heaviest_edges() {
  pregel::MutationRules rules;
  rules.resolve = [](std::optional<double>, std::span<const double> requested) { return requested.back(); };
  return pregel::mutating_program<Prune>("prune", "the 2-core", {}, rules);
}
} // namespace pruning

#include "pregel/async/async_program.hpp"

struct Largest {
  using Value = std::uint64_t;
  using Message = std::uint64_t;
  static constexpr bool async_safe = true, combine_in_any_order = true;
  static Message combine(Message a, Message b) { return std::max(a, b); }

  static void compute(pregel::Vertex<Largest>& vertex, std::span<const Message> messages, pregel::Context& context) {
    const Value largest = context.superstep() == 0 ? pregel::number(vertex.id()) : messages.front();
    if (largest > vertex.value()) {
      vertex.value() = largest;
      vertex.send_to_neighbors(largest);
    }
    vertex.vote_to_halt();
  }
};

int main(int argc, char** argv) {
  const std::string_view first = argc > 1 ? argv[1] : "";
  if (first == "prune") return pruning::main(argc, argv);
  if (first == "try") {
    paths::try_the_program();
    return 0;
  }
  return pregel::run_command_line(argc, argv,
                                  {pregel::vertex_program<Travellers>("travellers", "who asks whom"),
                                   pregel::async_program<Largest>("largest", "the largest id upstream")});
}
// NOLINTEND(*-naming)
