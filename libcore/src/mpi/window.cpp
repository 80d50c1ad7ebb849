// Windows of MPI, with counts above an int cut into pieces.
#include "core/detail/mpi/window.hpp"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <string>
#include <utility>

#include "core/error.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/fault_tolerance.hpp"
#include "core/mpi/traffic.hpp"
#include "core/mpi/wait_marks.hpp"
#include "core/mpi/window_transport.hpp"
#include "mpi/message_window.hpp"
#include "mpi/window_allocation.hpp"

namespace core::detail {
namespace {

/// Calls transfer(buffer offset in bytes, count, displacement) for consecutive pieces that fit into one call.
template <class F>
void for_each_transfer(std::size_t count, std::size_t element_bytes, std::size_t offset, F&& transfer) {
  const MpiCall call;
  for_each_piece(count, [&](std::size_t first, int length) {
    transfer(first * element_bytes, length, static_cast<MPI_Aint>(offset + first));
  });
}

/// An MPI that accumulates in software locks the whole target for the length of a call, so one long call keeps all
/// others out. In pieces of this size several origins take turns (a piece holds the lock for some 25 microseconds), and
/// one alone is as fast as with a single call: 4 MiB of floats, ratio of medians 0.97 to 1.09 through Open MPI's sm and
/// rdma. Pieces of 256 KiB cost about a tenth there, and up to a third through pt2pt, which sends messages; pieces of
/// 16 KiB cost a factor of four through pt2pt.
constexpr std::size_t kAtomicPieceBytes = 1024 << 10;

/// The same for operations that are atomic.
template <class F>
void for_each_atomic_transfer(std::size_t count, std::size_t element_bytes, std::size_t offset, F&& transfer) {
  const MpiCall call;
  const std::size_t longest = std::min(count_limit(), kAtomicPieceBytes / element_bytes);
  for (std::size_t first = 0; first < count; first += longest) {
    transfer(first * element_bytes, static_cast<int>(std::min(longest, count - first)),
             static_cast<MPI_Aint>(offset + first));
  }
}

const std::byte* advance(const void* data, std::size_t bytes) {
  return static_cast<const std::byte*>(data) + bytes;
}
std::byte* advance(void* data, std::size_t bytes) {
  return static_cast<std::byte*>(data) + bytes;
}

} // namespace

MPI_Op native_operation(RmaOperation operation) {
  switch (operation) {
    case RmaOperation::sum: return MPI_SUM;
    case RmaOperation::min: return MPI_MIN;
    case RmaOperation::max: return MPI_MAX;
    case RmaOperation::replace: return MPI_REPLACE;
    case RmaOperation::keep: return MPI_NO_OP;
  }
  throw Error("unknown one-sided operation");
}

RawWindow::RawWindow(const Communicator& comm, std::size_t bytes, std::size_t element_bytes, bool shared, WindowUse use)
    : rank_(comm.rank()), element_bytes_(element_bytes), exceptions_at_construction_(std::uncaught_exceptions()) {
  const auto unit = static_cast<int>(element_bytes);
  if (shared) {
    allocate_shared(comm, bytes, unit, &base_, &handle_);
  } else if (!allocate_one_sided(comm, use, bytes, unit, &base_, &handle_)) {
    messages_ = std::make_unique<MessageWindow>(comm, bytes, element_bytes);
    base_ = messages_->base();
    return;
  }
  check_mpi(MPI_Win_set_errhandler(handle_, MPI_ERRORS_RETURN), "MPI_Win_set_errhandler");
  check_mpi(MPI_Win_lock_all(MPI_MODE_NOCHECK, handle_), "MPI_Win_lock_all");
  if (bytes > 0) std::memset(base_, 0, bytes); // by its owner: the pages come to lie in its memory
  sync();
  barrier(comm);
}

RawWindow::~RawWindow() {
  if (std::uncaught_exceptions() > exceptions_at_construction_) return;
  int finalized = 0;
  MPI_Finalized(&finalized);
  if (finalized != 0) return;
  if (!messages_) {
    const MpiWait waiting;
    MPI_Win_unlock_all(handle_);
    MPI_Win_free(&handle_);
    return;
  }
  try {
    messages_->close();
  } catch (const Error&) { // a death, which the next call on the communicator reports too
  }
}

void RawWindow::put(const void* data, std::size_t count, MPI_Datatype type, int target, std::size_t offset) {
  if (messages_) return messages_->start(data, nullptr, count, type, target, offset, RmaOperation::replace);
  count_transfer(count, target);
  for_each_transfer(count, element_bytes_, offset, [&](std::size_t at, int length, MPI_Aint displacement) {
    check_mpi(MPI_Put(advance(data, at), length, type, target, displacement, length, type, handle_), "MPI_Put");
  });
}

void RawWindow::get(void* data, std::size_t count, MPI_Datatype type, int target, std::size_t offset) {
  if (messages_) return messages_->start(nullptr, data, count, type, target, offset, RmaOperation::keep);
  count_transfer(count, target);
  for_each_transfer(count, element_bytes_, offset, [&](std::size_t at, int length, MPI_Aint displacement) {
    check_mpi(MPI_Get(advance(data, at), length, type, target, displacement, length, type, handle_), "MPI_Get");
  });
}

void RawWindow::accumulate(const void* data, std::size_t count, MPI_Datatype type, int target, std::size_t offset,
                           RmaOperation operation) {
  if (messages_) return messages_->start(data, nullptr, count, type, target, offset, operation);
  const MPI_Op op = native_operation(operation);
  count_transfer(count, target);
  for_each_atomic_transfer(count, element_bytes_, offset, [&](std::size_t at, int length, MPI_Aint displacement) {
    check_mpi(MPI_Accumulate(advance(data, at), length, type, target, displacement, length, type, op, handle_),
              "MPI_Accumulate");
  });
}

void RawWindow::get_accumulate(const void* data, void* previous, std::size_t count, MPI_Datatype type, int target,
                               std::size_t offset, RmaOperation operation) {
  if (messages_) return messages_->start(data, previous, count, type, target, offset, operation);
  const MPI_Op op = native_operation(operation);
  count_transfer(count, target);
  for_each_atomic_transfer(count, element_bytes_, offset, [&](std::size_t at, int length, MPI_Aint displacement) {
    const void* const origin = data != nullptr ? advance(data, at) : nullptr;
    const int origin_length = data != nullptr ? length : 0;
    check_mpi(MPI_Get_accumulate(origin, origin_length, type, advance(previous, at), length, type, target, displacement,
                                 length, type, op, handle_),
              "MPI_Get_accumulate");
  });
}

void RawWindow::fetch_and_op(const void* value, void* previous, MPI_Datatype type, int target, std::size_t offset,
                             RmaOperation operation) {
  if (messages_) return messages_->start(value, previous, 1, type, target, offset, operation);
  count_transfer(2, target);
  const MpiCall call;
  check_mpi(MPI_Fetch_and_op(value, previous, type, target, static_cast<MPI_Aint>(offset), native_operation(operation),
                             handle_),
            "MPI_Fetch_and_op");
}

std::vector<Request> RawWindow::start_accumulate(const void* data, std::size_t count, MPI_Datatype type, int target,
                                                 std::size_t offset, RmaOperation operation) {
  if (messages_) {
    accumulate(data, count, type, target, offset, operation);
    flush_local(target);
    return {};
  }
  const MPI_Op op = native_operation(operation);
  std::vector<Request> requests;
  count_transfer(count, target);
  for_each_atomic_transfer(count, element_bytes_, offset, [&](std::size_t at, int length, MPI_Aint displacement) {
    MPI_Request request = MPI_REQUEST_NULL;
    check_mpi(
        MPI_Raccumulate(advance(data, at), length, type, target, displacement, length, type, op, handle_, &request),
        "MPI_Raccumulate");
    requests.push_back(Request::adopt(request));
  });
  return requests;
}

std::vector<Request> RawWindow::start_get_accumulate(void* previous, std::size_t count, MPI_Datatype type, int target,
                                                     std::size_t offset, RmaOperation operation) {
  if (messages_) {
    get_accumulate(nullptr, previous, count, type, target, offset, operation);
    flush_local(target);
    return {};
  }
  const MPI_Op op = native_operation(operation);
  std::vector<Request> requests;
  count_transfer(count, target);
  for_each_atomic_transfer(count, element_bytes_, offset, [&](std::size_t at, int length, MPI_Aint displacement) {
    MPI_Request request = MPI_REQUEST_NULL;
    check_mpi(MPI_Rget_accumulate(nullptr, 0, type, advance(previous, at), length, type, target, displacement, length,
                                  type, op, handle_, &request),
              "MPI_Rget_accumulate");
    requests.push_back(Request::adopt(request));
  });
  return requests;
}

void RawWindow::count_transfer(std::size_t count, int target) {
  if (target == rank_) return;
  has_remote_calls_ = true;
  const ObservedCall call(count * element_bytes_);
}

void RawWindow::count_flush() {
  if (std::exchange(has_remote_calls_, false)) ++window_waits().flushes;
}

void RawWindow::dispatch() {
  if (messages_) messages_->dispatch();
}

void RawWindow::flush(int target) {
  if (messages_) return messages_->flush(target, target + 1, true);
  if (target != rank_) count_flush();
  const MpiCall call;
  check_mpi(MPI_Win_flush(target, handle_), "MPI_Win_flush");
}
void RawWindow::flush_all() {
  if (messages_) return messages_->flush_all(true);
  count_flush();
  const MpiCall call;
  check_mpi(MPI_Win_flush_all(handle_), "MPI_Win_flush_all");
}
void RawWindow::flush_local(int target) {
  if (messages_) return messages_->flush(target, target + 1, false);
  if (target != rank_) count_flush();
  const MpiCall call;
  check_mpi(MPI_Win_flush_local(target, handle_), "MPI_Win_flush_local");
}
void RawWindow::flush_local_all() {
  if (messages_) return messages_->flush_all(false);
  count_flush();
  const MpiCall call;
  check_mpi(MPI_Win_flush_local_all(handle_), "MPI_Win_flush_local_all");
}
void RawWindow::sync() {
  if (messages_) return; // only this rank touches its memory
  check_mpi(MPI_Win_sync(handle_), "MPI_Win_sync");
}

void* RawWindow::part_of(int rank) const {
  MPI_Aint bytes = 0;
  int unit = 0;
  void* base = nullptr;
  check_mpi(MPI_Win_shared_query(handle_, rank, &bytes, &unit, &base), "MPI_Win_shared_query");
  return base;
}

} // namespace core::detail
