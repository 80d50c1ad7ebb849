// Similarity of two vertices by their c common neighbours, with degrees a and b: Jaccard c / (a + b - c), cosine
// c / sqrt(a b), overlap c / min(a, b), and Adamic-Adar, the sum of 1 / ln(degree) over the common neighbours.
// Direction is ignored, and neighbours are a set.
//
// With weights, a and b are the sums of the weights, and c is the sum of the smaller weight at each common neighbour. For
// the cosine, they are the sums of the squares and of the products.
#include "similarity.hpp"

#include "algorithms/edge_weights.hpp"
#include "algorithms/kernel_support.hpp"
#include "engine/program/option_effects.hpp"

namespace pregel {

void SimilarityProgram::step(GraphPart& part) {
  if (!std::exchange(is_prepared_, true)) {
    degrees_.resize(graph_.slot_count());
    for (std::uint32_t v = 0; v < graph_.local_count; ++v)
      degrees_[v] = static_cast<std::uint32_t>(graph_.in_arcs.length(v));
    part.update_mirrors(degrees_);
    if (question_.is_weighted) prepare_weights(part);
    if (question_.measure == Measure::adamic_adar) {
      terms_.resize(degrees_.size());
      std::ranges::transform(degrees_, terms_.begin(),
                             [](double degree) { return degree > 1 ? 1 / std::log(degree) : 0; });
    }
    prepare(part);
  }
  part.stay_active();
  if (part.superstep() == 0) return;
  next_ = number(add_batch(part, GlobalId{next_}));
  if (GlobalId{next_} == kNoVertex) part.halt();
}

core::checkpoint::Part SimilarityProgram::save() {
  core::checkpoint::Part tables;
  tables.emplace_back("direct", matches.size()).add<GlobalId>("target", members_of(matches, &Match::from));
  tables.back().add<GlobalId>("to", members_of(matches, &Match::to));
  tables.back().add<double>("score", members_of(matches, &Match::score));
  return tables;
}

/// The rows of a vertex come from one rank, in their order.
void SimilarityProgram::restore(GraphPart& /*part*/, const core::checkpoint::Part& tables) {
  const core::checkpoint::Table& table = core::checkpoint::require_table(tables, "direct");
  if (table.rows() == 0) return;
  const std::span<const GlobalId> from = table.column<GlobalId>("target"), to = table.column<GlobalId>("to");
  const std::span<const double> scores = table.column<double>("score");
  matches.resize(table.rows());
  for (std::size_t row = 0; row < matches.size(); ++row) matches[row] = {from[row], to[row], scores[row], 0};
  std::ranges::stable_sort(matches, {}, &Match::from);
}

namespace {

constexpr KernelOption<std::uint64_t> kBestMatches{.name = "best",
                                                   .default_value = 10,
                                                   .help = "number of most similar vertices to list per vertex",
                                                   .least = 1,
                                                   .most = 1e9};

const std::vector<std::string>& measure_names() {
  static const std::vector<std::string> names{"jaccard", "cosine", "overlap", "adamic-adar"};
  return names;
}

constexpr KernelOption<std::string_view> kGivenPairs{
    .name = "pairs", .help = "list or table of the pairs to compare, instead of --best"};

GraphNeeds similarity_needs(const AlgorithmOptions& options) {
  if (options.given(kBestMatches) && (options.pairs || options.given(kGivenPairs)))
    refuse_on_all_ranks("give either " + core::option_name("best") + " or " + core::option_name("pairs"));
  const bool weighted = options[option::kWeighted];
  if (weighted && options.text("measure") == "adamic-adar")
    refuse_on_all_ranks("adamic-adar has no weighted definition; take another " + core::option_name("measure") +
                        ", or leave " + core::option_name("weighted") + " out");
  return {.path = MessagePath::both_ways, .weights = weighted, .simple = !weighted};
}

/// A vertex has no more matches than there are vertices, or paths of two edges from it. All vertices together have as many
/// such paths as the squares of their degrees.
MemoryUse similarity_memory(const AlgorithmOptions& options, const GraphShare& share) {
  constexpr double kVertexBytes = 30, kMatchBytes = 58, kBytesInABatch = 96;
  const double vertices = std::floor(share.vertices * share.ranks), edges = std::floor(share.edges * share.ranks);
  const auto best = static_cast<double>(options[kBestMatches]);
  const double degree = 2 * edges / std::max(1.0, vertices);
  const double paths = std::max(degree * degree, share.squared_rows / std::max(1.0, share.vertices));
  const double batch = std::min(share.arcs, static_cast<double>(SimilarityProgram::kItemsOfBatch) + share.longest_row);
  // Each thread counts for all vertices. The matches of a batch travel, and are written in another order.
  const double fetched = share.ranks == 1 ? 0 : 60 * std::min(10.0, best);
  const double asking = options.sources.empty()
                            ? 1
                            : std::min(1.0, static_cast<double>(options.sources.size()) / std::max(1.0, vertices));
  const double weighted = options[option::kWeighted] ? 1 : 0; // both tables of arcs are copied
  return {.per_vertex = kVertexBytes + 24 * weighted + asking * kMatchBytes * std::min({paths, best, vertices}),
          .per_edge = 48 * weighted,
          .per_mirror = 90 + 16 * weighted,
          .further = (12 * share.threads + asking * fetched) * share.vertices + kBytesInABatch * batch};
}

AlgorithmRun run_similarity(const DistributedGraph& graph, core::ThreadTeam& team, const AlgorithmOptions& options,
                            const RunOptions& run_options) {
  (void)similarity_needs(options);
  const auto named = std::ranges::find(measure_names(), options.text("measure", measure_names().front()));
  if (named == measure_names().end()) refuse_on_all_ranks("there is no measure '" + options.text("measure") + "'");
  if (options.pairs && !options.sources.empty())
    refuse_on_all_ranks("give either " + core::option_name("sources") + " or " + core::option_name("pairs"));
  const Comparison question{static_cast<Measure>(named - measure_names().begin()), options[option::kWeighted],
                            options.names};
  if (question.is_weighted) {
    if (!graph.weighted && graph.edge_count != 0)
      refuse_on_all_ranks("a weighted similarity needs a graph that was read with " + core::option_name("weighted"));
    require_non_negative_weights(graph, options.names, "similarity needs");
  }
  const std::unique_ptr<SimilarityProgram> program =
      options.pairs ? given_pairs(graph, question, *options.pairs)
                    : best_matches(graph, question, options[kBestMatches], options.sources);
  AlgorithmRun run{run_part_program(*program, graph, team, run_options), {}};
  const std::deque<Match>& matches = program->matches;
  run.result = table_of(members_of(matches, &Match::from), NamedColumn{"to", members_of(matches, &Match::to)},
                        NamedColumn{"similarity", members_of(matches, &Match::score)});
  run.result.has_directed_rows = true;
  return run;
}

} // namespace

Algorithm similarity_algorithm() {
  return {.name = "similarity",
          .summary = "similarity by common neighbours: the best matches of each vertex, or given pairs",
          .variants = {{.by_part = true}},
          .parameters = {{.name = "measure",
                          .help = "score to compute from the common neighbours",
                          .type = Parameter::Type::text,
                          .choices = measure_names()},
                         kBestMatches,
                         kGivenPairs},
          .reads = {.sources = SourceUse::any},
          .capabilities = {.lacks = {"trace-vertices"}},
          .meaning = {.result = ResultKind::edges, .accuracy = Accuracy::exact},
          .time = {.growth = 0.4},
          .needs = similarity_needs,
          .memory = similarity_memory,
          .run = run_similarity};
}

} // namespace pregel
