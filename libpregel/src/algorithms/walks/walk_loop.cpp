#include "walk_loop.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "algorithms/deliver.hpp"
#include "algorithms/kernel_support.hpp"
#include "checkpoint/cells.hpp"
#include "pregel/engine/trace.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

constexpr std::uint64_t kNowhere = number(kNoVertex);
/// Walkers that are moved side by side.
constexpr std::size_t kGroup = 64;
/// Walkers that a thread takes at a time: few enough for the cache.
constexpr std::size_t kBlock = 8192;

} // namespace

WalkLoop::WalkLoop(const DistributedGraph& graph, core::ThreadTeam& team, RunOptions options, const WalkRules& rules)
    : SuperstepLoop(graph, team, std::move(options)), rules_(rules), movers_(static_cast<std::size_t>(team.size())) {}

SuperstepCounts WalkLoop::compute() {
  mode_ = superstep_ == 0 ? FoldMode::none : FoldMode::list;
  if (superstep_ == 0) start_walks();
  SuperstepCounts counts;
  counts.computed = walkers_.size();
  for_blocks(team_, walkers_.size(), kBlock, [&](int thread, std::size_t begin, std::size_t end) {
    Mover& mover = movers_[static_cast<std::size_t>(thread)];
    for (; begin < end; begin += kBlock) { // a single thread gets all at once
      const auto first = walkers_.begin() + static_cast<std::ptrdiff_t>(begin);
      mover.moving.assign(first, first + static_cast<std::ptrdiff_t>(std::min(kBlock, end - begin)));
      move_all(mover);
      take(mover.own_reports);
      mover.own_reports.clear();
    }
  });
  walkers_.clear();
  for (const Mover& mover : movers_) counts.direct += mover.leaving.size() + mover.reports.size();
  return counts;
}

void WalkLoop::start_walks() {
  paths_.assign(graph_.local_count * rules_.steps, kNoVertex);
  if (rules_.steps == 0) return;
  // Pages that stay unused cost nothing, whereas a vector that grows copies itself to new ones.
  walkers_.reserve(2 * std::size_t{graph_.local_count});
  movers_.front().leaving.reserve(2 * std::size_t{graph_.local_count});
  movers_.front().reports.reserve(2 * std::size_t{graph_.local_count});
  for (std::uint32_t v = 0; v < graph_.local_count; ++v) {
    const std::uint64_t id = number(graph_.slot_ids[v]);
    walkers_.push_back({id, id, kNowhere, kNowhere, 0, 0});
  }
}

/// Moves walkers until all have ended or left.
void WalkLoop::move_all(Mover& mover) {
  while (!mover.moving.empty()) {
    for (std::size_t begin = 0; begin < mover.moving.size(); begin += kGroup)
      move_group(mover, begin, std::min(mover.moving.size(), begin + kGroup));
    std::swap(mover.moving, mover.next);
    mover.next.clear();
  }
}

/// One trial for each of moving[begin] .. moving[end-1].
void WalkLoop::move_group(Mover& mover, std::size_t begin, std::size_t end) {
  const Rows<GlobalId>& out = graph_.out_edges;
  const std::span<const Walker> group = std::span(mover.moving).subspan(begin, end - begin);
  std::array<LocalLookup, kGroup> lookups;
  std::array<std::uint32_t, kGroup> rows;
  std::array<std::uint64_t, kGroup> edges;
  for (std::size_t i = 0; i < group.size(); ++i) lookups[i] = LocalLookup(graph_, needed_by(group[i]));
  for (std::size_t i = 0; i < group.size(); ++i) {
    rows[i] = lookups[i].result(graph_);
    __builtin_prefetch(&out.offsets[rows[i]]);
  }
  for (std::size_t i = 0; i < group.size(); ++i) {
    const std::uint64_t degree = out.length(rows[i]);
    if (group[i].candidate != kNowhere)
      edges[i] = out.offsets[rows[i]] + degree / 2; // where a search begins
    else
      edges[i] = degree == 0 ? kNowhere : out.offsets[rows[i]] + draws(group[i]).below(degree);
    if (edges[i] != kNowhere) __builtin_prefetch(&out.entries[edges[i]]);
  }
  for (std::size_t i = 0; i < group.size(); ++i) {
    if (group[i].candidate != kNowhere)
      answer(mover, group[i], rows[i]);
    else if (edges[i] == kNowhere)
      continue;                        // the walk ends here
    else if (out.length(rows[i]) == 1) // whatever its weight
      step_to(mover, group[i], number(out.entries[edges[i]]));
    else
      turn(mover, group[i], out.entries[edges[i]]);
  }
}

