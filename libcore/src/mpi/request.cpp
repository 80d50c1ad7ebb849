// Owning MPI requests.
#include "core/detail/mpi/request.hpp"

#include <chrono>
#include <climits>
#include <thread>
#include <utility>

#include <fmt/format.h>

#include "core/detail/clock.hpp"
#include "core/error.hpp"
#include "core/mpi/nonblocking_barrier.hpp"
#include "core/mpi/progress_probe.hpp"
#include "core/mpi/traffic.hpp"
#include "core/mpi/wait_marks.hpp"
#include "mpi/message_window.hpp"

namespace core {
namespace {

constexpr double kGraceSeconds = 2;

int checked_count(std::size_t count) {
  if (count > static_cast<std::size_t>(INT_MAX))
    throw Error(fmt::format("a message of {} elements is too long for one MPI call", count));
  return static_cast<int>(count);
}

} // namespace

Request Request::send(const Communicator& comm, const void* data, std::size_t count, MPI_Datatype type, int destination,
                      int tag) {
  MPI_Request handle = MPI_REQUEST_NULL;
  int bytes = 0;
  if (ObservedCall::wanted() && destination != comm.rank()) check_mpi(MPI_Type_size(type, &bytes), "MPI_Type_size");
  const ObservedCall call(count * static_cast<std::size_t>(bytes));
  check_mpi(MPI_Isend(data, checked_count(count), type, destination, tag, comm.native(), &handle), "MPI_Isend");
  return {handle, false};
}

Request Request::receive(const Communicator& comm, void* data, std::size_t count, MPI_Datatype type, int source,
                         int tag) {
  MPI_Request handle = MPI_REQUEST_NULL;
  check_mpi(MPI_Irecv(data, checked_count(count), type, source, tag, comm.native(), &handle), "MPI_Irecv");
  return {handle, true};
}

Request Request::adopt(MPI_Request handle) {
  return {handle, false};
}

Request::Request(Request&& other) noexcept
    : handle_(std::exchange(other.handle_, MPI_REQUEST_NULL)), is_receive_(other.is_receive_) {}

Request& Request::operator=(Request&& other) noexcept {
  if (this != &other) {
    complete_or_abandon();
    handle_ = std::exchange(other.handle_, MPI_REQUEST_NULL);
    is_receive_ = other.is_receive_;
  }
  return *this;
}

Request::~Request() {
  complete_or_abandon();
}

void Request::wait() {
  const ObservedCall call;
  const detail::MpiWait waiting;
  // MPI_Wait sets the handle to null even where it reports an error of the operation.
  check_mpi(MPI_Wait(&handle_, MPI_STATUS_IGNORE), "MPI_Wait");
}

bool Request::test() {
  const detail::MpiCall call;
  int done = 0;
  check_mpi(MPI_Test(&handle_, &done, MPI_STATUS_IGNORE), "MPI_Test");
  return done != 0;
}

void Request::complete_or_abandon() noexcept {
  if (handle_ == MPI_REQUEST_NULL) return;
  if (is_receive_) MPI_Cancel(&handle_);
  const Stopwatch watch;
  while (watch.seconds() < kGraceSeconds) {
    int done = 0;
    if (MPI_Test(&handle_, &done, MPI_STATUS_IGNORE) != MPI_SUCCESS || done != 0) return;
    std::this_thread::sleep_for(std::chrono::microseconds(100));
  }
}

void wait_all(std::span<Request> requests) {
  for (Request& request : requests) request.wait();
}

void progress() {
  if (detail::serve_windows()) return;
#ifdef OPEN_MPI
  MPI_Comm probed = MPI_COMM_SELF; // under ULFM, the world may have been revoked
#else
  MPI_Comm probed = MPI_COMM_WORLD; // MPICH answers for MPI_COMM_SELF without a look at the network
#endif
  constexpr int kNeverSentTag = 31'003;
  detail::probe_or_progress(probed, kNeverSentTag);
}

std::optional<Arrival> detail::probe(const Communicator& comm, int tag, MPI_Datatype type) {
  const MpiCall call;
  MPI_Status status;
  if (!probe_or_progress(comm.native(), tag, &status)) return std::nullopt;
  int count = 0;
  check_mpi(MPI_Get_count(&status, type, &count), "MPI_Get_count");
  return Arrival{status.MPI_SOURCE, static_cast<std::size_t>(count)};
}

void quiet_barrier(const Communicator& comm) {
  const ObservedCall call;
  const detail::MpiWait waiting;
  NonblockingBarrier barrier(comm);
  detail::wait_serving_windows([&] { return barrier.test(); });
}

} // namespace core
