// What the model and the experiment on real ranks share: the graph, its exact ranks, the cases, and the error.
#pragma once

#include <cmath>
#include <cstdint>
#include <optional>
#include <vector>

#include "engine/async/model/model.hpp"

namespace pregel {

/// One row before it is run.
struct ModelCase {
  ModelRow row;
  bool synchronous, lifo;
  std::optional<std::uint32_t> straggler;
};

/// All members are local.
class ModelGraph {
 public:
  /// InputError as model_table(). `options` must outlive it.
  explicit ModelGraph(const ModelOptions& options);

  [[nodiscard]] const ModelOptions& options() const noexcept { return options_; }
  [[nodiscard]] std::uint32_t size() const noexcept { return static_cast<std::uint32_t>(out_.size()); }
  [[nodiscard]] const std::vector<std::uint32_t>& targets_of(std::uint32_t v) const { return out_[v]; }
  [[nodiscard]] std::vector<ModelCase> cases() const;
  [[nodiscard]] double cost(const ModelCase& of, std::uint64_t v) const {
    return of.straggler == v ? options_.straggler_cost : 1;
  }
  [[nodiscard]] std::vector<double> uniform() const { return std::vector<double>(size(), 1.0 / size()); }
  /// The new rank of `v`, summed by ascending source.
  [[nodiscard]] double recomputed(const std::vector<double>& ranks, std::uint32_t v) const;
  [[nodiscard]] std::vector<double> recomputed(const std::vector<double>& ranks) const;
  [[nodiscard]] bool misses_target(std::uint32_t v, double rank) const {
    return std::abs(rank - exact_[v]) >= options_.target;
  }

 private:
  const ModelOptions& options_;
  std::vector<std::vector<std::uint32_t>> out_, in_;
  std::vector<double> exact_;
};

/// Ranks that begin at 1/n and know how many of them miss the target.
class WatchedRanks {
 public:
  explicit WatchedRanks(const ModelGraph& graph) : graph_(graph), ranks_(graph.uniform()) {
    for (std::uint32_t v = 0; v < graph.size(); ++v) misses_ += graph.misses_target(v, ranks_[v]) ? 1 : 0;
  }
  [[nodiscard]] const std::vector<double>& all() const noexcept { return ranks_; }
  [[nodiscard]] bool reached() const noexcept { return misses_ == 0; }
  void set(std::uint32_t v, double rank) {
    misses_ += (graph_.misses_target(v, rank) ? 1 : 0) - (graph_.misses_target(v, ranks_[v]) ? 1 : 0);
    ranks_[v] = rank;
  }

 private:
  const ModelGraph& graph_;
  std::vector<double> ranks_;
  int misses_ = 0;
};

/// The row of a synchronous case in the model. Local.
[[nodiscard]] ModelRow model_supersteps(const ModelGraph& graph, const ModelCase& of);

} // namespace pregel
