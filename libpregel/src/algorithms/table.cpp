// The table of algorithms: help, completion, forecasts, tests and the checks of the documentation walk it.
#include <algorithm>
#include <utility>

#include "core/error.hpp"
#include "pregel/detail/engine/program/algorithm.hpp"
#include "pregel/detail/engine/program/program_fields.hpp"

namespace pregel {

/// The needs of a kernel that reads weights ask for them, so that no caller loses those of its input.
static Algorithm keeping_weights(const Algorithm& kernel) {
  Algorithm row = kernel;
  if (!kernel.reads.weights) return row;
  row.needs = [kernel](const AlgorithmOptions& options) {
    GraphNeeds needs = kernel.needs(options);
    needs.weights = std::ranges::count(kernel.variant(options.variant).lacks, "weighted") == 0;
    return needs;
  };
  return row;
}

// clang-format off
/// The entry that NAME_algorithm() returns, in the file of the algorithm.
#define ALGORITHM(name) [] { extern Algorithm name##_algorithm(); return keeping_weights(name##_algorithm()); }()

static std::vector<Algorithm>& table() {
  static std::vector<Algorithm> all{
      ALGORITHM(pagerank),
      ALGORITHM(sssp),
      ALGORITHM(bfs),
      ALGORITHM(wcc),
      ALGORITHM(scc),
      ALGORITHM(kcore),
      ALGORITHM(bc),
      ALGORITHM(edge_bc),
      ALGORITHM(closeness),
      ALGORITHM(harmonic),
      ALGORITHM(eigenvector),
      ALGORITHM(katz),
      ALGORITHM(similarity),
      ALGORITHM(biconnected),
      ALGORITHM(articulation),
      ALGORITHM(toposort),
      ALGORITHM(mis),
      ALGORITHM(coloring),
      ALGORITHM(matching),
      ALGORITHM(msf),
      ALGORITHM(diameter),
      ALGORITHM(random_walk),
      ALGORITHM(gcn),
      ALGORITHM(cdlp),
      ALGORITHM(louvain),
      ALGORITHM(leiden),
      ALGORITHM(triangles),
      ALGORITHM(ktruss),
      ALGORITHM(lcc),
      ALGORITHM(ppr),
      ALGORITHM(hits),
      ALGORITHM(degree),
      ALGORITHM(aggregate),
  };
  return all;
}
// clang-format on

const std::vector<Algorithm>& algorithms() {
  for (Algorithm& row : table()) detail::list_members(row); // of one that was added before MPI started
  return table();
}

void add_algorithms(std::vector<Algorithm> more) {
  for (Algorithm& algorithm : more) {
    if (std::ranges::find(table(), algorithm.name, &Algorithm::name) != table().end())
      throw core::InputError("there is an algorithm '" + std::string(algorithm.name) + "' already");
    table().push_back(std::move(algorithm));
  }
}

void replace_algorithms(std::vector<Algorithm> own) {
  table().clear();
  add_algorithms(std::move(own));
}

const Algorithm& find_algorithm(std::string_view name) {
  std::string known;
  for (const Algorithm& algorithm : algorithms()) {
    if (algorithm.name == name) return algorithm;
    known += (known.empty() ? "" : ", ") + std::string(algorithm.name);
  }
  throw core::InputError("unknown algorithm '" + std::string(name) + "'; known: " + known);
}

} // namespace pregel
