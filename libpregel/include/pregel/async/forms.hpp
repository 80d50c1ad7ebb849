// The algorithms that run without barriers, by the names that they have in the table of algorithms
// (pregel/algorithms/algorithm.hpp). A new one is a function that returns its AsyncForm, named in
// Algorithm::async_form; for a program of one's own see async_program.hpp.
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include "pregel/algorithms/algorithm.hpp"
#include "pregel/async/async_options.hpp"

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

/// An algorithm's entry in the table of forms.
struct AsyncForm {
  std::string_view name;                      ///< of the algorithm, whose first variant it computes
  std::vector<std::string_view> options = {}; ///< those of Algorithm::options that it reads too, and its own
  GraphNeeds needs = {};              ///< what the graph must be built with; weights as Algorithm::reads_weights
  Schedule schedule = Schedule::fifo; ///< the one that suits it
  bool reads_neighbors = false;       ///< it runs on a SerialisableEngine
  /// Whether Mode::adaptive was measured to beat lockstep on graphs like this one; null: on none. Local, and the same
  /// for every number of ranks.
  bool (*pays)(const DistributedGraph&) = nullptr;
  /// Runs on a graph built for `needs`. Collective.
  std::function<FormRun(const DistributedGraph&, core::ThreadTeam&, const FormOptions&, const RunOptions&)> run = {};
};

/// All forms. Local.
[[nodiscard]] const std::vector<AsyncForm>& async_forms();
/// Null if the algorithm has none. Local.
[[nodiscard]] const AsyncForm* find_async_form(std::string_view name);
/// Adds a form at the end; references into the table end. InputError for a name that is taken. Local.
void add_async_form(AsyncForm form);

/// Gibbs sampling of an Ising model as an entry for add_algorithms(). It has no form with supersteps of the usual kind:
/// its `run` is the form "ising" in lockstep. Local.
[[nodiscard]] Algorithm ising_algorithm();

} // namespace pregel
