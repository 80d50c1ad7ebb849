#include "strategies/consistency/worker_clocks.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

namespace ps {

WorkerClocks::WorkerClocks(const core::Communicator& comm, const Roles& roles, core::WindowUse use)
    : roles_(roles),
      rank_(comm.rank()),
      home_(roles.servers().front()),
      own_workers_(roles.workers_of(rank_)),
      own_clocks_(own_workers_.size()),
      words_(comm, kFirstClock + (rank_ == home_ ? roles.workers() : 0), use),
      clocks_(rank_ == home_ ? roles.workers() : 0),
      newer_clocks_(clocks_.size()),
      evicted_at_(clocks_.size(), -1),
      told_(rank_ == home_ ? static_cast<std::size_t>(comm.size()) : 0) {
  if (own_workers_.size() == roles.workers())
    words_.signal(std::numeric_limits<std::int64_t>::max(), rank_, kLeastOfOtherRanks, core::RmaOperation::max);
}

void WorkerClocks::advance_to(std::size_t worker, std::uint64_t clock) {
  own_clocks_[worker - own_workers_.front()] = static_cast<std::int64_t>(clock);
  words_.signal(static_cast<std::int64_t>(clock), home_, kFirstClock + worker, core::RmaOperation::max);
  words_.dispatch();
  since_news_.lap();
  publish();
}

void WorkerClocks::set_all(std::span<const std::uint64_t> clocks) {
  const auto slowest = static_cast<std::int64_t>(std::ranges::min(clocks));
  words_.signal(slowest, rank_, kLeastOfOtherRanks, core::RmaOperation::max);
  for (const std::size_t worker : own_workers_) advance_to(worker, clocks[worker]);
  words_.flush();
}

std::uint64_t WorkerClocks::minimum() {
  std::array<std::int64_t, kFirstClock> told{};
  words_.read_own(told, 0);
  std::int64_t least = told[kLeastOfOtherRanks];
  for (const std::int64_t clock : own_clocks_) least = std::min(least, clock);
  return static_cast<std::uint64_t>(std::max(least, told[kLeastOfMembers]));
}

void WorkerClocks::ask_if_overdue() {
  constexpr double kPatienceSeconds = 0.02;
  if (since_news_.seconds() < kPatienceSeconds) return;
  std::vector<std::int64_t> clocks(workers());
  words_.start_read(clocks, home_, kFirstClock);
  words_.flush();
  words_.signal(std::ranges::min(clocks), rank_, kLeastOfOtherRanks, core::RmaOperation::max);
  since_news_.lap();
}

void WorkerClocks::publish() {
  if (rank_ != home_) return;
  words_.read_own(newer_clocks_, kFirstClock);
  if (newer_clocks_ == clocks_) return;
  clocks_ = newer_clocks_;
  tell_least_of_other_ranks();
  tell_least_of_members();
  words_.dispatch();
}

void WorkerClocks::tell_least_of_other_ranks() {
  const auto slowest = std::ranges::min_element(clocks_);
  const int its_rank = roles_.rank_of(static_cast<std::size_t>(slowest - clocks_.begin()));
  std::int64_t least_elsewhere = std::numeric_limits<std::int64_t>::max();
  for (std::size_t worker = 0; worker < clocks_.size(); ++worker)
    if (clocks_[worker] < least_elsewhere && roles_.rank_of(worker) != its_rank) least_elsewhere = clocks_[worker];
  for (int rank = 0; rank < std::ssize(told_); ++rank) {
    const std::int64_t least = rank == its_rank ? least_elsewhere : *slowest;
    if (std::exchange(told_[static_cast<std::size_t>(rank)], least) != least)
      words_.signal(least, rank, kLeastOfOtherRanks, core::RmaOperation::max);
  }
}

void WorkerClocks::tell_least_of_members() {
  const std::vector<Member> set = members();
  if (set.size() == workers()) return;
  const std::int64_t least = std::ranges::min(set, {}, &Member::clock).clock;
  if (least <= told_of_members_) return;
  told_of_members_ = least;
  for (int rank = 0; rank < std::ssize(told_); ++rank)
    words_.signal(least, rank, kLeastOfMembers, core::RmaOperation::max);
}

std::vector<WorkerClocks::Member> WorkerClocks::members() const {
  std::vector<Member> set;
  for (std::size_t worker = 0; worker < clocks_.size(); ++worker)
    if (clocks_[worker] != evicted_at_[worker]) set.push_back({worker, clocks_[worker]});
  return set;
}

void WorkerClocks::evict(std::size_t worker) {
  evicted_at_[worker] = clocks_[worker];
  tell_least_of_members();
  words_.dispatch();
}

} // namespace ps
