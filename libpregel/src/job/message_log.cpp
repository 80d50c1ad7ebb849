#include "message_log.hpp"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <fstream>
#include <limits>
#include <random>

#include <fmt/format.h>
#include <unistd.h>

#include "core/mpi/agreement.hpp"
#include "core/run/log.hpp"
#include "moving_rows.hpp"

namespace pregel {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kLogPrefixLength = 21; // log-, 16 digits, -

/// The rank that wrote the log in this directory; nothing if it is no log.
std::optional<int> writer_of(const std::string& name) {
  if (!name.starts_with("log-") || name.find_first_not_of("0123456789abcdef", 4) != kLogPrefixLength - 1)
    return std::nullopt;
  int writer = 0;
  const auto [end, error] = std::from_chars(name.data() + kLogPrefixLength, name.data() + name.size(), writer);
  return error == std::errc{} && *end == '\0' ? std::optional(writer) : std::nullopt;
}

/// Other ranks may add and remove entries meanwhile.
std::vector<std::string> logs_in(const fs::path& directory) {
  std::vector<std::string> names;
  std::error_code error;
  for (fs::directory_iterator entry(directory, error), end; !error && entry != end; entry.increment(error))
    if (writer_of(entry->path().filename())) names.push_back(entry->path().filename());
  return names;
}

/// The rows of `name` in all parts; without columns if there are none.
Table logged_rows(std::vector<Part>& parts, const char* name) {
  Table table = gather_table(parts, name);
  return table.rows() == 0 ? Table(name, 0) : std::move(table);
}

/// Brings the rows of the logs that this rank has read to the owners of their vertices. Members are collective.
class Delivery {
 public:
  /// `last`: the last superstep of each log.
  Delivery(const DistributedGraph& graph, std::vector<Part>& last) : graph_(graph), comm_(*graph.comm) {
    std::vector<int> owners;
    core::agree(comm_, [&] {
      for (const Part& part : last) {
        const Table& vertices = core::checkpoint::require_table(part, "vertices");
        const auto ids = vertices.rows() == 0 ? std::span<const GlobalId>() : cells_of<GlobalId>(vertices, "id");
        ids_.emplace_back(ids.begin(), ids.end());
        owners.resize(owners.size() + ids.size());
        graph.partitioner.find_owners(ids, owners.data() + owners.size() - ids.size());
      }
    });
    if (!on_all_ranks(std::ranges::count(owners, comm_.rank()) == std::ssize(owners)))
      redistribution_.emplace(comm_, owners);
  }

  [[nodiscard]] Table rows_of(std::vector<Part>& parts, const char* name) const {
    return core::agree(comm_, [&] { return logged_rows(parts, name); });
  }
  /// For a table with a row for each vertex of each log.
  [[nodiscard]] Table as_vertices(std::vector<Part>& parts, const char* name) const {
    Table rows = rows_of(parts, name);
    return redistribution_ ? redistribution_->move(rows) : std::move(rows);
  }
  /// Senders stay left out (save_sent()) only if all logs have left them out.
  [[nodiscard]] Table messages(std::vector<Part>& parts) const {
    const auto table_of = [&](std::size_t log) -> Table& {
      return *std::ranges::find(parts[log], "messages", &Table::name);
    };
    bool all_sent = true;
    for (std::size_t log = 0; log < parts.size(); ++log) all_sent &= ids_[log].empty() || !table_of(log).has("sender");
    if (on_all_ranks(all_sent)) {
      for (std::size_t log = 0; log < parts.size(); ++log)
        if (ids_[log].empty()) table_of(log) = Table("messages", 0);
      return as_vertices(parts, "messages");
    }
    for (std::size_t log = 0; log < parts.size(); ++log)
      if (!table_of(log).has("sender")) table_of(log) = with_senders(table_of(log), ids_[log]);
    Table rows = rows_of(parts, "messages");
    return redistribution_ ? to_owners(graph_, rows, "sender") : std::move(rows);
  }

