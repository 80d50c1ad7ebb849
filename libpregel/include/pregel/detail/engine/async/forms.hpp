// How an algorithm runs without barriers: the Capabilities::async_form of its row (pregel/detail/engine/program/algorithm.hpp).
// For a program of one's own see async_program.hpp.
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include "pregel/detail/engine/async/async_options.hpp"
#include "pregel/detail/engine/program/algorithm.hpp"

namespace pregel {

/// What a form reads.
struct FormOptions {
  AlgorithmOptions algorithm{}; ///< those that AsyncForm::options lists, and the source
  AsyncOptions async{};         ///< mode and schedule
  bool serialisable = true;     ///< of forms that read their neighbours; false: without the guarantee
  double temperature = 2.0;     ///< ising: in units of the coupling
  bool fixed_threshold = false; ///< pagerank, ppr: the tolerance decides from the start which changes wake a vertex
};

/// What a form returns.
struct FormRun {
  AlgorithmRun run;  ///< as in lockstep
  AsyncReport async; ///< clocks, waits and packets
};

/// It computes the first variant of its algorithm.
struct AsyncForm {
  std::vector<std::string_view> options = {}; ///< those of Algorithm::option_names() that it reads too, and its own
  GraphNeeds needs = {};                      ///< what the graph must be built with; weights as KernelInputs::weights
  Schedule schedule = Schedule::fifo;         ///< the one that suits it
  bool reads_neighbors = false;               ///< it runs on a SerialisableEngine
  bool resumes_in_auto = false; ///< --mode auto may find a snapshot of it, from a release that chose this form
  /// Runs on a graph built for `needs`. Collective.
  std::function<FormRun(const DistributedGraph&, core::ThreadTeam&, const FormOptions&, const RunOptions&)> run = {};
};

/// Gibbs sampling of an Ising model as an entry for add_algorithms(). It has no form with supersteps of the usual kind:
/// its `run` is its asynchronous form in lockstep. Local.
[[nodiscard]] Algorithm ising_algorithm();

} // namespace pregel
