// Synchronous training of a model that is spread over ranks (ps/detail/strategies/training/parallel_options.hpp).
#pragma once

#include <memory>

#include "ps/detail/strategies/strategy.hpp"

namespace ps {

/// What `allreduce` is with TrainingOptions::parallel. InputError on all ranks for a model that cannot be cut so.
/// Collective.
template <class T>
[[nodiscard]] std::unique_ptr<Strategy<T>> make_model_parallel(const TrainingSite<T>& site);

} // namespace ps
