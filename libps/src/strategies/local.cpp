// Local SGD, known as FedAvg where workers are devices (McMahan, Moore, Ramage, Hampson, Agüera y Arcas,
// "Communication-efficient learning of deep networks from decentralized data", AISTATS 2017): each worker takes H
// plain steps of SGD on a copy, then the copies are averaged. Two messages for H gradients instead of 2 H.
//
// What is averaged is the sum of each worker's H gradients, not its parameters, and the server applies its update
// rule to that mean: the pseudo-gradient of Reddi et al. ("Adaptive federated optimization", ICLR 2021). For plain
// SGD,
//
//   w - e · mean_i(Σ_h g_ih)  =  mean_i(w - e · Σ_h g_ih),
//
// the average of the copies in exact arithmetic; in floating point this way gives for H = 1 the same bits as
// synchronous training, with any rule.
#include "strategies/sync.hpp"

namespace ps {

StrategyInfo local_strategy() {
  return {.name = "local",
          .summary = "workers take some local steps on a copy, then servers average (FedAvg)",
          .needs_servers = true,
          .options = {"local-steps", "backup", "evict", "compress"},
          .make_float = make_sync<float>,
          .make_double = make_sync<double>};
}

} // namespace ps
