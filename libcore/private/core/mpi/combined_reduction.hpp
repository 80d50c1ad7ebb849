// Sums, maxima and unions of bits in one all-reduce.
#pragma once

#include <cstdint>
#include <span>

#include "core/mpi/communicator.hpp"

namespace core::detail {

/// Replaces each of `sums` by its sum over the ranks, modulo 2^64, each of `maxima` by the largest, and each of `unions`
/// by the bits that any rank has set. Collective.
void reduce_together(const Communicator& comm, std::span<std::int64_t> sums, std::span<std::int64_t> maxima,
                     std::span<std::int64_t> unions = {});

} // namespace core::detail
