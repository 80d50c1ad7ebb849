#include "core/mpi/window_transport.hpp"

#include <array>
#include <cstdlib>
#include <span>
#include <string>

#include <unistd.h>

#include "core/detail/mpi/simulation.hpp"
#include "core/error.hpp"
#include "core/fabric_ports.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/copy_placement.hpp"
#include "core/mpi/fault_tolerance.hpp"

namespace core::detail {
namespace {

std::string first_failure;

/// Slingshot and Aries have devices of their own. The windows of a simulation need no help of their target.
bool host_has_rdma() {
  static const bool has_it =
      kSimulated || fabric_bytes_per_second() > 0 || access("/dev/cxi0", F_OK) == 0 || access("/dev/kgni0", F_OK) == 0;
  return has_it;
}

} // namespace

WindowTransport choose_window_transport(const Communicator& comm, WindowUse use) {
  const char* const variable = std::getenv("SUPERSTEP_WINDOWS");
  const std::string choice = variable != nullptr ? variable : "";
  agree(comm, [&] {
    if (!choice.empty() && choice != "messages" && choice != "one-sided")
      throw InputError("SUPERSTEP_WINDOWS=" + choice + ": the values are 'messages' and 'one-sided'");
  });
  if (survives_failures()) return WindowTransport::messages_for_ulfm;
  std::array on_any_rank{choice == "messages" ? 1 : 0, choice == "one-sided" ? 1 : 0, host_has_rdma() ? 0 : 1,
                         has_fallen_back() ? 1 : 0};
  all_reduce(comm, std::span<int>(on_any_rank), Reduce::max);
  const auto [asks_for_messages, asks_for_one_sided, lacks_rdma, has_failed] = on_any_rank;
  if (asks_for_messages != 0) return WindowTransport::messages_as_asked;
  if (!use.is_served) return WindowTransport::one_sided;
  if (has_failed != 0) return WindowTransport::messages_after_failure;
  if (asks_for_one_sided == 0 && lacks_rdma != 0 && ranks_on_this_node(comm) < comm.size())
    return WindowTransport::messages_without_rdma;
  return WindowTransport::one_sided;
}

const char* text_of(WindowTransport transport) noexcept {
  switch (transport) {
    case WindowTransport::messages_as_asked: return "messages, as SUPERSTEP_WINDOWS asks";
    case WindowTransport::messages_for_ulfm: return "messages, which survive the death of a rank";
    case WindowTransport::messages_without_rdma:
      return "messages, because MPI only emulates one-sided calls without RDMA";
    case WindowTransport::messages_after_failure: return "messages, because one-sided calls have failed";
    case WindowTransport::one_sided: break;
  }
  return "one-sided calls";
}

void fall_back_to_messages(const std::string& reason) {
  if (first_failure.empty()) first_failure = reason;
}

bool has_fallen_back() noexcept {
  return !first_failure.empty();
}

const std::string& reason_for_fallback() noexcept {
  return first_failure;
}

WindowWaits& window_waits() noexcept {
  thread_local WindowWaits waits;
  return waits;
}

} // namespace core::detail
