// A case of the property test: a job, which decides the result, and a setup, which must not.
#pragma once

#include <climits>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "algorithms/incremental/batches.hpp"
#include "core/random.hpp"
#include "pregel/detail/engine/async/async_options.hpp"
#include "pregel/detail/engine/program/algorithm.hpp"
#include "pregel/detail/graph/thresholds.hpp"
#include "support/awkward_graphs.hpp"

namespace pregel::large_paths {

/// Random decisions that are the same on every rank and platform.
class Draw {
 public:
  Draw(std::uint64_t seed, std::uint64_t number) : random_(seed, number) {}

  [[nodiscard]] std::uint64_t below(std::uint64_t bound) { return random_.below(bound); }
  [[nodiscard]] bool one_in(std::uint64_t count) { return below(count) == 0; }
  template <class T>
  [[nodiscard]] T from(const std::vector<T>& values) {
    return values.at(below(values.size()));
  }
  template <class T>
  [[nodiscard]] T from(std::initializer_list<T> values) {
    return from(std::vector<T>(values));
  }

 private:
  core::CounterRandom random_;
};

struct Job {
  const Algorithm* algorithm = nullptr;
  AlgorithmOptions options; ///< `pairs` are those of all ranks
  RunOptions run;
  oracle::NamedGraph graph;
  bool has_names = false;     ///< the ids, which count from 0, stand for strings
  std::vector<Batch> batches; ///< that change the graph
};

/// The defaults are the plain run.
struct Setup {
  int ranks = 1;
  int threads = 1;
  BuildOptions build{.partition = PartitionKind::hash, .layout = ArcLayout::rows};
  bool compact = false;
  bool node_memory = false;
  bool on_disk = false;
  bool over_grid = false;
  std::size_t count_limit = INT_MAX;
  std::map<detail::Threshold, std::uint64_t> lowered;
  std::optional<AsyncOptions> async;
};

struct Choice; // choices.hpp

struct Case {
  Job job;
  Setup setup;
  std::map<std::string, std::string> asked; ///< the options as a user would give them
  std::vector<const Choice*> forced;

  /// Adds the option to `asked` and returns true, unless the program pregel would refuse it.
  bool ask(const std::string& option, const std::string& value);
  [[nodiscard]] std::string description() const;
};

/// Case kFirstAimedCase + i is aimed at choices()[i % choices().size()]: it forces that choice on a job that can take it.
inline constexpr std::uint64_t kFirstAimedCase = 1'000'000'000;

/// A function of its arguments and the table of algorithms, whose rows take turns.
[[nodiscard]] Case draw_case(std::uint64_t seed, std::uint64_t number, int most_ranks);

} // namespace pregel::large_paths