 private:
  [[nodiscard]] bool on_all_ranks(bool truth) const {
    return core::all_reduce_value(comm_, truth ? 1 : 0, core::Reduce::min) == 1;
  }
  [[nodiscard]] static Table with_senders(const Table& messages, std::span<const GlobalId> senders) {
    Table whole("messages", senders.size());
    whole.add<GlobalId>("sender", senders);
    whole.add_column(messages.find("message"));
    return whole;
  }

  const DistributedGraph& graph_;
  const core::Communicator& comm_;
  std::vector<std::vector<GlobalId>> ids_; // by log: its vertices
  /// Of these; nothing if every rank owns what it has read, as survivors do.
  std::optional<core::checkpoint::Redistribution> redistribution_;
};

} // namespace

void MessageLog::prepare() const {
  if (directory_.empty()) return;
  std::error_code error;
  fs::create_directories(directory_, error);
  if (!error && access(directory_.c_str(), W_OK | X_OK) != 0) error.assign(errno, std::generic_category());
  if (error) throw core::InputError("cannot keep message logs in " + directory_.string() + ": " + error.message());
}

std::uint64_t MessageLog::new_name(const core::Communicator& comm) {
  std::random_device device;
  return core::broadcast_value(comm, std::uniform_int_distribution<std::uint64_t>(1)(device), 0);
}

std::string MessageLog::prefix() const {
  return fmt::format("log-{:016x}-", name_);
}

fs::path MessageLog::path_of(int writer, const char* kind, std::uint64_t superstep) const {
  return directory_ / fmt::format("{}{}/{}-{}", prefix(), writer, kind, superstep);
}

void MessageLog::begin(std::uint64_t name, int rank) {
  name_ = name;
  rank_ = rank;
  is_open_ = name != 0;
  in_memory_.clear();
  std::error_code raced; // all ranks that see an old log remove it
  for (const std::string& log : logs_in(directory_))
    if (!log.starts_with(prefix())) fs::remove_all(directory_ / log, raced);
}

void MessageLog::put(const fs::path& path, Part part) {
  if (directory_.empty()) {
    in_memory_[path] = std::move(part);
    return;
  }
  const std::vector<std::byte> block = core::checkpoint::pack(part);
  const std::uint32_t crc = core::checkpoint::checksum_of(block);
  fs::create_directories(path.parent_path());
  std::ofstream file(path, std::ios::binary);
  file.write(reinterpret_cast<const char*>(&crc), sizeof(crc));
  file.write(reinterpret_cast<const char*>(block.data()), std::ssize(block));
  if (!file.flush()) throw std::system_error(errno, std::generic_category());
}

std::optional<Part> MessageLog::take(const fs::path& path) {
  if (auto entry = in_memory_.extract(path)) return std::move(entry.mapped());
  std::uint32_t crc = 0;
  std::error_code error;
  const std::uintmax_t size = directory_.empty() ? 0 : fs::file_size(path, error);
  if (error || size <= sizeof(crc)) return std::nullopt;
  core::checkpoint::Bytes block(size - sizeof(crc));
  std::ifstream file(path, std::ios::binary);
  file.read(reinterpret_cast<char*>(&crc), sizeof(crc)).read(reinterpret_cast<char*>(block.data()), std::ssize(block));
  if (!file || crc != core::checkpoint::checksum_of(block)) return std::nullopt;
  return core::checkpoint::unpack(block);
}

void MessageLog::append(std::uint64_t superstep, Part tables) {
  if (!is_open_) return;
  const auto state = std::ranges::find(tables, "vertices", &Table::name);
  Part vertices;
  vertices.push_back(std::move(*state));
  tables.erase(state);
  try {
    const fs::path outdated = path_of(rank_, "vertices", superstep - 2);
    in_memory_.erase(outdated);
    if (!directory_.empty()) fs::remove(outdated);
    put(path_of(rank_, "vertices", superstep), std::move(vertices));
    put(path_of(rank_, "sent", superstep), std::move(tables));
  } catch (const std::system_error& error) {
    is_open_ = false;
    core::log_warning(fmt::format("warning: rank {} logs no messages until the next checkpoint: cannot write to {}: {}",
                                  rank_, directory_.string(), error.code().message()));
    std::error_code ignored; // the checkpoint needs the room more
    fs::remove_all(path_of(rank_, "sent", superstep).parent_path(), ignored);
  }
}

