#include "dijkstra.hpp"

#include <cmath>

#include "algorithms/edge_weights.hpp"

namespace pregel {
namespace {

void reach(DijkstraLanes::Search& search, std::uint32_t slot, double distance) {
  if (search.distances[slot] == kEndless) search.reached.push_back(slot);
  search.distances[slot] = distance;
  search.open.push({distance, slot});
}

/// More lanes share an exchange, which takes longer on more ranks, and fewer stay in the cache.
std::size_t lanes_of_thread(const DistributedGraph& graph) {
  return static_cast<std::size_t>(std::min(8 * graph.comm->size(), 32));
}

/// So that a vertex has about half an arc that is lighter: paths within a bucket stay short.
double bucket_width_of(const SearchArcs& arcs) {
  const std::size_t count = arcs.in.entries.size();
  std::vector<double> sample;
  for (std::size_t a = 0; a < count; a += count / 4096 + 1)
    if (arcs.in.weights[a] > 1e-300) sample.push_back(arcs.in.weights[a]);
  if (count == 0 || sample.empty()) return 1;
  const std::size_t place = std::min(sample.size() * arcs.graph.local_count / (2 * count), sample.size() / 2);
  std::ranges::nth_element(sample, sample.begin() + static_cast<std::ptrdiff_t>(place));
  return sample[place];
}

} // namespace

DijkstraLanes::DijkstraLanes(GraphPart& part, const SearchArcs& arcs, std::uint64_t sources)
    : arcs_(arcs),
      searches_(plan_lanes(part, sources,
                           {1, lanes_of_thread(arcs.graph), room_for_lanes(arcs.graph.vertex_count, 1 << 21, 4)})
                    .groups),
      mail_(arcs.graph, searches_.size()),
      bucket_width_(bucket_width_of(arcs)) {
  const DistributedGraph& graph = arcs.graph;
  const auto vertices = static_cast<double>(graph.vertex_count);
  if (!std::isfinite(part.reduce(largest_weight(graph), core::Reduce::max) * vertices * vertices))
    throw core::InputError("the weights are so large that sums of distances could overflow: scale them down");
  part.for_blocks(size(), 1, [&](int, std::size_t lane, std::size_t) {
    searches_[lane].distances.assign(graph.slot_count(), kEndless);
  });

  // A vertex is settled twice if a shorter path crosses ranks within the window. So the window is some typical weights
  // (the geometric mean) over the arcs of a vertex that cross.
  std::int64_t crossing = 0, exponents = 0;
  for (std::uint64_t a = arcs.onward.offsets[graph.local_count]; a < arcs.onward.entries.size(); ++a) {
    if (arcs.onward.weights[a] == 0) continue;
    ++crossing;
    exponents += std::ilogb(arcs.onward.weights[a]);
  }
  const auto all_crossing = static_cast<double>(part.reduce(crossing, core::Reduce::sum));
  const auto all_exponents = static_cast<double>(part.reduce(exponents, core::Reduce::sum));
  if (all_crossing != 0) window_ = 4 * std::exp2(all_exponents / all_crossing) * vertices / all_crossing;
}

std::uint64_t DijkstraLanes::run(GraphPart& part, std::span<const GlobalId> sources) {
  std::vector<std::uint8_t> has_begun(sources.size());
  run_rounds(part, sources.size(), mail_, [&](std::size_t lane, double lowest) {
    if (std::exchange(has_begun[lane], 1) == 0) {
      Search& search = searches_[lane];
      for (const std::uint32_t slot : search.reached) search.distances[slot] = kEndless;
      search.reached.clear();
      search.open.reset(bucket_width_);
      if (const std::optional<LocalId> v = arcs_.graph.find(sources[lane])) reach(search, index(*v), 0);
    }
    return advance(lane, lowest + window_);
  });
  std::uint64_t work = 0;
  for (Search& search : searches_) work += std::exchange(search.work, 0);
  return work;
}

double DijkstraLanes::advance(std::size_t lane, double bound) {
  Search& search = searches_[lane];
  const Rows<LocalId>& onward = arcs_.onward;
  double* const distances = search.distances.data();
  const auto relax = [&](std::uint32_t slot, double distance) {
    search.work += onward.length(slot);
    onward.weights.visit([&](auto weights) {
      const LocalId* const targets = onward.entries.data();
      for (std::uint64_t a = onward.offsets[slot], end = onward.offsets[slot + std::size_t{1}]; a < end;) {
        std::array<std::uint64_t, 64> shorter;
        std::size_t count = 0;
        for (const std::uint64_t stop = std::min(end, a + shorter.size()); a < stop; ++a) { // without a branch
          shorter[count] = a;
          count += distance + static_cast<double>(weights[a]) < distances[index(targets[a])] ? 1U : 0U;
        }
        for (const std::uint64_t b : std::span(shorter).first(count)) {
          const double further = distance + static_cast<double>(weights[b]);
          if (further < distances[index(targets[b])]) reach(search, index(targets[b]), further); // edges may repeat
        }
      }
    });
  };
  for (const auto& message : mail_.arrived(lane)) { // each is shorter than the last one for its mirror
    if (distances[message.slot] == kEndless) search.reached.push_back(message.slot);
    relax(message.slot, distances[message.slot] = message.value);
  }
  double least_sent = kEndless;
  const double next = search.open.drain(bound, [&](const BucketQueue::Entry& entry) {
    if (entry.distance != distances[entry.slot]) return;
    mail_.to_mirrors(lane, entry.slot, entry.distance);
    if (mail_.has_posted(lane)) least_sent = std::min(least_sent, entry.distance);
    relax(entry.slot, entry.distance);
  });
  return std::min(next, least_sent);
}

} // namespace pregel
