// A slot for one message of each worker at each server, as in ps/table/mailboxes.hpp. Here neither side asks the other:
//
//   worker                                        server
//   puts its message into the slots; one flush
//   signals the version that it has read          finds the signal in its own memory, and reads the slot
//   counts the releases in its own memory         signals the release
//
// Where windows use messages, those of one rank arrive in order, so the flush waits for nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/detail/mpi/window.hpp"
#include "core/mpi/signal_window.hpp"
#include "ps/detail/strategies/training/roles.hpp"

namespace ps {

/// Construction and destruction are collective, all else is local.
class GradientSlots {
 public:
  /// `roles` must outlive it. `first_server_last`: what the first server has, all others have too, even if the worker
  /// freezes; that takes a further round trip.
  GradientSlots(const core::Communicator& comm, const Roles& roles, std::size_t slot_bytes, bool first_server_last,
                core::WindowUse use);

  // For a worker of this rank.

  /// True when every server has released its last message.
  [[nodiscard]] bool is_free(std::size_t worker);
  /// Starts to write into a free slot. The bytes must stay in place until announce().
  void put(std::size_t worker, std::size_t server, std::size_t offset, std::span<const std::uint8_t> bytes);
  /// The servers will find the message. `version_read` is 0 or more.
  void announce(std::size_t worker, std::int64_t version_read);

  // For a server.

  struct Letter {
    std::size_t worker;
    std::int64_t version_read;
    std::span<const std::uint8_t> bytes; ///< valid until release()
  };
  /// In worker order; none on a rank that is no server. Gives MPI an opportunity to progress.
  [[nodiscard]] std::vector<Letter> full();
  void release(std::span<const std::size_t> workers);

  /// For SignalWindow::flush() and release_targets().
  [[nodiscard]] core::detail::SignalWindow& signals() noexcept { return words_; }

 private:
  const Roles& roles_;
  int rank_;
  std::size_t slot_bytes_;
  bool first_server_last_;
  core::Window<std::uint8_t> slots_;
  core::detail::SignalWindow words_; // by worker its releases; then, on a server, its version + 1, or 0 for a free slot
  std::vector<std::int64_t> awaited_; // releases, by worker
  std::vector<std::int64_t> seen_;    // a server's copy of the versions
};

} // namespace ps
