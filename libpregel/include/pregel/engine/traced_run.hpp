// What the traces of a run need to know of a barrier: counted by a pass over all arcs, so that the fast paths count
// nothing.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "pregel/engine/rank_run.hpp"
#include "pregel/engine/trace.hpp"

namespace pregel {
/// \cond INTERNAL
namespace detail {

/// The messages that reach a vertex at a barrier, uncombined, and the rank that sent each.
template <class Message>
struct Deliveries {
  std::vector<Message> messages;
  std::vector<int> senders;
};

template <class P>
[[gnu::cold]] void collect_deliveries(const RankRun<P>& run, std::uint32_t v, Deliveries<ReceivedOf<P>>& found) {
  found.messages.clear();
  found.senders.clear();
  const Rows<Slot>& arcs = run.graph.in_arcs;
  for (std::uint64_t a = arcs.offsets[v]; a < arcs.offsets[v + std::size_t{1}]; ++a) {
    const Slot from = arcs.entries[a];
    if (!run.incoming.all && !run.incoming.set.contains(index(from))) continue;
    found.messages.push_back(run.message_along(arcs.weights, a, from));
    found.senders.push_back(run.graph.owner_of(from));
  }
  for (const ReceivedMessage<ReceivedOf<P>>& m : run.direct.in_range(v, v + 1)) {
    found.messages.push_back(m.message);
    found.senders.push_back(run.graph.owner(m.sender));
  }
}

/// A value or message as text.
template <class P, class T>
[[nodiscard]] std::string describe([[maybe_unused]] const P& program, const T& x) {
  if constexpr (requires { program.describe(x); })
    return program.describe(x);
  else if constexpr (requires { trace_text(x); })
    return trace_text(x);
  else
    return "?";
}

template <class P>
[[nodiscard]] std::string describe_all(const RankRun<P>& run, const std::vector<ReceivedOf<P>>& messages) {
  std::string text;
  if constexpr (HasCombiner<P>) {
    if (run.use_combiner) {
      ReceivedOf<P> folded = messages.front();
      for (std::size_t i = 1; i < messages.size(); ++i) folded = run.program.combine(folded, messages[i]);
      return describe(run.program, folded);
    }
  }
  for (const ReceivedOf<P>& m : messages) text += (text.empty() ? "" : ";") + describe(run.program, m);
  return text;
}

} // namespace detail

/// What reached this rank's vertices at the barrier that has just ended; each of them described if asked. Local.
template <class P>
[[gnu::cold]] TraceDetails trace_details(RankRun<P>& run, bool describe_vertices) {
  TraceDetails details;
  run.direct.sort();
  detail::Deliveries<ReceivedOf<P>> found;
  for (const LocalId local : run.graph.ascending) {
    const std::uint32_t v = index(local);
    detail::collect_deliveries(run, v, found);
    const bool computed = AlwaysActive<P> || run.last_computed[v] == run.superstep;
    const std::uint64_t delivered = run.combining() ? count_distinct(found.senders) : found.senders.size();
    details.delivered += delivered;
    const auto is_taken = [&](const ReceivedOf<P>& message) { return run.takes(v, message); };
    const bool woken = !computed && run.needs_messages(v) && std::ranges::any_of(found.messages, is_taken);
    details.wakeups += woken ? 1 : 0;
    if (!describe_vertices) continue;
    VertexTrace row{run.graph.slot_ids[v], computed, delivered, detail::describe(run.program, run.values[v]), ""};
    if (woken) row.woken_by = detail::describe_all(run, found.messages);
    details.vertices.push_back(std::move(row));
  }
  return details;
}

/// \endcond
} // namespace pregel
