// From main() to the exit code. The hard part is the end: an exception may have left the body on all ranks, or on one
// while the others wait for it in a collective call. So every rank that leaves the body, well or badly, joins a
// non-blocking "closing" exchange on a communicator of its own and reports how it left. If all come, the outcome is
// known everywhere and one line is printed; a rank that failed and sees no other come aborts the job.
#include "core/run/runtime.hpp"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <fstream>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <dlfcn.h>
#include <fmt/format.h>
#include <link.h>
#include <sys/resource.h>
#include <unistd.h>

#include "core/deferred_error.hpp"
#include "core/detail/clock.hpp"
#include "core/detail/mpi/request.hpp"
#include "core/detail/mpi/simulation.hpp"
#include "core/drill_faults.hpp"
#include "core/files/temporary_files.hpp"
#include "core/job_events.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/fault_tolerance.hpp"
#include "core/mpi/nonblocking_barrier.hpp"
#include "core/mpi/waiting.hpp"
#include "core/run/log.hpp"
#include "core/run/mpi_lifetime.hpp"
#include "core/run/started_alike.hpp"
#include "core/run/status.hpp"
#include "core/run/supervision.hpp"
#include "core/run/watchdog.hpp"
#include "core/threads/process_limit.hpp"
#include "run/early_stop.hpp"
#include "run/mpi_settings/start_settings.hpp"
#include "run/mpi_settings/ulfm_setup.hpp"
#include "run/pipe_drain.hpp"
#include "run/start_deadline.hpp"

