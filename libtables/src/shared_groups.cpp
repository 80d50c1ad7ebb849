#include "shared_groups.hpp"

#include <algorithm>
#include <utility>

#include "core/detail/threads/memory_budget.hpp"
#include "core/phases.hpp"

namespace tables {

SharedGroups::SharedGroups(std::vector<Group> groups, const ScanPlan& plan, int threads)
    : groups_(std::move(groups)), plan_(plan), open_(static_cast<std::size_t>(threads)) {}

// What the first reader needs decides how many there are. Each finishes its group, so their number cannot fall.
void SharedGroups::note_memory(std::size_t bytes_of_a_reader) {
  constexpr std::size_t kBytesOfARank = std::size_t{32} << 20, kBytesOfAThread = std::size_t{4} << 20;
  const std::size_t bytes = bytes_of_a_reader + 1, least = bytes <= kBytesOfARank ? 2 : 1;
  const std::size_t usual = std::max((kBytesOfARank + kBytesOfAThread * open_.size()) / bytes, least);
  const std::size_t fitting = std::min<std::size_t>(usual, 1 + core::detail::bytes_for_a_part() / 2 / bytes);
  std::size_t one = 1;
  allowed_.compare_exchange_strong(one, std::min(fitting, open_.size()));
}

DecodedRows SharedGroups::next_of(OpenGroup& open, bool for_later) try {
  while (!open.has_ended) {
    if (open.group != nullptr) {
      if (DecodedRows rows = open.reader->next(for_later)) {
        if (!std::exchange(open.has_decoded, true)) note_memory(open.reader->peak_bytes());
        return rows;
      }
      core::detail::add_work(open.group->part->groups[open.group->number].bytes);
    }
    const std::size_t next = next_group_++;
    if (next >= groups_.size()) break;
    open.group = &groups_[next];
    if (!open.reader) open.reader = make_group_reader(plan_);
    open.reader->begin(*open.group->part, open.group->file, open.group->number);
  }
  open.reader.reset();
  open.has_ended = true;
  return {};
} catch (...) {
  finish_open_groups();
  open.has_ended = true;
  throw;
}

bool SharedGroups::take_from(OpenGroup& open, std::unique_lock<std::mutex> lock, TakeRows take) {
  const bool others_need_rows = open_.size() > 1 && (allowed_ < open_.size() || next_group_ >= groups_.size());
  const DecodedRows rows = next_of(open, others_need_rows);
  if (others_need_rows) lock.unlock();
  if (rows) take(rows);
  return static_cast<bool>(rows);
}

void SharedGroups::work(int thread, TakeRows take) {
  for (;;) {
    const std::size_t allowed = allowed_;
    OpenGroup* busy = nullptr;
    bool has_taken = false;
    for (std::size_t i = 0; i < allowed && !has_taken; ++i) {
      OpenGroup& open = open_[(static_cast<std::size_t>(thread) + i) % allowed];
      if (open.has_ended) continue;
      if (std::unique_lock lock(open.mutex, std::try_to_lock); lock.owns_lock())
        has_taken = take_from(open, std::move(lock), take);
      else if (busy == nullptr)
        busy = &open;
    }
    if (has_taken || allowed != allowed_) continue;
    if (busy == nullptr) return;
    std::unique_lock lock(busy->mutex);
    if (allowed == allowed_)
      take_from(*busy, std::move(lock), take); // else this thread may now have a group of its own
  }
}

} // namespace tables
