// Cases in which a result follows its documented rule, and is likely to be taken for another. Each function returns a
// warning or an empty string, and is collective.
#include <fmt/format.h>

#include "core/mpi/collectives.hpp"
#include "engine/program/shared_options.hpp"
#include "io/formats/plan_subjects.hpp"
#include "question.hpp"
#include "tables/column_names.hpp"

namespace jobs {
namespace {

std::string warn_of_lost_sources(const Question& q) {
  if (!q.keeps_last_source() || !q.is_result_used) return "";
  std::string line = fmt::format("the result is that of the last of the {} sources alone", q.sources.size());
  if (!has_feature(q.choice.run(), "sources-as")) return line;
  return line + "; --sources-as set takes them together, and --sources-as columns gives each a column";
}

std::string warn_of_hops(const Question& q) {
  if (q.algorithm.meaning.weights != pregel::WeightUse::lengths || !has_feature(q.choice.run(), "weighted") ||
      q.graph.weighted || q.declines_weights)
    return "";
  const std::string column = pregel::detail::chosen_in(q.notes.plan, pregel::detail::kUnusedNumbers);
  const bool is_pointless_without = !q.algorithm.takes_sources(); // centralities often go by hops
  if (!column.empty() && q.input.columns.empty() && (is_pointless_without || tables::names_length(column)))
    return fmt::format(
        "{} counts hops, as {} was not read as weights; --weighted reads weights, and --columns SOURCE,TARGET leaves "
        "them out",
        q.choice.algorithm, column);
  if (pregel::detail::chosen_in(q.notes.plan, pregel::detail::kCountedRepeats).empty()) return "";
  return q.choice.algorithm +
         " counts hops, so --multi-edges sum has nothing to add; with --weighted, repeats make an edge longer";
}

/// Other algorithms warn of unread weights in any case.
std::string warn_of_counted_rows(const Question& q) {
  if (q.algorithm.meaning.weights != pregel::WeightUse::further_columns || !q.graph.weighted || !q.notes.unread_weights)
    return "";
  return "--multi-edges sum counts rows, as the table's weights were not read; read the graph with its weights to add "
         "these up";
}

std::string warn_of_both_directions(const Question& q) {
  const pregel::DistributedGraph& graph = q.graph;
  if (graph.directed || !q.algorithm.meaning.counts_repeats || q.input.multi_edges != "auto" ||
      graph.arc_count == graph.edge_count) // loops alone
    return "";
  bool are_doubled = true;
  for (std::uint32_t v = 0; v < graph.local_count && are_doubled; ++v) {
    const std::span<const pregel::Slot> row = graph.in_arcs.row(v);
    for (std::size_t i = 0; i < row.size() && are_doubled; i += index(row[i]) == v ? 1U : 2U)
      are_doubled = index(row[i]) == v || (i + 1 < row.size() && row[i + 1] == row[i]);
  }
  if (core::all_reduce_value(*graph.comm, are_doubled ? 1 : 0, core::Reduce::min) == 0) return "";
  return "every edge is listed twice, as in both directions, and counts twice; --symmetrise merges them, and "
         "--multi-edges keep confirms them";
}

std::string warn_of_loops(const Question& q) {
  if (q.choice.algorithm != "degree") return "";
  const std::string asked = q.choice.parameters.text("count-loops");
  if (q.graph.directed)
    return asked == "once" ? "--count-loops is for undirected graphs; here a self-loop is an in-edge and an out-edge"
                           : "";
  if (!asked.empty() || q.graph.arc_count == 2 * q.graph.edge_count) return "";
  return "a self-loop adds 1 to a degree here, and 2 in igraph and NetworkX; choose with --count-loops once or twice";
}

std::string warn_of_mutual_edges(const Question& q) {
  if (q.choice.algorithm != "kcore") return "";
  const std::string asked = q.choice.parameters.text("count-mutual");
  if (!q.graph.directed) return asked == "twice" ? "--count-mutual is for directed graphs" : "";
  if (!asked.empty() || pregel::detail::chosen_in(q.notes.plan, pregel::detail::kMutualEdges).empty()) return "";
  return "two vertices with an edge in each direction add 1 to each other's degree here, and 2 in igraph and NetworkX; "
         "choose with --count-mutual once or twice";
}

/// Of a graph whose edges all lead from one kind of vertices to the other.
std::string warn_of_one_way(const Question& q) {
  if (!q.input.bipartite || q.input.directed || !q.graph.directed || !q.algorithm.meaning.follows_paths) return "";
  return "the bipartite graph is directed, so no path goes on from a target; --undirected lets edges lead both ways, "
         "and "
         "--directed confirms the direction";
}

/// Some labels swap for ever in most graphs, and the report counts them. If all do, there are no communities.
std::string warn_of_unsettled_labels(const Question& q) {
  constexpr double kUselessShare = 0.99;
  const double count = q.aggregate("unsettled");
  if (q.choice.algorithm != "cdlp" || q.choice.parameters.given(pregel::option::kIterations) || q.outcome.cut_short() ||
      count <= kUselessShare * static_cast<double>(q.graph.vertex_count))
    return "";
  return fmt::format(
      "the labels of {} of {} vertices have not settled, and those of a pair or a star swap for ever; state "
      "--iterations, or use leiden",
      count, q.graph.vertex_count);
}

/// A longer path than the one that was found has at least as many inner vertices as that has edges. The diameter
/// of a network with a giant component is by convention that of this component, and the question says so.
std::string warn_of_other_components(const Question& q) {
  if (q.choice.algorithm != "diameter" || q.outcome.cut_short()) return "";
  const pregel::ResultTable& result = q.outcome.last.result;
  const auto& eccentricities = std::get<std::vector<std::int64_t>>(result.columns.front().values);
  constexpr double kSmallestGiant = 1000;
  const auto is_reached = [](std::int64_t eccentricity) { return eccentricity != pregel::kUnreachableDepth; };
  const double reached = core::all_reduce_value(
      *q.graph.comm, static_cast<double>(std::ranges::count_if(eccentricities, is_reached)), core::Reduce::sum);
  if (reached >= kSmallestGiant && 2 * reached > static_cast<double>(q.graph.vertex_count)) return "";
  double inner = 0;
  for (std::size_t row = 0; row < result.ids.size(); ++row) {
    const auto v = eccentricities[row] == pregel::kUnreachableDepth ? q.graph.find(result.ids[row]) : std::nullopt;
    if (v && q.graph.degree(index(*v)) >= 2) ++inner;
  }
  if (core::all_reduce_value(*q.graph.comm, inner, core::Reduce::sum) < std::max(1.0, q.aggregate("diameter")))
    return "";
  return "the graph is not connected, and a component that was not searched may have a larger diameter; "
         "--largest-component chooses the largest";
}

} // namespace

std::vector<std::string> warnings_about(const Question& question) {
  std::vector<std::string> lines;
  for (const auto check :
       {warn_of_lost_sources, warn_of_hops, warn_of_counted_rows, warn_of_both_directions, warn_of_loops,
        warn_of_mutual_edges, warn_of_one_way, warn_of_unsettled_labels, warn_of_other_components})
    if (std::string line = check(question); !line.empty()) lines.push_back(std::move(line));
  return lines;
}

} // namespace jobs
