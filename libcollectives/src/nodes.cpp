#include "nodes.hpp"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <functional>
#include <string>

#include <fmt/format.h>

#include "cache_lines.hpp"
#include "core/error.hpp"
#include "core/mpi/collectives.hpp"

namespace collectives::detail {
namespace {

using Window = core::SharedWindow<std::byte>;

constexpr std::size_t kAlignment = alignof(BoardLine);
/// Blocks of a node, all ranks together, and of a rank at most. Measured with 2 and 4 ranks on two cores, 1 to 64 MiB:
/// on an idle machine 128 KiB to 2 MiB a rank are equal within a tenth; on a busy one each synchronisation may wait for
/// a rank that has no core, and 1 MiB is up to three times faster than 128 KiB.
constexpr std::size_t kDefaultBlocks = std::size_t{4} << 20, kMostBlock = std::size_t{1} << 20,
                      kLeastBlock = std::size_t{64} << 10;
/// Slots are read by every rank: together they should stay in the second-level cache.
constexpr std::size_t kDefaultSlots = std::size_t{128} << 10, kLeastSmall = std::size_t{4} << 10;

std::size_t rounded_up(std::size_t bytes) noexcept {
  return (bytes + kCacheLine - 1) / kCacheLine * kCacheLine;
}

core::Communicator ranks_of_node(const core::Communicator& comm, const AllReduceOptions& options) {
  if (!options.use_shared_memory) return comm.split(comm.rank(), 0);
  core::Communicator node = comm.split_shared();
  if (options.simulated_node_size == 0) return node;
  return node.split(comm.rank() / options.simulated_node_size, comm.rank());
}

/// Memory that the ranks of the node share, with room to align. Null, with a reason, where there is none left.
/// Collective on the node.
std::unique_ptr<Window> open_window(const core::Communicator& node, std::size_t bytes, std::string& reason) {
  try {
    return std::make_unique<Window>(node, bytes + kAlignment);
  } catch (const core::MpiError&) {
    throw;
  } catch (const core::Error& error) { // no room: the same on all ranks of the node
    reason = error.what();
    return nullptr;
  }
}

/// The parts of a window begin on pages of their own, but (Open MPI 4.1) behind a header of 264 bytes. Pages are mapped
/// to pages, so all ranks find the same aligned places.
std::vector<std::byte*> aligned_parts(const Window& window, int ranks) {
  std::vector<std::byte*> parts;
  parts.reserve(static_cast<std::size_t>(ranks));
  for (int peer = 0; peer < ranks; ++peer) {
    std::byte* const begin = window.of(peer).data();
    const std::size_t beyond = reinterpret_cast<std::uintptr_t>(begin) % kAlignment;
    parts.push_back(begin + (kAlignment - beyond) % kAlignment);
  }
  return parts;
}

/// What cannot be called "an error somewhere else": windows whose ranks may be gone. Freed, if at all, after MPI has
/// ended, when that waits for no other process.
std::vector<std::unique_ptr<Window>>& left_behind() {
  static std::vector<std::unique_ptr<Window>> windows;
  return windows;
}

} // namespace

Nodes::Nodes(const core::Communicator& comm, const AllReduceOptions& options)
    : all_ranks_{comm.native(), comm.rank(), comm.size(), {}},
      here_(ranks_of_node(comm, options)),
      does_without_(options.algorithm == kAutomatic) {
  const std::vector<int> places = core::all_gather(comm, here_.rank());
  node_layout_ = {comm.size(), static_cast<int>(std::count(places.begin(), places.end(), 0)), false};
  open_memory(comm, options);
  if (memory_ && node_layout_.nodes > 1) find_ranks_across(comm);
}

/// Leaves memory_ empty where no rank has a neighbour, or no algorithm uses it, or (all ranks together) there is no
/// room.
void Nodes::open_memory(const core::Communicator& comm, const AllReduceOptions& options) {
  const MemoryNeed need = traits_of(options.algorithm).memory;
  if (need == MemoryNeed::one_node && node_layout_.nodes > 1)
    throw core::InputError(fmt::format("the all-reduce algorithm {} works inside one node, but the {} ranks are on {}",
                                       name_of(options.algorithm), node_layout_.ranks, node_layout_.nodes));
  const bool wanted = options.algorithm == kAutomatic || need != MemoryNeed::none;
  if (!wanted || node_layout_.nodes == node_layout_.ranks) return;

  const auto ranks = static_cast<std::size_t>(here_.size());
  const std::size_t small =
      rounded_up(options.small_bytes > 0 ? options.small_bytes : std::max(kLeastSmall, kDefaultSlots / ranks));
  std::size_t block = rounded_up(options.block_bytes > 0 ? options.block_bytes
                                                         : std::clamp(kDefaultBlocks / ranks, kLeastBlock, kMostBlock));
  block = std::max(block, rounded_up(ranks)); // a byte for each
  std::string reason;
  std::vector<std::byte*> parts;
  if (options.embedded) {
    parts = segment_.emplace(here_, NodeMemory::part_bytes(small, block)).parts();
    if (parts.empty()) reason = "the ranks of this node cannot share System V memory";
  } else {
    window_ = open_window(here_, NodeMemory::part_bytes(small, block), reason);
    if (window_) parts = aligned_parts(*window_, here_.size());
  }
  const std::vector<std::size_t> shares = core::all_gather(comm, parts.empty() ? 0 : block / ranks);
  least_block_share_ = *std::min_element(shares.begin(), shares.end());
  if (least_block_share_ == 0) {
    window_.reset();
    segment_.reset();
    if (!does_without_) throw core::Error(reason.empty() ? "another node has no room for shared memory" : reason);
    return;
  }
  memory_.emplace(parts, here_.rank(), small, block);
  memory_->numbers = core::all_gather(here_, comm.rank());
  node_layout_.shared_memory = true;
}

void Nodes::find_ranks_across(const core::Communicator& comm) {
  const std::vector<int> sizes = core::all_gather(comm, here_.size());
  across_.owners = *std::min_element(sizes.begin(), sizes.end());
  across_comm_ = comm.split(std::min(here_.rank(), across_.owners), comm.rank());
  across_.group = {across_comm_->native(), across_comm_->rank(), across_comm_->size(),
                   core::all_gather(*across_comm_, comm.rank())};
}

void* Nodes::allocate(std::size_t bytes) {
  Allocation allocation;
  allocation.bytes = std::max<std::size_t>(bytes, 1);
  void* memory = nullptr;
  std::string reason;
  if (all_share_memory()) {
    allocation.window = open_window(here_, allocation.bytes, reason);
    if (!allocation.window && !does_without_) throw core::Error(reason);
  }
  if (allocation.window) {
    allocation.parts = aligned_parts(*allocation.window, here_.size());
    memory = allocation.parts[static_cast<std::size_t>(here_.rank())];
  } else {
    const std::size_t units = (allocation.bytes + sizeof(std::max_align_t) - 1) / sizeof(std::max_align_t);
    allocation.plain = std::make_unique_for_overwrite<std::max_align_t[]>(units);
    memory = allocation.plain.get();
    std::memset(memory, 0, units * sizeof(std::max_align_t)); // its padding too
  }
  allocations_.push_back(std::move(allocation));
  return memory;
}

void Nodes::find_window(Call& call) const {
  if (allocations_.empty()) return;
  call.asks_for_window = true; // also where this rank's vector is not: another one's may be
  if (call.input() != call.output || call.count == 0) return;
  for (std::size_t i = 0; i < allocations_.size(); ++i) {
    const Allocation& allocation = allocations_[i];
    if (!allocation.window) continue;
    const std::byte* const begin = allocation.parts[static_cast<std::size_t>(here_.rank())];
    if (std::less<>()(call.output, begin) ||
        std::less<>()(begin + allocation.bytes, call.output + call.bytes(call.count)))
      continue;
    const auto offset = static_cast<std::size_t>(call.output - begin);
    for (std::byte* const part : allocation.parts) call.window.push_back(part + offset);
    constexpr unsigned kOffsetBits = 48;
    call.note.where = static_cast<std::uint64_t>(i + 1) << kOffsetBits | offset;
    return;
  }
}

void Nodes::leave_behind() noexcept {
  if (window_) left_behind().push_back(std::move(window_));
  for (Allocation& allocation : allocations_) {
    if (allocation.window) left_behind().push_back(std::move(allocation.window));
  }
  here_.leave_unfreed();
  if (across_comm_) across_comm_->leave_unfreed();
}

} // namespace collectives::detail
