// Errors that a destructor meets and cannot throw. Both functions are local, and for any thread.
#pragma once

namespace core {

/// In a catch block: prints the exception behind `context`, and keeps it. run_driver(), run_session() and a Python
/// script then end with exit code 1. The death of a rank is left out, as the next call of MPI reports it.
void defer_current_exception(const char* context) noexcept;

/// Whether that has happened in this process.
[[nodiscard]] bool has_deferred_error() noexcept;

} // namespace core
