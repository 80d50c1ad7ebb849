// Stop requests that come while no StopRequest lives (core/run/stop_request.hpp).
#pragma once

namespace core {

/// Acts in a process that has --checkpoint-dir on its command line, by which supervise too recognises a job that can be
/// resumed. Until the first StopRequest there is no work to save, and SIGUSR1 ends the process with ExitCode::requeue;
/// so does SIGTERM if `with_sigterm`. Later, a SIGUSR1 outside a StopRequest is kept for the next one, so that a job
/// that is writing its results completes. A signal that the program handles or ignores is left alone. Only the first
/// call counts. Local.
void handle_early_stop_requests(bool with_sigterm);

/// The program has its own exit code from now on. Local.
void end_early_stop_requests() noexcept;

} // namespace core
