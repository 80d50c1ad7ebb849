// Stale synchronous parallel (Ho et al., "More effective distributed ML via a stale synchronous parallel parameter
// server", NIPS 2013): asynchronous training in which no worker runs away.
//
// A worker that has done c_i rounds may begin the next one when c_i - min_j c_j <= s. With s = 0 all go in step (but
// each gradient is applied by itself); with s = infinity no worker waits. The slowest worker never waits, so there is
// no deadlock. Who waits reads one number, the minimum of the clocks (worker_clocks.hpp), and sleeps in between.
//
// A clock advances when its worker's gradient has been applied, so counted in updates a gradient is at most
// (W-1)(2s+1) versions old: while worker i is in round c_i, another one can be in rounds c_i - s to c_i + s only.
#include "strategies/async.hpp"

namespace ps {
namespace {

template <class T>
std::unique_ptr<Strategy<T>> make_bounded(const TrainingSite<T>& site) {
  return make_async(site, Consistency::bounded_lead(site.options.staleness));
}

} // namespace

StrategyInfo ssp_strategy() {
  return {.name = "ssp",
          .summary = "as async, but no worker is more than `staleness` rounds ahead of the slowest",
          .needs_servers = true,
          .options = {"staleness", "racy", "table", "evict", "compress"},
          .make_float = make_bounded<float>,
          .make_double = make_bounded<double>};
}

} // namespace ps
