#include "source_passes.hpp"

#include <cmath>

#include "algorithms/kernel_support.hpp"
#include "algorithms/weak_components/set_labels.hpp"
#include "pregel/detail/graph/thresholds.hpp"

namespace pregel {
namespace {

/// The arcs along whose edges a message comes in, or else goes out, with their lengths.
template <class Entry>
Rows<Entry> arcs_of_one_way(const DistributedGraph& graph, const Rows<Entry>& all, bool inwards) {
  const auto fits = [&](std::uint64_t a) {
    const double label = all.weights[a];
    if (graph.signed_weights) return SignedWeight::is_against(label) != inwards;
    return inwards ? ArcDirection::in(label) : ArcDirection::out(label);
  };
  Rows<Entry> kept;
  kept.offsets.resize(all.offsets.size());
  kept.offsets[0] = 0;
  for (std::size_t row = 0; row + 1 < all.offsets.size(); ++row) {
    kept.offsets[row + 1] = kept.offsets[row];
    for (std::uint64_t a = all.offsets[row]; a < all.offsets[row + 1]; ++a) kept.offsets[row + 1] += fits(a) ? 1U : 0U;
  }
  const ArcWeights none;
  kept.make_room(graph.signed_weights ? all.weights : none);
  for (std::uint64_t a = 0, next = 0; a < all.entries.size(); ++a) {
    if (!fits(a)) continue;
    if (graph.signed_weights) kept.weights.set(next, std::abs(all.weights[a]));
    kept.entries[next++] = all.entries[a];
  }
  return kept;
}

} // namespace

Sources::Sources(const DistributedGraph& graph, std::span<const GlobalId> chosen)
    : is_source(graph.local_count, chosen.empty() ? 1 : 0) {
  for (const GlobalId id : chosen)
    if (const std::optional<LocalId> v = graph.find(id)) is_source[index(*v)] = 1;
  for (const LocalId v : graph.ascending)
    if (is_source[index(v)] != 0) own.push_back(graph.id_of(v));
  count = core::all_reduce_value<std::uint64_t>(*graph.comm, own.size(), core::Reduce::sum);
}

/// The sample has the lowest priorities. The first that is not among them is found bit by bit.
void Sources::draw(const DistributedGraph& graph, std::uint64_t samples, std::uint64_t seed) {
  if (samples >= count) return;
  std::vector<std::uint64_t> priorities(own.size());
  std::ranges::transform(own, priorities.begin(), [&](GlobalId id) { return priority_of(seed, id); });
  std::uint64_t limit = 0;
  for (std::uint64_t bit = std::uint64_t{1} << 63, below = 0; bit != 0; bit /= 2) {
    const auto is_low = [&](std::uint64_t priority) { return priority < (limit | bit); };
    const auto low = static_cast<std::uint64_t>(std::ranges::count_if(priorities, is_low));
    const std::uint64_t all_low = core::all_reduce_value(*graph.comm, low, core::Reduce::sum);
    const bool takes_them = below + all_low <= samples;
    std::erase_if(priorities, [&](std::uint64_t priority) { return is_low(priority) == takes_them; });
    below += takes_them ? all_low : 0;
    limit |= takes_them ? bit : 0;
  }
  std::erase_if(own, [&](GlobalId id) { return priority_of(seed, id) >= limit; });
  for (std::uint32_t v = 0; v < graph.local_count; ++v)
    if (priority_of(seed, graph.slot_ids[v]) >= limit) is_source[v] = 0;
  count = samples;
}

void SourcePasses::order_sources(GraphPart& part) {
  constexpr std::uint64_t kFewSources = 128; // that do not pay for finding components
  const DistributedGraph& graph = part.graph();
  const core::HugeVector<GlobalId> components =
      detail::exceeds(detail::Threshold::source_order, sources_.count, kFewSources) ? smallest_in_components(part)
                                                                                    : core::HugeVector<GlobalId>();
  turns_.reserve(sources_.own.size());
  for (const GlobalId id : sources_.own)
    turns_.push_back({components.empty() ? 0 : number(components[LocalLookup(graph, id).result(graph)]), number(id)});
  std::ranges::sort(turns_);
}

void SourcePasses::step(GraphPart& part) {
  constexpr std::uint64_t kArcsOfSuperstep = 1 << 22, kArcsOfPass = 1 << 10; // a pass over few arcs still takes time
  if (lanes_ == 0) {
    order_sources(part);
    lanes_ = prepare(part);
  }
  part.stay_active();
  if (part.superstep() == 0) return;
  for (std::uint64_t work = 0; !detail::reaches(detail::Threshold::source_supersteps, work, kArcsOfSuperstep);) {
    const std::span<const Turn> left(std::ranges::lower_bound(turns_, next_), turns_.end());
    std::vector<Turn> turns;
    part.together(
        [&] { turns = core::all_gather_varying(*part.graph().comm, left.first(std::min(left.size(), lanes_ + 1))); });
    if (turns.empty()) return part.halt();
    std::ranges::sort(turns);
    std::vector<GlobalId> batch(std::min(turns.size(), lanes_));
    for (std::size_t lane = 0; lane < batch.size(); ++lane) batch[lane] = GlobalId{turns[lane].id};
    const std::uint64_t arcs = pass(part, batch);
    part.count(0, arcs);
    if (turns.size() <= lanes_) return part.halt();
    next_ = turns[lanes_];
    work += kArcsOfPass + part.reduce(arcs, core::Reduce::max);
  }
}

/// `slots` are those of all ranks.
static LanePlan groups_for(std::uint64_t sources, std::uint64_t slots, bool has_mirrors, std::uint64_t threads,
                           const LaneLimits& limits) {
  const std::uint64_t fitting =
      detail::batch_size(detail::Threshold::source_batches, sources, limits.room / (slots + 1));
  const std::uint64_t lanes = std::clamp<std::uint64_t>(sources, 1, std::max(fitting, threads * limits.least_width));
  const std::uint64_t width = std::min<std::uint64_t>(limits.width, (lanes + threads - 1) / threads);
  const std::uint64_t most = threads * (has_mirrors ? limits.groups : std::min<std::size_t>(limits.groups, 4));
  return {std::min((lanes + width - 1) / width, most), width};
}

static LanePlan plan_for(std::uint64_t sources, std::uint64_t slots, bool has_mirrors, std::uint64_t threads,
                         const LaneLimits& limits) {
  constexpr double kMostGrowth = 1.25;
  constexpr std::uint64_t kFewBytes = 32 << 20;
  const LanePlan apart = groups_for(sources, slots, has_mirrors, threads, limits);
  if (!limits.can_share || threads == 1) return apart;
  const LanePlan alone = groups_for(sources, slots, has_mirrors, 1, limits);
  const auto bytes_of = [&](LanePlan plan) {
    return static_cast<double>(plan.groups * slots) *
           (limits.lane_bytes * static_cast<double>(plan.width) + limits.group_bytes);
  };
  const auto further = static_cast<std::uint64_t>(std::max(0.0, bytes_of(apart) - kMostGrowth * bytes_of(alone)));
  return detail::exceeds(detail::Threshold::shared_wave, further, kFewBytes) ? LanePlan{1, alone.width, true} : apart;
}

/// A lane at a mirror also takes a message on its way out, and one on its way in.
static double bytes_of_plan(LanePlan plan, const GraphShare& share, const LaneLimits& limits) {
  const double cells = share.slots + 2 * (share.slots - share.vertices);
  return static_cast<double>(plan.groups) * (cells * limits.lane_bytes * static_cast<double>(plan.width) +
                                             share.slots * limits.group_bytes + share.arcs * limits.arc_bytes);
}

LanePlan plan_lanes(GraphPart& part, std::uint64_t sources, const LaneLimits& limits) {
  const DistributedGraph& graph = part.graph();
  const auto threads = static_cast<std::uint64_t>(part.reduce(part.team().size(), core::Reduce::max));
  const auto plan = [&](std::uint64_t lanes) {
    const std::uint64_t mirrors = graph.plan.mirrors_everywhere;
    return plan_for(lanes, graph.vertex_count + mirrors, mirrors != 0, threads, limits);
  };
  const GraphShare share{.vertices = static_cast<double>(graph.local_count),
                         .slots = static_cast<double>(graph.slot_count()),
                         .arcs = static_cast<double>(graph.held_arcs())};
  const auto room = static_cast<double>(core::detail::bytes_for_a_part());
  std::uint64_t lanes = sources;
  while (lanes > 1 && bytes_of_plan(plan(lanes), share, limits) > room) lanes /= 2;
  return plan(part.reduce(lanes, core::Reduce::min));
}

double bytes_of_lanes(const GraphShare& share, std::uint64_t sources, const LaneLimits& limits) {
  const auto slots = static_cast<std::uint64_t>(share.slots * share.ranks);
  const auto threads = static_cast<std::uint64_t>(share.threads);
  return bytes_of_plan(plan_for(sources, slots, share.slots > share.vertices, threads, limits), share, limits);
}

SearchArcs::SearchArcs(const DistributedGraph& whole, bool has_directions)
    : own_in_(has_directions ? arcs_of_one_way(whole, whole.in_arcs, true) : Rows<Slot>()),
      own_out_(has_directions ? arcs_of_one_way(whole, whole.in_arcs, false) : Rows<Slot>()),
      own_onward_(has_directions ? arcs_of_one_way(whole, whole.arcs_from_slot, true) : Rows<LocalId>()),
      graph(whole),
      in(has_directions ? own_in_ : whole.in_arcs),
      out(has_directions ? own_out_ : whole.in_arcs),
      onward(has_directions ? own_onward_ : whole.arcs_from_slot) {}

} // namespace pregel
