// Secure aggregation: the server learns the sum of the workers' vectors and nothing else, also when workers vanish
// (Bonawitz et al., "Practical secure aggregation for privacy-preserving machine learning", CCS 2017, figure 4, for a
// server that is honest but curious). The n members of a round are numbered from 0, and have new keys in every round.
//
//   1. advertise    each member publishes two public keys: one for messages, one for masks
//   2. share keys   it seals for each other one a share of its secret key for masks, and of the seed of its own mask
//   3. mask         it sends its vector + its own mask + the masks that it shares with later members - those that it
//                   shares with earlier ones, modulo 2^64
//   4. unmask       for each member the survivors reveal one of the two shares: that of the own mask if its vector has
//                   arrived, that of the key if not. The server removes all masks that have not cancelled.
//
// The own mask protects a vector that arrives after its sender was given up. All functions are local: the messages are
// values, which the caller carries.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "strategies/federated/secret_sharing.hpp"

namespace ps {

/// The work and the messages of a round grow with the square of its members.
inline constexpr std::size_t kMostSecureMembers = 1000;

/// Survivors that a round of so many members needs: more than half, and never one alone.
[[nodiscard]] constexpr std::size_t secure_threshold(std::size_t members) noexcept {
  return members < 2 ? 2 : members / 2 + 1;
}

/// The message of step 1.
struct Advertisement {
  cryptography::Key for_messages, for_masks;
};

/// A message of step 2.
using SealedShares = std::array<unsigned char, 2 * sizeof(KeyShare) + cryptography::kSealBytes>;

/// A worker's side of one round. Its functions are called in the order in which they stand here.
class SecureMember {
 public:
  explicit SecureMember(std::size_t number);

  [[nodiscard]] std::size_t number() const noexcept { return number_; }
  [[nodiscard]] Advertisement advertise() const;
  /// Given those of all members: a message for each.
  [[nodiscard]] std::vector<SealedShares> share_keys(std::span<const Advertisement> members);
  /// The messages for this member, by sender. PsError for one that has been changed.
  void take_shares(std::span<const SealedShares> messages);
  void mask(std::span<std::uint64_t> words) const;
  /// A share for each member. `survivors` are ascending. PsError if they are fewer than the threshold, and when it is
  /// asked again: both shares of a member would reveal its vector.
  [[nodiscard]] std::vector<KeyShare> reveal(std::span<const std::size_t> survivors);

 private:
  struct Shares {
    KeyShare of_key, of_seed;
  };

  std::size_t number_;
  cryptography::Key message_key_{}, mask_key_{}, own_seed_{};
  std::vector<Advertisement> members_;
  std::vector<cryptography::Key> channels_; // by member: the seed of messages
  std::vector<Shares> held_;                // by member
};

/// The server's side: turns the sum of the survivors' masked vectors into that of their vectors. `revealed` has what
/// each survivor's reveal() has returned, one after the other. PsError for too few survivors.
void unmask_sum(std::span<const Advertisement> members, std::span<const std::size_t> survivors,
                std::span<const KeyShare> revealed, std::span<std::uint64_t> sum);

} // namespace ps
