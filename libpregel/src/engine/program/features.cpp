#include "engine/program/features.hpp"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/error.hpp"
#include "core/run/option_name.hpp"
#include "engine/program/option_effects.hpp"
#include "pregel/detail/engine/async/forms.hpp"

namespace pregel {
namespace {

using Features = std::vector<std::string_view>;

struct FeatureRule {
  std::string_view feature;
  const char* consequence;    ///< where an algorithm lacks it; null: it is refused
  bool is_shared = false;     ///< one algorithm of a job that has it is enough
  const char* condition = ""; ///< beyond algorithm and variant
};
constexpr const char* kNoEffect = ""; // no value depends on the option, so it is accepted silently
constexpr FeatureRule kFeatureRules[] = {
    {"weighted", kNoEffect},
    {"seed", kNoEffect},
    {"combiner off", kNoEffect},
    {"layout", nullptr, true},
    {"hub-threshold", nullptr, true, ", with their combiner and without a trace"},
    {"compress-exchange", kNoEffect, true},
    {"overlap-exchange", kNoEffect, true},
    {"relay-exchange", kNoEffect, true},
    {"log-messages", nullptr},
    {"trace-vertices", nullptr},
    {"joined", nullptr},
    {"mode", nullptr},
    {"serialisable", nullptr},
    {"from", nullptr, false, ", in their standard variants, without parents, floats or a number of iterations"}};

struct Exclusion {
  Features causes, excluded;
};
const std::vector<Exclusion>& exclusions() {
  // clang-format off
  static const std::vector<Exclusion> all{
      {{"serialisable", "not-serialisable", "mode"},
       {"combiner off", "trace", "trace-vertices", "log-messages", "layout segments", "hub-threshold",
        "compress-exchange", "overlap-exchange", "relay-exchange", "dry-run", "partition-stats", "delta",
        "watch", "window"}},
      {{"delta", "watch", "window"},
       {"then", "repeat", "sources", "sources-as", "target", "values", "max-supersteps", "relabel", "log-messages",
        "trace-vertices", "partition-stats"}},
      {{"partition-stats"},
       {"output", "joined", "trace", "trace-vertices", "timeline", "save-graph", "old-ids", "top", "summary", "target",
        "monitor", "dry-run", "checkpoint-dir", "checkpoint-memory", "then", "light-trace"}},
      {{"repeat", "sources"}, {"trace", "trace-vertices", "checkpoint-dir", "checkpoint-memory"}},
      {{"sources-as columns"},
       {"parents", "top", "max-supersteps", "combiner off", "trace", "trace-vertices", "log-messages"}},
      {{"sources-as rows"}, {"parents", "joined"}}};
  // clang-format on
  return all;
}

bool lists(const Features& list, std::string_view word) {
  return std::ranges::contains(list, word);
}

/// Whether a request for weights would ask for another result, which the run cannot give. To wcc, weights mean nothing.
bool has_weighted_definition(const AskedRun& run) {
  const Algorithm& row = run.algorithm;
  return row.reads.weights || row.meaning.disregards_weights || lists(row.capabilities.lacks, "weighted");
}

/// Of a feature that the algorithm lacks; null if it is refused.
const char* consequence_of(const FeatureRule& rule, const AskedRun& run) {
  if (rule.feature == "weighted" && has_weighted_definition(run)) return nullptr;
  return lists(run.algorithm.capabilities.ignores, rule.feature) ? kNoEffect : rule.consequence;
}

bool is_silent(const char* consequence) {
  return consequence != nullptr && std::string_view(consequence) == kNoEffect;
}

/// The first of `features` that is asked for, as it is typed; or nothing. A switch asks for nothing with off or auto.
std::string first_asked(const AskedRun& run, const Features& features) {
  for (const std::string_view feature : features) {
    const auto found = run.asked.find(std::string(feature.substr(0, feature.find(' '))));
    if (found == run.asked.end()) continue;
    const auto& [name, value] = *found;
    if (name == "sources" && run.asked.contains("sources-as")) continue; // they are of one run
    const bool is_switch = name.ends_with("-exchange") || lists({"mode", "hub-threshold"}, name);
    if (feature == name ? is_switch && (value == "off" || value == "auto") : !feature.ends_with(' ' + value)) continue;
    if (name == "weighted" && value == "implied") return "the weight in " + core::option_name("columns");
    if (name == "sources-as" && value == "set" && run.asked.contains("sources"))
      return "a set of " + core::option_name("sources");
    return name == "partition-stats" ? name : core::option_name(feature) + (name == "mode" ? ' ' + value : "");
  }
  return {};
}

std::string title_of(const AskedRun& run) {
  const std::string name(run.algorithm.name), variant = run.options.variant;
  return variant == run.algorithm.variants.front().name ? name
                                                        : name + ' ' + core::option_name("variant") + ' ' + variant;
}

void for_each_variant(const std::function<void(const AskedRun&)>& visit) {
  AlgorithmOptions options;
  for (const Algorithm& algorithm : algorithms()) {
    for (const Variant& variant : algorithm.variants) {
      options.variant = variant.name;
      visit({algorithm, options});
    }
  }
}

std::string unfit(const AskedRun& run, std::string_view feature) {
  AlgorithmOptions standard = run.options;
  standard.variant = run.algorithm.variants.front().name;
  const bool is_variants_fault = has_feature({run.algorithm, standard, run.asked}, feature);
  return fmt::format("{}{} does not go with {}; it is for {}", run.prefix, first_asked(run, {feature}), title_of(run),
                     is_variants_fault ? "the " + standard.variant + " variant" : users_of_feature(feature));
}

/// The options that only some algorithms read, as far as they were given and are not among `except`.
Features given_parameters(const AskedRun& run, const Features& except) {
  Features given;
  for (const auto& [name, value] : run.asked) {
    const auto reads = [&name = name](const Algorithm& other) { return other.has_option(name); };
    if (!lists(except, name) && name != "source" &&
        (name == "unknown-target" || std::ranges::any_of(algorithms(), reads)))
      given.emplace_back(name);
  }
  return given;
}

void check_exclusions(const AskedRun& run) {
  const auto refuse = [&](const std::string& option, const std::string& cause) {
    if (!option.empty() && !cause.empty()) throw core::InputError(run.prefix + option + " does not go with " + cause);
  };
  for (auto [causes, excluded] : exclusions()) {
    if (run.algorithm.takes_sources()) std::erase(causes, "sources"); // they are of one run
    refuse(first_asked(run, excluded), first_asked(run, causes));
  }
  if (lists({"bfs", "sssp"}, run.algorithm.name)) { // their vertex programs know one source and no cutoff
    refuse(first_asked(run, {"max-supersteps", "combiner off", "trace", "trace-vertices", "log-messages",
                             "relay-exchange", "delta", "watch", "window"}),
           first_asked(run, {"sources-as", "cutoff"}));
  }
  const AsyncForm* const form = run.algorithm.capabilities.async_form.get();
  if (form == nullptr) return;
  const std::string mode = first_asked(run, exclusions().front().causes);
  refuse(first_asked(run, given_parameters(run, form->options)), mode);
  if (form->reads_neighbors && !mode.ends_with("serialisable") && (!mode.empty() || !has_feature(run, "barriers"))) {
    throw core::InputError(fmt::format("{}{} reads its neighbours' values{}: give {}", run.prefix, title_of(run),
                                       mode.empty() ? "" : " in this mode", core::option_name("serialisable")));
  }
}

} // namespace

bool has_feature(const AskedRun& run, std::string_view feature) {
  const Algorithm& row = run.algorithm;
  const AlgorithmOptions& o = run.options;
  const Capabilities& capabilities = row.capabilities;
  const Variant& variant = row.variant(o.variant);
  if (lists(capabilities.lacks, feature) || lists(variant.lacks, feature)) return false;
  const bool has_barriers = !lists(capabilities.lacks, "barriers");
  const bool by_vertex = has_barriers && !variant.by_part, is_standard = o.variant == "standard";
  if (feature == "weighted")
    return row.reads.weights || (row.needs && row.needs(o).weights) || takes_weights_by_option(row);
  if (feature == "combiner off") return by_vertex;
  if (feature == "layout") return (by_vertex && capabilities.combines) || row.needs(o).dense;
  if (feature == "hub-threshold")
    return row.needs(o).hubs != HubSplit::whole &&
           first_asked(run, {"combiner off", "trace", "trace-vertices"}).empty();
  if (feature == "log-messages" || feature == "overlap-exchange") return by_vertex;
  if (lists({"compress-exchange", "relay-exchange", "trace-vertices", "barriers"}, feature)) return has_barriers;
  if (feature == "joined") return row.meaning.result != ResultKind::edges;
  if (feature == "from") {
    const bool converges = !o.given(option::kIterations) && o[option::kDamping] < 1 && o[option::kTolerance] > 0;
    return capabilities.incremental_form != nullptr && is_standard && converges && !o[option::kParents] &&
           o[option::kPrecision] == "double";
  }
  const AsyncForm* const form = is_standard ? capabilities.async_form.get() : nullptr;
  if (feature == "mode") return form != nullptr;
  if (feature.ends_with("serialisable")) return form != nullptr && form->reads_neighbors;
  if (form != nullptr && lists(form->options, feature)) return true;
  const auto own = std::ranges::find(row.parameters, feature == "target" ? "parents" : feature, &Parameter::name);
  return row.has_option(feature) && (own == row.parameters.end() || lists({"", o.variant}, own->variant));
}

std::string users_of_feature(std::string_view feature) {
  std::string names;
  const Algorithm* last = nullptr;
  for_each_variant([&](const AskedRun& run) {
    if (has_feature(run, feature) && std::exchange(last, &run.algorithm) != &run.algorithm)
      names += (names.empty() ? "" : ", ") + title_of(run);
  });
  for (const FeatureRule& rule : kFeatureRules) names += rule.feature == feature ? rule.condition : "";
  return names.empty() ? "vertex programs of your own" : names;
}

std::vector<OptionWarning> check_features(std::span<const AskedRun> runs) {
  std::vector<OptionWarning> warnings;
  for (const AskedRun& run : runs) {
    std::vector<FeatureRule> rules{
        {"not-serialisable", nullptr}, {"temperature", nullptr, true}, {"fixed-threshold", nullptr, true}};
    for (const std::string_view name : given_parameters(run, {"seed"})) rules.push_back({name, nullptr});
    rules.insert(rules.end(), std::begin(kFeatureRules), std::end(kFeatureRules));
    for (const FeatureRule& rule : rules) {
      const auto has_it = [&](const AskedRun& any) { return has_feature(any, rule.feature); };
      if (first_asked(run, {rule.feature}).empty() || has_it(run)) continue;
      if (rule.is_shared && (&run != runs.data() || std::ranges::any_of(runs, has_it))) continue;
      const AskedRun* culprit = &run;
      for (const AskedRun& other : runs)
        if (rule.is_shared && lists(other.algorithm.capabilities.ignores, rule.feature)) culprit = &other;
      const char* const consequence = consequence_of(rule, *culprit);
      const bool may_decline = rule.feature == "weighted" && runs.size() > 1;
      const std::string remedy =
          may_decline ? fmt::format("; --then \"{} --unweighted\" counts each edge as 1", run.algorithm.name) : "";
      if (consequence == nullptr) throw core::InputError(unfit(run, rule.feature) + remedy);
      if (!is_silent(consequence)) warnings.push_back({unfit(run, rule.feature), consequence});
    }
    check_exclusions(run);
  }
  return warnings;
}

const AsyncForm* possible_form(const AskedRun& run) {
  if (!has_feature(run, "mode")) return nullptr;
  const AsyncForm* const form = run.algorithm.capabilities.async_form.get();
  const auto& [causes, excluded] = exclusions().front();
  const bool may_resume = run.asked.contains("mode") && form->resumes_in_auto && first_asked(run, excluded).empty() &&
                          given_parameters(run, form->options).empty();
  return may_resume || !first_asked(run, causes).empty() ? form : nullptr;
}

std::string feature_matrix() {
  std::string text = "| algorithm |", line = "\n|--|";
  for (const FeatureRule& rule : kFeatureRules) {
    text += fmt::format(" `{}` |", rule.feature);
    line += "--|";
  }
  text += line;
  for_each_variant([&](const AskedRun& run) {
    if (!has_feature(run, "barriers")) return;
    text += fmt::format("\n| `{}` |", title_of(run));
    for (const FeatureRule& rule : kFeatureRules)
      text += has_feature(run, rule.feature)         ? " yes |"
              : is_silent(consequence_of(rule, run)) ? " – |"
              : consequence_of(rule, run) != nullptr ? " warn |"
                                                     : " no |";
  });
  text += "\n\n| any of | excludes |\n|--|--|\n";
  for (const auto& [causes, excluded] : exclusions())
    text += fmt::format("| `{}` | `{}` |\n", fmt::join(causes, "`, `"), fmt::join(excluded, "`, `"));
  return text;
}

} // namespace pregel
