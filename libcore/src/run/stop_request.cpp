#include "core/run/stop_request.hpp"

#include <csignal>
#include <fstream>
#include <string>
#include <utility>

#include <unistd.h>

#include "core/detail/files/temporary_name.hpp"
#include "core/detail/mpi/simulation.hpp"
#include "core/error.hpp"
#include "core/job_events.hpp"
#include "run/early_stop.hpp"

namespace core {
namespace {

volatile std::sig_atomic_t requested = 0;
volatile std::sig_atomic_t requested_of_next = 0;
int alive = 0; // the first one handles the signals
// What the signals did before.
struct sigaction earlier_term, earlier_usr1, term_before_start;

void note_request(int signal) {
  requested = 1;
  if (signal == SIGTERM) (void)sigaction(SIGTERM, &earlier_term, nullptr); // the second one is meant
}

void note_request_for_next(int) {
  requested_of_next = 1;
}

void stop_during_start(int signal) {
  detail::report_early_stop(signal);
  remove_temporary_files();
  _exit(static_cast<int>(ExitCode::requeue));
}

bool is_handled_by(int signal, void (*handler)(int)) {
  struct sigaction current {};
  return sigaction(signal, nullptr, &current) == 0 && current.sa_handler == handler;
}

/// From /proc, as an interpreter does not pass its arguments on.
bool has_checkpoint_option() {
  std::ifstream words("/proc/self/cmdline");
  for (std::string word; std::getline(words, word, '\0');)
    if (word == "--checkpoint-dir" || word.starts_with("--checkpoint-dir=")) return true;
  return false;
}

void handle(int signal, void (*handler)(int), struct sigaction* earlier = nullptr) {
  struct sigaction action {};
  action.sa_handler = handler;
  action.sa_flags = SA_RESTART;
  sigemptyset(&action.sa_mask);
  (void)sigaction(signal, &action, earlier);
}

} // namespace

void handle_early_stop_requests(bool with_sigterm) {
  static bool called = false;
  if (kSimulated || std::exchange(called, true) || !has_checkpoint_option()) return;
  if (is_handled_by(SIGUSR1, SIG_DFL)) handle(SIGUSR1, stop_during_start);
  if (!with_sigterm || !is_handled_by(SIGTERM, SIG_DFL)) return;
  remove_temporary_files_on_signals();
  handle(SIGTERM, stop_during_start, &term_before_start);
}

void end_early_stop_requests() noexcept {
  if (is_handled_by(SIGUSR1, stop_during_start)) handle(SIGUSR1, note_request_for_next);
  if (is_handled_by(SIGTERM, stop_during_start)) (void)sigaction(SIGTERM, &term_before_start, nullptr);
}

StopRequest::StopRequest() {
  if (alive++ > 0) return;
  requested = 0;
  remove_temporary_files_on_signals(); // below this handler, or it would find SIGTERM taken, and not be back afterwards
  end_early_stop_requests();
  handle(SIGTERM, note_request, &earlier_term);
  handle(SIGUSR1, note_request, &earlier_usr1);
  if (requested_of_next != 0) requested = 1;
  requested_of_next = 0;
}

StopRequest::~StopRequest() {
  if (--alive > 0) return;
  (void)sigaction(SIGTERM, &earlier_term, nullptr);
  (void)sigaction(SIGUSR1, &earlier_usr1, nullptr);
}

bool StopRequest::made() noexcept {
  return requested != 0;
}

} // namespace core
