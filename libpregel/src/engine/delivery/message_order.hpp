// The order of delivery, for vectors of ReceivedMessage. A vertex sends its messages one after the other, so only
// the senders are sorted, and the targets are counted. Both functions are local.
#pragma once

#include <span>
#include <vector>

#include "pregel/detail/engine/delivery/send_buffers.hpp"

namespace pregel::detail {

/// All messages of `lists` by sender; those of one sender keep their order.
[[nodiscard]] std::vector<MessageRun> runs_by_sender(std::span<UntypedVector* const> lists);
/// Moves the messages of `runs` to an empty vector, by target; those for one target keep their order.
void sort_by_target(std::span<const MessageRun> runs, UntypedVector& sorted);

} // namespace pregel::detail
