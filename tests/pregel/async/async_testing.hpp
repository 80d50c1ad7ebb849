// Forms without barriers beside their algorithms with barriers, on one graph.
#pragma once

#include <cmath>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <gtest/gtest.h>

#include "engine/program/shared_options.hpp"
#include "pregel/detail/engine/async/forms.hpp"
#include "pregel/support/pregel_testing.hpp"

namespace pregel::testing_support {

/// A form, its graph, and what it should give.
class FormOnGraph {
 public:
  /// The source is the first vertex. Collective.
  FormOnGraph(std::string_view name, const oracle::Graph& graph, PartitionKind partition = PartitionKind::hash)
      : algorithm_(name == "ising" ? ising_algorithm() : find_algorithm(name)),
        form_(*algorithm_.capabilities.async_form) {
    BuildOptions build_options{.partition = partition, .needs = form_.needs};
    build_options.needs.weights = algorithm_.reads.weights && !graph.weights.empty();
    graph_ = build(graph, build_options);
    if (!graph.vertices.empty()) options.algorithm.source = GlobalId{graph.vertices.front()};
  }

  /// Collective.
  [[nodiscard]] FormRun run(const AsyncOptions& async, const RunOptions& run_options = {}, int threads = 1) {
    core::ThreadTeam team(threads);
    options.async = async;
    return form_.run(graph_, team, options, run_options);
  }
  /// Collective.
  [[nodiscard]] const AlgorithmRun& with_barriers() {
    core::ThreadTeam team(1);
    if (!expected_) expected_ = algorithm_.run(graph_, team, options.algorithm, {});
    return *expected_;
  }

  /// Whether this rank's result is that with barriers: the same bits, or ranks within 1e-6. Collective.
  [[nodiscard]] testing::AssertionResult agrees(const FormRun& done) {
    const ResultTable &got = done.run.result, &wanted = with_barriers().result;
    if (done.run.report.cut_short) return testing::AssertionFailure() << "cut short";
    if (got.ids != wanted.ids || got.columns.size() != 1 || got.columns[0].name != wanted.columns[0].name)
      return testing::AssertionFailure() << "other vertices or columns";
    if (got.columns[0].name != "rank")
      return testing::AssertionResult(got.columns[0].values == wanted.columns[0].values);
    const auto& ranks = std::get<std::vector<double>>(got.columns[0].values);
    for (std::size_t i = 0; i < ranks.size(); ++i) {
      const double error = std::abs(ranks[i] - std::get<std::vector<double>>(wanted.columns[0].values)[i]);
      if (!(error < 1e-6))
        return testing::AssertionFailure() << "vertex " << number(got.ids[i]) << " is off by " << error;
    }
    return testing::AssertionSuccess();
  }

  FormOptions options;

 private:
  Algorithm algorithm_;
  const AsyncForm& form_;
  DistributedGraph graph_;
  std::optional<AlgorithmRun> expected_;
};

inline constexpr Schedule kSchedules[] = {Schedule::fifo, Schedule::lifo, Schedule::priority};

/// The n-th of the ways to wait, in a cycle.
[[nodiscard]] inline AsyncOptions nth_mode(std::size_t n, Schedule schedule = Schedule::fifo) {
  const AsyncOptions modes[] = {{.mode = Mode::async},
                                {.mode = Mode::adaptive},
                                {.mode = Mode::block},
                                {.mode = Mode::adaptive, .staleness = 0},
                                {.mode = Mode::adaptive, .staleness = 2}};
  AsyncOptions options = modes[n % std::size(modes)];
  options.schedule = schedule;
  return options;
}

[[nodiscard]] inline double aggregate_of(const FormRun& done, std::string_view name) {
  for (const auto& [known, value] : done.run.report.aggregates)
    if (known == name) return value;
  return std::nan("");
}

} // namespace pregel::testing_support
