// UCX changes a process as soon as it is loaded, even where MPI does not use it: it takes SIGHUP for its debug mode, and
// it logs to standard output. Its variables prevent that only if MPI loads UCX later, as a plug-in.
#pragma once

namespace core::detail {

/// If it is, it has read its variables, and warns of those that are set later. Local.
[[nodiscard]] bool is_ucx_loaded() noexcept;

/// If UCX is loaded, gives SIGHUP its earlier handler back, unless UCX_DEBUG_SIGNO is set. Local.
void take_sighup_from_ucx() noexcept;

/// If UCX is loaded, sends its log to standard error, unless the user has named a file. Local.
void send_ucx_log_to_stderr() noexcept;

} // namespace core::detail