namespace core {
namespace {

/// How long a rank that failed alone waits for the others before it aborts the job. Ranks that fail for the same
/// reason (options) come within milliseconds.
constexpr double kLonelyGraceSeconds = 3;
/// The same when ranks had agreed on the error: the others are on their way, perhaps freeing much memory.
constexpr double kAgreedGraceSeconds = 60;
/// How long a rank that aborts the job waits for the launcher to read its error.
constexpr std::chrono::seconds kDrainDeadline{1};
/// MPI_Finalize has been seen to hang after a process failure. Results are in place by then.
constexpr std::chrono::seconds kFinalizeDeadline{30};
constexpr std::chrono::seconds kFinalizeDeadlineAfterFailure{1};

const char* name_of_program = "";

std::vector<std::string> libraries_before_mpi; // sorted

std::vector<std::string> loaded_libraries() {
  std::vector<std::string> names;
  dl_iterate_phdr(
      [](dl_phdr_info* library, std::size_t, void* found) {
        if (library->dlpi_name != nullptr && library->dlpi_name[0] == '/')
          static_cast<std::vector<std::string>*>(found)->emplace_back(library->dlpi_name);
        return 0;
      },
      &names);
  std::ranges::sort(names);
  return names;
}

/// Keeps the libraries that were loaded since the start of MPI, its plug-ins among them, in memory until the process ends. MPI_Finalize of
/// Open MPI unloads its plug-ins, while a progress thread of its own may still be inside one: on a busy machine the
/// process then dies of SIGSEGV, after its work is done and with exit code 139.
void keep_libraries_loaded() {
  for (const std::string& name : loaded_libraries()) {
    if (!std::ranges::binary_search(libraries_before_mpi, name)) // each call takes a search through all names
      (void)dlopen(name.c_str(), RTLD_LAZY | RTLD_NOLOAD | RTLD_NODELETE);
  }
}

/// How one rank left the body, as it travels.
struct Outcome {
  std::uint64_t line_hash = 0;
  std::int32_t exit_code = 0;
  std::int32_t failed = 0;
  std::int32_t agreed = 0;
  std::int32_t padding = 0; // written, so that no byte that travels is undefined
};

/// One write(2), so that lines of several ranks do not mix, and one line, whatever is in the words that the user gave.
void print_line(std::string text) {
  std::fflush(stdout);
  std::ranges::replace(text, '\n', ' ');
  text += '\n';
  const StatusPause pause;
  std::fwrite(text.data(), 1, text.size(), stderr);
  std::fflush(stderr);
}

/// Whether a Request or a NonblockingBarrier ends within `deadline_seconds` (0: wait for ever).
template <class Pending>
bool ends_in_time(Pending& pending, double deadline_seconds) {
  const Stopwatch watch;
  Backoff backoff; // ranks that are done must not take the processor from those that still work
  for (; !pending.test(); backoff.pause())
    if (deadline_seconds > 0 && watch.seconds() > deadline_seconds) return false;
  return true;
}

/// The closing exchange. Returns nothing when it did not complete within `deadline_seconds` (0: wait for ever) or MPI
/// reported a failure.
std::optional<std::vector<Outcome>> exchange_outcomes(const Communicator& closing, const Outcome& mine,
                                                      double deadline_seconds) {
  struct Exchange {
    std::vector<Outcome> all;
    Request request;
    std::optional<NonblockingBarrier> barrier;
  };
  auto exchange = std::make_unique<Exchange>();
  try {
    if (kSimulated) {
      // A simulated MPI_Iallgather has a message for each pair of ranks. Simulated ranks do not freeze, so it is enough
      // to know that all have come.
      if (ends_in_time(exchange->barrier.emplace(closing), deadline_seconds)) return all_gather(closing, mine);
    } else {
      exchange->all.resize(static_cast<std::size_t>(closing.size()));
      MPI_Request handle = MPI_REQUEST_NULL;
      check_mpi(MPI_Iallgather(&mine, sizeof(Outcome), MPI_BYTE, exchange->all.data(), sizeof(Outcome), MPI_BYTE,
                               closing.native(), &handle),
                "MPI_Iallgather");
      exchange->request = Request::adopt(handle);
      if (ends_in_time(exchange->request, deadline_seconds)) return std::move(exchange->all);
    }
  } catch (const MpiError&) { // ends as a missed deadline does
  }
  static_cast<void>(exchange.release()); // it belongs to MPI, and never ends; the job is aborted
  return std::nullopt;
}

/// The same on this rank, with the failure's words.
struct Leaving {
  ExitCode code = ExitCode::success;
  std::optional<LocalFailure> failure;
};

/// A summary or a table on standard output is a result too.
void require_output_written() {
  if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) throw Error("cannot write to standard output");
}

Leaving run_body(Session& session, int argc, char** argv, const SessionBody& body) {
  try {
    const ExitCode code = body(session, argc, argv);
    require_output_written();
    confirm_temporary_files();
    if (has_deferred_error()) throw Error("the results are not to be trusted after the error above");
    return {code, std::nullopt};
  } catch (...) {
    LocalFailure failure = describe_current_exception();
    const ExitCode code = failure.code;
    return {code, std::move(failure)};
  }
}

[[noreturn]] void abort_job(int exit_code) {
  report_rank_ended(exit_code);
  detail::wait_until_drained(STDERR_FILENO, kDrainDeadline);
  MPI_Abort(MPI_COMM_WORLD, exit_code);
  _exit(exit_code);
}

std::string line_of(const char* program, const LocalFailure& failure) {
  return fmt::format("{}: {}{}", program, failure.code == ExitCode::requeue ? "" : "error: ", failure.message);
}

/// MPI is not called, as this may be any thread, and the others go on taking memory. The launcher ends the other ranks.
void end_at_memory_limit(const std::string& message) {
  const std::string line = fmt::format("{}: error: {}\n", name_of_program, printable(message));
  (void)!write(STDERR_FILENO, line.data(), line.size());
  detail::report_error(message, std::nullopt);
  report_rank_ended(static_cast<int>(ExitCode::bad_input));
  _exit(static_cast<int>(ExitCode::bad_input));
}

/// The exit code, after all ranks have said how they left the body.
int conclude(const Session& session, const char* program, const Leaving& leaving) {
  const Communicator& closing = session.closing();
  const bool failed = leaving.failure.has_value();
  const bool agreed = failed && leaving.failure->rank.has_value();
  const int rank = closing.rank();
  const std::string line = failed ? line_of(program, *leaving.failure) : std::string();
  const std::string prefixed = closing.size() > 1 ? fmt::format("[rank {}] {}", rank, line) : line;
  const auto announce = [&](const std::string& text, std::optional<int> culprit) {
    print_line(text);
    if (leaving.code != ExitCode::requeue) detail::report_error(leaving.failure->message, culprit);
  };

  // What ranks have agreed on is said at once, whatever happens in the closing exchange.
  // An error of all ranks is given to rank 0, so that rank is not blamed.
  if (agreed && rank == 0) announce(line, leaving.failure->rank == 0 ? std::nullopt : leaving.failure->rank);
  // All are known to have completed: a death from now on changes nothing, and must not spoil the exit code.
  if (!failed && session.completed()) return static_cast<int>(leaving.code);
  const Outcome mine{std::hash<std::string>{}(line), static_cast<std::int32_t>(leaving.code), failed ? 1 : 0,
                     agreed ? 1 : 0};
  const double grace = !failed ? 0 : agreed ? kAgreedGraceSeconds : kLonelyGraceSeconds;
  const std::optional<std::vector<Outcome>> outcomes = exchange_outcomes(closing, mine, grace);
  if (!outcomes) {
    if (failed && !(agreed && rank == 0)) announce(prefixed, rank);
    abort_job(failed ? static_cast<int>(leaving.code) : static_cast<int>(ExitCode::failure));
  }

  const auto is_failed = [](const Outcome& outcome) { return outcome.failed != 0; };
  const auto same_line = [&mine](const Outcome& outcome) { return outcome.line_hash == mine.line_hash; };
  if (failed && !agreed) {
    // Several ranks with one line: the first of them prints it.
    const auto first = std::find_if(outcomes->begin(), outcomes->end(), same_line);
    const bool is_of_all = std::all_of(outcomes->begin(), outcomes->end(), same_line);
    if (first - outcomes->begin() == rank)
      announce(is_of_all ? line : prefixed, is_of_all ? std::nullopt : std::optional(rank));
  }
  if (failed) return static_cast<int>(leaving.code);
  const auto first_failed = std::find_if(outcomes->begin(), outcomes->end(), is_failed);
  return first_failed != outcomes->end() ? first_failed->exit_code : static_cast<int>(leaving.code);
}

} // namespace

