#include "option_warnings.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "file_endings.hpp"
#include "pregel/generators/generators.hpp"
#include "pregel/job/fault_injection.hpp"

namespace drivers {
namespace {

using Warnings = std::vector<OptionWarning>;

/// "sssp, msf".
template <class Predicate>
std::string algorithms_where(const Predicate& holds) {
  std::vector<std::string_view> names;
  for (const pregel::Algorithm& algorithm : pregel::algorithms())
    if (holds(algorithm)) names.push_back(algorithm.name);
  return fmt::format("{}", fmt::join(names, ", "));
}

void add_algorithm_warnings(const AlgorithmChoice& o, Warnings& warnings) {
  const pregel::Algorithm& algorithm = pregel::find_algorithm(o.algorithm);
  const auto reads_seed = [](const pregel::Algorithm& a) { return std::ranges::count(a.options, "seed") != 0; };
  if (o.seed && !reads_seed(algorithm)) {
    warnings.push_back(
        {fmt::format("--seed does not go with {}; it is for {}", o.algorithm, algorithms_where(reads_seed)),
         "the option has no effect on " + o.algorithm});
  }
  if (o.combiner == "off" && std::ranges::count(algorithm.by_part, o.variant) != 0) {
    const bool has_textbook = std::ranges::count(algorithm.variants, "textbook") != 0;
    warnings.push_back({fmt::format("--combiner off: {} combines no messages{}", o.algorithm,
                                    has_textbook ? "; --variant textbook does" : "")});
  }
  if (o.damping == 1.0 && !o.iterations && !o.is_limited()) {
    warnings.push_back({"with --damping 1 the ranks may swing for ever; give --iterations or --max-supersteps too",
                        "the run ends after 100,000 updates at most"});
  }
  for (const auto& [option, bias] : {std::pair{"--p", o.walk_p.value_or(1)}, {"--q", o.walk_q.value_or(1)}}) {
    if (bias >= 1e-3 && bias <= 1e3) continue;
    warnings.push_back({fmt::format("{}: {} is not a number from 0.001 to 1000", option, bias),
                        "a step of a walk may take very many trials"});
  }
}

void add_weight_warnings(const PregelOptions& o, Warnings& warnings) {
  if (!o.weighted) return;
  if (!o.generate.empty() && pregel::parse_generator(o.generate).weights == pregel::WeightKind::none) {
    warnings.push_back({fmt::format("--weighted: {} has no weights; add weights=int or weights=real to it", o.generate),
                        "each edge counts as 1"});
    return;
  }
  for (const AlgorithmChoice* choice : o.choices()) {
    const pregel::Algorithm& algorithm = pregel::find_algorithm(choice->algorithm);
    if (algorithm.reads_weights && std::ranges::count(algorithm.unweighted_variants, choice->variant) == 0) return;
  }
  const std::string variant = o.variant == "standard" ? "" : " --variant " + o.variant;
  const bool by_columns = std::ranges::count(o.columns, ',') == 2;
  const std::string asked =
      by_columns ? fmt::format("--columns {}: the third is the weight, and", o.columns) : "--weighted:";
  warnings.push_back({fmt::format("{} {}{} takes no notice of weights; {} do", asked, o.algorithm, variant,
                                  algorithms_where([](const pregel::Algorithm& a) { return a.reads_weights; })),
                      "each edge counts as 1"});
}

void add_file_name_warnings(const PregelOptions& o, Warnings& warnings) {
  const auto check = [&](const std::string& path, const char* what, const Endings& endings) {
    if (const auto reason = misleading_ending(path, what, endings))
      warnings.push_back({*reason, fmt::format("the file is written as {}", endings.front())});
  };
  check(o.metrics, "metrics", {".json"});
  check(o.timeline, "timelines", {".json"});
  check(o.old_ids, "results", kResultEndings);
  for (const AlgorithmChoice* choice : o.choices()) {
    check(choice->output, "results", kResultEndings);
    check(choice->trace, "traces", {".csv"});
    check(choice->trace_vertices, "traces", {".csv"});
  }
}

} // namespace

std::vector<OptionWarning> option_warnings(const PregelOptions& o, int ranks) {
  Warnings warnings;
  for (const AlgorithmChoice* choice : o.choices()) add_algorithm_warnings(*choice, warnings);
  add_weight_warnings(o, warnings);
  add_file_name_warnings(o, warnings);
  if (o.graph.empty() && o.generate.empty() && o.memory != "auto" && o.memory != "off")
    warnings.push_back({"--memory-limit looks at a graph: give --graph or --generate too"});
  for (const std::string& spec : o.inject) {
    // A restart may have fewer ranks than the launch whose faults it was given.
    if (const int rank = pregel::parse_fault(spec).rank; rank >= ranks && !o.resume)
      warnings.push_back({fmt::format("--inject {}: there is no rank {} among {}", spec, rank, ranks)});
  }
  return warnings;
}

} // namespace drivers
