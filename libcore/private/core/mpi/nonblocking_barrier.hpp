// A barrier that a rank enters and then polls, while it goes on serving others.
//
// As a rule this is MPI_Ibarrier. When a rank dies in that, Open MPI 5.0.7 prints lines of its own and loses the class
// of the error. So a job that survives deaths uses plain messages: in step k rank r signals rank r + 2^k and waits for
// rank r - 2^k (the dissemination barrier of Hensgen, Finkel, Manber, "Two algorithms for barrier synchronization",
// 1988).
#pragma once

#include "core/detail/mpi/request.hpp"
#include "core/detail/mpi/simulation.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/fault_tolerance.hpp"

namespace core {

/// One at a time on a communicator.
class NonblockingBarrier {
 public:
  /// Enters the barrier. `comm` must outlive it. Collective, but does not wait.
  explicit NonblockingBarrier(const Communicator& comm) : comm_(&comm) {
    if (survives_failures() || kSimulated) return; // SMPI's MPI_Ibarrier does not wait for all ranks
    received_ = start_barrier(comm);
    distance_ = comm.size();
  }

  /// True when all ranks have entered. Others may depend on this rank calling it. Local.
  [[nodiscard]] bool test() {
    const int rank = comm_->rank(), ranks = comm_->size();
    for (; received_.test() && sent_.test(); distance_ *= 2) {
      if (distance_ >= ranks) return true;
      received_ = start_receive<std::byte>(*comm_, {}, (rank + ranks - distance_) % ranks, kTag);
      sent_ = start_send<std::byte>(*comm_, {}, (rank + distance_) % ranks, kTag);
    }
    return false;
  }

 private:
  static constexpr int kTag = 31'001; // beside that of collectives.cpp

  const Communicator* comm_;
  int distance_ = 1; // of the next step
  Request received_, sent_;
};

} // namespace core
