// The row groups of a rank, for all of its threads together.
//
// Only one thread at a time can decode a group, and its pages may take much memory. So a bounded number of groups is
// open. A thread decodes the next rows of any of them, and converts these while others go on decoding. As long as
// each thread can have a group to itself, it converts the rows where they lie.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>
#include <vector>

#include "columnar_parts.hpp"
#include "core/detail/function_ref.hpp"

namespace tables {

/// Members are local, for any thread.
class SharedGroups {
 public:
  struct Group {
    const Part* part;
    Place file;
    std::size_t number; ///< in Part::groups
  };

  /// `groups` ascend. `plan` must outlive this.
  SharedGroups(std::vector<Group> groups, const ScanPlan& plan, int threads);

  using TakeRows = core::FunctionRef<void(const DecodedRows&)>;
  /// Hands rows to `take` until none are left.
  void work(int thread, TakeRows take);
  /// No further group is begun. All rows before those handed out so far still come.
  void finish_open_groups() noexcept { next_group_ = groups_.size(); }

 private:
  struct alignas(128) OpenGroup {
    std::mutex mutex;
    std::unique_ptr<GroupReader> reader;
    const Group* group = nullptr;
    bool has_decoded = false;
    std::atomic<bool> has_ended{false};
  };

  /// Under its mutex. Empty if it has ended.
  [[nodiscard]] DecodedRows next_of(OpenGroup& open, bool for_later);
  /// Hands the next rows of a group to `take`, and may release its lock before. Returns whether there were any.
  bool take_from(OpenGroup& open, std::unique_lock<std::mutex> lock, TakeRows take);
  void note_memory(std::size_t bytes_of_a_reader);

  std::vector<Group> groups_;
  const ScanPlan& plan_;
  std::vector<OpenGroup> open_; // one for each thread, of which the first allowed_ are used
  std::atomic<std::size_t> next_group_{0}, allowed_{1};
};

} // namespace tables
