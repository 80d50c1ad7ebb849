#include "pregel/detail/engine/services/traced_run.hpp"

namespace pregel {
namespace {

/// The messages that reach a vertex at a barrier, uncombined, and the rank that sent each.
struct Deliveries {
  detail::UntypedVector messages;
  std::vector<int> senders;

  /// Returns the place for the message.
  void* add(int sender) {
    senders.push_back(sender);
    messages.resize(senders.size());
    return messages.element(senders.size() - 1);
  }
};

void collect_deliveries(const detail::UntypedRun& run, std::uint32_t v, Deliveries& found) {
  found.messages.clear();
  found.senders.clear();
  const DistributedGraph& graph = run.core.graph;
  const Rows<Slot>& arcs = graph.in_arcs;
  for (std::uint64_t a = arcs.start(v); a < arcs.start(v + std::size_t{1}); ++a) {
    const Slot from = arcs.entries[a];
    if (run.incoming.all || run.incoming.set.contains(index(from)))
      run.message_along(from, arcs.weights[a], found.add(graph.owner_of(from)));
  }
  const std::size_t end = run.direct.first_for(v + 1);
  for (std::size_t i = run.direct.first_for(v); i < end; ++i)
    run.fold_into(found.add(graph.owner(run.direct.sender(i))), run.direct.content(i), true);
}

bool takes_any(const detail::UntypedRun& run, std::uint32_t v, const detail::UntypedVector& messages) {
  for (std::size_t i = 0; i < messages.count(); ++i)
    if (run.takes(v, messages.element(i))) return true;
  return false;
}

/// With a combiner, the messages are folded into the first.
std::string describe_all(const detail::UntypedRun& run, detail::UntypedVector& messages) {
  if (run.combining()) {
    for (std::size_t i = 1; i < messages.count(); ++i) run.fold_into(messages.element(0), messages.element(i), false);
    messages.resize(1);
  }
  std::string text;
  for (std::size_t i = 0; i < messages.count(); ++i)
    text += (text.empty() ? "" : ";") + run.describe_message(messages.element(i));
  return text;
}

} // namespace

TraceDetails trace_details(detail::UntypedRun& run, bool describe_vertices) {
  const detail::RunCore& core = run.core;
  TraceDetails details;
  run.direct.sort();
  Deliveries found{detail::UntypedVector(run.inbox.traits()), {}};
  core.graph.for_each_ascending([&](LocalId local) {
    const std::uint32_t v = index(local);
    collect_deliveries(run, v, found);
    const bool computed = core.traits.always_active || core.last_computed[v] == core.superstep;
    const std::uint64_t delivered = run.combining() ? count_distinct(found.senders) : found.senders.size();
    details.delivered += delivered;
    const bool woken = !computed && run.needs_messages(v) && takes_any(run, v, found.messages);
    details.wakeups += woken ? 1 : 0;
    if (!describe_vertices) return;
    VertexTrace row{core.graph.id_at(v), computed, delivered, run.describe_value(v), ""};
    if (woken) row.woken_by = describe_all(run, found.messages);
    details.vertices.push_back(std::move(row));
  });
  return details;
}

} // namespace pregel
