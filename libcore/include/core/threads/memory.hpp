// How much memory there is, and what is said when it runs out.
#pragma once

#include <cstddef>
#include <cstdint>
#include <new>
#include <string>

#include "core/mpi/communicator.hpp"

namespace core {

/// What may still be taken of this machine: what the kernel calls available, or what is left to the control group that
/// the process is in, if that is less. The largest number where the system does not say. Local.
[[nodiscard]] std::uint64_t available_bytes();

/// Memory and swap of this machine, taken or not; the largest number where the kernel does not say. Local.
[[nodiscard]] std::uint64_t machine_bytes();

/// "350 MB", "12.5 GB". Local.
[[nodiscard]] std::string bytes_text(std::uint64_t bytes);

/// Throws InputError on all ranks, "WHAT needs 40.0 GB on a machine that has 12.5 GB", when this rank's `bytes` and
/// those of the other ranks of its machine are more than what is available: the kernel grants more than there is, and
/// ends the process when it is used. Collective.
void require_available(const Communicator& comm, std::uint64_t bytes, const std::string& what);

/// std::bad_alloc that knows how many bytes were asked for.
class OutOfMemory : public std::bad_alloc {
 public:
  static constexpr std::size_t kAbsurd = static_cast<std::size_t>(-1); ///< more than a container can have
  /// `bytes`: size of the request that failed, or kAbsurd.
  explicit OutOfMemory(std::size_t bytes) noexcept : bytes_(bytes) {}
  /// A fixed text; describe_out_of_memory() gives the details.
  [[nodiscard]] const char* what() const noexcept override { return "out of memory"; }
  /// Size of the request that failed, or kAbsurd.
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }

 private:
  std::size_t bytes_;
};

/// "out of memory (loading web.el): 12.5 GB were asked for"; the phase is that of core/run/status.hpp, and what is not
/// known is left out. Local.
[[nodiscard]] std::string describe_out_of_memory(const std::bad_alloc& error);

} // namespace core
