// Synchronous training: one update for what each of the workers has brought.
//
//   worker:  waits for update k; pulls; computes; deposits its gradient in its mailbox at every server
//   server:  waits for W deposits; w = rule(w, ((g_0 + g_1) + g_2 …) / W); announces update k + 1
//
// The gradients are folded in the order of workers, not in that of their arrival, so a run gives the same bits every
// time, on any number of ranks and servers (an accumulate would add them as they come). No barrier is needed: update
// k + 1 cannot happen before all have deposited, and no worker pulls before it has. The price is that all wait for
// the slowest: with a worker that is four times slower, all are, unless a quorum is enough (stragglers/quorum.hpp).
//
// Where a round is several gradients (strategy `local`), a worker takes plain steps on its copy in between, and
// brings the sum of its gradients.
#pragma once

#include <memory>
#include <span>

#include "ps/detail/strategies/strategy.hpp"

namespace ps {

/// Makes one gradient of those of all workers, which come in worker order and are as long as `combined`. Local.
template <class T>
using CombineGradients = void (*)(std::span<const std::span<const T>> gradients, std::span<T> combined);

/// A strategy whose servers update with the mean of the workers' gradients. Collective.
template <class T>
[[nodiscard]] std::unique_ptr<Strategy<T>> make_sync(const TrainingSite<T>& site);
/// The same with what `combine` makes of the gradients in the place of their mean. Collective.
template <class T>
[[nodiscard]] std::unique_ptr<Strategy<T>> make_sync(const TrainingSite<T>& site, CombineGradients<T> combine);

} // namespace ps
