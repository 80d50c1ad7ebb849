#include "message_log.hpp"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <fstream>
#include <random>

#include <fmt/format.h>
#include <unistd.h>

#include "checkpoint/moving_rows.hpp"
#include "core/mpi/agreement.hpp"
#include "core/run/log.hpp"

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

/// Begins with the names of the log and the file, so that a file under another name counts as damaged.
core::checkpoint::Checksum checksum_for(const fs::path& path) {
  const std::string name = path.parent_path().filename() / path.filename();
  core::checkpoint::Checksum checksum;
  checksum.add(std::as_bytes(std::span(name)));
  return checksum;
}

/// Throws std::system_error.
void write_file(const fs::path& path, const Part& part) {
  fs::create_directories(path.parent_path());
  std::ofstream file(path, std::ios::binary);
  core::checkpoint::Checksum checksum = checksum_for(path);
  core::checkpoint::pack(part, [&](std::span<const std::byte> piece) {
    checksum.add(piece);
    file.write(reinterpret_cast<const char*>(piece.data()), std::ssize(piece));
  });
  const std::uint32_t crc = checksum.value();
  file.write(reinterpret_cast<const char*>(&crc), sizeof(crc));
  if (!file.flush()) throw std::system_error(errno, std::generic_category());
}

/// Nothing if the file is damaged.
std::optional<Part> read_file(const fs::path& path) {
  std::uint32_t crc = 0;
  std::error_code error;
  const std::uintmax_t size = fs::file_size(path, error);
  if (error || size <= sizeof(crc)) return std::nullopt;
  std::ifstream file(path, std::ios::binary);
  core::checkpoint::Checksum checksum = checksum_for(path);
  try {
    Part part = core::checkpoint::unpack(size - sizeof(crc), [&](std::span<std::byte> piece) {
      if (!file.read(reinterpret_cast<char*>(piece.data()), std::ssize(piece))) throw core::Error("cannot read a log");
      checksum.add(piece);
    });
    if (file.read(reinterpret_cast<char*>(&crc), sizeof(crc)) && crc == checksum.value()) return part;
    return std::nullopt;
  } catch (const core::Error&) { // damage to the lengths shows before the checksum does
    return std::nullopt;
  }
}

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

Table MessageLog::writer_table(int rank) {
  Table table("log", 1);
  table.add<int>("writer", std::span(&rank, 1));
  return table;
}

void MessageLog::begin(std::uint64_t name, int rank, Table ids) {
  name_ = name;
  rank_ = rank;
  is_open_ = true;
  remove_other_logs();
  put("ids", 0, part_of(std::move(ids)));
}

void MessageLog::discard() {
  name_ = 0;
  is_open_ = false;
  remove_other_logs();
}

void MessageLog::remove_other_logs() {
  in_memory_.clear();
  std::error_code raced; // all ranks that see an old log remove it
  for (const std::string& log : logs_in(directory_))
    if (!log.starts_with(prefix())) fs::remove_all(directory_ / log, raced);
}

void MessageLog::put(const char* kind, std::uint64_t superstep, Part part) {
  if (!is_open_) return;
  const fs::path path = path_of(rank_, kind, superstep);
  if (directory_.empty()) {
    in_memory_[path] = std::move(part);
    return;
  }
  try {
    write_file(path, part);
  } catch (const std::system_error& error) {
    is_open_ = false;
    core::log_warning(fmt::format("warning: rank {} logs no messages until the next checkpoint: cannot write to {}: {}",
                                  rank_, directory_.string(), error.code().message()));
    std::error_code ignored; // the checkpoint needs the room more
    fs::remove_all(path.parent_path(), ignored);
  }
}

std::optional<Part> MessageLog::take(const fs::path& path) {
  if (auto entry = in_memory_.extract(path)) return std::move(entry.mapped());
  std::error_code unreadable;
  if (directory_.empty() || !fs::exists(path, unreadable)) return std::nullopt;
  std::optional<Part> part = read_file(path);
  if (!part) core::log_warning(fmt::format("warning: {} is incomplete or damaged, and is not used", path.string()));
  return part;
}

void MessageLog::append(std::uint64_t superstep, Part tables) {
  if (!is_open_) return;
  const fs::path outdated = path_of(rank_, "vertices", superstep - 2);
  in_memory_.erase(outdated);
  std::error_code ignored; // it costs disk space only
  if (!directory_.empty()) fs::remove(outdated, ignored);
  const auto vertices = std::ranges::find(tables, "vertices", &Table::name);
  put("vertices", superstep, part_of(std::move(*vertices)));
  tables.erase(vertices);
  put("sent", superstep, std::move(tables));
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

/// Logs of equal length on all ranks, with "ids" and "vertices" in the last superstep. Collective.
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
      std::optional<Part> ids = take(path_of(log.writer, "ids", 0));
      if (log.supersteps.size() < length || !vertices || !ids) continue;
      log.supersteps.resize(length);
      log.supersteps.back().push_back(std::move(ids->at(0)));
      log.supersteps.back().push_back(std::move(vertices->at(0)));
      whole.push_back(std::move(log));
    }
  });
  return whole;
}

LoggedSupersteps MessageLog::recover(const core::Communicator& comm, std::uint64_t name, std::uint64_t superstep,
                                     std::uint64_t max_supersteps, std::vector<Part>& checkpoint) {
  name_ = name;
  is_open_ = false;
  std::vector<Found> logs = read_logs(comm, superstep);
  const int reader = core::all_reduce_value(comm, logs.empty() ? -1 : comm.rank(), core::Reduce::max);
  if (reader < 0) return {};
  const std::size_t length = core::broadcast_value(comm, logs.empty() ? 0 : logs[0].supersteps.size(), reader);
  if (superstep + length >= max_supersteps) return {};

  std::vector<int> writers;
  for (const Found& log : logs) writers.push_back(log.writer);
  writers = core::all_gather_varying<int>(comm, writers);
  LoggedSupersteps logged{{}, {}, std::vector<Part>(length)};
  std::vector<Table> barriers(length);
  core::agree(comm, [&] {
    for (Part& part : checkpoint) {
      const int writer = cells_of<int>(core::checkpoint::require_table(part, "log"), "writer")[0];
      if (std::ranges::count(writers, writer) != 0)
        std::erase_if(part, [](const Table& table) { return table.name() == "vertices"; });
    }
    std::vector<Part> parts;
    for (std::size_t s = 0; s < length; ++s) {
      parts.clear();
      for (Found& log : logs) parts.push_back(std::move(log.supersteps[s]));
      for (const char* table : {"messages", "direct"}) logged.supersteps[s].push_back(logged_rows(parts, table));
      if (!parts.empty()) barriers[s] = core::checkpoint::require_table(parts[0], "barrier"); // the same in all logs
    }
    logged.ids = logged_rows(parts, "ids");
    logged.vertices = logged_rows(parts, "vertices");
  });
  for (std::size_t s = 0; s < length; ++s)
    logged.supersteps[s].push_back(broadcast_table(comm, std::move(barriers[s]), reader));
  return logged;
}

} // namespace pregel
