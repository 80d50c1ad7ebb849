#include "walk_program.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "algorithms/kernel_support.hpp"
#include "graph/cells.hpp"
#include "pregel/detail/engine/services/trace.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

constexpr std::uint64_t kNowhere = number(kNoVertex);
/// Walkers that are moved side by side.
constexpr std::size_t kGroup = 64;
/// Walkers that a thread takes at a time: few enough for the cache.
constexpr std::size_t kBlock = 8192;
/// Only a checkpoint that was changed from outside leads to this.
constexpr const char* kForeignWalk = "a walk does not fit the graph, or has not as many steps as were asked for";

} // namespace

/// A step then reads the index, which stays in the cache, the row and the edge.
void WalkProgram::index_vertices() {
  vertices_ = IdIndex(graph_.largest_id, graph_.local_count);
  rows_.clear();
  rows_.reserve(graph_.local_count + std::size_t{1});
  for (std::uint32_t v = 0; v < graph_.local_count; ++v) vertices_.insert(number(graph_.slot_ids[v]));
  for (const LocalId v : graph_.ascending)
    rows_.push_back({graph_.out_edges.offsets[index(v)], graph_.out_edges.length(index(v))});
  rows_.push_back({0, 0});
  (void)vertices_.finish();
  if (rules_.weighted) add_up_weights();
  steps_.resize(rules_.steps);
  for (std::vector<GlobalId>& step : steps_) {
    step = core::lookup_table<GlobalId>(graph_.local_count);
    std::ranges::fill(step, kNoVertex);
  }
}

void WalkProgram::add_up_weights() {
  sums_.resize(graph_.out_edges.entries.size());
  for (const Row row : rows_) {
    double sum = 0;
    for (std::uint64_t edge = row.begin; edge < row.begin + row.length; ++edge)
      sums_[edge] = sum += graph_.out_edges.weights[edge];
    if (std::isinf(sum)) throw GraphError("the weights of a vertex's edges add up to more than the largest double");
  }
}

bool WalkProgram::is_dead_end(Row row) const {
  return row.length == 0 || (!sums_.empty() && sums_[row.begin + row.length - 1] == 0);
}

/// Its place in the row.
std::uint64_t WalkProgram::draw_edge(const Walker& walker, Row row) const {
  if (sums_.empty() || is_dead_end(row)) return draws(walker).below(row.length);
  const std::span<const double> sums = std::span(sums_).subspan(row.begin, row.length);
  const double level = std::min(draws(walker).uniform() * sums.back(), std::nextafter(sums.back(), 0.0));
  return static_cast<std::uint64_t>(std::ranges::upper_bound(sums, level) - sums.begin());
}

void WalkProgram::step(GraphPart& part) {
  const bool first = part.superstep() == 0;
  if (first) start_walks();
  part.for_blocks(walkers_.size(), kBlock, [&](int thread, std::size_t begin, std::size_t end) {
    Mover& mover = movers_[static_cast<std::size_t>(thread)];
    move_all(mover, std::span(walkers_).subspan(begin, end - begin));
    take(mover.own_reports);
    mover.own_reports.clear();
  });
  core::HugeVector<Walker>& leaving = join(&Mover::leaving);
  core::HugeVector<Report>& reports = join(&Mover::reports);
  part.count(first && rules_.steps > 0 ? graph_.local_count : walkers_.size(), leaving.size() + reports.size());
  walkers_.clear();
  part.deliver(
      leaving, [](const Walker& walker) { return needed_by(walker); },
      [&](std::span<const Walker> arrived) { walkers_.insert(walkers_.end(), arrived.begin(), arrived.end()); });
  part.deliver(
      reports, [](const Report& report) { return GlobalId{report.start}; },
      [&](std::span<const Report> arrived) { take(arrived); });
  leaving.clear();
  reports.clear();
}

void WalkProgram::start_walks() {
  index_vertices();
  if (rules_.steps == 0) return;
  // Pages that stay unused cost nothing, whereas a vector that grows copies itself to new ones.
  walkers_.reserve(2 * std::size_t{graph_.local_count});
  movers_.front().leaving.reserve(2 * std::size_t{graph_.local_count});
  movers_.front().reports.reserve(2 * std::size_t{graph_.local_count});
  const Row* row = rows_.data();
  for (const LocalId v : graph_.ascending) {
    const std::uint64_t id = number(graph_.id_of(v));
    if (row++->length > 0) walkers_.push_back({id, id, kNowhere, kNowhere, 0, 0});
  }
}

