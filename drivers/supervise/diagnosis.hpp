// Why did the job fail? Takes the ranks' events, and recognises on standard error what Open MPI, MPICH and Slurm say
// when a rank dies.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "events.hpp"

namespace supervise {

/// Why another launch of the same command does not help, or might not.
enum class Obstacle {
  none,    ///< it has
  command, ///< the program cannot be run, or the launcher does not know an option: it will never do
  slots,   ///< there is no room for so many ranks
  program  ///< it has, and the program reports that another launch would end alike: a training has diverged
};

/// What is known of a failure.
struct Failure {
  std::set<int> ranks; ///< those that failed of themselves; empty when none was named
  std::string how;     ///< "killed by signal 9 (Killed)", "exit code 3", "silent", or the program's own words
  int lost = 1;        ///< by how many ranks --shrink reduces the job: dead or silent ones, at least 1
  Obstacle obstacle = Obstacle::none;
  /// Ended by a signal that a program does not send itself, or frozen: no evidence of what the next launch will meet.
  bool from_outside = false;
  bool is_seen_by_launcher = false; ///< it says that ranks have not started, or have not ended well
  bool has_lost_node = false;       ///< the launcher says so

  /// Did this signal end the ranks, or the launcher?
  [[nodiscard]] bool is_death_by(int signal) const;

  /// "rank 2 failed" or "the job failed".
  [[nodiscard]] std::string who() const;
};

/// "signal 9 (Killed)"
[[nodiscard]] std::string signal_text(int signal);

/// Collects evidence. When several lines speak of one failure, the one closest to the cause counts, in this order: the
/// launcher could not start the ranks; it lost a node; a rank was found silent (and may have been killed for that); the
/// launcher saw a signal;
/// the ranks agreed on whose error it is; the launcher saw an exit code; a rank printed an error; a rank called
/// MPI_Abort, perhaps only the one to notice; a rank found a connection closed.
class Diagnosis {
 public:
  /// The launcher is mpirun, so the tasks that srun speaks of are its daemons, one for each node, and not ranks.
  void treat_tasks_as_daemons() noexcept { tasks_are_daemons_ = true; }
  /// More of the job's standard error; lines may be cut anywhere.
  void read(std::string_view text);
  void take(const Event& event);

  /// The failure, given how the launcher ended (the status of waitpid). Ends the last line.
  [[nodiscard]] Failure conclude(int wait_status);

  /// Whether the launcher has lost a rank that was just connecting to it.
  [[nodiscard]] bool lost_a_connection() const noexcept { return lost_a_connection_; }

 private:
  enum class Evidence { not_started, lost_node, silent, killed, agreed, exited, error, aborted, lost_peer, none };

  void read_line(std::string_view line);
  void read_banner(std::string_view text);
  void read_mpich(std::string_view line);
  void read_slurm(std::string_view line);
  void read_lost_node(std::string_view line);
  void read_death_of_peer(std::string_view line);
  void blame_dead_peer();
  void read_obstacle(std::string_view line);
  void not_started(Obstacle obstacle, const std::string& how);
  void add_words();
  void found(Evidence evidence, const std::set<int>& ranks, const std::string& how);

  std::string line_;   // begun, not yet ended
  std::string banner_; // a banner of several lines, joined
  int banner_lines_left_ = 0;
  std::optional<int> mpich_rank_;
  bool program_is_missing_ = false; // its name follows
  bool tasks_are_daemons_ = false;
  bool has_nameless_failure_ = false; // Open MPI 4 may not say which rank it was
  bool is_permanent_ = false;         // the error that the ranks have reported
  bool lost_a_connection_ = false;
  bool slurm_cleans_up_ = false;     // what dies from here on was killed by Slurm
  std::map<int, std::string> words_; // the first error that a rank printed
  std::string agreed_words_;         // the first error that all ranks had in common
  bool has_lost_peer_ = false;       // a rank has found a connection closed
  bool has_failed_to_connect_ = false;
  std::optional<int> crash_signal_;  // by a handler of MPI or UCX
  std::string host_of_peer_;         // the first that was named
  std::set<int> aborted_by_mpi_;     // these ranks have only noticed a death
  std::set<int> injected_;           // by --inject
  std::map<int, std::string> hosts_; // of the ranks
  Evidence evidence_ = Evidence::none;
  Failure failure_;
};

} // namespace supervise
