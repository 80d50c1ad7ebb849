// When all vertices publish in two supersteps in a row, many may send what they sent before, as labels do that have
// settled. Between hosts, such a message is not sent again: its mirrors keep the last one.
#pragma once

#include <cstdint>

#include "pregel/detail/engine/untyped_run.hpp"

namespace pregel::detail {

/// How many mirrors of this rank's vertices have their outgoing message already, by a sample; 0 where that spares
/// nothing. All vertices have published both messages. Local.
[[nodiscard]] std::uint64_t estimate_repeated_messages(const UntypedRun& run);

/// Whether so many of all ranks pay for keep_repeated_messages(). Local.
[[nodiscard]] bool are_worth_leaving_out(std::uint64_t repeated, const DistributedGraph& graph);

/// Gives each mirror its last message again, and leaves the vertices whose message has changed in run.outgoing.set. Local.
void keep_repeated_messages(UntypedRun& run);

} // namespace pregel::detail
