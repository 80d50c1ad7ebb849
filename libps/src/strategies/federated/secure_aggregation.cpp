#include "strategies/federated/secure_aggregation.hpp"

#include <algorithm>
#include <bit>

#include <fmt/format.h>

#include "ps/error.hpp"

namespace ps {
namespace {

using PlainShares = std::array<unsigned char, 2 * sizeof(KeyShare)>;

void require_threshold(std::size_t survivors, std::size_t members) {
  if (survivors < secure_threshold(members))
    throw PsError(fmt::format("secure aggregation: {} of {} members are too few to unmask a sum", survivors, members));
}

} // namespace

SecureMember::SecureMember(std::size_t number) : number_(number) {
  for (cryptography::Key* const key : {&message_key_, &mask_key_, &own_seed_}) cryptography::fill_randomly(*key);
}

Advertisement SecureMember::advertise() const {
  return {cryptography::public_key_of(message_key_), cryptography::public_key_of(mask_key_)};
}

std::vector<SealedShares> SecureMember::share_keys(std::span<const Advertisement> members) {
  members_.assign(members.begin(), members.end());
  const std::size_t count = members.size(), threshold = secure_threshold(count);
  const std::vector<KeyShare> of_key = share_key(mask_key_, count, threshold);
  const std::vector<KeyShare> of_seed = share_key(own_seed_, count, threshold);
  std::vector<SealedShares> messages(count);
  for (std::size_t other = 0; other < count; ++other) {
    channels_.push_back(cryptography::agree_on_seed(message_key_, members[other].for_messages));
    cryptography::seal(std::bit_cast<PlainShares>(Shares{of_key[other], of_seed[other]}), channels_.back(),
                       messages[other]);
  }
  return messages;
}

void SecureMember::take_shares(std::span<const SealedShares> messages) {
  for (std::size_t other = 0; other < members_.size(); ++other) {
    PlainShares plain{};
    cryptography::unseal(messages[other], channels_[other], plain);
    held_.push_back(std::bit_cast<Shares>(plain));
  }
}

void SecureMember::mask(std::span<std::uint64_t> words) const {
  cryptography::apply_mask(own_seed_, false, words);
  for (std::size_t other = 0; other < members_.size(); ++other)
    if (other != number_)
      cryptography::apply_mask(cryptography::agree_on_seed(mask_key_, members_[other].for_masks), other < number_,
                               words);
}

std::vector<KeyShare> SecureMember::reveal(std::span<const std::size_t> survivors) {
  require_threshold(survivors.size(), members_.size());
  if (held_.empty()) throw PsError("secure aggregation: a member reveals its shares only once");
  std::vector<KeyShare> shares;
  for (std::size_t other = 0; other < held_.size(); ++other)
    shares.push_back(std::ranges::binary_search(survivors, other) ? held_[other].of_seed : held_[other].of_key);
  held_.clear();
  return shares;
}

void unmask_sum(std::span<const Advertisement> members, std::span<const std::size_t> survivors,
                std::span<const KeyShare> revealed, std::span<std::uint64_t> sum) {
  require_threshold(survivors.size(), members.size());
  std::vector<KeyShare> shares(secure_threshold(members.size()));
  const KeyJoiner joiner(survivors.first(shares.size()));
  for (std::size_t member = 0; member < members.size(); ++member) {
    for (std::size_t i = 0; i < shares.size(); ++i) shares[i] = revealed[i * members.size() + member];
    const cryptography::Key secret = joiner.join(shares);
    if (std::ranges::binary_search(survivors, member)) {
      cryptography::apply_mask(secret, true, sum);
      continue;
    }
    for (const std::size_t survivor : survivors) // as the member would have done: it cancels what the survivor did
      cryptography::apply_mask(cryptography::agree_on_seed(secret, members[survivor].for_masks), survivor < member,
                               sum);
  }
}

} // namespace ps
