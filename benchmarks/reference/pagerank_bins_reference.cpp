// Partition-centric PageRank (Lakhotia, Kannan, Prasanna, "Accelerating PageRank using partition-centric processing",
// USENIX ATC 2018), in float. Vertices are cut into partitions whose values fit the second-level cache. A round has two
// phases, neither of which reads or writes in random order outside one partition:
//   scatter  a vertex writes its contribution once into the bin of each partition in which it has neighbours
//   gather   a partition streams its bin beside the list of targets, whose highest bit says "next contribution"
// The definition is that of pagerank_reference.cpp.
#include <algorithm>
#include <numeric>

#include "kernels.hpp"

namespace reference {
namespace {

constexpr Vertex kPartition = 65536; ///< vertices: 256 KiB of floats
constexpr Vertex kNextContribution = Vertex{1} << 31U;

/// Calls visit(cell, sender, target, is_first) for each arc, on all threads; a cell is a pair of partitions and belongs
/// to one thread. is_first: of the sender's arcs into the target's partition.
template <class Visit>
void for_each_arc(const Csr<Vertex>& graph, std::size_t partitions, const Visit& visit) {
#pragma omp parallel for schedule(dynamic, kPartition)
  for (Vertex v = 0; v < graph.vertex_count(); ++v) {
    std::size_t previous = partitions;
    for (const Vertex target : graph.neighbours(v)) {
      const std::size_t to = target / kPartition;
      visit(to * partitions + v / kPartition, v, target, to != previous);
      previous = to;
    }
  }
}

} // namespace

Bins make_bins(const Csr<Vertex>& graph) {
  Bins bins;
  bins.partitions = (graph.vertex_count() + kPartition - 1) / kPartition;
  bins.first_sender.resize(bins.partitions * bins.partitions + 1);
  bins.first_target.resize(bins.first_sender.size());
  for_each_arc(graph, bins.partitions, [&](std::size_t cell, Vertex, Vertex, bool is_first) {
    bins.first_sender[cell + 1] += is_first ? 1 : 0;
    ++bins.first_target[cell + 1];
  });
  for (auto* const first : {&bins.first_sender, &bins.first_target})
    std::partial_sum(first->begin(), first->end(), first->begin());
  bins.senders.resize(bins.first_sender.back());
  bins.contributions.resize(bins.senders.size());
  bins.targets.resize(bins.first_target.back());
  std::vector<std::uint64_t> next_sender = bins.first_sender, next_target = bins.first_target;
  for_each_arc(graph, bins.partitions, [&](std::size_t cell, Vertex sender, Vertex target, bool is_first) {
    if (is_first) bins.senders[next_sender[cell]++] = sender;
    bins.targets[next_target[cell]++] = target | (is_first ? kNextContribution : 0);
  });
  return bins;
}

Buffer<float> pagerank_by_bins(const Csr<Vertex>& graph, Bins& bins, int rounds, float damping) {
  const std::size_t count = graph.vertex_count(), partitions = bins.partitions;
  const auto present = static_cast<float>(graph.present_count());
  const float base = (1 - damping) / present;
  const auto for_vertices_of = [&](std::size_t partition, const auto& visit) {
    const std::size_t end = std::min(count, (partition + 1) * kPartition);
    for (auto v = static_cast<Vertex>(partition * kPartition); v < end; ++v)
      visit(v, static_cast<float>(graph.degree(v)));
  };
  Buffer<float> rank(count);
  for (Vertex v = 0; v < count; ++v) rank[v] = graph.degree(v) > 0 ? 1 / present : 0;
  for (int round = 0; round < rounds; ++round) {
#pragma omp parallel for schedule(dynamic)
    for (std::size_t from = 0; from < partitions; ++from) {
      for_vertices_of(from, [&](Vertex v, float degree) { rank[v] /= std::max(degree, 1.0F); });
      for (std::size_t cell = from; cell < partitions * partitions; cell += partitions) {
        for (std::uint64_t i = bins.first_sender[cell]; i < bins.first_sender[cell + 1]; ++i)
          bins.contributions[i] = rank[bins.senders[i]];
      }
    }
#pragma omp parallel for schedule(dynamic)
    for (std::size_t to = 0; to < partitions; ++to) {
      for_vertices_of(to, [&](Vertex v, float) { rank[v] = 0; });
      std::uint64_t read = bins.first_sender[to * partitions];
      for (std::uint64_t a = bins.first_target[to * partitions]; a < bins.first_target[(to + 1) * partitions]; ++a) {
        read += bins.targets[a] / kNextContribution;
        rank[bins.targets[a] % kNextContribution] += bins.contributions[read - 1];
      }
      for_vertices_of(to, [&](Vertex v, float degree) { rank[v] = std::min(degree, 1.0F) * base + damping * rank[v]; });
    }
  }
  return rank;
}

} // namespace reference
