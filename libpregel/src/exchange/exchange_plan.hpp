// Completes an ExchangePlan, for the builder, stored graphs and relays.
#pragma once

#include <cstdint>

#include "core/mpi/collectives.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"

namespace pregel {

/// Sets plan.send_offsets and the totals from the exchange in which ranks have asked for their mirrors. Local.
void take_requests(const core::ExchangeCounts& exchange, ExchangePlan& plan);
/// Fills plan.mirrors_of, the inverse of plan.send_vertices. Local.
void fill_mirrors_of(ExchangePlan& plan, std::uint32_t local_count);

} // namespace pregel