/// Moves walkers until all have ended or left.
void WalkProgram::move_all(Mover& mover, std::span<const Walker> walkers) {
  while (!walkers.empty()) {
    for (std::size_t begin = 0; begin < walkers.size(); begin += kGroup)
      move_group(mover, walkers.subspan(begin, std::min(kGroup, walkers.size() - begin)));
    std::swap(mover.moving, mover.next);
    mover.next.clear();
    walkers = mover.moving;
  }
}

/// One trial for each walker.
[[gnu::flatten]] void WalkProgram::move_group(Mover& mover, std::span<const Walker> group) {
  const GlobalId* const targets = graph_.out_edges.entries.data();
  std::array<const Row*, kGroup> rows;
  std::array<std::uint64_t, kGroup> edges;
  for (std::size_t i = 0; i < group.size(); ++i) {
    rows[i] = &rows_[vertices_.ordinal(number(needed_by(group[i])))];
    __builtin_prefetch(rows[i]);
  }
  for (std::size_t i = 0; i < group.size(); ++i) {
    const std::uint64_t drawn = draw_edge(group[i], *rows[i]), middle = rows[i]->length / 2;
    edges[i] = rows[i]->begin + (group[i].candidate == kNowhere ? drawn : middle); // where a search begins
    __builtin_prefetch(targets + edges[i]);
  }
  for (std::size_t i = 0; i < group.size(); ++i) {
    if (group[i].candidate != kNowhere)
      answer(mover, group[i], *rows[i]);
    else if (is_dead_end(*rows[i]))
      continue;                                                // the walk ends here
    else if (rules_.bias.is_uniform() || rows[i]->length == 1) // whatever its weight
      step_to(mover, group[i], number(targets[edges[i]]));
    else
      turn(mover, group[i], targets[edges[i]]);
  }
}

/// The vertex whose rank a walker must be on.
GlobalId WalkProgram::needed_by(const Walker& walker) noexcept {
  return GlobalId{walker.candidate == kNowhere ? walker.at : walker.from};
}

/// The candidate is taken with a probability proportional to its weight, else another is drawn.
void WalkProgram::turn(Mover& mover, Walker walker, GlobalId candidate) {
  const std::uint64_t to = number(candidate);
  if (walker.from == kNowhere) return step_to(mover, walker, to);
  using Verdict = detail::WalkBias::Verdict;
  const Verdict verdict = rules_.bias.judge(level_of(walker), to == walker.from);
  if (verdict == Verdict::accept) return step_to(mover, walker, to);
  if (verdict == Verdict::reject) {
    ++walker.trial;
    mover.next.push_back(walker);
    return;
  }
  walker.candidate = to; // near or away decides
  go_on(mover, walker);
}

/// On the rank of walker.from, whose edges are in `row`.
void WalkProgram::answer(Mover& mover, Walker walker, Row row) {
  const std::uint64_t candidate = std::exchange(walker.candidate, kNowhere);
  const bool near = std::ranges::binary_search(std::span(graph_.out_edges.entries).subspan(row.begin, row.length),
                                               GlobalId{candidate});
  if (rules_.bias.accepts(level_of(walker), near)) return step_to(mover, walker, candidate);
  ++walker.trial;
  go_on(mover, walker);
}

void WalkProgram::step_to(Mover& mover, Walker walker, std::uint64_t candidate) {
  walker.from = std::exchange(walker.at, candidate);
  walker.trial = 0;
  const bool is_own = graph_.owner(GlobalId{walker.start}) == graph_.comm->rank();
  (is_own ? mover.own_reports : mover.reports).push_back({walker.start, walker.at, ++walker.step});
  if (walker.step < rules_.steps) go_on(mover, walker);
}

void WalkProgram::go_on(Mover& mover, const Walker& walker) {
  const bool stays = graph_.owner(needed_by(walker)) == graph_.comm->rank();
  (stays ? mover.next : mover.leaving).push_back(walker);
}

/// Brings what all threads have put there to the first one.
template <class Item>
core::HugeVector<Item>& WalkProgram::join(core::HugeVector<Item> Mover::*items) {
  core::HugeVector<Item>& all = movers_.front().*items;
  for (Mover& mover : std::span(movers_).subspan(1)) {
    all.insert(all.end(), (mover.*items).begin(), (mover.*items).end());
    (mover.*items).clear();
  }
  return all;
}

void WalkProgram::take(std::span<const Report> reports) {
  std::array<GlobalId*, kGroup> places;
  for (std::size_t begin = 0; begin < reports.size(); begin += kGroup) {
    const std::span<const Report> group = reports.subspan(begin, std::min(kGroup, reports.size() - begin));
    for (std::size_t i = 0; i < group.size(); ++i) {
      const std::uint32_t start = vertices_.ordinal(group[i].start);
      if (start >= graph_.local_count) throw GraphError(kForeignWalk);
      places[i] = &steps_[group[i].step - 1][start];
      __builtin_prefetch(places[i], 1);
    }
    for (std::size_t i = 0; i < group.size(); ++i) *places[i] = GlobalId{group[i].at};
  }
}

