// The choices that depend on size, skew or the network: how each is forced, and what shows that it was taken.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "case.hpp"
#include "graphs.hpp"

namespace pregel::large_paths {

/// What a rank sees at the end of a run.
struct Evidence {
  const Setup& setup;
  const DistributedGraph& graph;
  const RunReport& report;
  std::uint64_t bytes_on_disk;
};

struct Choice {
  std::string name;
  std::string algorithms; ///< some that can take it, with blanks between them
  Shape shape;            ///< of a graph on which they do
  std::uint64_t rarity;   ///< it is forced in one of so many cases
  /// Changes the setup; false if the job's options exclude that.
  std::function<bool(Draw&, Case&)> force;
  /// It is enough that one rank says so.
  std::function<bool(const Evidence&)> was_taken;
};

[[nodiscard]] const std::vector<Choice>& choices();

} // namespace pregel::large_paths
