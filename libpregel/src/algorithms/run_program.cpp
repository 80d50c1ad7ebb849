#include "pregel/algorithms/run_program.hpp"

namespace pregel {

std::vector<GlobalId> ids_ascending(const DistributedGraph& graph) {
  std::vector<GlobalId> ids;
  ids.reserve(graph.local_count);
  graph.for_each_ascending([&](LocalId v) { ids.push_back(graph.id_of(v)); });
  return ids;
}

namespace detail {

template <class Value>
AlgorithmRun run_for_column(const DistributedGraph& graph, SuperstepLoop& loop,
                            core::FunctionRef<const Value*()> values) {
  AlgorithmRun run{loop.run(), {}};
  run.report.reduce(*graph.comm);
  run.result =
      table_of(ids_ascending(graph), NamedColumn{"value", rows(graph, std::span(values(), graph.local_count))});
  return run;
}
template AlgorithmRun run_for_column(const DistributedGraph&, SuperstepLoop&, core::FunctionRef<const double*()>);
template AlgorithmRun run_for_column(const DistributedGraph&, SuperstepLoop&, core::FunctionRef<const std::int64_t*()>);
template AlgorithmRun run_for_column(const DistributedGraph&, SuperstepLoop&,
                                     core::FunctionRef<const std::uint64_t*()>);
template AlgorithmRun run_for_column(const DistributedGraph&, SuperstepLoop&, core::FunctionRef<const GlobalId*()>);

Algorithm vertex_program_row(std::string_view name, std::string_view summary, const GraphNeeds& needs, bool combines,
                             RunFunction* run) {
  Algorithm row{.name = name,
                .summary = summary,
                .options = {"seed", "unknown-target"},
                .reads_weights = needs.weights,
                .combines = combines};
  if (!combines) row.lacks = {"combiner off"};
  row.needs = [needs](const AlgorithmOptions&) { return needs; };
  row.run = run;
  return row;
}

} // namespace detail
} // namespace pregel
