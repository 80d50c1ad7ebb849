// The user's command for each number of ranks of a scaling study.
#pragma once

#include <vector>

#include "user_job.hpp"

namespace command {

/// The job on `ranks`, one of `all_ranks`, which ascend. Strong scaling keeps its work, and weak scaling lets it grow
/// with the ranks. InputError if that cannot be done.
[[nodiscard]] Words scaled_job(const UserJob& job, bool is_weak, int ranks, const std::vector<int>& all_ranks);

/// Whether its result does not depend on the ranks.
[[nodiscard]] bool promises_equal_results(const UserJob& job);

} // namespace command
