#include "report.hpp"

#include <algorithm>
#include <cstddef>
#include <string>
#include <variant>

#include <fmt/format.h>

#include "common/input_report.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/phases.hpp"
#include "core/run/metrics.hpp"
#include "core/run/runtime.hpp"
#include "engine/program/option_effects.hpp"
#include "partition_stats.hpp"
#include "pregel/detail/engine/program/algorithm.hpp"
#include "pregel/error.hpp"
#include "pregel/results/results.hpp"

namespace jobs {

double Outcome::median_seconds() const {
  std::vector<double> seconds;
  for (const RunSummary& run : runs) seconds.push_back(run.seconds);
  std::sort(seconds.begin(), seconds.end());
  const std::size_t n = seconds.size();
  return n % 2 == 1 ? seconds[n / 2] : (seconds[n / 2 - 1] + seconds[n / 2]) / 2;
}

bool Outcome::cut_short() const {
  return std::ranges::any_of(runs, &RunSummary::cut_short);
}

std::string why_cut_short(const AlgorithmChoice& choice, const Outcome& outcome) {
  const auto run = std::ranges::find_if(outcome.runs, &RunSummary::cut_short);
  const std::string stopped = fmt::format("{} was stopped after {} superstep{}", choice.algorithm, run->supersteps,
                                          run->supersteps == 1 ? "" : "s");
  if (choice.algorithm == "classify") return stopped + ", as its epochs had ended: its result is not final";
  return choice.is_limited() ? stopped + ", as --max-supersteps says, before it had ended: its result is not final"
                             : stopped + ", as its values still change by --tolerance or more: its result is not final";
}

std::vector<std::string> screen_lines(const core::Communicator& comm, const AlgorithmChoice& choice,
                                      const pregel::LoadedGraph& loaded, const pregel::NameDirectory* names,
                                      const Outcome& outcome) {
  const pregel::RunReport& report = outcome.last.report;
  const double seconds = outcome.median_seconds();
  std::vector<std::string> lines;
  lines.push_back(fmt::format("{}: {} superstep{} in {:.4f} s, {} messages", choice.algorithm, report.supersteps(),
                              report.supersteps() == 1 ? "" : "s", seconds, report.messages_sent()));
  const pregel::Variant& variant = pregel::find_algorithm(choice.algorithm).variant(choice.parameters.variant);
  if (seconds > 0 && !variant.by_part) // by parts, most edges need no message
    lines.back() += fmt::format(", {:.1f} M edges/s", static_cast<double>(report.messages_sent()) / seconds / 1e6);
  if (!report.slower_method.empty()) lines.push_back("  slower method: " + report.slower_method);
  if (const nlohmann::json& async = outcome.async; !async.is_null()) {
    lines.push_back(fmt::format("  {}, {}: {} vertex computations, clock lead at most {}", async.value("mode", ""),
                                async.value("schedule", ""), report.vertex_computations(),
                                async.at("clock_lead").at("max").dump()));
  }
  for (const auto& [name, value] : report.aggregates) lines.push_back(fmt::format("  {} = {}", name, value));
  if (outcome.path) {
    const std::vector<std::string> path = outcome.path->lines(loaded.graph.weighted);
    lines.insert(lines.end(), path.begin(), path.end());
    if (outcome.path->vertices.empty() && choice.asked.contains("cutoff")) lines.back() += " within the cutoff";
  }
  if (choice.top == 0) return lines;
  if (pregel::result_kind(pregel::find_algorithm(choice.algorithm), choice.parameters) == pregel::ResultKind::edges) {
    for (const pregel::TopEdge& edge : pregel::top_edges(comm, outcome.last.result, names, choice.top))
      lines.push_back(fmt::format("  {:<20} {}", edge.from + " " + edge.to, edge.weight));
    return lines;
  }
  for (const auto& [vertex, value] : pregel::top_vertices(comm, outcome.last.result, names, choice.top))
    lines.push_back(fmt::format("  {:<20} {}", vertex, value));
  const pregel::ResultTable& result = outcome.last.result;
  for (std::size_t column = 1; column < result.columns.size(); ++column) {
    if (result.columns[column].name != "weighted_degree") continue;
    lines.emplace_back("by weighted_degree:");
    for (const auto& [vertex, value] : pregel::top_vertices(comm, result, names, choice.top, column))
      lines.push_back(fmt::format("  {:<20} {}", vertex, value));
  }
  return lines;
}

nlohmann::json entry_of(const core::Communicator& comm, const AlgorithmChoice& choice,
                        const pregel::DistributedGraph& graph, const Outcome& outcome, double output_seconds,
                        bool with_supersteps) {
  nlohmann::json entry = outcome.last.report.to_json(with_supersteps);
  entry["algorithm"] = choice.algorithm;
  for (const std::string_view score : pregel::find_algorithm(choice.algorithm).meaning.scores)
    entry[std::string(score)] = entry["aggregates"].value(std::string(score), nlohmann::json());
  if (!outcome.last.result.labels.empty()) entry["labels"] = outcome.last.result.labels;
  entry["mode"] = "sync";
  if (!outcome.async.is_null()) entry.update(outcome.async);
  entry["variant"] = choice.parameters.variant;
  entry["vertices"] = graph.vertex_count;
  entry["edges"] = graph.edge_count;
  entry["arcs"] = graph.arc_count;
  entry["partition"] = pregel::partition_name(graph.partitioner.kind());
  entry["layout"] = graph.segments.built() ? "segments" : "rows";
  entry["arc_balance"] = balance_of(comm, graph.held_arcs());
  entry["cut_hubs"] = graph.cut.hub_count;
  entry["directed"] = graph.directed;
  entry["run_seconds"] = outcome.median_seconds();
  entry["checkpoint_seconds"] = outcome.last.report.checkpoint_seconds;
  entry["restore_seconds"] = outcome.last.report.restore_seconds;
  entry["output_seconds"] = output_seconds;
  entry["graph_bytes"] = core::all_reduce_value(comm, graph.bytes(), core::Reduce::sum);
  entry["graph_fingerprint"] = fmt::format("{:016x}", graph.fingerprint);
  entry["cut_short"] = outcome.cut_short();
  if (outcome.path) entry["path"] = outcome.path->to_json();
  entry["runs"] = nlohmann::json::array();
  for (const RunSummary& run : outcome.runs) {
    nlohmann::json one{{"run_seconds", run.seconds}, {"supersteps", run.supersteps}};
    if (!run.source.empty()) one["source"] = run.source;
    if (run.cut_short) one["cut_short"] = true;
    entry["runs"].push_back(one);
  }
  return entry;
}

nlohmann::json plan_of(pregel::detail::PlanChoice method, const pregel::DistributedGraph& graph,
                       const Outcome& outcome) {
  if (const std::string& slower = outcome.last.report.slower_method; !slower.empty())
    method = {"method", "plain supersteps", slower};
  nlohmann::json plan = {{"method", {{"value", method.value}, {"reason", method.reason}}}};
  for (const auto& [subject, value, reason] : pregel::detail::choices_of(graph))
    plan[subject] = {{"value", value}, {"reason", reason}};
  return plan;
}

/// The first entry's fields, and the other entries as the list "then".
static nlohmann::json listed(const std::vector<nlohmann::json>& entries) {
  nlohmann::json document = entries.front();
  for (std::size_t i = 1; i < entries.size(); ++i) {
    nlohmann::json entry = entries[i];
    for (const nlohmann::json& written : entry["checkpoints"]) document["checkpoints"].push_back(written);
    for (const char* of_the_job : {"checkpoints", "recoveries"}) entry.erase(of_the_job);
    document["then"].push_back(entry);
  }
  return document;
}

namespace {

/// The first column's value at `vertex`, of whichever rank has it. Collective.
double value_at(const core::Communicator& comm, const pregel::ResultTable& result, pregel::GlobalId vertex) {
  double value = -1;
  const auto row = std::ranges::lower_bound(result.ids, vertex);
  if (row != result.ids.end() && *row == vertex) {
    const auto place = static_cast<std::size_t>(row - result.ids.begin());
    value = std::visit(
        [place]<class T>(const std::vector<T>& values) -> double {
          if constexpr (std::is_arithmetic_v<T>)
            return static_cast<double>(values[place]);
          else
            return -1;
        },
        result.columns.front().values);
  }
  return core::all_reduce_value(comm, value, core::Reduce::max);
}

} // namespace

std::vector<std::string> NamedPath::lines(bool weighted) const {
  if (vertices.empty()) return {fmt::format("  no path from {} to {}", source, target)};
  std::vector<std::string> lines{fmt::format("  path from {} to {}: {} edge{}{}", source, target, weights.size(),
                                             weights.size() == 1 ? "" : "s",
                                             weighted ? fmt::format(", length {}", length.value_or(0)) : "")};
  for (std::size_t i = 0; i < vertices.size(); ++i) {
    const bool has_weight = weighted && i > 0;
    lines.push_back(has_weight ? fmt::format("    {:<20} {}", vertices[i], weights[i - 1])
                               : fmt::format("    {}", vertices[i]));
  }
  return lines;
}

nlohmann::json NamedPath::to_json() const {
  return {{"source", source},
          {"target", target},
          {"length", length ? nlohmann::json(*length) : nlohmann::json(nullptr)},
          {"vertices", vertices},
          {"weights", weights}};
}

static NamedPath find_path(const core::Communicator& comm, const pregel::LoadedGraph& loaded,
                           const pregel::ResultTable& result, const std::string& source, const std::string& target,
                           pregel::GlobalId target_id) {
  NamedPath path{source, target, {}, {}, {}};
  const std::vector<pregel::PathStep> steps = pregel::path_to(loaded.graph, result, target_id);
  if (steps.empty()) return path;
  path.length = value_at(comm, result, target_id);
  std::vector<pregel::GlobalId> ids;
  for (const pregel::PathStep& step : steps) ids.push_back(step.vertex);
  for (std::size_t i = 1; i < steps.size(); ++i) path.weights.push_back(steps[i].weight);
  if (loaded.names)
    path.vertices = loaded.names->names_of(comm, ids);
  else
    for (const pregel::GlobalId id : ids) path.vertices.push_back(std::to_string(number(id)));
  return path;
}

void take_path(const core::Communicator& comm, const AlgorithmChoice& choice, const pregel::LoadedGraph& loaded,
               pregel::GlobalId target, Outcome& outcome) {
  pregel::ResultTable& result = outcome.last.result;
  if (!outcome.cut_short()) outcome.path = find_path(comm, loaded, result, choice.source, choice.target, target);
  if (!choice.parameters[pregel::option::kParents])
    std::erase_if(result.columns, [](const auto& column) { return column.name == "parent"; });
}

void JoinedResults::add(std::string_view algorithm, const pregel::ResultTable& result) {
  if (table_.columns.empty())
    table_.ids = result.ids;
  else if (table_.ids != result.ids)
    throw pregel::GraphError(fmt::format("the result of {} has other vertices than those before it", algorithm));
  for (const pregel::NamedColumn& column : result.columns) {
    const std::string wanted = fmt::format("{}_{}", algorithm, column.name);
    std::string name = wanted;
    while (!runs_.try_emplace(name, 1).second) name = fmt::format("{}_{}", wanted, ++runs_[wanted]);
    table_.columns.push_back({name, column.values});
    if (result.labels.contains(column.name)) table_.labels[name] = result.labels.at(column.name);
    if (result.typed.contains(column.name)) table_.typed.emplace(name, result.typed.at(column.name));
  }
}

/// The largest costs of any rank, for each phase that has occurred. Collective.
static nlohmann::json phases_of(const core::Communicator& comm) {
  std::vector<double> costs;
  for (const core::detail::PhaseCost& cost : core::detail::take_phase_costs())
    costs.insert(costs.end(),
                 {cost.seconds, static_cast<double>(cost.peak_bytes), static_cast<double>(cost.bytes_sent)});
  core::all_reduce(comm, std::span(costs), core::Reduce::max);
  nlohmann::json phases = nlohmann::json::array();
  for (std::size_t p = 0; p < core::detail::kPhaseNames.size(); ++p) {
    const auto peak = static_cast<std::uint64_t>(costs[3 * p + 1]);
    if (peak == 0) continue;
    phases.push_back({{"name", core::detail::kPhaseNames[p]},
                      {"seconds", costs[3 * p]},
                      {"peak_rss_bytes", peak},
                      {"bytes_sent", static_cast<std::uint64_t>(costs[3 * p + 2])}});
  }
  return phases;
}

nlohmann::json metrics_of(const pregel::Job& job, const PregelOptions& options, const JobFacts& facts,
                          const std::vector<nlohmann::json>& entries) {
  const core::Communicator& comm = job.world();
  const nlohmann::json recoveries = job.recoveries().to_json(comm);
  const nlohmann::json phases = phases_of(comm);
  const std::uint64_t peak =
      core::all_reduce_value(comm, std::uint64_t{core::peak_resident_bytes()}, core::Reduce::max);
  const std::uint64_t on_disk =
      core::all_reduce_value(comm, core::detail::bytes_written_to_disk() - facts.disk_bytes_before, core::Reduce::sum);
  return core::agree(comm, [&] {
    nlohmann::json document = listed(entries);
    document.update(
        {{"ranks", comm.size()},
         {"threads", options.threads},
         {"load_seconds", facts.load_seconds},
         {"read_seconds", facts.read_seconds},
         {"bindings", core::to_json(facts.bindings)},
         {"peak_rss_bytes", peak},
         {"temporary_bytes_written", on_disk},
         {"phases", phases},
         {"resumed_from", job.resumed_from() ? nlohmann::json(*job.resumed_from()) : nlohmann::json(nullptr)},
         {"recoveries", recoveries}});
    if (!facts.notes.plan.choices.empty()) document["input"] = input_report(facts.notes.plan, facts.notes.rows);
    if (facts.notes.vertex_rows)
      document["vertex_input"] = input_report(facts.notes.vertex_plan, facts.notes.vertex_rows);
    nlohmann::json stamp = core::build_stamp();
    stamp.update({{"command_line", options.command_line},
                  {"seed", options.seed_or_usual()},
                  {"graph", facts.graph},
                  {"graph_fingerprint", document["graph_fingerprint"]}});
    if (!options.stragglers.empty()) stamp["straggler"] = options.stragglers;
    document.erase("graph_fingerprint");
    document["stamp"] = stamp;
    return document;
  });
}

} // namespace jobs
