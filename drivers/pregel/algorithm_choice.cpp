#include "algorithm_choice.hpp"

#include <algorithm>
#include <cctype>
#include <limits>
#include <string_view>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "command_line.hpp"
#include "core/error.hpp"
#include "pregel/algorithms/algorithm.hpp"

namespace drivers {
namespace {

using core::InputError;

void add_run_options(CLI::App& app, AlgorithmChoice& o) {
  app.add_option("--source", o.source,
                 "source vertex; bfs, sssp, ppr: required unless --sources is given; bc: all vertices by default")
      ->option_text("ID")
      ->group("Run");
  app.add_option("--sources", o.sources_file,
                 "file with one source per line; bfs, sssp, ppr: one run per source; bc: one run that sums over them")
      ->option_text("FILE")
      ->group("Run");
  app.add_option("--target", o.target, "bfs, sssp: print a shortest path from --source to this vertex")
      ->option_text("ID")
      ->group("Run");
  app.add_option(
         "--iterations", o.iterations,
         "number of iterations; pagerank, ppr, hits: replaces --tolerance; cdlp: 10 by default; random-walk: the walk "
         "length (default: 10); louvain, leiden: each is a full pass (default: 2); ising: each is a sweep (default: "
         "100)")
      ->check(whole_number())
      ->group("Run");
  app.add_option("--damping", o.damping, "pagerank, ppr: probability of following an edge (default: 0.85)")
      ->check(real_between(0, 1))
      ->group("Run");
  app.add_option("--tolerance", o.tolerance,
                 "stop when every vertex changes by less than this (default: 1e-9); pagerank, ppr: the default is "
                 "0.001/n on graphs with n > 1e6 vertices")
      ->check(real_between(0, std::numeric_limits<double>::max()))
      ->group("Run");
  app.add_option("--precision", o.precision, "pagerank, ppr, hits, gcn: floating-point type of values and messages")
      ->check(CLI::IsMember({"double", "float"}))
      ->capture_default_str()
      ->group("Run");
  app.add_option("--max-supersteps", o.max_supersteps,
                 "stop after N supersteps, with exit code 3 if the run is unfinished (default: no limit)")
      ->check(whole_number(1))
      ->group("Run");
  app.add_option(
         "--variant", o.variant,
         "implementation to use; pagerank: textbook ignores dangling vertices, local-halt is a deliberately wrong "
         "counter-example; sssp: textbook is plain Bellman-Ford; wcc: textbook propagates the minimum label; matching: "
         "textbook is Pregel's bipartite matching; gcn: sage is GraphSAGE; msf: contraction mutates the graph")
      ->option_text("NAME")
      ->capture_default_str()
      ->group("Run");
  app.add_option("--combiner", o.combiner, "combine messages to the same vertex; off delivers each one separately")
      ->check(CLI::IsMember({"on", "off"}))
      ->capture_default_str()
      ->group("Run");
  app.add_option("--values", o.values_file,
                 "initial vertex values; aggregate: `id value` per line; gcn: `id value value ...` per line")
      ->option_text("FILE")
      ->group("Run");
  app.add_option("--p", o.walk_p,
                 "random-walk: node2vec return parameter, above 1 to step back less often (default: 1)")
      ->check(real_between(1e-6, 1e6))
      ->group("Run");
  app.add_option("--q", o.walk_q,
                 "random-walk: node2vec in-out parameter, above 1 to stay near the previous vertex (default: 1)")
      ->check(real_between(1e-6, 1e6))
      ->group("Run");
  app.add_option("--resolution", o.resolution,
                 "louvain, leiden: modularity resolution, above 1 for more and smaller communities (default: 1)")
      ->check(real_between(0, 1e9))
      ->group("Run");
  app.add_option("--unknown-target", o.unknown_target,
                 "how a custom program treats a message or new edge to a missing vertex")
      ->check(CLI::IsMember({"error", "drop", "create"}))
      ->capture_default_str()
      ->group("Run");
  app.add_option("--layers", o.layers, "gcn: number of layers (default: 2)")->check(CLI::Range(1, 1000))->group("Run");
  app.add_option("--width", o.width, "gcn: features per vertex in each layer (default: 16)")
      ->check(CLI::Range(1, 4096))
      ->group("Run");
  app.add_option("--sample", o.sample, "gcn: neighbours sampled per vertex and layer by --variant sage (default: 10)")
      ->check(whole_number(1))
      ->group("Run");
  app.add_flag("--parents", o.parents, "bfs, sssp: also write each vertex's parent on a shortest path")->group("Run");
  app.add_option("--seed", o.seed, "random seed (default: 1)")->check(whole_number())->group("Run");
  app.add_option("--repeat", o.repeat,
                 "run N times and report median times; partition-stats also builds the graph N times")
      ->check(CLI::Range(1, 1000000))
      ->capture_default_str()
      ->group("Run");
}

void add_output_options(CLI::App& app, AlgorithmChoice& o) {
  app.add_option("--output", o.output,
                 "write the result of the last run: .csv or .tsv with a header, .h5, or else `id value` lines; add .gz "
                 "or .zst to compress text")
      ->option_text("FILE")
      ->group("Output");
  app.add_option("--trace", o.trace, "write a CSV row per superstep, with exact counts of delivered messages")
      ->option_text("FILE")
      ->group("Output");
  app.add_option("--trace-vertices", o.trace_vertices, "write a CSV row per vertex and superstep (for small graphs)")
      ->option_text("FILE")
      ->group("Output");
  app.add_option("--top", o.top, "print the N results with the largest values; msf, ktruss: these are edges")
      ->check(whole_number())
      ->group("Output");
  app.add_flag("--summary", o.summary, "print statistics: extremes, quantiles and distribution, or group sizes")
      ->group("Output");
}

bool reads(const pregel::Algorithm& algorithm, std::string_view option) {
  return std::ranges::find(algorithm.options, option) != algorithm.options.end();
}

/// Runs that would not end by themselves.
void check_end(const AlgorithmChoice& o) {
  if (o.iterations && o.tolerance)
    throw InputError("give either --iterations or --tolerance: one of them ends the run");
  if (o.tolerance == 0.0 && !o.is_limited())
    throw InputError("--tolerance 0 is never reached, as roundings go on for ever; give --max-supersteps too");
  if (o.iterations && o.variant != "standard") {
    throw InputError(
        fmt::format("--iterations goes with --variant standard only; use --max-supersteps with {}", o.variant));
  }
}

void check_words(const AlgorithmChoice& o) {
  const pregel::Algorithm& algorithm = known_algorithm(o.algorithm);
  const bool many_runs = o.repeat > 1 || !o.sources_file.empty();
  if (many_runs && !(o.trace.empty() && o.trace_vertices.empty()))
    throw InputError("--trace and --trace-vertices describe one run; leave --repeat and --sources out");
  if (std::ranges::find(algorithm.variants, o.variant) == algorithm.variants.end()) {
    throw InputError(
        fmt::format("--variant {}: {} has {}", o.variant, o.algorithm, fmt::join(algorithm.variants, ", ")));
  }
  for (const std::string_view option : given_algorithm_options(o)) {
    if (reads(algorithm, option) || option == "seed") continue; // see option_warnings()
    std::vector<std::string_view> readers;
    for (const pregel::Algorithm& other : pregel::algorithms())
      if (reads(other, option)) readers.push_back(other.name);
    if (readers.empty()) readers.emplace_back("vertex programs of your own");
    throw InputError(
        fmt::format("--{} does not go with {}; it is for {}", option, o.algorithm, fmt::join(readers, ", ")));
  }
  if (o.sample && o.variant != "sage") throw InputError("--sample goes with --variant sage only");
  check_end(o);
  if (o.precision != "double" && o.algorithm == "pagerank" && o.variant != "standard")
    throw InputError("--precision float goes with --variant standard only, not with " + o.variant);
  if ((o.parents || !o.target.empty()) && o.variant != "standard")
    throw InputError(fmt::format("--parents and --target go with --variant standard only, not with {}", o.variant));
  if (!o.target.empty() && !o.sources_file.empty())
    throw InputError("--target wants the path of one run: give --source instead of --sources");
  if (algorithm.takes_sources) {
    if (!o.source.empty() && !o.sources_file.empty()) throw InputError("give either --source ID or --sources FILE");
    return;
  }
  if (algorithm.needs_source && o.source.empty() == o.sources_file.empty()) {
    throw InputError(o.algorithm + " needs either --source ID or --sources FILE");
  }
  if (!algorithm.needs_source && !(o.source.empty() && o.sources_file.empty())) {
    throw InputError(o.algorithm + " has no source; leave --source and --sources out");
  }
}

/// Runs `check`; its errors say which --then they are about.
template <class F>
void in_words_of(const std::string& then, F&& check) {
  try {
    check();
  } catch (const InputError& error) {
    throw InputError(fmt::format("--then \"{}\": {}", then, error.what()));
  }
}

/// `first` as far as it means something to `algorithm`: the defaults of a --then.
AlgorithmChoice inherited(const AlgorithmChoice& first, const pregel::Algorithm& algorithm) {
  AlgorithmChoice choice = first;
  choice.output = choice.trace = choice.trace_vertices = {};
  if (!reads(algorithm, "target")) choice.target.clear();
  if (std::ranges::find(algorithm.variants, choice.variant) == algorithm.variants.end()) choice.variant = "standard";
  if (!algorithm.needs_source && !algorithm.takes_sources) choice.source = choice.sources_file = {};
  if (!reads(algorithm, "damping")) choice.damping.reset();
  if (!reads(algorithm, "tolerance")) choice.tolerance.reset();
  if (!reads(algorithm, "iterations")) choice.iterations.reset();
  if (!reads(algorithm, "precision")) choice.precision = "double";
  if (!reads(algorithm, "p")) choice.walk_p.reset();
  if (!reads(algorithm, "q")) choice.walk_q.reset();
  if (!reads(algorithm, "resolution")) choice.resolution.reset();
  if (!reads(algorithm, "unknown-target")) choice.unknown_target = "error";
  if (!reads(algorithm, "layers")) choice.layers.reset();
  if (!reads(algorithm, "width")) choice.width.reset();
  if (!reads(algorithm, "sample")) choice.sample.reset();
  if (!reads(algorithm, "seed")) choice.seed.reset();
  if (!reads(algorithm, "values")) choice.values_file.clear();
  choice.parents = choice.parents && reads(algorithm, "parents");
  return choice;
}

/// The words of a --then, without their quotes. A quote opens only at the start of a word or after `=`, and a backslash
/// escapes the closing one. CLI11's own splitter removes the quotes in some releases and keeps them in others.
std::vector<std::string> split_then(const std::string& text) {
  const auto is_blank = [&](std::size_t at) { return std::isspace(static_cast<unsigned char>(text[at])) != 0; };
  std::vector<std::string> words;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (is_blank(at)) continue;
    const bool starts_word = at == 0 || is_blank(at - 1);
    if (starts_word) words.emplace_back();
    const char first = text[at];
    if ((first != '\'' && first != '"' && first != '`') || !(starts_word || text[at - 1] == '=')) {
      words.back() += first;
      continue;
    }
    for (const std::size_t open = at++; text[at] != first; ++at) {
      if (at == text.size())
        throw InputError(fmt::format("the quote {} in {} is not closed", first, text.substr(open)));
      if (text[at] == '\\' && text[at + 1] == first) ++at;
      words.back() += text[at];
    }
  }
  return words;
}

/// Parses the words of a --then with `app`, which knows afterwards what was given.
void parse_words(CLI::App& app, const std::string& text, const CLI::App& job) {
  app.name(program_name());
  app.set_help_flag();
  std::vector<std::string> words = split_then(text);
  for (const std::string& word : words) {
    const std::string option = word.substr(0, word.find('='));
    const bool of_the_job = option.starts_with("-") && job.get_option_no_throw(option) != nullptr;
    if (of_the_job && app.get_option_no_throw(option) == nullptr)
      throw InputError(option + " is for the whole job; it does not go into a --then");
  }
  std::ranges::reverse(words); // as CLI11 wants them
  try {
    app.parse(std::move(words));
  } catch (const CLI::ParseError& error) {
    throw InputError(reason_of(app, error) + " (see " + program_name() + " --help)");
  }
}

} // namespace

