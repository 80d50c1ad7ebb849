// The baseline for users' vertex programs: the supersteps and messages of the Pregel paper's shortest paths, as a sequential
// loop without a framework. The graph is taken as undirected.
//
//   plain_supersteps WEIGHTED_EDGE_LIST SOURCE      prints one JSON object
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <exception>
#include <iostream>
#include <limits>
#include <string>
#include <vector>

#include "csr.hpp"
#include "edge_input.hpp"

namespace {

using reference::Vertex;
using Graph = reference::Csr<reference::WeightedArc>;

/// Returns the number of messages. They are combined by their minimum on arrival.
std::uint64_t find_shortest_paths(const Graph& graph, Vertex source) {
  constexpr double kInfinity = std::numeric_limits<double>::infinity();
  std::vector<double> distances(graph.vertex_count(), kInfinity);
  std::vector<double> inbox = distances;
  std::vector<double> next_inbox = distances;
  std::vector<Vertex> active{source};
  std::vector<Vertex> next_active;
  std::uint64_t messages = 0;
  inbox.at(source) = 0;
  while (!active.empty()) {
    for (const Vertex v : active) {
      const double offer = inbox[v];
      inbox[v] = kInfinity;
      if (offer >= distances[v]) continue;
      distances[v] = offer;
      messages += graph.degree(v);
      for (const auto arc : graph.neighbours(v)) {
        double& combined = next_inbox[arc.vertex];
        if (combined == kInfinity) next_active.push_back(arc.vertex);
        combined = std::min(combined, offer + arc.weight);
      }
    }
    inbox.swap(next_inbox);
    active.swap(next_active);
    next_active.clear();
  }
  return messages;
}

} // namespace

int main(int argc, char** argv) {
  if (argc != 3) {
    std::cerr << "usage: plain_supersteps WEIGHTED_EDGE_LIST SOURCE\n";
    return 2;
  }
  try {
    const Graph graph = reference::build_csr<reference::WeightedArc>(reference::read_edges(argv[1], true));
    const auto start = std::chrono::steady_clock::now();
    const std::uint64_t messages = find_shortest_paths(graph, static_cast<Vertex>(std::stoul(argv[2])));
    const std::chrono::duration<double> elapsed = std::chrono::steady_clock::now() - start;
    std::cout << R"({"run_seconds": )" << elapsed.count() << R"(, "messages_sent": )" << messages << "}\n";
    return 0;
  } catch (const std::exception& error) {
    std::cerr << "plain_supersteps: error: " << error.what() << '\n';
    return 1;
  }
}
