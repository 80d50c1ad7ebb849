#include "strategies/federated/round_sum.hpp"

#include <algorithm>

#include "core/detail/mpi/request.hpp"
#include "core/mpi/collectives.hpp"

namespace ps {

RoundSum::RoundSum(const core::Communicator& comm, const Roles& roles, Measurements& measured,
                   std::span<const std::size_t> members, std::size_t length, bool secure)
    : comm_(&comm), roles_(&roles), measured_(&measured), members_(members), secure_(secure), sum_(length) {
  if (secure) exchange_keys();
}

std::size_t RoundSum::number_of(std::size_t worker) const {
  return static_cast<std::size_t>(std::ranges::lower_bound(members_, worker) - members_.begin());
}

/// Ranks carry consecutive workers, so what is gathered in the order of ranks is in the order of members.
void RoundSum::exchange_keys() {
  const std::size_t count = members_.size();
  for (std::size_t number = 0; number < count; ++number) {
    if (roles_->rank_of(members_[number]) != comm_->rank()) continue;
    advertised_.push_back(mine_.emplace_back(number).advertise());
  }
  advertised_ = core::all_gather_varying<Advertisement>(*comm_, advertised_);
  std::vector<SealedShares> sealed; // by sender, then by receiver
  for (SecureMember& member : mine_)
    for (const SealedShares& message : member.share_keys(advertised_)) sealed.push_back(message);
  sealed = core::all_gather_varying<SealedShares>(*comm_, sealed);
  std::vector<SealedShares> received(count);
  for (SecureMember& member : mine_) {
    for (std::size_t sender = 0; sender < count; ++sender) received[sender] = sealed[sender * count + member.number()];
    member.take_shares(received);
  }
  measured_->messages += 4 * mine_.size();
  measured_->bytes_pushed += mine_.size() * (sizeof(Advertisement) + count * sizeof(SealedShares));
  measured_->bytes_pulled += mine_.size() * count * (sizeof(Advertisement) + sizeof(SealedShares));
}

void RoundSum::send(std::size_t worker, std::span<std::uint64_t> words) {
  senders_.push_back(number_of(worker));
  if (secure_) local_member(senders_.back()).mask(words);
  for (std::size_t i = 0; i < words.size(); ++i) sum_[i] += words[i];
  ++measured_->messages;
  measured_->bytes_pushed += words.size_bytes();
}

void RoundSum::add_up_on_server(std::span<const std::size_t> senders_by_rank) {
  const int server = roles_->monitor_rank();
  core::for_each_piece(sum_.size(), [&](std::size_t first, int length) {
    const std::span<std::uint64_t> piece = std::span(sum_).subspan(first, static_cast<std::size_t>(length));
    if (comm_->rank() != server) {
      if (!senders_.empty()) core::start_send<std::uint64_t>(*comm_, piece, server, 0).wait();
      return;
    }
    std::vector<std::uint64_t> words(piece.size());
    for (int rank = 0; rank < comm_->size(); ++rank) {
      if (rank == server || senders_by_rank[static_cast<std::size_t>(rank)] == 0) continue;
      core::start_receive(*comm_, std::span(words), rank, 0).wait();
      for (std::size_t i = 0; i < words.size(); ++i) piece[i] += words[i];
    }
  });
}

std::size_t RoundSum::close() {
  core::quiet_barrier(*comm_); // the server, and ranks without a member, wait for long
  std::vector<std::size_t> senders_by_rank;
  const std::vector<std::size_t> survivors = core::all_gather_varying<std::size_t>(*comm_, senders_, &senders_by_rank);
  if (secure_ && survivors.size() < secure_threshold(members_.size())) {
    std::ranges::fill(sum_, 0);
    return 0;
  }
  add_up_on_server(senders_by_rank);
  if (!secure_) return survivors.size();
  std::vector<KeyShare> revealed;
  for (const std::size_t number : senders_)
    for (const KeyShare& share : local_member(number).reveal(survivors)) revealed.push_back(share);
  measured_->messages += 2 * senders_.size();
  measured_->bytes_pushed += revealed.size() * sizeof(KeyShare);
  revealed = core::gather_varying<KeyShare>(*comm_, revealed, roles_->monitor_rank());
  if (comm_->rank() == roles_->monitor_rank()) unmask_sum(advertised_, survivors, revealed, sum_);
  return survivors.size();
}

} // namespace ps