const pregel::Algorithm& known_algorithm(const std::string& name) {
  suggest_known("algorithm", name, names_in(pregel::algorithms(), &pregel::Algorithm::name));
  return pregel::find_algorithm(name);
}

std::vector<std::string_view> given_algorithm_options(const AlgorithmChoice& o) {
  std::vector<std::string_view> given;
  if (o.damping) given.emplace_back("damping");
  if (o.tolerance) given.emplace_back("tolerance");
  if (o.iterations) given.emplace_back("iterations");
  if (o.precision != "double") given.emplace_back("precision");
  if (o.parents) given.emplace_back("parents");
  if (!o.target.empty()) given.emplace_back("target");
  if (o.walk_p) given.emplace_back("p");
  if (o.walk_q) given.emplace_back("q");
  if (o.resolution) given.emplace_back("resolution");
  if (o.unknown_target != "error") given.emplace_back("unknown-target");
  if (o.layers) given.emplace_back("layers");
  if (o.width) given.emplace_back("width");
  if (o.sample) given.emplace_back("sample");
  if (o.seed) given.emplace_back("seed");
  if (!o.values_file.empty()) given.emplace_back("values");
  return given;
}

void add_algorithm_options(CLI::App& app, AlgorithmChoice& choice) {
  app.add_option("algorithm", choice.algorithm, "what to compute (see below)")->required();
  add_run_options(app, choice);
  add_output_options(app, choice);
  for (const char* name : {"--source", "--sources", "--target", "--values", "--output"})
    app.get_option(name)->check(not_empty());
  for (const char* name : {"--trace", "--trace-vertices"}) app.get_option(name)->transform(output_name());
}