/// The ranks whose logs this one reads: each log is read by one of the ranks that see it. Collective.
std::vector<int> MessageLog::claim_writers(const core::Communicator& comm) const {
  if (directory_.empty()) return {rank_};
  struct Sighting {
    int writer, reader;
  };
  std::vector<Sighting> mine;
  for (const std::string& log : logs_in(directory_))
    if (log.starts_with(prefix())) mine.push_back({*writer_of(log), comm.rank()});
  std::map<int, std::vector<int>> readers;
  for (const Sighting& seen : core::all_gather_varying<Sighting>(comm, mine))
    readers[seen.writer].push_back(seen.reader);
  std::vector<int> claimed;
  std::size_t turn = 0;
  for (const auto& [writer, ranks] : readers)
    if (ranks[turn++ % ranks.size()] == comm.rank()) claimed.push_back(writer);
  return claimed;
}

/// Logs of equal length on all ranks, with "vertices" in the last superstep. Collective.
std::vector<MessageLog::Found> MessageLog::read_logs(const core::Communicator& comm, std::uint64_t first) {
  std::vector<Found> logs;
  for (const int writer : claim_writers(comm)) logs.push_back({writer, {}});
  std::vector<std::size_t> lengths;
  core::agree(comm, [&] {
    for (Found& log : logs) {
      while (std::optional<Part> sent = take(path_of(log.writer, "sent", first + log.supersteps.size())))
        log.supersteps.push_back(std::move(*sent));
      if (!log.supersteps.empty()) lengths.push_back(log.supersteps.size());
    }
  });
  lengths = core::all_gather_varying<std::size_t>(comm, lengths);
  if (lengths.empty()) return {};
  std::size_t length = std::ranges::max(lengths);
  if (std::ranges::count(lengths, length - 1) != 0) --length;
  std::vector<Found> whole;
  core::agree(comm, [&] {
    for (Found& log : logs) {
      std::optional<Part> vertices = take(path_of(log.writer, "vertices", first + length - 1));
      if (log.supersteps.size() < length || !vertices) continue;
      log.supersteps.resize(length);
      log.supersteps.back().push_back(std::move(vertices->at(0)));
      whole.push_back(std::move(log));
    }
  });
  return whole;
}

std::vector<Part> MessageLog::recover(const DistributedGraph& graph, std::uint64_t name, std::uint64_t superstep) {
  const core::Communicator& comm = *graph.comm;
  name_ = name;
  is_open_ = false;
  std::vector<Found> logs = read_logs(comm, superstep);
  const int reader = core::all_reduce_value(comm, logs.empty() ? -1 : comm.rank(), core::Reduce::max);
  if (reader < 0) return {};
  std::vector<Part> logged(core::broadcast_value(comm, logs.empty() ? 0 : logs[0].supersteps.size(), reader));
  std::optional<Delivery> delivery;
  for (std::size_t s = logged.size(); s-- > 0;) {
    std::vector<Part> parts;
    for (Found& log : logs) parts.push_back(std::move(log.supersteps[s]));
    if (!delivery) logged[s].push_back(delivery.emplace(graph, parts).as_vertices(parts, "vertices"));
    logged[s].push_back(delivery->messages(parts));
    logged[s].push_back(delivery->rows_of(parts, "direct")); // any rank can send them again
    parts.resize(1);                                         // all logs have the same words
    logged[s].push_back(broadcast_table(comm, delivery->rows_of(parts, "barrier"), reader));
  }
  return logged;
}

} // namespace pregel
