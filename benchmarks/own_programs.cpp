// Vertex programs as a user would write them, for `run.py own-programs`.
#include <algorithm>
#include <limits>
#include <span>

#include "pregel/program.hpp"

namespace {

constexpr double kInfinity = std::numeric_limits<double>::infinity();

template <bool kAnyOrder, bool kOnlyImproves>
struct Shortest {
  using Value = double;
  using Message = double;
  static constexpr pregel::GraphNeeds needs{.weights = true, .out_edges = true};         // NOLINT(*-naming)
  static constexpr bool combine_in_any_order = kAnyOrder, only_improves = kOnlyImproves; // NOLINT(*-naming)
  pregel::Option<pregel::GlobalId> source{"source", "where the paths begin"};

  static Message combine(Message a, Message b) { return std::min(a, b); }
  static double priority(Message distance) { return distance; }
  void compute(pregel::Vertex<Shortest>& vertex, std::span<const Message> messages, pregel::Context& context) const {
    if (context.superstep() == 0) vertex.value() = kInfinity;
    double best = vertex.id() == source ? 0 : kInfinity;
    for (const Message distance : messages) best = std::min(best, distance);
    if (best < vertex.value()) {
      vertex.value() = best;
      for (const auto edge : vertex.edges()) vertex.send(edge.target, best + edge.weight);
    }
    vertex.vote_to_halt();
  }
};

} // namespace

int main(int argc, char** argv) {
  return pregel::run_command_line(
      argc, argv,
      {pregel::vertex_program<Shortest<false, false>>("paper", "shortest paths with a combiner"),
       pregel::vertex_program<Shortest<true, false>>("any-order", "the same with combine_in_any_order"),
       pregel::vertex_program<Shortest<true, true>>("shortest", "the same with only_improves")});
}
