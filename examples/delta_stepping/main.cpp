// Shortest paths from vertex 0, nearest first: a vertex program that waits for buckets.
//
//   mpirun -n 2 delta_stepping distances --generate road:n=1e6,weights=int --top 3
#include <algorithm>
#include <limits>

#include "pregel/program.hpp"

struct DeltaStepping {
  using Value = double;
  using Message = double;
  static constexpr bool combine_in_any_order = true, waits_in_buckets = true;
  static constexpr double kInfinity = std::numeric_limits<double>::infinity(), kDelta = 256;
  static Message combine(Message a, Message b) { return std::min(a, b); }
  static Message along(Message distance, double weight) { return distance + weight; }
  static bool takes_message(Value distance, Message offered) { return offered < distance; }

  static void compute(pregel::Vertex<DeltaStepping>& vertex, std::span<const Message> messages,
                      pregel::Context& context) {
    Value& distance = vertex.value();
    if (context.superstep() == 0) distance = vertex.id() == pregel::GlobalId{0} ? 0 : kInfinity;
    for (const Message offered : messages) distance = std::min(distance, offered);
    vertex.vote_to_halt();
    if (distance == kInfinity) return;
    const auto bucket = static_cast<std::uint64_t>(std::clamp(distance / kDelta, 0.0, 1e18));
    if (bucket > context.bucket()) return vertex.wait_for_bucket(bucket);
    vertex.send_to_neighbors(distance);
  }
};

int main(int argc, char** argv) {
  return pregel::run_command_line(
      argc, argv,
      {pregel::vertex_program<DeltaStepping>("distances", "shortest paths from vertex 0", {.weights = true})});
}
