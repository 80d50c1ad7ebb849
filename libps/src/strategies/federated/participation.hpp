// Who takes part in a federated round, and who vanishes in it: functions of a seed and the round. All are local.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "ps/detail/strategies/training/federated_options.hpp"
#include "strategies/federated/cryptography.hpp"

namespace ps {

/// The workers that the server asks, ascending: a fixed number of them.
[[nodiscard]] std::vector<std::size_t> choose_members(const FederatedOptions& options, std::size_t workers,
                                                      std::uint64_t seed, std::uint64_t round);
/// The same with noise: each worker by itself with the probability `participation`, as the accountant assumes.
[[nodiscard]] std::vector<std::size_t> choose_members_secretly(const FederatedOptions& options, std::size_t workers,
                                                               const cryptography::Key& secret, std::uint64_t round);

/// That choose_members_secretly() returns exactly one worker.
[[nodiscard]] double chance_of_a_lone_member(const FederatedOptions& options, std::size_t workers);

/// With noise and secure aggregation: that a round has updates, but too few to be unmasked.
[[nodiscard]] double chance_of_withheld_updates(const FederatedOptions& options, std::size_t workers);

/// Those of `members` that vanish, ascending.
[[nodiscard]] std::vector<std::size_t> choose_drop_outs(const FederatedOptions& options,
                                                        std::span<const std::size_t> members, std::uint64_t seed,
                                                        std::uint64_t round);
/// The same with noise: whether a worker vanishes does not depend on who else was asked, as the accountant assumes.
[[nodiscard]] std::vector<std::size_t> choose_drop_outs_secretly(const FederatedOptions& options,
                                                                 std::span<const std::size_t> members,
                                                                 const cryptography::Key& secret, std::uint64_t round);

} // namespace ps