/// The vertex whose rank a walker must be on.
GlobalId WalkLoop::needed_by(const Walker& walker) noexcept {
  return GlobalId{walker.candidate == kNowhere ? walker.at : walker.from};
}

/// The candidate is taken with a probability proportional to its weight, else another is drawn.
void WalkLoop::turn(Mover& mover, Walker walker, GlobalId candidate) {
  const std::uint64_t to = number(candidate);
  const bool is_uniform = rules_.back == 1 && rules_.away == 1;
  if (is_uniform || walker.from == kNowhere) return step_to(mover, walker, to);
  const double level = level_of(walker);
  const bool returns = to == walker.from;
  if (level < (returns ? rules_.back : std::min(1.0, rules_.away))) return step_to(mover, walker, to);
  if (returns || level >= std::max(1.0, rules_.away)) {
    ++walker.trial;
    mover.next.push_back(walker);
    return;
  }
  walker.candidate = to; // near or away decides
  go_on(mover, walker);
}

/// On the rank of walker.from, whose edges are in `row`.
void WalkLoop::answer(Mover& mover, Walker walker, std::uint32_t row) {
  const std::uint64_t candidate = std::exchange(walker.candidate, kNowhere);
  const bool near = OutEdgeRange(graph_.out_edges, LocalId{row}).contains(GlobalId{candidate});
  if (level_of(walker) < (near ? 1.0 : rules_.away)) return step_to(mover, walker, candidate);
  ++walker.trial;
  go_on(mover, walker);
}

void WalkLoop::step_to(Mover& mover, Walker walker, std::uint64_t candidate) {
  walker.from = std::exchange(walker.at, candidate);
  walker.trial = 0;
  const bool is_own = graph_.owner(GlobalId{walker.start}) == graph_.comm->rank();
  (is_own ? mover.own_reports : mover.reports).push_back({walker.start, walker.at, ++walker.step});
  if (walker.step < rules_.steps) go_on(mover, walker);
}

void WalkLoop::go_on(Mover& mover, const Walker& walker) {
  const bool stays = graph_.owner(needed_by(walker)) == graph_.comm->rank();
  (stays ? mover.next : mover.leaving).push_back(walker);
}

ExchangeVolume WalkLoop::exchange(bool /*all_published*/, bool /*any_direct*/) {
  std::vector<Walker>& leaving = join(&Mover::leaving);
  ExchangeVolume volume = deliver(
      *graph_.comm, leaving, [&](const Walker& w) { return graph_.owner(needed_by(w)); },
      [&](std::span<const Walker> arrived) { walkers_.insert(walkers_.end(), arrived.begin(), arrived.end()); });
  leaving.clear();
  volume += deliver_reports();
  return volume;
}

/// Brings what all threads have put there to the first one.
template <class Item>
std::vector<Item>& WalkLoop::join(std::vector<Item> Mover::*items) {
  std::vector<Item>& all = movers_.front().*items;
  for (Mover& mover : std::span(movers_).subspan(1)) {
    all.insert(all.end(), (mover.*items).begin(), (mover.*items).end());
    (mover.*items).clear();
  }
  return all;
}

ExchangeVolume WalkLoop::deliver_reports() {
  reports_taken_ = 0;
  std::vector<Report>& reports = join(&Mover::reports);
  const ExchangeVolume volume = deliver(
      *graph_.comm, reports, [&](const Report& r) { return graph_.owner(GlobalId{r.start}); },
      [&](std::span<const Report> arrived) {
        take(arrived);
        reports_taken_ += arrived.size();
      });
  reports.clear();
  return volume;
}

