#include "pregel/detail/engine/vertex_schedule.hpp"

#include <algorithm>
#include <limits>
#include <numeric>
#include <string_view>
#include <utility>

namespace pregel {
namespace {

std::uint64_t work_of(const DistributedGraph& graph, VertexRange range) {
  return graph.in_arcs.start(range.end) - graph.in_arcs.start(range.begin) + 4ULL * (range.end - range.begin);
}

/// Ranges that take some 100 microseconds each, so that MPI can make progress between them.
std::vector<std::uint32_t> bounds_of_short_ranges(const DistributedGraph& graph) {
  constexpr std::uint32_t kStep = 64; // no two threads write the same word of a bitmap
  const std::uint64_t enough = std::min<std::uint64_t>(65536, work_of(graph, {0, graph.local_count}) / 16);
  std::vector<std::uint32_t> bounds{0};
  for (std::uint64_t v = kStep; v < graph.local_count; v += kStep) {
    const auto end = static_cast<std::uint32_t>(v);
    if (work_of(graph, {bounds.back(), end}) >= enough) bounds.push_back(end);
  }
  bounds.push_back(graph.local_count);
  return bounds;
}

/// The first place from `from` on that has `mark`, or the end.
std::uint32_t find_mark(std::span<const std::uint8_t> marks, std::uint32_t from, char mark) {
  const std::string_view text(reinterpret_cast<const char*>(marks.data()), marks.size()); // searched by vectors
  return static_cast<std::uint32_t>(std::min(text.find(mark, from), text.size()));
}

} // namespace

void share_among_threads(core::ThreadTeam& team, std::size_t count, const std::function<void(int, std::size_t)>& body) {
  team.for_blocks(count, 1, [&](int thread, std::size_t i, std::size_t) { body(thread, i); });
}

HubBlocks::HubBlocks(const DistributedGraph& graph, bool order_matters) {
  const Rows<Slot>& arcs = graph.in_arcs;
  std::vector<std::uint32_t> pieces; // by vertex, up to the last that is cut
  for (const VertexCut::Piece& piece : graph.cut.awaited) {
    const std::size_t hub = graph.slot_of_ordinal[graph.index.ordinal(number(piece.hub))];
    if (hub >= pieces.size()) pieces.resize(hub + 1);
    ++pieces[hub];
  }
  const bool pieces_share_a_block = graph.cut.split == HubSplit::by_sender;
  for (std::uint32_t v = 0; v < (order_matters ? graph.local_count : pieces.size()); ++v) {
    const bool is_cut = v < pieces.size() && pieces[v] != 0;
    if (!is_cut && (!order_matters || arcs.length(v) <= kBlockArcs)) continue;
    end_ = v + 1;
    first_.resize(end_, blocks_.size());
    if (is_cut) {
      blocks_.resize(blocks_.size() + (pieces_share_a_block ? 1 : pieces[v]), {v, 0, 0});
      if (arcs.length(v) != 0) blocks_.push_back({v, arcs.start(v), arcs.start(end_)});
    } else {
      const std::vector<std::size_t> starts = block_starts(arcs.row(v));
      for (std::size_t b = 0; b + 1 < starts.size(); ++b)
        blocks_.push_back({v, arcs.start(v) + starts[b], arcs.start(v) + starts[b + 1]});
    }
    first_.push_back(blocks_.size());
  }
  if (!order_matters) return;
  for (const Block& block : blocks_)
    first_senders_.push_back(block.begin == block.end ? kNoVertex : graph.id_at(index(arcs.entries[block.begin])));
}

std::size_t HubBlocks::block_of(std::uint32_t hub, GlobalId sender) const noexcept {
  const GlobalId* const all = first_senders_.data();
  return static_cast<std::size_t>(std::upper_bound(all + first_[hub] + 1, all + first_[hub + 1], sender) - all) - 1;
}

std::optional<std::uint32_t> start_of_lost_range(std::span<const std::uint8_t> surviving) {
  const std::uint32_t first_lost = find_mark(surviving, 0, 0);
  return find_mark(surviving, first_lost, 1) == surviving.size() ? std::optional(first_lost) : std::nullopt;
}

SkippedVertices::SkippedVertices(const HubBlocks& hubs, std::span<const std::uint8_t> surviving)
    : surviving_(surviving),
      survivors_(static_cast<std::size_t>(std::ranges::count(surviving, 1))),
      end_(std::max(hubs.end(), static_cast<std::uint32_t>(surviving.size()))),
      first_lost_(start_of_lost_range(surviving)),
      skipped_(end_) {
  std::ranges::copy(surviving, skipped_.begin());
  for (const HubBlocks::Block& block : hubs.blocks()) skipped_[block.hub] = 1;
  do {
    const std::uint32_t begin = find_mark(skipped_, stretches_.empty() ? 0 : stretches_.back().end, 0);
    stretches_.push_back({begin, find_mark(skipped_, begin, 1)});
  } while (stretches_.back().end != end_);
  stretches_.back().end = std::numeric_limits<std::uint32_t>::max();
}

void SkippedVertices::for_others(VertexRange range, core::FunctionRef<void(std::uint32_t, std::uint32_t)> body) const {
  if (range.begin == range.end) return;
  auto stretch = std::ranges::upper_bound(stretches_, range.begin, {}, &VertexRange::end);
  for (; stretch != stretches_.end() && stretch->begin < range.end; ++stretch)
    body(std::max(stretch->begin, range.begin), std::min(stretch->end, range.end));
}

Stages::Stages(const DistributedGraph& graph, bool by_segments, int threads) {
  if (graph.local_count == 0) return;
  const std::vector<std::uint32_t> bounds = by_segments ? graph.segments.bounds : bounds_of_short_ranges(graph);
  std::vector<std::uint64_t> mirrors(bounds.size()); // of the vertices before each bound
  const auto place_of = [&](std::uint32_t v) {
    return static_cast<std::size_t>(std::ranges::upper_bound(bounds, v) - bounds.begin());
  };
  for (const LocalId v : graph.plan.send_vertices) ++mirrors[place_of(index(v))];
  std::partial_sum(mirrors.begin(), mirrors.end(), mirrors.begin());
  const auto share_of_mirrors = [&](VertexRange range) {
    return static_cast<double>(mirrors[place_of(range.end) - 1] - mirrors[place_of(range.begin) - 1]) /
           static_cast<double>(mirrors.back() + 1);
  };
  const auto share_of_work = [&](VertexRange range) {
    return static_cast<double>(work_of(graph, range)) / static_cast<double>(work_of(graph, {0, graph.local_count}));
  };
  for (std::size_t i = 0; i + 1 < bounds.size(); ++i) second.push_back({bounds[i], bounds[i + 1]});
  std::ranges::sort(second, {}, [&](VertexRange range) { return share_of_mirrors(range) / share_of_work(range); });
  // What can be hidden is the smaller of the first stage's messages and the second stage's work.
  const auto least = static_cast<std::size_t>(threads);
  for (double sent = 0, left = 1; second.size() > least; second.pop_back()) {
    left -= share_of_work(second.back());
    if (left < sent && first.size() >= least) break;
    sent += share_of_mirrors(second.back());
    first.push_back(second.back());
  }
}

} // namespace pregel
