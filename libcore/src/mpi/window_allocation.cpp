#include "mpi/window_allocation.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include <fmt/format.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "core/error.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/wait_marks.hpp"
#include "core/mpi/window_transport.hpp"
#include "mpi/quiet_ucx.hpp"

namespace core::detail {
namespace {

/// Where Open MPI and MPICH keep the memory that processes of a node share.
constexpr const char* kSharedMemoryDirectory = "/dev/shm";

/// The room that a window of `bytes` on all ranks of a node needs. Open MPI rounds each part up to pages, adds its own
/// state, and demands 5 % more than that; if it fails, rank 0 returns and the others wait for ever. The messages that
/// set up the window take pages there too.
std::uint64_t room_for_window(std::uint64_t bytes, int ranks) {
  constexpr std::uint64_t kForMessages = 64 << 10;
  const auto page = static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  const std::uint64_t file = bytes + static_cast<std::uint64_t>(ranks) * (2 * page + kForMessages);
  return std::max(bytes, file + file / 20); // also after an overflow
}

/// A page of a file in /dev/shm that does not fit any more kills the process with SIGBUS when it is first touched, long
/// after the allocation has succeeded. So ask first.
void require_shared_memory(const Communicator& comm, std::size_t bytes) {
  const Communicator node = comm.split_shared();
  const bool is_alone_on_node = node.size() == 1 && comm.size() > 1; // its part lies in ordinary memory
  const std::uint64_t needed = room_for_window(all_reduce_value<std::uint64_t>(node, bytes, Reduce::sum), node.size());
  agree(comm, [&] {
    struct statvfs status {};
    if (is_alone_on_node || node.rank() != 0 || statvfs(kSharedMemoryDirectory, &status) != 0) return;
    const std::uint64_t available = static_cast<std::uint64_t>(status.f_bavail) * status.f_frsize;
    if (needed <= available) return;
    constexpr double kMebibyte = 1 << 20;
    throw Error(fmt::format(
        "{} has {:.1f} MiB left, but the ranks of this node need {:.1f} MiB of shared memory: "
        "enlarge it, in a container where that is started, or use more nodes",
        kSharedMemoryDirectory, static_cast<double>(available) / kMebibyte, static_cast<double>(needed) / kMebibyte));
  });
}

/// The error of require_shared_memory(), on all ranks.
std::optional<std::string> lack_of_shared_memory(const Communicator& comm, std::size_t bytes) {
  try {
    require_shared_memory(comm, bytes);
  } catch (const MpiError&) {
    throw;
  } catch (const Error& error) {
    return error.what();
  }
  return std::nullopt;
}

MPI_Info separate_pages() {
  MPI_Info info = MPI_INFO_NULL;
  check_mpi(MPI_Info_create(&info), "MPI_Info_create");
  check_mpi(MPI_Info_set(info, "alloc_shared_noncontig", "true"), "MPI_Info_set");
  return info;
}

/// Throws on all ranks, and no MpiError, where MPI cannot share memory: callers have another way then.
void require_shared_window(const Communicator& comm, int result) {
  if (result != MPI_SUCCESS && MpiError("MPI_Win_allocate_shared", result).is_process_failure())
    check_mpi(result, "MPI_Win_allocate_shared");
  agree(comm, [&] {
    if (result != MPI_SUCCESS)
      throw Error(
          "MPI has no memory that ranks share here: MPI_Win_allocate_shared failed (Open MPI: the setting osc must not "
          "leave out "
          "the component sm)");
  });
}

/// Makes a window of MPI, or returns on all ranks why there is none. Open MPI only reports that the window is invalid
/// where no one-sided component reaches from each rank to all others: Debian's settings of version 4 leave out the two
/// that go over TCP, and the messaging layer cm starts none of the transports that the component rdma needs.
std::optional<std::string> try_to_allocate(const Communicator& comm, std::size_t bytes, int unit, void** base,
                                           MPI_Win* handle) {
  const QuietUcx quiet;
  const MpiWait waiting;
  const int result = MPI_Win_allocate(static_cast<MPI_Aint>(bytes), unit, MPI_INFO_NULL, comm.native(),
                                      static_cast<void*>(base), handle);
  if (result != MPI_SUCCESS && MpiError("MPI_Win_allocate", result).is_process_failure())
    check_mpi(result, "MPI_Win_allocate");
  if (all_reduce_value(comm, result == MPI_SUCCESS ? 1 : 0, Reduce::min) != 0) return std::nullopt;
  *handle = MPI_WIN_NULL; // where some ranks have it, they cannot free it without the others
  const bool lacks_memory = result != MPI_SUCCESS && MpiError("MPI_Win_allocate", result).mpi_class() == MPI_ERR_NO_MEM;
  if (all_reduce_value(comm, lacks_memory ? 1 : 0, Reduce::max) != 0)
    return "MPI has no memory for a window: MPI_Win_allocate failed";
  return "MPI has no one-sided communication between these ranks: MPI_Win_allocate failed";
}

} // namespace

bool allocate_one_sided(const Communicator& comm, WindowUse use, std::size_t bytes, int unit, void** base,
                        MPI_Win* handle) {
  if (choose_window_transport(comm, use) != WindowTransport::one_sided) return false;
  if (!use.is_served) {
    require_shared_memory(comm, bytes);
    const std::optional<std::string> failure = try_to_allocate(comm, bytes, unit, base, handle);
    agree(comm, [&] {
      if (failure)
        throw InputError(*failure +
                         " (set SUPERSTEP_WINDOWS=messages; or, with Open MPI, ask with the setting osc for a "
                         "component that reaches all ranks, ucx or, in version 4, pt2pt)");
    });
    return true;
  }
  if (use.trial != nullptr) use.trial(comm);
  if (has_fallen_back()) return false;
  std::optional<std::string> failure = lack_of_shared_memory(comm, bytes);
  if (!failure) failure = try_to_allocate(comm, bytes, unit, base, handle);
  if (failure) fall_back_to_messages(*failure);
  return !failure;
}

void allocate_shared(const Communicator& comm, std::size_t bytes, int unit, void** base, MPI_Win* handle) {
  require_shared_memory(comm, bytes);
  const QuietUcx quiet;
  MPI_Info info = separate_pages();
  const MpiWait waiting;
  const int result = MPI_Win_allocate_shared(static_cast<MPI_Aint>(bytes), unit, info, comm.native(),
                                             static_cast<void*>(base), handle);
  MPI_Info_free(&info);
  require_shared_window(comm, result);
}

} // namespace core::detail
