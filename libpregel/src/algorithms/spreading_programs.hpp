// The vertex programs that spread a minimum, of shortest_paths.cpp and components.cpp. A minimum does not depend on when
// messages arrive, so the same programs run without barriers (async/minima.cpp).
#pragma once

#include <algorithm>
#include <limits>
#include <span>

#include "pregel/detail/engine/context.hpp"
#include "pregel/detail/engine/rank_run.hpp"
#include "pregel/graph/name_directory.hpp"

namespace pregel {

/// What the variants of shortest paths share: distances, and how they travel.
struct Distances {
  using Value = double;
  using Message = double;
  static constexpr double kInfinity = std::numeric_limits<double>::infinity();
  static constexpr bool combine_in_any_order = true;
  static Message combine(Message a, Message b) { return std::min(a, b); }
  static Message along(Message distance, double weight) { return distance + weight; }
  static Message neutral() { return kInfinity; }

  GlobalId source;

  /// Takes the messages in; informs the neighbours and returns true if the distance improved.
  template <class P>
  bool relax(Vertex<P>& vertex, std::span<const Message> messages, const Context& context) const {
    double best = kInfinity;
    if (context.superstep() == 0) {
      vertex.value() = kInfinity;
      if (vertex.id() == source) best = 0;
    }
    for (const Message m : messages) best = std::min(best, m);
    if (best >= vertex.value()) return false;
    vertex.value() = best;
    vertex.send_to_neighbors(best);
    return true;
  }
};

/// The buckets of delta-stepping.
struct DistanceBuckets {
  double per_distance = 0; ///< 1 / delta; 0: there is one bucket

  /// Whether the vertex may pass `distance` on now; if not, it waits until it may.
  template <class P>
  bool is_open(double distance, Vertex<P>& vertex, const Context& context) const {
    const auto bucket =
        static_cast<std::uint64_t>(static_cast<std::int64_t>(std::min(0x1p62, distance * per_distance)));
    if (bucket > context.bucket()) vertex.wait_for_bucket(bucket);
    return bucket <= context.bucket();
  }
};

struct ShortestPaths : Distances {
  static constexpr bool async_safe = true, waits_in_buckets = true;
  static bool takes_message(Value distance, Message offered) { return offered < distance; }
  static bool wakes(Value distance, Message offered) { return offered < distance; }
  static double priority(Message distance) { return distance; }

  DistanceBuckets buckets{};

  void compute(Vertex<ShortestPaths>& vertex, std::span<const Message> messages, Context& context) const {
    vertex.vote_to_halt();
    Value& distance = vertex.value();
    if (context.superstep() == 0) distance = vertex.id() == source ? 0 : kInfinity;
    for (const Message m : messages) distance = std::min(distance, m);
    if (distance >= 0 && distance < kInfinity && buckets.is_open(distance, vertex, context))
      vertex.send_to_neighbors(distance);
  }
};

/// A distance that no double holds is infinite, as if there were no path. GraphError for a vertex that is reached by
/// such a path only. Collective.
void require_finite_sums(const DistributedGraph& graph, const NameDirectory* names, std::span<const double> distances);

struct PropagatedLabels {
  static constexpr bool kUntuned = true;
  using Value = GlobalId;
  using Message = GlobalId;
  static constexpr bool combine_in_any_order = true;
  static Message combine(Message a, Message b) { return std::min(a, b); }
  static Message neutral() { return kNoVertex; }
  static constexpr bool async_safe = true;
  static bool wakes(Value label, Message offered) { return offered < label; }
  static double priority(Message label) { return static_cast<double>(number(label)); }

  void compute(Vertex<PropagatedLabels>& vertex, std::span<const Message> messages, Context& context) const {
    if (context.superstep() == 0) {
      vertex.value() = vertex.id();
      return vertex.send_to_neighbors(vertex.id());
    }
    GlobalId smallest = vertex.value();
    for (const Message m : messages) smallest = std::min(smallest, m);
    if (smallest < vertex.value()) {
      vertex.value() = smallest;
      vertex.send_to_neighbors(smallest);
    } else {
      vertex.vote_to_halt();
    }
  }
};

} // namespace pregel
