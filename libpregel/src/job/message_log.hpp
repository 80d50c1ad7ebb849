// A rank's log for confined recovery: what its vertices have sent in each superstep since the last checkpoint, and
// their state after the last two, because a failure may find ranks a superstep apart.
//
// A log has the random name that its checkpoint records, so it is never used with another. On disk it is a directory
// log-NAME-RANK with files start-0, sent-SUPERSTEP and vertices-SUPERSTEP, each a packed part and its CRC-32. They are
// not flushed: a log that is missing, damaged or behind the others is left out, and its vertices count as lost. So a
// recovery reads the files of messages twice: all of them to check them, then one superstep's at a time.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/detail/checkpoint/table.hpp"
#include "log_folders.hpp"
#include "pregel/detail/engine/services/checkpointer.hpp"

namespace pregel {

class MessageLog {
 public:
  using Part = core::checkpoint::Part;
  /// Most supersteps in a log.
  static constexpr std::uint64_t kLongest = 32;

  /// Without a directory the log is in memory. Local.
  explicit MessageLog(const std::string& directory) : directory_(directory) {}
  /// Makes the directory; InputError if it cannot be written. Local.
  void prepare() const;

  /// Ranks may have died, with logs that were theirs to remove. Local.
  void begin_attempt(const core::Communicator& comm);
  /// Gives each existing log to one rank, which removes it in its next begin() or discard(). Collective.
  void share_removal(const core::Communicator& comm);

  /// Never 0. Collective.
  [[nodiscard]] static std::uint64_t new_name(const core::Communicator& comm);
  /// Begins a new log of the vertices `ids` (logged_ids()) and the checkpoint's table of their `unread` messages, and
  /// removes this rank's share of the earlier logs. Local.
  void begin(std::uint64_t name, int rank, core::checkpoint::Table ids, core::checkpoint::Table unread);
  /// Removes this rank's share of all logs. Local.
  void discard();
  /// See Checkpointer::log(). A log that cannot be written ends, with a warning. Local.
  void append(std::uint64_t superstep, Part tables);

  /// The ranks, ascending, that wrote the logs of this name which any rank can see. Collective.
  [[nodiscard]] std::vector<int> writers(const core::Communicator& comm, std::uint64_t name) const;

  /// What follows the checkpoint of `superstep` in the logs of this name that any rank can read; nothing if they reach
  /// `max_supersteps`. Nothing is appended afterwards until begin(). The result reads from this log. Collective.
  [[nodiscard]] LoggedSupersteps recover(const core::Communicator& comm, std::uint64_t name, std::uint64_t superstep,
                                         std::uint64_t max_supersteps);

 private:
  /// What is left of a rank's log.
  struct Found {
    int writer;
    std::vector<std::vector<std::int64_t>> barriers{}; ///< of the supersteps that are whole
    Part state{};                                      ///< what begin() was given, and "vertices" after the last
  };

  [[nodiscard]] std::vector<int> claim_writers(const core::Communicator& comm, std::uint64_t name) const;
  [[nodiscard]] std::optional<std::vector<std::int64_t>> barrier_in(const std::filesystem::path& path);
  [[nodiscard]] Part take_sent(const std::vector<int>& writers, std::uint64_t superstep);
  [[nodiscard]] std::vector<Found> read_logs(const core::Communicator& comm, std::uint64_t first);
  [[nodiscard]] std::filesystem::path path_of(int writer, const char* kind, std::uint64_t superstep) const;
  void remove_other_logs();
  void put(const char* kind, std::uint64_t superstep, Part part);
  [[nodiscard]] std::optional<Part> take(const std::filesystem::path& path);

  std::filesystem::path directory_;
  std::map<std::filesystem::path, Part> in_memory_;
  std::uint64_t name_ = 0;
  int rank_ = 0; // when the log began
  bool is_open_ = false;
  std::uint64_t length_ = 0;                        // supersteps since it began
  std::optional<std::vector<LogFolder>> to_remove_; // by this rank; not known when an attempt begins
  int rank_in_attempt_ = 0, ranks_in_attempt_ = 1;
};

} // namespace pregel
