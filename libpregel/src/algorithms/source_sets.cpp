// A column for each source. A superstep is the whole run from one source, so a checkpoint has the finished columns.
#include "source_sets.hpp"

#include <algorithm>
#include <set>

#include "edge_weights.hpp"
#include "engine/program/shared_options.hpp"
#include "graph/cells.hpp"
#include "pregel/part/part_program.hpp"

namespace pregel {
namespace {

class SourceColumns final : public PartProgram {
 public:
  /// `table` has the ids, and an empty column for each source.
  SourceColumns(ResultTable& table, std::function<AlgorithmRun(std::size_t)> run_from)
      : table_(table), run_from_(std::move(run_from)) {}

  [[nodiscard]] bool has_unsettled_runs() const { return unsettled_ != 0; }

 private:
  void declare(PartState& state) override {
    state.accepts_cut_hubs = true; // the runs within fold them
    state.keep(finished_);
    state.keep(unsettled_);
  }

  void step(GraphPart& part) override {
    AlgorithmRun run;
    part.together([&] { run = run_from_(finished_); });
    table_.columns.at(finished_++).values = std::move(run.result.columns.front().values);
    unsettled_ += run.report.cut_short ? 1 : 0;
    if (part.graph().comm->rank() == 0) part.count(run.report.vertex_computations(), run.report.messages_sent());
    part.continue_if(finished_ < table_.columns.size());
  }

  core::checkpoint::Part save() override {
    core::checkpoint::Part tables;
    core::checkpoint::Table& saved = tables.emplace_back("vertices", table_.ids.size());
    saved.add<GlobalId>("id", table_.ids);
    for (std::size_t c = 0; c < finished_; ++c)
      std::visit([&](const auto& cells) { saved.add(std::to_string(c), std::span(cells)); }, table_.columns[c].values);
    return tables;
  }

  void restore(GraphPart& /*part*/, const core::checkpoint::Part& tables) override {
    const core::checkpoint::Table& saved = core::checkpoint::require_table(tables, "vertices");
    std::vector<std::size_t> places;
    for (const GlobalId id : cells_of<GlobalId>(saved, "id"))
      places.push_back(static_cast<std::size_t>(std::ranges::lower_bound(table_.ids, id) - table_.ids.begin()));
    for (std::size_t c = 0; c < finished_; ++c) {
      const auto fill = [&]<class T>(std::vector<T>& cells) {
        const std::span<const T> values = cells_of<T>(saved, std::to_string(c));
        cells.resize(table_.ids.size());
        for (std::size_t row = 0; row < places.size(); ++row) cells.at(places[row]) = values[row];
      };
      std::visit(fill, table_.columns.at(c).values);
    }
  }

  ResultTable& table_;
  std::function<AlgorithmRun(std::size_t)> run_from_;
  std::uint64_t finished_ = 0, unsettled_ = 0;
};

} // namespace

std::function<Algorithm::Run> with_source_columns(Algorithm::Run* single, const NamedColumn& first_column) {
  return [single, first_column](const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& all,
                                const RunOptions& run_options) {
    if (all[option::kSourcesAs] != "columns") return single(graph, team, all, run_options);
    if (all.sources.empty()) refuse_on_all_ranks("there is no source to make a column for");
    AlgorithmRun run{{}, table_of(ids_ascending(graph))};
    std::vector<GlobalId> sources;
    for (std::set<GlobalId> seen; const GlobalId source : all.sources) {
      if (!seen.insert(source).second) continue;
      sources.push_back(source);
      run.result.columns.push_back({first_column.name + '_' + word_for(graph, all.names, source), first_column.values});
    }
    AlgorithmOptions one = all;
    one.set(option::kSourcesAs, "runs");
    SourceColumns program(run.result, [&](std::size_t i) {
      one.source = sources.at(i);
      return single(graph, team, one, {});
    });
    run.report = run_part_program(program, graph, team, run_options);
    if (run.report.cut_short) run.result.columns.resize(run.report.supersteps());
    run.report.cut_short = run.report.cut_short || program.has_unsettled_runs();
    return run;
  };
}

MemoryUse memory_of_source_columns(const AlgorithmOptions& options, const GraphShare& /*share*/) {
  if (options[option::kSourcesAs] != "columns") return {};
  const auto columns = static_cast<double>(options.sources.size());
  return {.per_vertex = 8 + 8 * columns, .columns = columns};
}

} // namespace pregel
