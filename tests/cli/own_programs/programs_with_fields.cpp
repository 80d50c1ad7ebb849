// The programs of fields_test.py.
#include "pregel/algorithms/functions.hpp"
#include "pregel/program.hpp"

namespace {

/// Writes what it has read: a row for each out-edge.
struct Echo {
  using Value = int;
  using Message = int;
  static constexpr pregel::GraphNeeds needs{.weights = true}; // NOLINT(*-naming)
  pregel::Option<double> width{"width", "a factor", 1, {.least = -1, .most = 1}};
  pregel::Option<std::optional<pregel::GlobalId>> target{"target", "leaves out the edges to others"};
  pregel::VertexColumn<std::optional<std::uint8_t>> age{"age"};
  pregel::EdgeColumn<pregel::Time> since{"since"};
  pregel::EdgeColumn<std::string_view> kind{"kind"};
  pregel::EdgeColumn<bool> is_open{"open"};

  static void compute(pregel::Vertex<Echo>& vertex, std::span<const Message>, pregel::Context&) {
    vertex.vote_to_halt();
  }

  static constexpr std::array result_columns{"to", "weight", "age", "since", "open", "kinds_in"}; // NOLINT(*-naming)
  [[nodiscard]] auto result(const pregel::Vertex<Echo>& vertex) const {
    std::vector<std::string_view> kinds;
    for (const auto edge : vertex.in_edges()) kinds.push_back(edge[kind]);
    std::vector<
        std::tuple<pregel::GlobalId, double, std::optional<int>, pregel::Time, bool, std::vector<std::string_view>>>
        rows;
    for (const auto edge : vertex.edges())
      if (target->value_or(edge.target) == edge.target)
        rows.emplace_back(edge.target, width * edge.weight, vertex[age], edge[since], edge[is_open], kinds);
    return rows;
  }
};

/// Its values depend on sums of reals, and on aggregators of both new kinds.
struct Tally {
  using Value = double;
  using Message = double;
  static constexpr pregel::GraphNeeds needs{.weights = true, .out_edges = true}; // NOLINT(*-naming)
  pregel::SumVector<double> sums;
  pregel::CustomAggregator<std::vector<double>> largest;

  static Message combine(Message a, Message b) { return a + b; }
  void declare(pregel::AggregatorRegistry& registry) {
    sums = registry.sum_vector<double>("sums", 3);
    largest = registry.custom<std::vector<double>>([](std::vector<double> two, const std::vector<double>& more) {
      two.insert(two.end(), more.begin(), more.end());
      std::ranges::sort(two, std::greater());
      two.resize(2);
      return two;
    });
  }
  void compute(pregel::Vertex<Tally>& vertex, std::span<const Message> messages, pregel::Context& context) const {
    const std::vector<double>* const two = context.aggregated(largest);
    vertex.value() =
        two == nullptr ? 1 : (context.aggregated(sums)[1] + (messages.empty() ? 0 : messages[0])) / two->back();
    if (context.superstep() == 8) return vertex.vote_to_halt();
    context.aggregate(sums[pregel::number(vertex.id()) % 2], vertex.value());
    context.aggregate(largest, {vertex.value()});
    for (const auto edge : vertex.edges()) vertex.send(edge.target, vertex.value() * edge.weight);
  }
};

/// Passes columns through archives.
struct Relay {
  struct Message {
    std::string text;
    std::optional<pregel::Time> time;
    template <class Archive>
    void serialize(Archive& archive, unsigned) {
      archive& text& time;
    }
  };
  using Value = std::optional<pregel::Time>;
  // NOLINTNEXTLINE(*-naming)
  static constexpr pregel::GraphNeeds needs{.path = pregel::MessagePath::both_ways, .weights = true};
  pregel::VertexColumn<Value> born{"born"};
  pregel::VertexColumn<std::optional<float>> size{"size"};
  bool is_first = false;

  void begin_superstep(const pregel::Context& context) { is_first = context.superstep() == 0; }
  void compute(pregel::Vertex<Relay>& vertex, std::span<const Message> messages, pregel::Context&) const {
    if (is_first) vertex.send_to_neighbors({"born", vertex[born]});
    for (const Message& message : messages) vertex.value() = std::max(vertex.value(), message.time);
    vertex.vote_to_halt();
  }
};

/// Each vertex sends its degree to its component.
struct Volume {
  using Value = std::uint64_t;
  using Message = std::uint64_t;
  pregel::VertexColumn<pregel::GlobalId> component{"component"};
  pregel::VertexColumn<std::uint64_t> degree{"degree"};

  static Message combine(Message a, Message b) { return a + b; }
  void compute(pregel::Vertex<Volume>& vertex, std::span<const Message> messages, pregel::Context& context) const {
    if (context.superstep() == 0) vertex.send(vertex[component], vertex[degree]);
    vertex.value() = messages.empty() ? 0 : messages.front();
    vertex.vote_to_halt();
  }
};

/// sssp, with weights in its needs alone.
pregel::Algorithm lengths() {
  const pregel::SsspOptions options{pregel::GlobalId{0}};
  const auto run = [options](const auto& graph, auto& team, const auto& /*all*/, const auto& run_options) {
    pregel::SsspResult result = pregel::sssp(graph, team, options, run_options);
    return pregel::AlgorithmRun{result.report, std::move(result).table()};
  };
  return {.name = "lengths", .summary = "shortest paths from 0", .needs = pregel::always(options.needs()), .run = run};
}

} // namespace

int main(int argc, char** argv) {
  return pregel::run_command_line(argc, argv,
                                  {pregel::vertex_program<Echo>("echo", "the columns of each edge"),
                                   pregel::vertex_program<Tally>("tally", "aggregates"),
                                   pregel::vertex_program<Volume>("volume", "the degrees of each component"),
                                   pregel::vertex_program<Relay>("relay", "the youngest neighbour"), lengths()});
}
