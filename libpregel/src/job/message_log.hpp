// A rank's log for confined recovery: what its vertices have sent in each superstep since the last checkpoint, and
// their state after the last two, because a failure may find ranks a superstep apart.
//
// A log has the random name that its checkpoint records, so it is never used with another. On disk it is a directory
// log-NAME-RANK with files sent-SUPERSTEP and vertices-SUPERSTEP, each a packed part behind its CRC-32. They are not
// flushed: a log that is missing, damaged or behind the others is left out, and its vertices count as lost.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/checkpoint/table.hpp"
#include "pregel/graph/distributed_graph.hpp"

namespace pregel {

class MessageLog {
 public:
  using Part = core::checkpoint::Part;
  /// Most supersteps in a log, all of which a recovery has in memory.
  static constexpr std::uint64_t kLongest = 32;

  /// Without a directory the log is in memory. Local.
  explicit MessageLog(const std::string& directory) : directory_(directory) {}
  /// Makes the directory; InputError if it cannot be written. Local.
  void prepare() const;

  /// Never 0. Collective.
  [[nodiscard]] static std::uint64_t new_name(const core::Communicator& comm);
  /// Begins a new log, and removes those of other names. Local.
  void begin(std::uint64_t name, int rank);
  /// Removes all logs. Local.
  void discard() { begin(0, 0); }
  /// See Checkpointer::log(). A log that cannot be written ends, with a warning. Local.
  void append(std::uint64_t superstep, Part tables);

  /// EngineState::logged for the checkpoint of `superstep`, from the logs of this name that any rank can read. Nothing
  /// is appended afterwards until begin(). Collective.
  [[nodiscard]] std::vector<Part> recover(const DistributedGraph& graph, std::uint64_t name, std::uint64_t superstep);

 private:
  /// What is left of a rank's log.
  struct Found {
    int writer;
    std::vector<Part> supersteps;
  };

  [[nodiscard]] std::vector<int> claim_writers(const core::Communicator& comm) const;
  [[nodiscard]] std::vector<Found> read_logs(const core::Communicator& comm, std::uint64_t first);
  [[nodiscard]] std::string prefix() const;
  [[nodiscard]] std::filesystem::path path_of(int writer, const char* kind, std::uint64_t superstep) const;
  void put(const std::filesystem::path& path, Part part);
  [[nodiscard]] std::optional<Part> take(const std::filesystem::path& path);

  std::filesystem::path directory_;
  std::map<std::filesystem::path, Part> in_memory_;
  std::uint64_t name_ = 0;
  int rank_ = 0; // when the log began
  bool is_open_ = false;
};

} // namespace pregel
