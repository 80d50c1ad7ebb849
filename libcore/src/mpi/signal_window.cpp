#include "core/mpi/signal_window.hpp"

#include <algorithm>

#include "core/error.hpp"
#include "core/mpi/traffic.hpp"
#include "core/mpi/wait_marks.hpp"
#include "core/mpi/window_transport.hpp"
#include "mpi/message_window.hpp"

namespace core::detail {

SignalWindow::SignalWindow(const Communicator& comm, std::size_t words, WindowUse use)
    : rank_(comm.rank()),
      window_(comm, words * sizeof(std::int64_t), sizeof(std::int64_t), false, use),
      known_(words) {}

void SignalWindow::signal(std::int64_t value, int target, std::size_t word, RmaOperation operation,
                          std::int64_t* previous) {
  MPI_Datatype type = datatype_of<std::int64_t>();
  if (!is_one_sided()) {
    window_.fetch_and_op(&value, previous, type, target, word, operation);
    return;
  }
  if (target == rank_) {
    std::int64_t unwanted = 0;
    window_.fetch_and_op(&value, previous != nullptr ? previous : &unwanted, type, target, word, operation);
    window_.flush(rank_);
    return;
  }
  // MPI may hold a plain accumulate back until the next flush, but not one whose request needs an answer.
  Pending& pending = pending_.emplace_back(Pending{value});
  const ObservedCall call(2 * sizeof(value));
  MPI_Request request = MPI_REQUEST_NULL;
  const detail::MpiCall in_mpi;
  check_mpi(MPI_Rget_accumulate(&pending.value, 1, type, previous != nullptr ? previous : &pending.unwanted_previous, 1,
                                type, target, static_cast<MPI_Aint>(word), 1, type, native_operation(operation),
                                window_.native(), &request),
            "MPI_Rget_accumulate");
  pending.request = Request::adopt(request);
}

void SignalWindow::dispatch() {
  window_.dispatch();
  while (!pending_.empty() && pending_.front().request.test()) pending_.pop_front();
}

void SignalWindow::await() {
  dispatch();
  if (!is_one_sided()) window_.flush_local_all();
  if (!pending_.empty()) ++window_waits().flushes;
  for (; !pending_.empty(); pending_.pop_front()) pending_.front().request.wait();
}

void SignalWindow::flush() {
  window_.flush_all();
  await();
}

void SignalWindow::start_read(std::span<std::int64_t> words, int target, std::size_t first) {
  window_.get_accumulate(nullptr, words.data(), words.size(), datatype_of<std::int64_t>(), target, first,
                         RmaOperation::keep);
}

void SignalWindow::read_own(std::span<std::int64_t> words, std::size_t first) {
  // A plain load may see half a change, so it only tells whether an atomic read, which takes a lock, is needed.
  window_.sync();
  const std::span<std::int64_t> known = std::span(known_).subspan(first, words.size());
  if (!std::equal(known.begin(), known.end(), static_cast<const std::int64_t*>(window_.base()) + first)) {
    start_read(known, rank_, first);
    if (is_one_sided()) window_.flush(rank_);
  }
  std::ranges::copy(known, words.begin());
}

std::int64_t SignalWindow::read_own(std::size_t word) {
  std::int64_t value = 0;
  read_own({&value, 1}, word);
  return value;
}

} // namespace core::detail
