// Batches from a directory. The journal is a write-ahead log: a batch is copied there, as NUMBER-NAME, before its result
// is delivered. So it keeps its number after a failure, and its file may be removed once the result is there. Rank 0
// looks at both directories.
#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <set>
#include <thread>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "core/checkpoint/store.hpp"
#include "core/clock.hpp"
#include "core/files/atomic_file.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "pregel/incremental/batches.hpp"

namespace pregel {
namespace {

/// Of the files that are meant to be read, ascending.
std::set<std::string> finished_names_in(const std::string& directory) {
  std::set<std::string> names;
  std::error_code error, vanished;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string name = entry->path().filename();
    const bool temporary = name.starts_with('.') || name.ends_with(".tmp") || name.ends_with(".part");
    if (!temporary && entry->is_regular_file(vanished)) names.insert(name);
  }
  if (error) throw core::InputError("cannot watch " + directory + ": " + error.message());
  return names;
}

/// Linux refuses a read lease on a file that is open for writing. File systems of a network refuse it for other
/// reasons too, so only local ones are asked.
bool is_being_written(const std::string& path) {
  constexpr std::array<std::uint32_t, 5> kLocal{EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, BTRFS_SUPER_MAGIC, TMPFS_MAGIC,
                                                OVERLAYFS_SUPER_MAGIC};
  struct statfs system {};
  if (statfs(path.c_str(), &system) != 0 || std::ranges::count(kLocal, static_cast<std::uint32_t>(system.f_type)) == 0)
    return false;
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (file < 0) return false;    // the reader names the reason
  fcntl(file, F_SETSIG, SIGURG); // a writer that comes meanwhile would end this process by SIGIO
  const bool refused = fcntl(file, F_SETLEASE, F_RDLCK) != 0 && errno == EAGAIN;
  close(file);
  return refused;
}

/// Renaming sets the time of a file's last change of status.
std::chrono::system_clock::time_point arrival_of(const std::string& path) {
  struct stat status {};
  if (stat(path.c_str(), &status) != 0) return std::chrono::system_clock::now();
  return std::chrono::system_clock::from_time_t(status.st_ctim.tv_sec) +
         std::chrono::microseconds(status.st_ctim.tv_nsec / 1000);
}

class WatchedBatches final : public BatchSource {
 public:
  WatchedBatches(const core::Communicator& comm, WatchOptions options) : comm_(comm), options_(std::move(options)) {
    core::agree(comm, [&] {
      if (comm.rank() == 0) read_journal();
    });
    before_ = core::broadcast_value<std::uint64_t>(comm, journaled_.size(), 0);
  }

  [[nodiscard]] std::optional<std::uint64_t> count() const override { return std::nullopt; }
  [[nodiscard]] std::uint64_t committed_before() const override { return before_; }

  [[nodiscard]] std::optional<Batch> take(std::uint64_t number, const std::function<bool()>& stop) override {
    std::string name;
    while ((name = name_of(number)).empty())
      if (stop()) return std::nullopt;
    const bool is_new = number > before_;
    Batch batch = read_batch(comm_, is_new ? path_of(name) : copy_of(number, name), options_.weighted);
    batch.name = name;
    if (is_new) batch.arrival = arrival_of(batch.file);
    return batch;
  }

  void commit(std::uint64_t number, const Batch& batch) override {
    core::agree(comm_, [&] {
      if (comm_.rank() != 0 || number <= before_) return;
      core::AtomicFile copy(copy_of(number, batch.name));
      for (const EdgeChange& change : batch.changes) {
        copy.write(fmt::format("{} {} {}{}\n", change.inserts ? '+' : '-', pregel::number(change.edge.source),
                               pregel::number(change.edge.target),
                               change.weight ? fmt::format(" {}", *change.weight) : ""));
      }
      copy.commit();
      taken_.insert(batch.name);
    });
  }

 private:
  static constexpr std::string_view kEnding = ".txt"; // so that no name asks for compression

  [[nodiscard]] static std::string prefix_of(std::uint64_t number) { return fmt::format("{:012}-", number); }
  [[nodiscard]] std::string path_of(const std::string& name) const { return options_.directory + "/" + name; }
  [[nodiscard]] std::string copy_of(std::uint64_t number, const std::string& name) const {
    return fmt::format("{}/{}{}{}", options_.journal, prefix_of(number), name, kEnding);
  }
  [[noreturn]] void refuse_gap() const {
    throw core::InputError(fmt::format("the journal {} lacks batch {}", options_.journal, taken_.size() + 1));
  }

  void read_journal() {
    core::checkpoint::require_usable_directory(options_.journal);
    for (const std::string& entry : finished_names_in(options_.journal)) {
      if (!entry.ends_with(kEnding)) continue; // a write that was cut short
      const std::string prefix = prefix_of(journaled_.size() + 1);
      if (!entry.starts_with(prefix)) refuse_gap();
      journaled_.push_back(entry.substr(prefix.size(), entry.size() - prefix.size() - kEnding.size()));
      taken_.insert(journaled_.back());
    }
  }

  [[nodiscard]] std::string first_waiting() const {
    for (const std::string& name : finished_names_in(options_.directory))
      if (!taken_.contains(name)) return is_being_written(path_of(name)) ? "" : name;
    return "";
  }

  /// Empty, after a pause, if no file waits. Collective.
  [[nodiscard]] std::string name_of(std::uint64_t number) const {
    const core::Stopwatch watch;
    const auto look = [&]() -> std::string {
      if (comm_.rank() != 0) return "";
      if (number > taken_.size() + 1) refuse_gap();
      if (number <= before_) return journaled_[number - 1];
      return first_waiting().empty() ? "" : first_waiting(); // a listing may miss a file that came just before
    };
    const std::string name = core::broadcast_string(comm_, core::agree(comm_, look), 0);
    // Looking takes a fifth of the time at most, however many files there are.
    const double pause = std::clamp(4 * core::all_reduce_value(comm_, watch.seconds(), core::Reduce::min), 0.002, 1.0);
    if (name.empty()) std::this_thread::sleep_for(std::chrono::duration<double>(pause));
    return name;
  }

  const core::Communicator& comm_;
  WatchOptions options_;
  std::uint64_t before_ = 0;
  std::vector<std::string> journaled_; // on rank 0: the names of batches 1 .. before_
  std::set<std::string> taken_;        // on rank 0
};

} // namespace

std::unique_ptr<BatchSource> watched_batches(const core::Communicator& comm, WatchOptions options) {
  return std::make_unique<WatchedBatches>(comm, std::move(options));
}

} // namespace pregel
