// What a job tells supervise, since a launcher may return 0 after the loss of a node or of all ranks. Programs get
// all of it from run_session() and the job classes. All functions are local.
#pragma once

#include <string>

namespace core {

/// From now on supervise takes the job for failed unless a rank reports its success. Does nothing without supervise.
void report_rank_started() noexcept;
/// This rank has taken part in the work, and is about to exit with this code.
void report_rank_ended(int exit_code) noexcept;

/// Leaves the empty file DIRECTORY/completed. Anything else of that name is the user's, and stays. Throws Error.
void write_completion_file(const std::string& directory);

} // namespace core
