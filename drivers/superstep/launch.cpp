#include "launch.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <sstream>

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/clock.hpp"
#include "core/error.hpp"

namespace command {
namespace {

volatile std::sig_atomic_t stop_signal = 0;

void note_stop_signals() {
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
    if (std::signal(number, [](int given) { stop_signal = given; }) == SIG_IGN) (void)std::signal(number, SIG_IGN);
  }
}

long number_in_environment(const char* name) {
  const char* const text = std::getenv(name);
  return text == nullptr ? 0 : std::strtol(text, nullptr, 10);
}

/// Returns the process, which leads a process group and gets SIGTERM if we die. `output` gets both of its streams.
pid_t spawn(Words words, int output) {
  std::vector<char*> pointers;
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  const pid_t process = fork();
  if (process < 0) throw core::Error(fmt::format("cannot start {}: {}", words.front(), std::strerror(errno)));
  setpgid(process, process); // in both processes, which may come in any order
  if (process > 0) return process;
  prctl(PR_SET_PDEATHSIG, SIGTERM);
  dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
  for (const int stream : {STDOUT_FILENO, STDERR_FILENO}) dup2(output, stream);
  execvp(words.front().c_str(), pointers.data());
  fmt::print(stderr, "cannot start {}: {}\n", words.front(), std::strerror(errno));
  _exit(127);
}

} // namespace

std::string Outcome::reason() const {
  if (has_timed_out) return fmt::format("it had not ended after {:.0f} s", seconds);
  std::istringstream lines(output);
  std::string last = "it said nothing";
  for (std::string line; std::getline(lines, line);) {
    if (line.find(": error: ") != std::string::npos) return line;
    if (line.find_first_not_of("- ") != std::string::npos) last = line;
  }
  return fmt::format("exit code {}: {}", exit_code, last);
}

std::string Outcome::last_lines() const {
  constexpr std::size_t kMostLines = 40;
  std::istringstream stream(output);
  Words lines;
  for (std::string line; std::getline(stream, line);) lines.push_back(line);
  std::string text;
  for (std::size_t i = lines.size() - std::min(lines.size(), kMostLines); i < lines.size(); ++i)
    text += fmt::format("  | {}\n", lines[i]);
  return text;
}

bool is_a_rank() {
  return std::getenv("OMPI_COMM_WORLD_RANK") != nullptr || std::getenv("PMI_RANK") != nullptr ||
         number_in_environment("SLURM_STEP_NUM_TASKS") > 1;
}

supervise::LaunchCommand launch_command_of(Words job, int ranks) {
  const long tasks = ranks > 0 ? ranks : number_in_environment("SLURM_NTASKS");
  if (std::ranges::none_of(job, supervise::is_launcher))
    job.insert(job.begin(), {"mpirun", "-n", std::to_string(tasks > 0 ? tasks : 2)});
  supervise::LaunchCommand command;
  try {
    command = supervise::parse_launch_command(job);
  } catch (const supervise::CommandError&) { // any other reason than a missing number is thrown again
    if (tasks == 0) throw;
    job.insert(std::ranges::find_if(job, supervise::is_launcher) + 1, {"-n", std::to_string(tasks)});
    command = supervise::parse_launch_command(job);
  }
  if (ranks > 0) {
    command.words[command.rank_word].replace(command.rank_begin, std::string::npos, std::to_string(ranks));
    command.ranks = ranks;
  }
  return command;
}

std::string program_path(const std::string& name) {
  return std::filesystem::read_symlink("/proc/self/exe").parent_path() / name;
}

Outcome run_supervised(const Words& options, const Words& job, double seconds,
                       const std::function<void(const std::string&)>& take_line) {
  Words words{program_path("supervise")};
  if (std::ranges::none_of(options, [](const std::string& word) { return word.starts_with("--grace"); }))
    words.insert(words.end(), {"--grace", "5"});
  words.insert(words.end(), options.begin(), options.end());
  words.emplace_back("--");
  words.insert(words.end(), job.begin(), job.end());
  return run_command(words, seconds, take_line);
}

Outcome run_command(const Words& words, double seconds, const std::function<void(const std::string&)>& take_line) {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0)
    throw core::Error(fmt::format("cannot make a pipe: {}", std::strerror(errno)));
  note_stop_signals();
  const pid_t process = spawn(words, ends[1]);
  close(ends[1]);
  Outcome outcome;
  const core::Stopwatch watch;
  std::size_t taken = 0;
  bool is_asked_to_end = false, has_ended = false;
  int status = 0;
  for (;;) {
    constexpr int kPollMilliseconds = 100;
    pollfd wanted{ends[0], POLLIN, 0};
    std::array<char, 4096> buffer{};
    const ssize_t count =
        poll(&wanted, 1, has_ended ? 0 : kPollMilliseconds) > 0 ? read(ends[0], buffer.data(), buffer.size()) : 0;
    if (count <= 0 && has_ended) break;
    if (count > 0) outcome.output.append(buffer.data(), static_cast<std::size_t>(count));
    for (std::size_t end = outcome.output.find('\n', taken); end != std::string::npos;
         end = outcome.output.find('\n', taken)) {
      if (take_line) take_line(outcome.output.substr(taken, end - taken));
      taken = end + 1;
    }
    has_ended = has_ended || waitpid(process, &status, WNOHANG) == process;
    if (!has_ended && !is_asked_to_end && (stop_signal != 0 || watch.seconds() > seconds)) {
      outcome.has_timed_out = stop_signal == 0;
      is_asked_to_end = kill(-process, SIGTERM) == 0;
    }
  }
  close(ends[0]);
  if (stop_signal != 0) throw Interrupted{stop_signal};
  outcome.exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  outcome.seconds = watch.seconds();
  return outcome;
}

} // namespace command
