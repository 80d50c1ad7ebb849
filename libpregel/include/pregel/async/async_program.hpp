// From a vertex program that is safe without barriers (async_engine.hpp) to an algorithm that has all modes:
//
//   int main(int argc, char** argv) {
//     return pregel::run_command_line(argc, argv, {pregel::async_program<Largest>("largest", "the largest id")});
//   }
#pragma once

#include <functional>
#include <span>
#include <string_view>
#include <utility>

#include "pregel/algorithms/run_program.hpp"
#include "pregel/async/async_engine.hpp"
#include "pregel/detail/engine/async/forms.hpp"

namespace pregel {

/// Runs an AsyncEngine or a SerialisableEngine; the result is one column, f(value) of each vertex. Collective.
template <class AnyEngine, class F = std::identity>
[[nodiscard]] FormRun run_form(const DistributedGraph& graph, AnyEngine& engine, const char* column, F f = {}) {
  RunReport report = engine.run();
  report.reduce(*graph.comm);
  NamedColumn cells{column, rows(graph, std::as_const(engine).values(), f)};
  return {{std::move(report), table_of(ids_ascending(graph), std::move(cells))}, engine.async_report()};
}

/// The form of a vertex program without options, as vertex_program() makes its algorithm. Local.
template <class P>
[[nodiscard]] AsyncForm async_form(GraphNeeds needs = {}) {
  needs.push = true;
  needs.dense = false;
  needs.hubs = HubSplit::whole;
  return {.options = {"seed", "unknown-target"},
          .needs = needs,
          .schedule = HasPriority<P> ? Schedule::priority : Schedule::fifo,
          .run = [](const DistributedGraph& graph, core::ThreadTeam& team, const FormOptions& options,
                    const RunOptions& run_options) {
            AsyncEngine<P> engine(graph, P{}, team, run_options, options.async);
            return run_form(graph, engine, "value");
          }};
}

/// vertex_program<P>() with async_form<P>(). Local.
template <class P>
[[nodiscard]] Algorithm async_program(std::string_view name, std::string_view summary, GraphNeeds needs) {
  Algorithm row = vertex_program<P>(name, summary, needs);
  row.capabilities.async_form = std::make_shared<AsyncForm>(async_form<P>(needs));
  return row;
}
/// The same with the program's member `needs`, if it has one.
template <class P>
[[nodiscard]] Algorithm async_program(std::string_view name, std::string_view summary) {
  if constexpr (detail::HasNeedsInObject<P>)
    return async_program<P>(name, summary, P{}.needs);
  else
    return async_program<P>(name, summary, detail::needs_of<P>().value_or(GraphNeeds{}));
}

} // namespace pregel