AlgorithmChoice parse_then(const std::string& text, const AlgorithmChoice& first, const CLI::App& job) {
  AlgorithmChoice choice;
  in_words_of(text, [&] {
    CLI::App glance;
    add_algorithm_options(glance, choice);
    parse_words(glance, text, job);
    choice = inherited(first, known_algorithm(choice.algorithm));
    CLI::App app;
    add_algorithm_options(app, choice);
    parse_words(app, text, job);
    // Of two ways to say one thing the one that was said here counts.
    const auto given = [&](const char* option) { return app.count(option) != 0; };
    if (given("--iterations") && !given("--tolerance")) choice.tolerance.reset();
    if (given("--tolerance") && !given("--iterations")) choice.iterations.reset();
    if (choice.variant != "sage" && !given("--sample")) choice.sample.reset();
    if (given("--source") && !given("--sources")) choice.sources_file.clear();
    if (given("--sources") && !given("--source")) choice.source.clear();
    if (given("--sources") && !given("--target")) choice.target.clear();
    if (given("--variant") && choice.variant != "standard") {
      if (!given("--parents")) choice.parents = false;
      if (!given("--target")) choice.target.clear();
    }
    choice.then = text;
  });
  return choice;
}
void check_choice(const AlgorithmChoice& choice) {
  if (choice.then.empty())
    check_words(choice);
  else
    in_words_of(choice.then, [&] { check_words(choice); });
}

} // namespace drivers
