// Whether the operations of a window are MPI's one-sided calls, or travel as messages (message_window.hpp).
//
// Between hosts without RDMA, MPI only emulates one-sided calls: they wait until the target calls MPI, an atomic one
// takes several round trips, and an atomic read sends as much as it receives. Messages are faster there, but the target
// must wait in this library to serve them. So they are chosen only for code that promises to do that. Such
// code also falls back to them where one-sided calls turn out not to work.
#pragma once

#include <cstdint>
#include <string>

#include "core/detail/mpi/window.hpp"

namespace core::detail {

enum class WindowTransport {
  one_sided,
  messages_as_asked,
  messages_for_ulfm,
  messages_without_rdma,
  messages_after_failure
};

/// That of a window which is made now. InputError for an unknown value of SUPERSTEP_WINDOWS. Collective.
[[nodiscard]] WindowTransport choose_window_transport(const Communicator& comm, WindowUse use);
/// Its name, and why it is chosen.
[[nodiscard]] const char* text_of(WindowTransport transport) noexcept;

/// From now on, the served windows of this process use messages. All ranks of a communicator call it.
void fall_back_to_messages(const std::string& reason);
/// Whether that has been called. Local.
[[nodiscard]] bool has_fallen_back() noexcept;
/// The first `reason`. Empty if there was none. Local.
[[nodiscard]] const std::string& reason_for_fallback() noexcept;

/// How often a thread has waited for operations on the windows of other ranks.
struct WindowWaits {
  std::uint64_t flushes = 0;     ///< of one-sided calls
  std::uint64_t round_trips = 0; ///< of messages
};
/// Of this thread. Local.
[[nodiscard]] WindowWaits& window_waits() noexcept;

/// True while a message of a window has not left this rank. A long one moves only while this rank calls MPI. Local.
[[nodiscard]] bool windows_are_sending() noexcept;

} // namespace core::detail
