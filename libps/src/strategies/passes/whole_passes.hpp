// Synchronous training of a linear model by L-BFGS (Liu, Nocedal, Mathematical Programming 45, 1989). A round is a whole
// pass over the rows:
//
//   servers:  find a trial point for their keys, and send each worker the weights that it needs
//   worker:   computes the loss and the gradient of all its rows, and pushes the gradient
//   servers:  add the gradients in the order of the workers; keep the point, or try a shorter step
//
// It needs tens of rounds where mini-batches need thousands, and its result hardly depends on the number of workers.
#pragma once

#include <memory>

#include "ps/detail/strategies/strategy.hpp"

namespace ps::detail {

/// InputError on all ranks unless the model is linear. Collective.
template <class T>
[[nodiscard]] std::unique_ptr<Strategy<T>> make_whole_passes(const TrainingSite<T>& site);

} // namespace ps::detail
