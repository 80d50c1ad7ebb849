#include "pregel/engine/hubs.hpp"

#include <utility>

namespace pregel {
namespace {

/// Partial::any, which follows Partial::value.
bool& partial_has_value(const detail::UntypedRun& run, std::byte* partial) {
  return *reinterpret_cast<bool*>(partial + run.inbox.traits().bytes);
}

} // namespace

void fold_blocks(detail::UntypedRun& run, bool all) {
  const detail::RunCore& core = run.core;
  share_among_threads(core.team, core.hubs.blocks().size(), [&](int, std::size_t b) {
    const auto [hub, begin, end] = core.hubs.blocks()[b];
    if (begin == end || core.skipped.has_survived(hub) || !run.needs_messages(hub)) return;
    std::byte* const partial = run.partials.element(b);
    partial_has_value(run, partial) = run.fold_arcs(core.graph.in_arcs, begin, end, all, partial);
  });
}

detail::UntypedVector fold_pieces(const detail::UntypedRun& run) {
  const Rows<Slot>& arcs = run.core.graph.cut.arcs;
  detail::UntypedVector results(run.partials.traits());
  results.resize(run.core.graph.cut.held.size());
  if (!run.incoming.all && run.incoming.set.empty()) return results;
  share_among_threads(run.core.team, results.count(), [&](int, std::size_t piece) {
    std::byte* const partial = results.element(piece);
    partial_has_value(run, partial) =
        run.fold_arcs(arcs, arcs.offsets[piece], arcs.offsets[piece + 1], run.incoming.all, partial);
  });
  return results;
}

void compute_hubs(detail::UntypedRun& run) {
  const detail::RunCore& core = run.core;
  detail::UntypedVector room(run.inbox.traits());
  room.resize(1);
  void* const total = room.element(0);
  for (std::size_t b = 0; b < core.hubs.blocks().size();) {
    const std::uint32_t v = core.hubs.blocks()[b].hub;
    bool any = false;
    const auto add = [&](const void* message) {
      run.fold_into(total, message, !any);
      any = true;
    };
    for (; b < core.hubs.first(v + 1); ++b) {
      std::byte* const partial = run.partials.element(b);
      if (partial_has_value(run, partial)) add(partial);
      partial_has_value(run, partial) = false;
    }
    if (core.skipped.has_survived(v)) continue;
    any = any && !run.is_neutral(total);
    const std::size_t end = run.direct.first_for(v + 1);
    for (std::size_t i = run.direct.first_for(v); i < end; ++i) add(run.direct.content(i));
    any = any && run.needs_messages(v) && run.takes(v, total);
    if (any || core.superstep == 0 || run.is_active(v)) run.compute(*core.worker_cores.front(), v, total, any ? 1 : 0);
  }
}

} // namespace pregel
