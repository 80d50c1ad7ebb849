#include "start_deadline.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <string>
#include <thread>

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/error.hpp"
#include "core/job_events.hpp"
#include "core/mpi/fault_tolerance.hpp"

namespace core {
namespace {

constexpr const char* kVariable = "SUPERSTEP_START_TIMEOUT";
constexpr double kSeconds = 120, kSecondsPerRank = 0.1;
/// In which the ranks of a host come to their deadlines, which began when each of them was started.
constexpr std::chrono::milliseconds kSpread{300};

constexpr double kMostSeconds = 1e9;

bool is_start_always_limited = false;

/// What the environment specifies; nothing for what is no number from 0 to 1e9.
std::optional<double> seconds_in(const char* text) {
  char* end = nullptr;
  const double number = std::strtod(text, &end);
  return *text != '\0' && *end == '\0' && number >= 0 && number <= kMostSeconds ? std::optional(number) : std::nullopt;
}

/// Without SUPERSTEP_START_TIMEOUT.
double usual_seconds() {
  if (!survives_failures() && !is_start_always_limited) return 0;
  const char* const ranks = std::getenv("OMPI_COMM_WORLD_SIZE");
  return kSeconds + kSecondsPerRank * (ranks == nullptr ? 1 : seconds_in(ranks).value_or(1));
}

/// Is this the first rank of the host to say so? The launcher's process is the same for all of them, and a socket in
/// the abstract namespace goes with the process that has it.
bool is_first_here() {
  const int socket_here = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (socket_here < 0) return true;
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::string name = fmt::format("superstep-start-{}", getppid());
  std::memcpy(address.sun_path + 1, name.data(), name.size());
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
  return bind(socket_here, reinterpret_cast<const sockaddr*>(&address), length) == 0;
}

/// Ends this rank; one line a host reports why.
[[noreturn]] void give_up(const std::string& program, const std::string& message, ExitCode code) {
  if (is_first_here()) {
    detail::report_error(message, std::nullopt);
    const std::string line = fmt::format("{}: error: {}\n", program, message);
    (void)!::write(STDERR_FILENO, line.data(), line.size());
    std::this_thread::sleep_for(kSpread); // the socket shows the others that the line is out
  }
  _exit(static_cast<int>(code));
}

} // namespace

void always_limit_start() noexcept {
  is_start_always_limited = true;
}

std::unique_ptr<CallDeadline> deadline_of_start(const char* program) {
  const char* const chosen = std::getenv(kVariable);
  const std::optional<double> limit = chosen == nullptr ? usual_seconds() : seconds_in(chosen);
  if (!limit) {
    give_up(program, fmt::format("{}={}: a number of seconds, or 0 for no limit", kVariable, chosen),
            ExitCode::bad_input);
  }
  if (*limit <= 0) return nullptr;
  const std::string message = fmt::format(
      "MPI has not started within {:g} s: a rank has died on the way, or a host cannot be reached "
      "({}=SECONDS allows more)",
      *limit, kVariable);
  return std::make_unique<CallDeadline>(std::chrono::duration<double>(*limit), [name = std::string(program), message] {
    give_up(name, message, ExitCode::failure);
  });
}

} // namespace core
