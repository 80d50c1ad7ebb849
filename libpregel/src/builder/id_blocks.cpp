// The default partition. Roads, meshes and crawls give near ids to near vertices, and a hash of single ids would cut
// nearly all their edges. A sample of the edges is therefore tried with a hash of blocks of ids, in descending sizes.
#include <algorithm>
#include <bit>
#include <cstdint>
#include <span>
#include <vector>

#include "core/mpi/collectives.hpp"
#include "methods.hpp"

namespace pregel {
namespace {

constexpr std::uint64_t kBlocksPerRank = 16; // a wave through the graph then keeps all ranks busy
constexpr int kLargerSizes = 2;              // are tried too, and taken where they cut far fewer edges
constexpr int kLeastBlockBits = 6;
constexpr double kLargestLoad = 1.07; // over the mean; the sample's own error is 0.01 per rank
constexpr double kLargestCut = 0.5;   // over that of single ids

std::vector<Edge> sample_of_edges(const core::Communicator& comm, const EdgeBlocks& edges) {
  const auto total = core::all_reduce_value(comm, std::uint64_t{edges.size()}, core::Reduce::sum);
  const std::uint64_t gap = std::max<std::uint64_t>(1, total / (kSampledEdges * static_cast<unsigned>(comm.size())));
  core::CounterRandom random(0); // even gaps could follow a pattern of the file
  std::vector<Edge> sample;
  for (EdgeBlocks::Position at; edges.visit_some(at, 1, [&](Edge edge, double) { sample.push_back(edge); });)
    edges.visit_some(at, random.below(2 * gap - 1), [](Edge, double) {});
  return sample;
}

/// What a partition does to a sample.
struct Trial {
  double load; ///< of the fullest rank, over the mean
  double cut;  ///< the share of the edges

  /// A cut edge costs about three times as much as another.
  [[nodiscard]] double cost() const { return load * (1 + 2 * cut); }
};

/// Collective.
Trial try_blocks(const core::Communicator& comm, std::span<const Edge> sample, int bits) {
  const auto ranks = static_cast<std::size_t>(comm.size());
  const Partitioner blocks = Partitioner::blocks(comm.size(), bits);
  std::vector<double> counts(ranks + 2); // ends by rank, then cut edges and all edges
  for (const Edge& edge : sample) {
    const int from = blocks.owner(edge.source), to = blocks.owner(edge.target);
    for (const int rank : {from, to}) ++counts[static_cast<std::size_t>(rank)];
    counts[ranks] += from != to ? 1 : 0;
    ++counts.back();
  }
  core::all_reduce(comm, std::span(counts), core::Reduce::sum);
  return {std::ranges::max(std::span(counts).first(ranks)) * comm.size() / (2 * counts.back()),
          counts[ranks] / counts.back()};
}

/// `bits`, whose trial is `usual`, or more if these are clearly better. Collective.
int bits_of_best_blocks(const core::Communicator& comm, std::span<const Edge> sample, int bits, Trial usual) {
  constexpr double kClearlyBetter = 0.95;
  int best = bits;
  double least_cost = kClearlyBetter * usual.cost();
  for (int larger = bits + 1; larger <= bits + kLargerSizes; ++larger) {
    const Trial trial = try_blocks(comm, sample, larger);
    if (trial.cost() >= least_cost || 2 * trial.cut > usual.cut) continue;
    best = larger;
    least_cost = trial.cost();
  }
  return best;
}

} // namespace

Partitioner partition_by_blocks(const PartitionRequest& request) {
  const core::Communicator& comm = request.comm;
  if (comm.size() == 1) return Partitioner::hash(1);
  const auto ranks = static_cast<std::size_t>(comm.size());
  const std::vector<Edge> sample = sample_of_edges(comm, request.input.edges);
  std::uint64_t least = number(kNoVertex), most = 0;
  for (const Edge& edge : sample) {
    least = std::min({least, number(edge.source), number(edge.target)});
    most = std::max({most, number(edge.source), number(edge.target)});
  }
  least = core::all_reduce_value(comm, least, core::Reduce::min);
  most = core::all_reduce_value(comm, most, core::Reduce::max);
  const std::uint64_t largest_block = most < least ? 0 : (most - least + 1) / (kBlocksPerRank * ranks);

  for (auto bits = static_cast<int>(std::bit_width(largest_block)) - 1; bits >= kLeastBlockBits; --bits) {
    const Trial trial = try_blocks(comm, sample, bits);
    if (trial.cut <= kLargestCut * (1 - 1.0 / comm.size()) && trial.load <= kLargestLoad)
      return Partitioner::blocks(comm.size(), bits_of_best_blocks(comm, sample, bits, trial));
  }
  return Partitioner::hash(comm.size());
}

} // namespace pregel
