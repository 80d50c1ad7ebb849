// A rank that is alive but silent holds up all others, and MPI does not notice: it was stopped (SIGSTOP, job control),
// or computes for ever, or its machine swaps. Nothing inside it can be relied on, so a small process beside each rank,
// its guard, looks at it from outside, and kills it when it has been silent for too long. The silence has then become a
// death, which ULFM or the launcher reports to the others. Shrinking a communicator does not get past a process that is
// only frozen (Open MPI 5), so killing is needed in any case.
//
// Silence is: the process is stopped (state T of /proc/PID/stat), whatever it was doing, or it has been working, by its
// own word, for longer than the limit without waiting for another rank. Waiting is not silence: the one waited for is
// silent.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace core {

/// Kills this process, through a second one, when it has been silent for too long.
class Watchdog {
 public:
  /// Starts the guard of this process. `who` is its name in the message, "rank 2", and `unit` the word for what
  /// working() counts. Local.
  Watchdog(double limit_seconds, const std::string& who, std::string unit = "superstep");
  /// Stops the clock. The guard itself ends only with this process, because a process can also be stopped in
  /// MPI_Finalize, and its launcher would then wait for it for ever.
  ~Watchdog();
  Watchdog(const Watchdog&) = delete;
  Watchdog& operator=(const Watchdog&) = delete;

  /// Starts the clock of silence, for the work of this superstep. Costs two stores. Local.
  void working(std::uint64_t superstep) noexcept;
  /// Stops the clock: the process waits for others, or does work of unknown length. Local.
  void waiting() noexcept;

 private:
  struct Shared; // in memory that this process and the guard share
  friend void watch_start_up(double limit_seconds);
  friend std::optional<int> run_as_guard(int argc, char** argv);

  Shared* shared_ = nullptr;
  int guard_ = -1; // its process
};

/// Kills this process if it is stopped for `limit_seconds` before its first Watchdog, which takes over. May be called
/// before MPI starts. Local.
void watch_start_up(double limit_seconds);

/// For an interpreter, which cannot be its own guard: a command that passes its further words to run_as_guard(). Such
/// guards end with their Watchdog. Local.
void set_guard_command(std::vector<std::string> words);

/// If this process was started as a guard: guards, and returns the exit code. To be called first in main, before MPI.
[[nodiscard]] std::optional<int> run_as_guard(int argc, char** argv);

} // namespace core
