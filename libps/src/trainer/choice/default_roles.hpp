// The defaults that follow the ranks and the workers: who computes, and how steps change when more workers share them.
// All functions are local, and give the same on all ranks.
#pragma once

#include <cstddef>
#include <string>

#include "trainer/choice/method.hpp"

namespace ps::detail {

/// The key of a checkpoint's identity for TrainingSettings::fitted_workers.
inline constexpr const char* kFittedWorkersKey = "the workers that the steps were fitted to";

/// False if an option names servers or a strategy, or needs those of --strategy sync. --gradients counts for each
/// worker, so that other roles would make the training longer.
[[nodiscard]] bool leaves_roles_open(const TrainingSettings& options);
/// Whether nothing asks for mini-batches, so that a linear model can train in whole passes.
[[nodiscard]] bool leaves_method_open(const TrainingSettings& options);

/// Who does what. InputError when no rank is left for workers.
[[nodiscard]] Roles roles_of(const TrainingSettings& options, const std::string& servers, std::size_t workers,
                             int ranks);
/// With open roles: every rank computes, unless the data are too small for that. `workers` may be 0. Sets the strategy.
[[nodiscard]] Roles open_roles(TrainingSettings& options, const DataTraits& data, std::size_t workers, int ranks);

/// Changes batch, optimizer and rate of one worker so that more workers learn as much from their fewer updates, as far
/// as the user has not set them. Returns by what the epochs are to be multiplied.
[[nodiscard]] double fit_to_workers(TrainingSettings& options, std::size_t rows, std::size_t workers);

} // namespace ps::detail
