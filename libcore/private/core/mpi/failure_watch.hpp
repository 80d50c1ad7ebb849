// A probe reports neither a death nor a revoked communicator, so a loop that only probes would wait for ever. A receive
// reports both.
#pragma once

#include <cstddef>

#include "core/detail/mpi/request.hpp"
#include "core/mpi/fault_tolerance.hpp"

namespace core {

/// A receive from the next rank that no message matches. Its test() returns false, or throws MpiError once that rank
/// has died or `comm` is revoked. Where a job does not survive deaths it is an empty request, whose test() returns
/// true. Local.
[[nodiscard]] inline Request watch_for_failures(const Communicator& comm) {
  constexpr int kNeverSentTag = 31'003; // beside that of nonblocking_barrier.hpp
  if (!survives_failures() || comm.size() == 1) return {};
  return start_receive<std::byte>(comm, {}, (comm.rank() + 1) % comm.size(), kNeverSentTag);
}

} // namespace core
