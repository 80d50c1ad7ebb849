#include "pregel/detail/engine/hubs.hpp"

#include <utility>

namespace pregel {
namespace {

/// `total` is room for a message.
void compute_hub(detail::UntypedRun& run, detail::WorkerCore& worker, std::uint32_t v, void* total) {
  const detail::RunCore& core = run.core;
  bool any = run.fold_partials(core.hubs.first(v), core.hubs.first(v + 1), total);
  if (core.skipped.has_survived(v)) return;
  any = any && !run.is_neutral(total);
  if (!run.direct.empty()) {
    const std::size_t end = run.direct.first_for(v + 1);
    for (std::size_t i = run.direct.first_for(v); i < end; ++i) {
      run.fold_into(total, run.direct.content(i), !any);
      any = true;
    }
  }
  any = any && run.needs_messages(v) && run.takes(v, total);
  if (any || core.superstep == 0 || run.is_active(v)) run.compute(worker, v, total, any ? 1 : 0);
}

} // namespace

void fold_blocks(detail::UntypedRun& run, bool all) {
  constexpr std::size_t kTurnsPerThread = 64;
  const detail::RunCore& core = run.core;
  const std::span<const HubBlocks::Block> blocks = core.hubs.blocks();
  const std::size_t at_a_time = blocks.size() / (kTurnsPerThread * core.worker_cores.size()) + 1;
  core.team.for_blocks(blocks.size(), at_a_time, [&](int thread, std::size_t first, std::size_t last) {
    for (std::size_t b = first; b < last; ++b) {
      const auto [hub, begin, end] = blocks[b];
      if (begin == end || core.skipped.has_survived(hub) || !run.needs_messages(hub)) continue;
      std::byte* const partial = run.partials.element(b);
      partial_has_value(partial, run.inbox.traits().bytes) =
          run.fold_arcs(core.graph.in_arcs, begin, end, all, partial);
    }
    core.let_messages_travel(*core.worker_cores[static_cast<std::size_t>(thread)]);
  });
}

void compute_hubs(detail::UntypedRun& run) {
  constexpr std::size_t kAtATime = 16 * VertexSet::kWordBits; // a word of a bitmap has one writer
  const detail::RunCore& core = run.core;
  core.team.for_blocks(core.hubs.end(), kAtATime, [&](int thread, std::size_t begin, std::size_t end) {
    detail::UntypedVector room(run.inbox.traits());
    room.resize(1);
    for (auto v = static_cast<std::uint32_t>(begin); v < end; ++v)
      if (core.hubs.contains(v))
        compute_hub(run, *core.worker_cores[static_cast<std::size_t>(thread)], v, room.element(0));
  });
}

} // namespace pregel
