// Asynchronous training (Dean et al., "Large scale distributed deep networks", NIPS 2012: Downpour SGD): every worker
// pulls, computes and pushes at its own speed.
//
//   worker:  w = pull();  g = gradient(w);  push(-e g)
//
// A slow worker slows no other; but while a worker computes, others change the parameters, so its gradient is stale
// when it is applied, and with a learning rate that synchronous training stands the run may diverge.
//
// Plain SGD is pushed by MPI_Accumulate into the servers' memory: no server does anything for it. Rules with a state
// (momentum, Adam, …) need the server: the gradient goes into the worker's mailbox, and the server's loop applies
// what it finds. A worker's next round begins when its own gradient has been applied everywhere, so it always reads
// its own writes. Compressed, verified and replicated pushes take that way too.
//
// Elements are read and added to atomically, vectors are not: a pull may see half of another worker's push. With
// `racy` pulls are plain gets, which race with the accumulates: Hogwild (Niu, Recht, Ré, Wright, NIPS 2011).
#pragma once

#include <memory>

#include "ps/detail/strategies/strategy.hpp"
#include "strategies/consistency/consistency.hpp"
#include "strategies/consistency/exchange.hpp"

namespace ps {

/// A strategy in which each gradient is applied by itself, as it comes. `consistency` is one without common updates.
/// Collective.
template <class T>
[[nodiscard]] std::unique_ptr<Strategy<T>> make_async(const TrainingSite<T>& site, Consistency consistency);

/// The exchange of any consistency with the parameters in a sparse table. Collective.
template <class T>
[[nodiscard]] std::unique_ptr<Exchange<T>> make_sparse_exchange(const TrainingSite<T>& site, Consistency consistency);

} // namespace ps
