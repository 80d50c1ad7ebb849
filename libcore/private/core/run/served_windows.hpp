// Windows for training: one-sided where that works, and otherwise with messages (mpi/window_transport.hpp).
#pragma once

#include <functional>

#include "core/detail/mpi/window.hpp"

namespace core::detail {

/// Calls `make`, which replaces some windows on `comm` by served ones. One-sided calls are tried before this
/// process first uses them between hosts. If that trial fails or a window cannot be made, rank 0 warns, and `make` is
/// called again: its windows rely on the order of messages among each other, so all need the same transport.
/// Collective.
void make_served_windows(const Communicator& comm, const std::function<void(WindowUse)>& make);

} // namespace core::detail
