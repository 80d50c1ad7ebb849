// The messages of routed_exchange(): one word per pair of ranks to announce a round, then the items themselves.
#include "collectives/routed_exchange.hpp"

#include "core/mpi/grid_exchange.hpp"
#include "core/mpi/simulation.hpp"

namespace collectives::detail {
namespace {

/// Tag of the items; rounds cannot be confused because messages between two ranks do not overtake each other.
constexpr int kItemsTag = 31'001;

/// A count and a condition in one word: MPI_Alltoall of a few bytes is all that a round costs beside its items.
constexpr unsigned kConditionShift = 62;
constexpr std::uint64_t kCountMask = (std::uint64_t{1} << kConditionShift) - 1;

} // namespace

RoundChannel::RoundChannel(const core::Communicator& comm, MPI_Datatype item_type, std::size_t item_bytes,
                           std::size_t items_per_round)
    : comm_(comm),
      item_type_(item_type),
      item_bytes_(item_bytes),
      uses_grid_(core::grid_pays(
          comm,
          static_cast<double>(items_per_segment(items_per_round, static_cast<std::size_t>(comm.size())) * item_bytes))),
      words_out_(static_cast<std::size_t>(comm.size())),
      words_in_(words_out_.size()),
      outgoing_counts_(words_out_.size()),
      incoming_offsets_(words_out_.size() + 1),
      first_receive_(words_out_.size() + 1) {}

RoundChannel::Verdict RoundChannel::announce(std::span<const std::size_t> counts, Condition mine) {
  const auto self = static_cast<std::size_t>(comm_.rank());
  std::copy(counts.begin(), counts.end(), outgoing_counts_.begin());
  outgoing_counts_[self] = 0;
  for (std::size_t peer = 0; peer < words_out_.size(); ++peer)
    words_out_[peer] = outgoing_counts_[peer] | (static_cast<std::uint64_t>(mine) << kConditionShift);
  core::all_to_all(comm_, std::span<const std::uint64_t>(words_out_), std::span<std::uint64_t>(words_in_));

  Verdict verdict;
  for (std::size_t source = 0; source < words_in_.size(); ++source) {
    incoming_offsets_[source + 1] = incoming_offsets_[source] + (words_in_[source] & kCountMask);
    const auto condition = static_cast<Condition>(words_in_[source] >> kConditionShift);
    verdict.all_dry = verdict.all_dry && condition == Condition::dry;
    verdict.any_failed_at_place = verdict.any_failed_at_place || condition == Condition::failed_at_place;
    verdict.any_failed = verdict.any_failed || condition >= Condition::failed;
  }
  return verdict;
}

void RoundChannel::start(std::span<const void* const> outgoing, void* incoming) {
  const auto receive_from = [&](std::size_t source) {
    core::for_each_piece(incoming_count(source), [&](std::size_t first, int length) {
      std::byte* const target = static_cast<std::byte*>(incoming) + (incoming_offsets_[source] + first) * item_bytes_;
      receives_.push_back(core::Request::receive(comm_, target, static_cast<std::size_t>(length), item_type_,
                                                 static_cast<int>(source), kItemsTag));
    });
  };
  const auto send_to = [&](std::size_t destination) {
    core::for_each_piece(outgoing_counts_[destination], [&](std::size_t first, int length) {
      const std::byte* const source = static_cast<const std::byte*>(outgoing[destination]) + first * item_bytes_;
      sends_.push_back(core::Request::send(comm_, source, static_cast<std::size_t>(length), item_type_,
                                           static_cast<int>(destination), kItemsTag));
    });
  };
  const std::size_t ranks = words_in_.size(), self = static_cast<std::size_t>(comm_.rank());
  receives_.clear();
  sends_.clear();
  if (uses_grid_) {
    std::vector<std::span<const std::byte>> from(ranks);
    std::vector<std::span<std::byte>> to(ranks);
    for (std::size_t peer = 0; peer < ranks; ++peer) {
      from[peer] = {static_cast<const std::byte*>(outgoing[peer]), outgoing_counts_[peer] * item_bytes_};
      to[peer] = {static_cast<std::byte*>(incoming) + incoming_offsets_[peer] * item_bytes_,
                  incoming_count(peer) * item_bytes_};
    }
    return core::exchange_over_grid(comm_, from, to);
  }
  if (core::kSimulated) { // pair by pair: what a message costs the simulator grows with the messages under way
    for (std::size_t step = 1; step < ranks; ++step) {
      receive_from((self + ranks - step) % ranks);
      send_to((self + step) % ranks);
      core::wait_all(receives_);
      receives_.clear();
    }
    return; // first_receive_ stays 0: nothing is left to wait for
  }
  // All receives first, so that every message finds its place; then the sends, each rank beginning with the one after
  // itself, so that not all of them fall upon rank 0 together.
  for (std::size_t source = 0; source < ranks; ++source) {
    first_receive_[source] = receives_.size();
    receive_from(source);
  }
  first_receive_.back() = receives_.size();
  for (std::size_t step = 1; step < ranks; ++step) send_to((self + step) % ranks);
}

void RoundChannel::wait_for(std::size_t source) {
  for (std::size_t i = first_receive_[source]; i < first_receive_[source + 1]; ++i) receives_[i].wait();
}

void RoundChannel::finish_sends() {
  core::wait_all(sends_);
}

} // namespace collectives::detail
