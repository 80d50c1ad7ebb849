#include "strategies/consistency/run_status.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

namespace ps {
namespace {

/// The word of the round to stop before holds the distance to this number, because it can only be raised.
constexpr std::int64_t kNeverStop = std::numeric_limits<std::int64_t>::max();

} // namespace

RunStatus::RunStatus(const core::Communicator& comm, std::vector<int> counters, Measurements& measured,
                     core::WindowUse use)
    : rank_(comm.rank()),
      ranks_(comm.size()),
      counters_(std::move(counters)),
      measured_(&measured),
      words_(comm, kWordCount, use) {}

std::uint64_t RunStatus::stop_at() {
  return static_cast<std::uint64_t>(kNeverStop - words_.read_own(kStop));
}

bool RunStatus::has_stop() {
  return words_.read_own(kStop) != 0;
}

void RunStatus::stop_before(std::uint64_t round) {
  for (int rank = 0; rank < ranks_; ++rank)
    words_.signal(kNeverStop - static_cast<std::int64_t>(round), rank, kStop, core::RmaOperation::max);
  words_.flush();
}

void RunStatus::forget_stop() {
  words_.signal(0, rank_, kStop, core::RmaOperation::replace);
}

RunStatus::Updates RunStatus::read_updates() {
  std::vector<std::array<std::int64_t, 2>> counts(counters_.size());
  for (std::size_t i = 0; i < counts.size(); ++i) words_.start_read(counts[i], counters_[i], kBegun);
  words_.flush();
  Updates updates{std::numeric_limits<std::uint64_t>::max(), 0};
  for (const auto& [begun, made] : counts) {
    updates.everywhere = std::min(updates.everywhere, static_cast<std::uint64_t>(made));
    updates.anywhere = std::max(updates.anywhere, static_cast<std::uint64_t>(std::max(begun, made)));
  }
  return updates;
}

void RunStatus::set_updates(std::uint64_t updates) {
  made_here_ = updates;
  words_.signal(static_cast<std::int64_t>(updates), rank_, kMade, core::RmaOperation::replace);
}

void RunStatus::begin_update() {
  words_.signal(static_cast<std::int64_t>(made_here_ + 1), rank_, kBegun, core::RmaOperation::replace);
}

void RunStatus::count_update() {
  set_updates(made_here_ + 1);
}

void RunStatus::ask_for_version(std::int64_t& version) {
  words_.signal(0, counters_.front(), kMade, core::RmaOperation::sum, &version);
  words_.dispatch();
}

void RunStatus::count_update_from(std::int64_t version_read) {
  CountedUpdate& update = counted_.emplace_back(CountedUpdate{version_read});
  words_.signal(1, counters_.front(), kMade, core::RmaOperation::sum, &update.version_before);
  words_.dispatch();
  if (rank_ == counters_.front()) collect();
}

void RunStatus::collect() {
  words_.await();
  for (const CountedUpdate& update : counted_)
    measured_->version_staleness.add(static_cast<std::uint64_t>(update.version_before - update.version_read));
  counted_.clear();
}

} // namespace ps
