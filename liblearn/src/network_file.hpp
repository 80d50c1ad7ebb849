// A trained graph network as an HDF5 file, with all that is needed to apply it to another graph.
#pragma once

#include <string>
#include <vector>

#include "graph_network.hpp"
#include "vertex_features.hpp"

namespace learn {

struct StoredNetwork {
  NetworkShape shape;
  std::vector<float> parameters;
  FeaturePreparation preparation;
  std::vector<std::string> classes;
  bool weighted = false; ///< the graph that it was trained on
};

/// The whole file or nothing. Local.
void write_network(const std::string& path, const StoredNetwork& network);
/// Rank 0 reads it. InputError on all ranks if it is damaged or no such file. Collective.
[[nodiscard]] StoredNetwork read_network(const core::Communicator& comm, const std::string& path);

} // namespace learn
