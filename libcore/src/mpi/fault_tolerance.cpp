#include "core/mpi/fault_tolerance.hpp"

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <numeric>
#include <string_view>

#include "core/error.hpp"
#include "core/mpi/wait_marks.hpp"
#ifdef SUPERSTEP_HAVE_ULFM
#include <mpi-ext.h>
#endif

namespace core {
namespace {

// Of the process, as MPI's handles are: check_mpi() has nothing but an error code.
std::vector<MPI_Comm> revoked_on_failure;

} // namespace

void detail::revoke_on_failure(Communicator& comm) {
  comm.leave_unfreed();
  revoked_on_failure.push_back(comm.native());
}

bool detail::is_revoked_on_failure(const Communicator& comm) noexcept {
  return std::ranges::count(revoked_on_failure, comm.native()) != 0;
}

#ifdef SUPERSTEP_HAVE_ULFM

namespace {

/// The variable by which `mpirun --with-ft ulfm` informs its ranks, read as Open MPI reads a Boolean.
bool launcher_enables_ulfm() noexcept {
  const char* const text = std::getenv("OMPI_MCA_mpi_ft_enable");
  if (text == nullptr) return false;
  char* end = nullptr;
  const bool is_nonzero = std::strtol(text, &end, 10) != 0;
  if (*end == '\0') return is_nonzero;
  std::string_view word = text;
  word.remove_prefix(std::min(word.find_first_not_of(" \t\n\v\f\r"), word.size()));
  return word == "true" || word == "t" || word == "enabled" || word == "yes" || word == "y";
}

} // namespace

// Open MPI has the functions always, and the behaviour by a setting that may come from the launcher, the environment or
// a file. The attribute MPIX_FT is its decision. Before MPI_Init has returned, only the launcher's part is known.
bool survives_failures() noexcept {
  static std::atomic<int> decided{-1}; // asked in hot loops, by any thread, and after MPI_Finalize
  if (const int known = decided.load(std::memory_order_relaxed); known >= 0) return known != 0;
  int started = 0, ended = 0;
  MPI_Initialized(&started);
  MPI_Finalized(&ended);
  if (started == 0 || ended != 0) return launcher_enables_ulfm();
  int* value = nullptr;
  int found = 0;
  MPI_Comm_get_attr(MPI_COMM_WORLD, MPIX_FT, static_cast<void*>(&value), &found);
  const bool enabled = found != 0 ? *value != 0 : launcher_enables_ulfm();
  decided.store(enabled ? 1 : 0, std::memory_order_relaxed);
  return enabled;
}

void detail::revoke_all() noexcept {
  for (MPI_Comm comm : revoked_on_failure) (void)MPIX_Comm_revoke(comm);
  revoked_on_failure.clear();
}

void detail::revoke(const Communicator& comm) noexcept {
  if (std::erase(revoked_on_failure, comm.native()) != 0) (void)MPIX_Comm_revoke(comm.native());
}

bool detail::has_dead_ranks(const Communicator& comm) noexcept {
  MPI_Group dead = MPI_GROUP_NULL;
  if (MPIX_Comm_get_failed(comm.native(), &dead) != MPI_SUCCESS) return true;
  int count = 0;
  MPI_Group_size(dead, &count);
  if (dead != MPI_GROUP_EMPTY) MPI_Group_free(&dead);
  return count != 0;
}

int agree_flags(const Communicator& comm, int flags) {
  const detail::MpiWait waiting;
  const int code = MPIX_Comm_agree(comm.native(), &flags);
  // A failure that not all ranks have acknowledged is reported beside the flags, which are right.
  if (code != MPI_SUCCESS) {
    const MpiError error("MPIX_Comm_agree", code);
    if (!error.is_process_failure()) throw error;
  }
  return flags;
}

Communicator shrink(const Communicator& comm) {
  const detail::MpiWait waiting;
  MPI_Comm survivors = MPI_COMM_NULL;
  check_mpi(MPIX_Comm_shrink(comm.native(), &survivors), "MPIX_Comm_shrink");
  return Communicator::adopt(survivors);
}

#else

bool survives_failures() noexcept {
  return false;
}
void detail::revoke_all() noexcept {}
void detail::revoke(const Communicator&) noexcept {}
bool detail::has_dead_ranks(const Communicator&) noexcept {
  return false;
}
int agree_flags(const Communicator&, int) {
  throw Error("this MPI cannot agree after a failure");
}
Communicator shrink(const Communicator&) {
  throw Error("this MPI cannot shrink a communicator");
}

#endif

std::vector<int> lost_ranks(const Communicator& before, const Communicator& after) {
  MPI_Group old_group = MPI_GROUP_NULL, new_group = MPI_GROUP_NULL;
  check_mpi(MPI_Comm_group(before.native(), &old_group), "MPI_Comm_group");
  check_mpi(MPI_Comm_group(after.native(), &new_group), "MPI_Comm_group");
  std::vector<int> ranks(static_cast<std::size_t>(before.size())), translated(ranks.size());
  std::iota(ranks.begin(), ranks.end(), 0);
  check_mpi(MPI_Group_translate_ranks(old_group, before.size(), ranks.data(), new_group, translated.data()),
            "MPI_Group_translate_ranks");
  MPI_Group_free(&old_group);
  MPI_Group_free(&new_group);
  std::erase_if(ranks, [&](int rank) { return translated[static_cast<std::size_t>(rank)] != MPI_UNDEFINED; });
  return ranks;
}

} // namespace core
