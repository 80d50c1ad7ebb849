// A generated graph gathered on every rank and sorted, for tests.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "core/mpi/collectives.hpp"
#include "core/mpi/communicator.hpp"
#include "core/random.hpp"
#include "core/threads/thread_team.hpp"
#include "pregel/detail/io/generators/generators.hpp"

namespace pregel::testing_support {

struct WeightedEdge {
  std::uint64_t source, target;
  double weight;
  auto operator<=>(const WeightedEdge&) const = default;
};

/// All ranks' edges in ascending order. Collective.
inline std::vector<WeightedEdge> gather_edges(const core::Communicator& comm, const std::string& text,
                                              int threads = 1) {
  core::ThreadTeam team(threads);
  const GraphInput input = generate(comm, parse_generator(text), team);
  std::vector<WeightedEdge> mine;
  input.edges.for_each([&](Edge edge, double weight) {
    mine.push_back({number(edge.source), number(edge.target), weight});
  });
  std::vector<WeightedEdge> all = core::all_gather_varying(comm, std::span<const WeightedEdge>(mine));
  std::ranges::sort(all);
  return all;
}

/// A number that changes with any edge, its direction, its weight or its multiplicity.
inline std::uint64_t hash_of(const std::vector<WeightedEdge>& edges) {
  std::uint64_t hash = edges.size();
  for (const WeightedEdge& edge : edges) {
    hash = core::mix64(hash ^ edge.source);
    hash = core::mix64(hash ^ edge.target);
    hash = core::mix64(hash ^ static_cast<std::uint64_t>(edge.weight * 0x1p53));
  }
  return hash;
}

} // namespace pregel::testing_support
