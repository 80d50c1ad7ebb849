#include "subprocess.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <list>
#include <optional>
#include <system_error>
#include <thread>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "supervise/process_tree.hpp"

namespace supervise {
namespace {

class Subprocess {
 public:
  explicit Subprocess(const Invocation& invocation) : output_(memfd_create("output", MFD_CLOEXEC)) {
    if (output_ < 0) throw std::system_error(errno, std::generic_category(), "memfd_create");
    fcntl(output_, F_SETFL, O_APPEND);
    process_ = start_with_output(invocation, output_);
  }
  Subprocess(const Subprocess&) = delete;
  Subprocess& operator=(const Subprocess&) = delete;
  ~Subprocess() { close(output_); }

  bool has_ended() {
    int status = 0;
    if (!status_ && waitpid(process_, &status, WNOHANG) == process_) status_ = status;
    return status_.has_value();
  }

  /// With all that it has started, unless it has ended.
  void end_by(int signal) {
    if (has_ended()) return;
    was_ended_ = true;
    for (const Process& below : descendants(process_)) kill(below.id, signal);
    kill(process_, signal);
  }

  [[nodiscard]] Reply reply() const {
    std::string output(static_cast<std::size_t>(std::max<off_t>(0, lseek(output_, 0, SEEK_END))), '\0');
    const bool is_read = pread(output_, output.data(), output.size(), 0) == std::ssize(output);
    return {.succeeded = is_read && !was_ended_ && status_ == 0, .timed_out = was_ended_, .output = output};
  }

 private:
  int output_;
  pid_t process_ = -1;
  std::optional<int> status_;
  bool was_ended_ = false;
};

void wait_for_all(std::list<Subprocess>& running, double seconds, bool heeds_requests) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::duration<double>(seconds);
  while (!std::ranges::all_of(running, &Subprocess::has_ended) && std::chrono::steady_clock::now() < end) {
    if (heeds_requests && is_asked_to_end()) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
}

} // namespace

pid_t start_process(Invocation invocation, const std::function<void()>& prepare, int orphan_signal, int failure) {
  std::vector<char*> words;
  for (std::string& word : invocation.words) words.push_back(word.data());
  words.push_back(nullptr);
  const pid_t parent = getpid(), process = fork();
  if (process < 0) throw std::system_error(errno, std::generic_category(), "cannot start " + invocation.words.front());
  setpgid(process, process); // in both processes, which may come in any order
  if (process > 0) return process;

  prctl(PR_SET_PDEATHSIG, orphan_signal);
  if (getppid() != parent) _exit(127); // it died before the line above
  for (const auto& [name, value] : invocation.variables) setenv(name.c_str(), value.c_str(), 1);
  prepare();
  execvp(invocation.words.front().c_str(), words.data());
  const int reason = errno;
  if (write(failure, &reason, sizeof reason) < 0)
    fmt::print(stderr, "cannot start {}: {}\n", invocation.words.front(), std::strerror(reason));
  _exit(127);
}

pid_t start_with_output(const Invocation& invocation, int output, int inherited) {
  const auto prepare = [&] {
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, nullptr);
    dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
    for (const int stream : {STDOUT_FILENO, STDERR_FILENO}) dup2(output, stream);
    if (inherited >= 0) fcntl(inherited, F_SETFD, 0);
  };
  return start_process(invocation, prepare, SIGTERM);
}

std::vector<Reply> run_together(const std::vector<Invocation>& invocations, double seconds) {
  constexpr double kSecondsToEnd = 2;
  if (is_asked_to_end()) return {invocations.size(), Reply{.timed_out = true, .output = {}}};
  std::list<Subprocess> running(invocations.begin(), invocations.end());
  wait_for_all(running, seconds, true);
  for (const int signal : {SIGTERM, SIGKILL}) {
    for (Subprocess& each : running) each.end_by(signal);
    wait_for_all(running, kSecondsToEnd, false);
  }
  std::vector<Reply> replies;
  replies.reserve(running.size());
  for (const Subprocess& each : running) replies.push_back(each.reply());
  return replies;
}

} // namespace supervise