std::optional<int> start_mpi(const char* program, int* argc, char*** argv, int thread_level) {
  handle_early_stop_requests(argv != nullptr); // SIGTERM is left to an interpreter
  // With TCP connections made on demand, Open MPI 5.0.7 hung in MPIX_Comm_agree after 9 of 23 losses of a host's ranks.
  if (survives_failures()) setenv("OMPI_MCA_mpi_preconnect_all", "1", 0);
  // Its hierarchical collectives wait in communicators of their own, which a revocation does not reach.
  if (survives_failures()) setenv("OMPI_MCA_coll_han_priority", "-1", 0);
  make_room_for_sockets();
  libraries_before_mpi = loaded_libraries();
  int provided = MPI_THREAD_SINGLE;
  std::unique_ptr<CallDeadline> start_deadline = deadline_of_start(program);
  std::optional<detail::StartSettings> settings(std::in_place);
  const bool has_started = MPI_Init_thread(argc, argv, thread_level, &provided) == MPI_SUCCESS;
  settings.reset();
  start_deadline.reset();
  if (!has_started) return std::nullopt;
  prepare_for_deaths();
  return provided;
}

void end_mpi(int exit_code, bool has_lost_ranks) {
  finish_drill(); // of a spare
  std::fflush(nullptr);
  if (kSimulated) return static_cast<void>(MPI_Finalize()); // the other ranks may take any time of the system
  keep_libraries_loaded();
  const CallDeadline deadline(has_lost_ranks ? kFinalizeDeadlineAfterFailure : kFinalizeDeadline,
                              [exit_code] { _exit(exit_code); });
  MPI_Finalize();
}

int run_driver(const char* program, int argc, char** argv, const DriverBody& body) {
  return run_session(program, argc, argv, [&body](Session& session, int count, char** words) {
    return body(session.world(), count, words);
  });
}

int run_session(const char* program, int argc, char** argv, const SessionBody& body) {
  if (const std::optional<int> guarded = run_as_guard(argc, argv)) return *guarded;
  report_rank_started();
  name_of_program = program;
  detail::set_last_resort(end_at_memory_limit);
  const std::optional<int> provided = start_mpi(program, &argc, &argv, MPI_THREAD_FUNNELED);
  if (!provided) {
    print_line(fmt::format("{}: error: cannot initialise MPI", program));
    return static_cast<int>(ExitCode::failure);
  }
  int exit_code = static_cast<int>(ExitCode::failure);
  bool has_lost_ranks = false;
  try {
    Session session;
    configure_logging(session.first_rank(), LogLevel::normal);
    const auto variable = [](const char* name) -> const char* { return std::getenv(name); };
    if (const auto warning = warning_of_separate_jobs(session.world().size(), variable)) log_warning(*warning);
    Leaving leaving;
    if (*provided < MPI_THREAD_FUNNELED && !kSimulated) { // SMPI does not mind threads that never call it
      leaving = {ExitCode::failure, LocalFailure{"this MPI does not support threads (MPI_THREAD_FUNNELED)"}};
    } else {
      leaving = run_body(session, argc, argv, body);
    }
    end_early_stop_requests();
    exit_code = conclude(session, program, leaving);
    has_lost_ranks = session.has_lost_ranks();
    if (!session.is_spare()) report_rank_ended(exit_code);
  } catch (const std::exception& error) { // from the duplicates: MPI itself does not work
    print_line(fmt::format("{}: error: {}", program, error.what()));
    detail::report_error(error.what(), std::nullopt);
    abort_job(exit_code);
  }
  end_mpi(exit_code, has_lost_ranks);
  return exit_code;
}

std::size_t resident_bytes() {
  std::ifstream statm("/proc/self/statm");
  std::size_t pages = 0, resident = 0;
  if (!(statm >> pages >> resident)) return 0;
  return resident * static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
}

std::size_t peak_resident_bytes() {
  // getrusage() would count what this process was before exec; the kernel's high-water mark does not.
  std::ifstream status("/proc/self/status");
  for (std::string line; std::getline(status, line);)
    if (line.starts_with("VmHWM:")) return std::stoull(line.substr(6)) * 1024;
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  return static_cast<std::size_t>(usage.ru_maxrss) * 1024;
}

} // namespace core
