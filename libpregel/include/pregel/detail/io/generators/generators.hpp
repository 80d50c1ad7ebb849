// Graphs from a formula. Each rank makes its share; the union is the same for every number of ranks and threads because
// every random number is a function of (seed, edge or vertex number).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/mpi/communicator.hpp"
#include "core/threads/thread_team.hpp"
#include "pregel/detail/graph/input/graph_input.hpp"

namespace pregel {

/// The families of graphs that can be generated.
enum class GeneratorKind { kronecker, erdos_renyi, grid, chain, star, binary_tree, small_world, road, web, records };
/// What weights generated edges get.
enum class WeightKind { none, integers, reals };

/// Parsed form of "kron:scale=20,degree=16,seed=1,weights=int" and its relatives (docs/reference/generators.md lists all keys).
struct GeneratorSpec {
  GeneratorKind kind{};                  ///< which of the members below are used
  std::string text;                      ///< as the user wrote it
  std::uint64_t vertices = 0;            ///< isolated ones included
  std::uint64_t edges = 0;               ///< listed before clean-up
  unsigned scale = 0;                    ///< kron: 2^scale vertices
  double a = 0.57,                       ///< kron: probability of the first quadrant
      b = 0.19,                          ///< kron: of the second
      c = 0.19;                          ///< kron: of the third; the fourth has the rest
  std::uint64_t rows = 0,                ///< grid
      columns = 0;                       ///< grid, road
  std::uint64_t neighbours = 0;          ///< small world: k, even
  double rewire = 0;                     ///< small world: probability
  std::uint64_t seed = 1;                ///< of edges and weights
  WeightKind weights = WeightKind::none; ///< none: all edges count 1
  bool directed = false; ///< what the generator is by nature (none is directed); --directed / --undirected override

  /// kron, er, road, web and records repeat edges and make loops, a rewired small world repeats edges; these are the defaults of clean-up
  /// for this spec.
  [[nodiscard]] SelfLoops default_self_loops() const;
  /// As default_self_loops(), for repeated edges.
  [[nodiscard]] MultiEdges default_multi_edges() const;
};

/// InputError naming the bad key or value. Local.
[[nodiscard]] GeneratorSpec parse_generator(std::string_view text);

/// Refuses a graph that cannot fit, before time is spent on it: more than 2^32-2 vertices for a rank, or listed edges
/// that alone are larger than a machine's memory and swap, and under a memory limit its free disk. InputError. Collective.
void require_room_for(const core::Communicator& comm, const GeneratorSpec& spec);

/// This rank's share. Weights are functions of (seed, the unordered pair of endpoints), so that repeats agree. Local:
/// of `comm` only rank and size are read. Throws std::bad_alloc, perhaps on one rank only: call it inside core::agree.
[[nodiscard]] GraphInput generate(const core::Communicator& comm, const GeneratorSpec& spec, core::ThreadTeam& team);

/// The size of a graph to be generated. Local.
[[nodiscard]] GraphSize size_of(const GeneratorSpec& spec);

} // namespace pregel
