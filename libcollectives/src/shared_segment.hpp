// System V shared memory for the ranks of a node. Unlike a window of MPI it takes no room in /dev/shm, and a rank
// releases it without waiting for the others. The kernel frees it with its last user, also after a crash.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "core/mpi/communicator.hpp"

namespace collectives::detail {

class SharedSegment {
 public:
  /// Whether the kernel gives this process such memory. Local.
  [[nodiscard]] static bool is_available() noexcept;

  /// Attaches `part_bytes` for each rank. A page takes memory only once it is used. Collective.
  SharedSegment(const core::Communicator& node, std::size_t part_bytes);

  /// Where each rank's part begins: on a page of its own, zero at first. Empty on all ranks if one could not attach.
  [[nodiscard]] const std::vector<std::byte*>& parts() const noexcept { return parts_; }

 private:
  struct Detach {
    void operator()(std::byte* memory) const noexcept;
  };
  using Attachment = std::unique_ptr<std::byte, Detach>;

  /// Null on failure.
  static Attachment attach(int id) noexcept;
  static Attachment create(std::size_t bytes, int& id) noexcept;

  Attachment memory_;
  std::vector<std::byte*> parts_;
};

} // namespace collectives::detail