void WalkLoop::take(std::span<const Report> reports) {
  const auto start_of = [](const Report& report) { return GlobalId{report.start}; };
  std::array<GlobalId*, kGroup> places;
  for (std::size_t begin = 0; begin < reports.size(); begin += kGroup) {
    const std::span<const Report> group = reports.subspan(begin, std::min(kGroup, reports.size() - begin));
    GlobalId** next = places.data();
    for_each_local(graph_, group, start_of, [&](const Report& report, std::uint32_t start) {
      if (report.step == 0 || report.step > rules_.steps) // only a checkpoint that was changed from outside leads here
        throw GraphError("a walk has not as many steps as were asked for");
      *next = &paths_[start * rules_.steps + report.step - 1];
      __builtin_prefetch(*next++, 1);
    });
    for (std::size_t i = 0; i < group.size(); ++i) *places[i] = GlobalId{group[i].at};
  }
}

/// The random numbers of a trial, a function of seed, start, step and trial: the candidate's first, then the level's.
core::CounterRandom WalkLoop::draws(const Walker& walker) const noexcept {
  return core::CounterRandom(core::mix64(rules_.seed) ^ walker.start, walker.step, walker.trial);
}

/// What the weight of the candidate must exceed.
double WalkLoop::level_of(const Walker& walker) const noexcept {
  core::CounterRandom random = draws(walker);
  (void)random.next();
  return random.uniform() * std::max({1.0, rules_.back, rules_.away});
}

TraceDetails WalkLoop::trace_details(bool describe_vertices) {
  TraceDetails details;
  details.delivered = walkers_.size() + reports_taken_;
  for (const LocalId v : graph_.ascending) {
    if (!describe_vertices) break;
    std::string text;
    for (const GlobalId at : path(v)) {
      if (at != kNoVertex) text += (text.empty() ? "" : " ") + trace_text(at);
    }
    details.vertices.push_back({graph_.id_of(v), true, 0, std::move(text), ""});
  }
  return details;
}

// Checkpoints: the paths so far, and the walkers that have arrived, each a row of the vertex whose rank it needs.

core::checkpoint::Part WalkLoop::save_tables() {
  core::checkpoint::Part part;
  core::checkpoint::Table& vertices = part.emplace_back("vertices", graph_.local_count);
  vertices.add<GlobalId>("id", std::span<const GlobalId>(graph_.slot_ids.data(), graph_.local_count));
  const std::uint64_t steps = paths_.empty() ? 0 : rules_.steps; // there are no paths before superstep 0
  vertices.add_list<GlobalId>("path", std::vector<std::uint64_t>(graph_.local_count, steps), paths_);
  part.emplace_back("messages", 0).add<GlobalId>("sender", {});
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

void WalkLoop::load_tables(const core::checkpoint::Part& part) {
  const core::checkpoint::Table& vertices = core::checkpoint::require_table(part, "vertices");
  const std::span<const GlobalId> ids = cells_of<GlobalId>(vertices, "id");
  const std::span<const GlobalId> steps = vertices.column<GlobalId>("path");
  if (superstep_ == 0) return;
  if (steps.size() != ids.size() * rules_.steps || ids.size() != graph_.local_count)
    throw GraphError("a walk has not as many steps as were asked for");
  paths_.resize(steps.size());
  const auto local = [&](GlobalId id) { return std::size_t{LocalLookup(graph_, id).result(graph_)}; };
  for (std::size_t i = 0; i < ids.size(); ++i)
    std::ranges::copy(steps.subspan(i * rules_.steps, rules_.steps),
                      paths_.begin() + static_cast<std::ptrdiff_t>(local(ids[i]) * rules_.steps));

  const core::checkpoint::Table& direct = core::checkpoint::require_table(part, "direct");
  const auto numbers = [&](const char* name) { return cells_of<std::uint64_t>(direct, name); };
  const auto start = numbers("start"), at = numbers("at"), from = numbers("from"), candidate = numbers("candidate");
  const auto step = cells_of<std::uint32_t>(direct, "step"), trial = cells_of<std::uint32_t>(direct, "trial");
  walkers_.clear();
  for (std::size_t i = 0; i < start.size(); ++i)
    walkers_.push_back({start[i], at[i], from[i], candidate[i], step[i], trial[i]});
}

} // namespace pregel