/// The random numbers of a trial, a function of seed, start, step and trial: the candidate's first, then the level's.
core::CounterRandom WalkProgram::draws(const Walker& walker) const noexcept {
  return core::CounterRandom(core::mix64(rules_.seed) ^ walker.start, walker.step, walker.trial);
}

/// What the weight of the candidate must exceed.
double WalkProgram::level_of(const Walker& walker) const noexcept {
  core::CounterRandom random = draws(walker);
  (void)random.next();
  return rules_.bias.level(random.uniform());
}

void WalkProgram::trace(TraceDetails& details, bool describe_vertices) const {
  for (std::size_t start = 0; describe_vertices && start < graph_.local_count; ++start) {
    std::string text;
    for (const std::vector<GlobalId>& step : steps_) {
      if (step[start] != kNoVertex) text += (text.empty() ? "" : " ") + trace_text(step[start]);
    }
    details.vertices.push_back({graph_.id_of(graph_.ascending[start]), true, 0, std::move(text), ""});
  }
}

// Checkpoints: the paths so far, and the walkers that have arrived, each a row of the vertex whose rank it needs.

core::checkpoint::Part WalkProgram::save() {
  core::checkpoint::Part part;
  core::checkpoint::Table& vertices = part.emplace_back("vertices", graph_.local_count);
  vertices.add<GlobalId>("id", ids_ascending(graph_));
  std::vector<GlobalId> paths;
  paths.reserve(graph_.local_count * steps_.size());
  for (std::size_t start = 0; start < graph_.local_count; ++start)
    for (const std::vector<GlobalId>& step : steps_) paths.push_back(step[start]);
  vertices.add_list<GlobalId>("path", std::vector<std::uint64_t>(graph_.local_count, steps_.size()), paths);
  core::checkpoint::Table& direct = part.emplace_back("direct", walkers_.size());
  const auto add = [&]<class T>(const char* name, T, auto&& get) {
    std::vector<T> cells;
    for (const Walker& walker : walkers_) cells.push_back(T{get(walker)});
    direct.add<T>(name, std::span<const T>(cells));
  };
  add("target", GlobalId{}, needed_by);
  add("start", std::uint64_t{}, [](const Walker& w) { return w.start; });
  add("at", std::uint64_t{}, [](const Walker& w) { return w.at; });
  add("from", std::uint64_t{}, [](const Walker& w) { return w.from; });
  add("candidate", std::uint64_t{}, [](const Walker& w) { return w.candidate; });
  add("step", std::uint32_t{}, [](const Walker& w) { return w.step; });
  add("trial", std::uint32_t{}, [](const Walker& w) { return w.trial; });
  return part;
}

void WalkProgram::restore(GraphPart& /*part*/, const core::checkpoint::Part& tables) {
  const core::checkpoint::Table& vertices = core::checkpoint::require_table(tables, "vertices");
  const std::span<const GlobalId> ids = cells_of<GlobalId>(vertices, "id");
  const std::span<const GlobalId> steps = vertices.column<GlobalId>("path");
  if (steps.size() != ids.size() * rules_.steps || ids.size() != graph_.local_count) throw GraphError(kForeignWalk);
  index_vertices();
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const std::optional<std::uint32_t> start = vertices_.find(number(ids[i]));
    if (!start) throw GraphError(kForeignWalk);
    for (std::size_t step = 0; step < rules_.steps; ++step) steps_[step][*start] = steps[i * rules_.steps + step];
  }

  const core::checkpoint::Table& direct = core::checkpoint::require_table(tables, "direct");
  const auto numbers = [&](const char* name) { return cells_of<std::uint64_t>(direct, name); };
  const auto start = numbers("start"), at = numbers("at"), from = numbers("from"), candidate = numbers("candidate");
  const auto step = cells_of<std::uint32_t>(direct, "step"), trial = cells_of<std::uint32_t>(direct, "trial");
  walkers_.clear();
  for (std::size_t i = 0; i < start.size(); ++i) {
    walkers_.push_back({start[i], at[i], from[i], candidate[i], step[i], trial[i]});
    const auto is_id = [&](std::uint64_t id) { return id <= graph_.largest_id; };
    const bool has_ids = is_id(start[i]) && is_id(at[i]) && (is_id(from[i]) || from[i] == kNowhere) &&
                         (is_id(candidate[i]) || candidate[i] == kNowhere);
    if (!has_ids || step[i] >= rules_.steps || !vertices_.find(number(needed_by(walkers_.back()))))
      throw GraphError(kForeignWalk);
  }
}

} // namespace pregel
