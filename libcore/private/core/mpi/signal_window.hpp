// Words by which ranks tell each other how far they are. The sender changes a word in the receiver's window and goes on
// without a flush, and the receiver polls its own memory. So waiting causes no traffic.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <vector>

#include "core/detail/mpi/window.hpp"

namespace core::detail {

/// Words are zero at first, and operations atomic. Construction and destruction are collective, all else is local.
class SignalWindow {
 public:
  /// Ranks may have different numbers of words.
  SignalWindow(const Communicator& comm, std::size_t words, WindowUse use);

  [[nodiscard]] bool is_one_sided() const noexcept { return window_.native() != MPI_WIN_NULL; }

  /// Starts to combine `value` into a word. It arrives after dispatch(), and at once on this rank. `previous`, unless it
  /// is null, has the word's earlier value after await().
  void signal(std::int64_t value, int target, std::size_t word, RmaOperation operation,
              std::int64_t* previous = nullptr);
  /// Lets the signals leave, in one message for each target where they travel as messages. Does not wait.
  void dispatch();
  /// Waits for the previous values.
  void await();
  /// Before this rank computes: an unfinished one-sided call may hold a lock at its target.
  void release_targets() {
    if (is_one_sided()) await();
  }
  /// Waits until all signals have arrived.
  void flush();

  /// Starts to read words of a rank. They are there after flush().
  void start_read(std::span<std::int64_t> words, int target, std::size_t first);
  void read_own(std::span<std::int64_t> words, std::size_t first);
  [[nodiscard]] std::int64_t read_own(std::size_t word);

 private:
  struct Pending {
    std::int64_t value = 0, unwanted_previous = 0;
    Request request{};
  };

  int rank_;
  RawWindow window_;
  std::vector<std::int64_t> known_; // this rank's words, as they were last read
  std::deque<Pending> pending_;     // one-sided calls
};

} // namespace core::detail
