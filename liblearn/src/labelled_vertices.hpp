// The features, classes and roles of a rank's vertices, for a graph network.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "pregel/detail/engine/program/algorithm.hpp"
#include "vertex_features.hpp"

namespace learn {

inline constexpr pregel::KernelOption<std::string_view> kLabelColumn{
    .name = "label", .default_value = "label", .help = "column with the classes, empty or NA where unknown"};
inline constexpr pregel::KernelOption<std::string_view> kKeptLabels{
    .name = "keep-labels",
    .default_value = "",
    .help = "treat these labels, such as NA, None or -1, as classes instead of unknown; separate them by commas"};
inline constexpr pregel::KernelOption<std::string_view> kSplitColumn{
    .name = "split",
    .default_value = "split",
    .help = "column that says train, validation, test or none; without it, all labelled vertices are training data"};
inline constexpr pregel::KernelOption<std::string_view> kIgnoredColumns{
    .name = "ignore", .default_value = "", .help = "columns that are not features, separated by commas"};
inline constexpr pregel::KernelOption<std::string_view> kCategoryColumns{
    .name = "categories", .default_value = "", .help = "columns whose numbers are categories, separated by commas"};

enum class Split : std::uint8_t { none, train, validation, test };

struct StoredNetwork;

/// The first three members are the same on all ranks, and the others by local vertex.
struct LabelledVertices {
  FeaturePreparation preparation;
  std::vector<std::string> classes;
  std::vector<std::string> warnings;
  std::vector<std::int32_t> labels; ///< -1: unknown
  std::vector<Split> splits;        ///< none without a label
  VertexRows<double> features;      ///< until they are prepared
  VertexRows<float> inputs;
};

/// From the options' start rows, or else from their table. Preparation and classes are those of the `network`;
/// without one, the preparation is still to be fitted. InputError on all ranks. Collective.
[[nodiscard]] LabelledVertices read_labelled_vertices(const pregel::DistributedGraph& graph,
                                                      const pregel::AlgorithmOptions& options,
                                                      const StoredNetwork* network, core::ThreadTeam& team);

} // namespace learn
