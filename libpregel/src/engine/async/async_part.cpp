#include "pregel/detail/engine/async/async_part.hpp"

#include <functional>
#include <string>
#include <utility>

#include "async_loop.hpp"
#include "core/run/option_name.hpp"
#include "graph/cells.hpp"
#include "pregel/detail/engine/services/checkpointer.hpp"
#include "pregel/detail/exchange/deliver.hpp"
#include "pregel/error.hpp"

namespace pregel {

AsyncPart::AsyncPart(const DistributedGraph& graph, core::ThreadTeam& team, RunOptions options, AsyncOptions async,
                     std::size_t message_bytes)
    : graph_(graph),
      team_(team),
      options_(std::move(options)),
      async_(std::move(async)),
      outbox_(graph, message_bytes) {
  const ThreadRanges ranges(graph.in_arcs.offsets, team.size());
  const std::span<const std::uint32_t> bounds = ranges.bounds();
  for (std::size_t t = 0; t + 1 < bounds.size(); ++t)
    lanes_.push_back({bounds[t], bounds[t + 1], AsyncWorklist(async_.schedule, bounds[t], bounds[t + 1])});
}

AsyncPart::~AsyncPart() = default;

RunReport AsyncPart::run() {
  require_fitting_options();
  return AsyncLoop(*this).run();
}

void AsyncPart::require_fitting_options() const {
  const auto refuse_if = [](bool asked, const char* option, const char* reason) {
    if (asked) refuse_on_all_ranks(core::option_name(option) + reason);
  };
  constexpr const char* kLockstep = " is for supersteps with barriers";
  refuse_if(!options_.trace_file.empty(), "trace", kLockstep);
  refuse_if(!options_.trace_vertices_file.empty(), "trace-vertices", kLockstep);
  refuse_if(options_.checkpointer != nullptr && options_.checkpointer->logs_messages(), "log-messages", kLockstep);
  refuse_if(!options_.use_combiner, "combiner", " off: without barriers messages are always combined");
  refuse_if(options_.unknown_target == UnknownTarget::create, "unknown-target", " create is for programs that mutate");
  refuse_if(async_.staleness && async_.mode != Mode::adaptive, "staleness", " is for the adaptive mode");
  refuse_if(async_.flush_messages == 0 || async_.flush_messages > 1U << 20U || !(async_.flush_seconds >= 0), "flush",
            " takes 1 to 1048576 messages, and an age that is not negative");
  if (const char* const reason = why_refused()) refuse_on_all_ranks(reason);
  if (!graph_.arcs_from_slot.built() || graph_.cut.any())
    refuse_on_all_ranks("a run without barriers needs a graph with GraphNeeds::push and no vertex cut");
}

AsyncPart::Counts AsyncPart::counts() const noexcept {
  Counts all;
  for (const Lane& lane : lanes_) {
    all.computed += lane.counts.computed;
    all.woken += lane.counts.woken;
    all.sent += lane.counts.sent;
    all.arcs += lane.counts.arcs;
  }
  return all;
}

std::vector<std::uint32_t> AsyncPart::vertices_of(const core::checkpoint::Table& vertices) const {
  for (const core::checkpoint::Column& column : vertices.columns()) {
    if (column.name != "value") (void)column_of(vertices, column.name, column.type); // one element a row
  }
  std::vector<std::uint32_t> locals;
  locals.reserve(vertices.rows());
  for_each_local(graph_, cells_of<GlobalId>(vertices, "id"), std::identity(),
                 [&](GlobalId, std::uint32_t v) { locals.push_back(v); });
  return locals;
}

void AsyncPart::no_such_target(GlobalId target) const {
  if (options_.unknown_target == UnknownTarget::drop) return;
  throw GraphError("a message was sent to vertex " + std::to_string(number(target)) + ", which does not exist");
}

} // namespace pregel
