// The reference kernels: what a good shared-memory program needs for the same work. Each has its own file that explains
// the algorithm. All use the threads that OpenMP is set to and allocate their results inside, as part of the measured
// time.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <vector>

#include "csr.hpp"

namespace reference {

/// `rounds` synchronous updates from 1/n, n counting the vertices with arcs; others have rank 0. Real is float or
/// double.
template <class Real>
[[nodiscard]] Buffer<Real> pagerank(const Csr<Vertex>& graph, int rounds, Real damping);

/// The arcs by the partition of the target, then by that of the sender (pagerank_bins_reference.cpp).
struct Bins {
  std::size_t partitions = 0;
  std::vector<std::uint64_t> first_sender, first_target; ///< of each pair of partitions; one more at the end
  std::vector<Vertex> senders, targets;
  std::vector<float> contributions; ///< one for each of `senders`
};
/// The preparation, which is not measured.
[[nodiscard]] Bins make_bins(const Csr<Vertex>& graph);
/// As pagerank(), by the partition-centric method.
[[nodiscard]] Buffer<float> pagerank_by_bins(const Csr<Vertex>& graph, Bins& bins, int rounds, float damping);

/// Parent of every vertex in a breadth-first tree; the source is its own parent, unreached vertices have a negative
/// one.
[[nodiscard]] Buffer<std::int32_t> bfs(const Csr<Vertex>& graph, Vertex source);

/// A label per vertex, equal exactly within components (Shiloach-Vishkin).
[[nodiscard]] Buffer<Vertex> components_shiloach_vishkin(const Csr<Vertex>& graph);

/// The same by Afforest, which looks at two neighbours of each vertex and then only outside the largest component.
[[nodiscard]] Buffer<Vertex> components_afforest(const Csr<Vertex>& graph);

inline constexpr std::int32_t kUnreached = std::numeric_limits<std::int32_t>::max();

/// Distances from `source`, kUnreached where there is no path; `delta` is the width of a bucket.
[[nodiscard]] Buffer<std::int32_t> shortest_paths(const Csr<WeightedArc>& graph, Vertex source, std::int32_t delta);

/// Core numbers; the graph must have neither loops nor repeated edges.
[[nodiscard]] Buffer<std::int32_t> core_numbers(const Csr<Vertex>& graph);

/// Dependencies of `source` on every vertex (Brandes), not halved.
[[nodiscard]] Buffer<double> betweenness(const Csr<Vertex>& graph, Vertex source);

/// The listed edges with the direction in which they are listed.
struct DirectedCsr {
  Csr<Vertex> out, in;
};
[[nodiscard]] DirectedCsr build_directed(const EdgeList& list);

/// A label per vertex, equal exactly within strongly connected components.
[[nodiscard]] Buffer<Vertex> strong_components(const DirectedCsr& graph);

/// Triangles of the graph; loops and repeated edges are ignored.
[[nodiscard]] std::uint64_t count_triangles(const Csr<Vertex>& graph);

// greedy_reference.cpp: sequential, in ascending order of vertices.

/// Neighbours have different colours, from 0.
[[nodiscard]] Buffer<std::int32_t> colors(const Csr<Vertex>& graph);
/// 1 for the vertices of a maximal independent set.
[[nodiscard]] Buffer<std::uint8_t> independent_set(const Csr<Vertex>& graph);
/// 1 for vertices that a maximal matching covers.
[[nodiscard]] Buffer<std::uint8_t> matching(const Csr<Vertex>& graph);
/// Weight of a minimum spanning forest (Kruskal).
[[nodiscard]] double forest_weight(const EdgeList& list);

// neighbourhood_reference.cpp

/// Hub scores after so many rounds of HITS.
[[nodiscard]] Buffer<float> hubs(const Csr<Vertex>& graph, int rounds);
/// Label propagation: the most frequent label of the neighbours, the smallest of several.
[[nodiscard]] Buffer<Vertex> propagate_labels(const Csr<Vertex>& graph, int rounds);
/// Local clustering coefficients.
[[nodiscard]] Buffer<double> clustering(const Csr<Vertex>& graph);
/// Records a walk of `steps` from every vertex, with the weights of node2vec; returns the steps made.
[[nodiscard]] std::uint64_t random_walks(const Csr<Vertex>& graph, int steps, double p, double q);

inline constexpr std::size_t kFeatures = 16;
using FeatureRow = std::array<float, kFeatures>;
/// Layers of graph convolution (Kipf, Welling) on drawn features with drawn weights.
[[nodiscard]] Buffer<FeatureRow> convolve(const Csr<Vertex>& graph, int layers);

} // namespace reference
