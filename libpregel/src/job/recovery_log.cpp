#include "pregel/detail/job/recovery_log.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "core/mpi/collectives.hpp"
#include "core/run/log.hpp"
#include "recovery_text.hpp"

namespace pregel {
namespace {

void append_ranks(std::vector<int>& to, const std::vector<int>& more) {
  to.insert(to.end(), more.begin(), more.end());
}

nlohmann::json json_of_recovery(const Recovery& r) {
  return {{"lost", r.lost},
          {"spares", r.spares},
          {"superstep", r.superstep},
          {"restored_from", r.restored_from ? nlohmann::json(*r.restored_from) : nlohmann::json(nullptr)},
          {"ranks_before", r.ranks_before},
          {"ranks_after", r.ranks_after},
          {"detect_seconds", r.detect_seconds},
          {"restore_seconds", r.restore_seconds},
          {"recomputed_supersteps", r.recomputed_supersteps()}};
}

Recovery recovery_of(const nlohmann::json& saved, int launched) {
  Recovery r{saved.at("lost"),           saved.at("superstep"),       std::nullopt,
             saved.at("ranks_before"),   saved.at("ranks_after"),     launched,
             saved.at("detect_seconds"), saved.at("restore_seconds"), saved.at("spares")};
  if (!saved.at("restored_from").is_null()) r.restored_from = saved["restored_from"].get<std::uint64_t>();
  return r;
}

} // namespace

void RecoveryLog::lost(const core::RankFailure& failure, std::uint64_t superstep, double waited_seconds) {
  // Another failure before the job went on belongs to the same recovery: more ranks, and the time goes on.
  if (current_) {
    append_ranks(current_->lost, failure.launcher_ranks);
    append_ranks(current_->spares, failure.spares_used);
    return;
  }
  current_ = Recovery{};
  current_->lost = failure.launcher_ranks;
  current_->spares = failure.spares_used;
  current_->superstep = superstep;
  current_->ranks_before = failure.ranks_before;
  current_->launched = failure.launched;
  current_->detect_seconds = waited_seconds;
  since_failure_ = core::Stopwatch();
}

/// The recovery at hand belongs to the one before.
void RecoveryLog::reopen_last() {
  Recovery whole = std::move(done_.back());
  done_.pop_back();
  append_ranks(whole.lost, current_->lost);
  append_ranks(whole.spares, current_->spares);
  current_ = std::move(whole);
}

void RecoveryLog::begin_attempt(const core::Communicator& comm) {
  if (!current_) return;
  // A death in the barrier before the first superstep lets some ranks go on and others not.
  if (core::all_reduce_value(comm, std::uint64_t{done_.size()}, core::Reduce::min) < done_.size()) reopen_last();
  current_->ranks_after = comm.size();
  current_->superstep = core::all_reduce_value(comm, current_->superstep, core::Reduce::max);
  current_->detect_seconds = core::all_reduce_value(comm, current_->detect_seconds, core::Reduce::min);
}

void RecoveryLog::going_on(std::optional<std::uint64_t> restored_from) {
  if (!current_) return;
  current_->restored_from = restored_from;
  current_->superstep = std::max(current_->superstep, restored_from.value_or(0));
  current_->restore_seconds = since_failure_.seconds();
  core::log_info(detail::describe_recovery(*current_));
  done_.push_back(*current_);
  current_.reset();
}

nlohmann::json RecoveryLog::to_json(const core::Communicator& comm) const {
  nlohmann::json list = nlohmann::json::array();
  for (const Recovery& r : done_) {
    list.push_back(json_of_recovery(r));
    list.back()["restore_seconds"] = core::all_reduce_value(comm, r.restore_seconds, core::Reduce::max);
  }
  return list;
}

nlohmann::json RecoveryLog::briefing() const {
  nlohmann::json briefing = {{"done", nlohmann::json::array()}};
  for (const Recovery& r : done_) briefing["done"].push_back(json_of_recovery(r));
  if (current_) briefing["current"] = json_of_recovery(*current_);
  return briefing;
}

void RecoveryLog::take_briefing(const nlohmann::json& briefing) {
  const int launched = current_ ? current_->launched : 0;
  done_.clear();
  for (const nlohmann::json& done : briefing.at("done")) done_.push_back(recovery_of(done, launched));
  if (briefing.contains("current")) current_ = recovery_of(briefing["current"], launched);
  since_failure_ = core::Stopwatch();
}

} // namespace pregel
