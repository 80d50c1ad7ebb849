#include "shared_segment.hpp"

#include <cstdint>
#include <cstring>
#include <random>

#include <sys/shm.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/mpi/collectives.hpp"

namespace collectives::detail {

void SharedSegment::Detach::operator()(std::byte* memory) const noexcept {
  shmdt(memory);
}

SharedSegment::Attachment SharedSegment::attach(int id) noexcept {
  void* const memory = shmat(id, nullptr, 0);
  return Attachment(reinterpret_cast<std::intptr_t>(memory) == -1 ? nullptr : static_cast<std::byte*>(memory));
}

SharedSegment::Attachment SharedSegment::create(std::size_t bytes, int& id) noexcept {
  id = shmget(IPC_PRIVATE, bytes, S_IRUSR | S_IWUSR);
  if (id < 0) return nullptr;
  Attachment memory = attach(id);
  shmctl(id, IPC_RMID, nullptr); // Linux still lets others attach
  return memory;
}

bool SharedSegment::is_available() noexcept {
  static const bool available = [] {
    int id = 0;
    return create(1, id) != nullptr;
  }();
  return available;
}

SharedSegment::SharedSegment(const core::Communicator& node, std::size_t part_bytes) {
  const auto page = static_cast<std::size_t>(sysconf(_SC_PAGESIZE)), ranks = static_cast<std::size_t>(node.size());
  const std::size_t stride = (part_bytes + page - 1) / page * page;
  // In another IPC namespace the same id may name another segment, so the first page holds a random token.
  int id = -1;
  std::uint64_t token = 0;
  if (node.rank() == 0) {
    std::random_device device;
    token = std::uniform_int_distribution<std::uint64_t>(1)(device);
    memory_ = create(page + ranks * stride, id);
    if (memory_) std::memcpy(memory_.get(), &token, sizeof token);
  }
  id = core::broadcast_value(node, id, 0);
  token = core::broadcast_value(node, token, 0);
  if (node.rank() != 0) memory_ = attach(id);
  const bool attached = memory_ && std::memcmp(memory_.get(), &token, sizeof token) == 0;
  if (core::all_reduce_value(node, attached ? 1 : 0, core::Reduce::min) == 0) return;
  for (std::size_t rank = 0; rank < ranks; ++rank) parts_.push_back(memory_.get() + page + rank * stride);
}

} // namespace collectives::detail
