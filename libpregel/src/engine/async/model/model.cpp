#include <algorithm>
#include <cmath>
#include <deque>
#include <functional>
#include <queue>
#include <string>
#include <tuple>

#include "model_graph.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

constexpr std::uint64_t kMostRecomputations = 10'000'000;

void require_sensible(const ModelOptions& o) {
  constexpr std::uint32_t kMostVertices = 1'000'000;
  if (o.edges.empty()) refuse_on_all_ranks("the model needs a graph with an edge");
  for (const auto& [source, target] : o.edges) {
    if (std::max(source, target) >= kMostVertices) refuse_on_all_ranks("the model's vertices must be below 1000000");
  }
  if (!(o.damping >= 0 && o.damping <= 0.999)) refuse_on_all_ranks("the model's damping must be from 0 to 0.999");
  if (o.workers == 0 || o.check_every == 0 || !(o.target > 0 && o.threshold > 0 && o.straggler_cost > 0))
    refuse_on_all_ranks("the model's workers, target, threshold, costs and checks must be above 0");
}

ModelRow model_queue(const ModelGraph& graph, const ModelCase& of) {
  using Running = std::tuple<double, std::uint64_t, std::uint32_t>; // when it finishes, the order of starting, vertex
  std::priority_queue<Running, std::vector<Running>, std::greater<>> running;
  std::deque<std::uint32_t> queue;
  std::vector<bool> queued(graph.size(), true);
  for (std::uint32_t v = 0; v < graph.size(); ++v) queue.push_back(v);
  const ModelOptions& options = graph.options();
  WatchedRanks ranks(graph);
  ModelRow row = of.row;
  for (std::uint64_t started = 0; row.recomputations < kMostRecomputations;) {
    while (!queue.empty() && running.size() < options.workers) {
      const std::uint32_t v = of.lifo ? queue.back() : queue.front();
      of.lifo ? queue.pop_back() : queue.pop_front();
      queued[v] = false;
      running.emplace(row.time + graph.cost(of, v), started++, v);
    }
    if (running.empty() || (row.recomputations % options.check_every == 0 && ranks.reached())) break;
    const auto [finish, order, v] = running.top();
    running.pop();
    row.time = finish;
    ++row.recomputations;
    const double before = ranks.all()[v];
    ranks.set(v, graph.recomputed(ranks.all(), v));
    if (std::abs(ranks.all()[v] - before) <= options.threshold) continue;
    for (const std::uint32_t target : graph.targets_of(v)) {
      if (!queued[target]) queue.push_back(target);
      queued[target] = true;
    }
  }
  row.reached = ranks.reached();
  return row;
}

} // namespace

ModelEdges textbook_small_world() {
  return {{0, 1},   {1, 2},   {2, 3},   {3, 4},   {3, 39},  {3, 40},  {3, 45},  {3, 57},  {4, 5},   {5, 6},
          {6, 33},  {6, 7},   {7, 8},   {8, 9},   {9, 10},  {10, 11}, {10, 22}, {11, 43}, {11, 12}, {12, 43},
          {12, 13}, {12, 23}, {13, 14}, {14, 38}, {14, 15}, {15, 16}, {16, 17}, {17, 18}, {18, 19}, {19, 20},
          {19, 53}, {20, 29}, {20, 13}, {20, 21}, {21, 22}, {22, 23}, {23, 24}, {23, 15}, {24, 25}, {24, 50},
          {24, 23}, {25, 26}, {25, 6},  {26, 27}, {26, 5},  {26, 54}, {27, 28}, {28, 29}, {29, 30}, {30, 31},
          {31, 32}, {31, 12}, {31, 52}, {32, 33}, {33, 48}, {33, 34}, {34, 35}, {34, 46}, {35, 36}, {35, 14},
          {36, 37}, {37, 38}, {38, 52}, {38, 39}, {39, 40}, {39, 19}, {40, 41}, {40, 59}, {41, 42}, {42, 26},
          {42, 43}, {43, 24}, {43, 44}, {43, 23}, {44, 45}, {45, 46}, {46, 51}, {46, 30}, {46, 47}, {47, 48},
          {47, 50}, {47, 35}, {48, 32}, {48, 49}, {48, 18}, {49, 50}, {49, 3},  {50, 51}, {51, 50}, {51, 52},
          {52, 26}, {52, 53}, {53, 54}, {54, 55}, {55, 56}, {56, 57}, {57, 58}, {57, 43}, {58, 59}, {59, 0}};
}

