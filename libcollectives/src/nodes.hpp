// How the ranks of a reducer are spread over nodes, and the memory that the ranks of a node share.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "call.hpp"
#include "core/detail/mpi/window.hpp"
#include "core/mpi/communicator.hpp"
#include "messages.hpp"
#include "node_memory.hpp"
#include "shared_segment.hpp"

namespace collectives::detail {

/// The ranks of all nodes that have this rank's place in their node, and how many places all nodes have.
struct AcrossNodes {
  Group group;
  int owners = 1;
};

class Nodes {
 public:
  /// Finds the nodes, and opens memory for each where an algorithm may use it. Throws on all ranks when
  /// `options.algorithm` cannot run here, or has no room. `comm` must outlive it. Collective.
  Nodes(const core::Communicator& comm, const AllReduceOptions& options);

  [[nodiscard]] const NodeLayout& node_layout() const noexcept { return node_layout_; }
  /// All ranks, who reach each other by messages.
  [[nodiscard]] const Group& all_ranks() const noexcept { return all_ranks_; }
  /// How many ranks this rank's node has.
  [[nodiscard]] int ranks_here() const noexcept { return here_.size(); }
  /// Null where no rank shares memory with another, or no algorithm uses it.
  [[nodiscard]] NodeMemory* memory() noexcept { return memory_ ? &*memory_ : nullptr; }
  [[nodiscard]] bool have_memory() const noexcept { return memory_.has_value(); }
  /// Do all ranks share one memory?
  [[nodiscard]] bool all_share_memory() const noexcept { return node_layout_.nodes == 1 && memory_.has_value(); }
  [[nodiscard]] const AcrossNodes& across() const noexcept { return across_; }
  /// Can the block of every node hold an element of each chunk, for all addends of a rank? Other calls go by messages.
  [[nodiscard]] bool have_room(const Call& call) const noexcept {
    return call.most_addends() * call.reduction.element_bytes() <= least_block_share_;
  }

  /// Memory for AllReducer::allocate(). Collective.
  [[nodiscard]] void* allocate(std::size_t bytes);
  /// Finds out whether the vector of an all-reduce lies in memory from allocate(), where the others can read it:
  /// Call::window. Local.
  void find_window(Call& call) const;

  /// Leaves everything that would wait for others to the end of the process: ranks may be gone. Local.
  void leave_behind() noexcept;

 private:
  using Window = core::SharedWindow<std::byte>;
  /// Memory that the user allocated, where the ranks of the node have it.
  struct Allocation {
    std::unique_ptr<Window> window;
    std::vector<std::byte*> parts;             ///< where each rank's begins
    std::unique_ptr<std::max_align_t[]> plain; ///< where the ranks do not share a node
    std::size_t bytes = 0;
  };

  void open_memory(const core::Communicator& comm, const AllReduceOptions& options);
  void find_ranks_across(const core::Communicator& comm);

  Group all_ranks_;
  core::Communicator here_; ///< the ranks of this node
  std::optional<core::Communicator> across_comm_;
  NodeLayout node_layout_;
  bool does_without_; ///< where there is no room for shared memory
  std::unique_ptr<Window> window_;
  std::optional<SharedSegment> segment_; ///< instead, for AllReduceOptions::embedded
  std::optional<NodeMemory> memory_;     ///< in one of the two
  std::size_t least_block_share_ = 0;    ///< bytes of a block for each rank of the node, on the node with the least
  AcrossNodes across_;
  std::vector<Allocation> allocations_;
};

} // namespace collectives::detail
