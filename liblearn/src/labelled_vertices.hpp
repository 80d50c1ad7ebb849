// The features, classes and roles of a rank's vertices, for a graph network.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "pregel/algorithms/algorithm.hpp"

namespace learn {

inline constexpr pregel::KernelOption<std::string_view> kLabelColumn{
    .name = "label", .default_value = "label", .help = "column with the classes, empty where unknown"};
inline constexpr pregel::KernelOption<std::string_view> kSplitColumn{
    .name = "split",
    .default_value = "split",
    .help = "column with train, validation, test or none, without which all labels train"};
inline constexpr pregel::KernelOption<std::string_view> kIgnoredColumns{
    .name = "ignore", .default_value = "", .help = "columns that are not features, separated by commas"};

enum class Split : std::uint8_t { none, train, validation, test };

/// By local vertex, but for the first two members, which are the same on all ranks.
struct LabelledVertices {
  struct Entry {
    std::uint32_t column;
    float value;
  };

  std::size_t width = 0;
  std::vector<std::string> classes;
  std::vector<std::int32_t> labels; ///< -1: unknown
  std::vector<Split> splits;        ///< none without a label
  std::vector<std::size_t> row_begin;
  std::vector<Entry> entries; ///< ascending by column in each row
};

/// From the options' start rows, or else from their table. Features are scaled. If at least a quarter of them are not
/// zero, each column is standardised; else each is divided by its largest magnitude, and then each row by the sum of its
/// magnitudes. A missing value then counts as 0. InputError on all ranks. Collective.
[[nodiscard]] LabelledVertices read_labelled_vertices(const pregel::DistributedGraph& graph,
                                                      const pregel::AlgorithmOptions& options);

} // namespace learn
