// Options of federated training: who takes part in a round, how the server uses the updates, and what it may see.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

namespace ps {

/// What workers minimise, and what the server does with the mean of their updates.
enum class FederatedMethod {
  fedavg,  ///< it adds the mean (McMahan, Moore, Ramage, Hampson, Agüera y Arcas, AISTATS 2017)
  fedprox, ///< the same; workers add mu/2 · |x - server's x|² to their loss (Li et al., MLSys 2020)
  fedadam  ///< it takes a step of Adam along the mean (Reddi et al., "Adaptive federated optimization", ICLR 2021)
};

/// Differential privacy of a worker's whole share (McMahan, Ramage, Talwar, Zhang, ICLR 2018).
struct PrivacyOptions {
  double clip = 0;             ///< the largest Euclidean norm of an update; 0: no bound
  double noise_multiplier = 0; ///< deviation of the noise on the sum, in units of `clip`; 0: no noise
  double delta = 1e-5;         ///< for which epsilon is reported
  /// Of the noise and the choice of workers. Who knows it can remove the noise. Nothing: from the operating system.
  std::optional<std::uint64_t> noise_seed{};
};

/// Options of the strategy `federated`, the same on all ranks.
struct FederatedOptions {
  FederatedMethod method = FederatedMethod::fedavg; ///< see there
  double participation = 1;                         ///< part of the workers that is asked in a round
  std::size_t drop_outs = 0;                        ///< so many of those vanish before they have sent their update
  double drop_out_rate = 0;                         ///< each of the others vanishes with this probability
  double proximal = 0.01;                           ///< fedprox: mu
  std::optional<double> server_learning_rate{};     ///< nothing: 1, and 0.01 for fedadam
  bool secure = false;                              ///< the server sees masked updates, and their sum
  PrivacyOptions privacy{};                         ///< clipping and noise
};

/// InputError for options that make no sense with so many workers. Local.
void check_federated(const FederatedOptions& options, std::size_t workers);

} // namespace ps