ModelGraph::ModelGraph(const ModelOptions& options) : options_(options) {
  require_sensible(options);
  for (const auto& [source, target] : options.edges) {
    out_.resize(std::max<std::size_t>(out_.size(), std::max(source, target) + 1));
    in_.resize(out_.size());
    out_[source].push_back(target);
    in_[target].push_back(source);
  }
  for (const std::optional<std::uint32_t>& straggler : {options.hot, options.peripheral}) {
    if (straggler && *straggler >= size())
      refuse_on_all_ranks("the straggler " + std::to_string(*straggler) + " is no vertex of the graph");
  }
  for (std::vector<std::uint32_t>& sources : in_) std::ranges::sort(sources);
  exact_ = uniform();
  for (double error = 2; error > 1e-17; error *= options.damping) exact_ = recomputed(exact_);
}

double ModelGraph::recomputed(const std::vector<double>& ranks, std::uint32_t v) const {
  double sum = 0;
  for (const std::uint32_t source : in_[v]) sum += ranks[source] / static_cast<double>(out_[source].size());
  return (1 - options_.damping) / size() + options_.damping * sum;
}

std::vector<double> ModelGraph::recomputed(const std::vector<double>& ranks) const {
  std::vector<double> next(size());
  for (std::uint32_t v = 0; v < size(); ++v) next[v] = recomputed(ranks, v);
  return next;
}

std::vector<ModelCase> ModelGraph::cases() const {
  const auto [fewest, most] = std::ranges::minmax_element(in_, {}, [](const auto& sources) { return sources.size(); });
  const std::uint32_t hot = options_.hot.value_or(static_cast<std::uint32_t>(most - in_.begin()));
  const std::uint32_t peripheral = options_.peripheral.value_or(static_cast<std::uint32_t>(fewest - in_.begin()));
  return {{{"sync", "none"}, true, false, {}},
          {{"async", "none"}, false, false, {}},
          {{"sync", "hot"}, true, false, hot},
          {{"async", "hot"}, false, false, hot},
          {{"sync", "peripheral"}, true, false, peripheral},
          {{"async", "peripheral"}, false, false, peripheral},
          {{"async, LIFO", "hot"}, false, true, hot}};
}

ModelRow model_supersteps(const ModelGraph& graph, const ModelCase& of) {
  std::vector<double> loads(std::min(graph.options().workers, graph.size()));
  for (std::uint32_t v = 0; v < graph.size(); ++v) loads[v % loads.size()] += graph.cost(of, v);
  WatchedRanks ranks(graph);
  ModelRow row = of.row;
  for (; !ranks.reached() && row.recomputations < kMostRecomputations; ++row.rounds) {
    const std::vector<double> next = graph.recomputed(ranks.all());
    for (std::uint32_t v = 0; v < graph.size(); ++v) ranks.set(v, next[v]);
    row.time += std::ranges::max(loads);
    row.recomputations += graph.size();
  }
  row.reached = ranks.reached();
  return row;
}

std::vector<ModelRow> model_table(const ModelOptions& options) {
  const ModelGraph graph(options);
  std::vector<ModelRow> rows;
  for (const ModelCase& of : graph.cases())
    rows.push_back(of.synchronous ? model_supersteps(graph, of) : model_queue(graph, of));
  return rows;
}

} // namespace pregel
