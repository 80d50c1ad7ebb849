// The programs of edges_and_constructors_test.py. Their constructors use MPI.
#include <algorithm>
#include <array>
#include <concepts>
#include <string>
#include <tuple>
#include <vector>

#include "pregel/mutation/mutating_engine.hpp"
#include "pregel/program.hpp"

namespace {

// Programs store edges in their values and messages.
static_assert(sizeof(pregel::OutEdgeView) == 16 && sizeof(pregel::InEdgeView) == 16);
static_assert(sizeof(pregel::EdgeWithColumns<pregel::OutEdgeView>) == 24);
static_assert(std::is_aggregate_v<pregel::OutEdgeView> && std::is_trivially_copyable_v<pregel::OutEdgeView>);

int number_of_ranks() {
  return core::Communicator::world().size();
}

/// The sum of the weights, each cut to `limit` through a structured binding.
template <class Range>
double limited_sum(const Range& edges, double limit) {
  double sum = 0;
  for (auto edge : edges) {
    auto& [neighbor, weight] = edge;
    weight = std::min(weight, limit);
    sum += edge.weight;
  }
  return sum;
}

double first_weight(pregel::OutEdgeRange edges) {
  if (edges.empty()) return 0;
  const std::vector<pregel::OutEdgeView> kept{edges[0]};
  return std::max(kept.front().weight, edges[0].get<1>());
}

/// Has no column, though it has members with destructors.
struct Plain {
  using Value = int;
  using Message = int;
  pregel::GraphNeeds needs{.weights = true, .out_edges = true};
  std::string ranks = std::to_string(number_of_ranks());
  pregel::Option<double> limit{"limit", "the largest weight", 2};

  static void compute(pregel::Vertex<Plain>& vertex, std::span<const Message>, pregel::Context&) {
    vertex.vote_to_halt();
  }

  static constexpr std::array result_columns{"out", "in", "first", "lightest", "ranks"}; // NOLINT(*-naming)
  [[nodiscard]] auto result(const pregel::Vertex<Plain>& vertex) const {
    static_assert(std::same_as<decltype(vertex.edges()), pregel::OutEdgeRange>);
    static_assert(std::same_as<decltype(vertex.in_edges()), pregel::InEdgeRange>);
    pregel::OutEdgeView lightest{.weight = 99};
    for (const auto edge : vertex.edges())
      if (edge.weight < lightest.weight) lightest = edge;
    return std::tuple(limited_sum(vertex.edges(), limit), limited_sum(vertex.in_edges(), limit),
                      first_weight(vertex.edges()), lightest.weight, ranks);
  }
};

/// Reads a column in the way that an option names.
struct Costs {
  using Value = int;
  using Message = int;
  static constexpr pregel::GraphNeeds needs{.weights = true}; // NOLINT(*-naming)
  int ranks = number_of_ranks();
  pregel::EdgeColumn<int> cost{"cost"};
  pregel::Option<std::string> way{"way", "how edges are held"};

  static void compute(pregel::Vertex<Costs>& vertex, std::span<const Message>, pregel::Context&) {
    vertex.vote_to_halt();
  }

  template <class Range>
  [[nodiscard]] std::vector<int> read_at_once(const Range& edges) const {
    std::vector<int> costs;
    costs.reserve(edges.size());
    for (const auto edge : edges) costs.push_back(edge[cost]);
    return costs;
  }
  template <class Range>
  [[nodiscard]] std::vector<int> read_later(const Range& edges) const {
    std::vector<decltype(edges[0])> kept;
    kept.reserve(edges.size());
    for (const auto edge : edges) kept.push_back(edge);
    return read_at_once(kept);
  }

  static constexpr std::array result_columns{"costs", "limited"}; // NOLINT(*-naming)
  [[nodiscard]] auto result(const pregel::Vertex<Costs>& vertex) const {
    std::vector<int> costs;
    if (*way == "kept") costs = read_later(vertex.edges());
    if (*way == "at-once") costs = read_at_once(vertex.edges());
    if (*way == "in") costs = read_later(vertex.in_edges());
    if (*way == "with-columns") costs = read_later(vertex.edges().with_columns());
    if (*way == "foreign") costs = {decltype(vertex.edges()[0])()[cost]};
    return std::tuple(costs, limited_sum(vertex.edges(), 2) + limited_sum(vertex.in_edges(), 2));
  }
};

/// Its column is on the heap.
struct Indirect {
  using Value = double;
  using Message = int;
  std::vector<pregel::EdgeColumn<int>> columns{pregel::EdgeColumn<int>("cost")};

  void compute(pregel::Vertex<Indirect>& vertex, std::span<const Message>, pregel::Context&) const {
    for (const auto edge : vertex.edges()) vertex.value() += edge[columns.front()];
    vertex.vote_to_halt();
  }
};

/// Has no destructor, and only an object has its needs.
struct Mutating {
  using Value = double;
  using Message = int;
  static constexpr bool mutates = true; // NOLINT(*-naming)
  pregel::GraphNeeds needs{.weights = true};
  int ranks = number_of_ranks();

  void compute(pregel::Vertex<Mutating>& vertex, std::span<const Message>, pregel::Context&) const {
    vertex.value() = ranks * limited_sum(vertex.edges(), 2);
    vertex.vote_to_halt();
  }
};

} // namespace

int main(int argc, char** argv) {
  if (argc == 2 && std::string(argv[1]) == "trial") {
    const pregel::Trial trial{.edges = "source,target,weight\n1,2,9\n", .options = {{"limit", "3"}}};
    return pregel::try_program<Plain>(trial) == "id,out,in,first,lightest,ranks\n1,3,0,9,9,1\n2,0,3,0,99,1\n" ? 0 : 1;
  }
  pregel::add_algorithms({pregel::vertex_program<Costs>("costs", "a column of the edges")});
  return pregel::run_command_line(argc, argv,
                                  {pregel::vertex_program<Plain>("plain", "weights of the edges"),
                                   pregel::vertex_program<Indirect>("indirect", "the sum of a column"),
                                   pregel::mutating_program<Mutating>("mutating", "weights of the edges")});
}
