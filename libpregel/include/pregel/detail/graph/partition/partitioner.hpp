// Which rank owns a vertex. A value type, the same on every rank, whose owner() is cheap enough for the loader's inner
// loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "core/random.hpp"
#include "pregel/detail/graph/input/edge_blocks.hpp"
#include "pregel/detail/graph/input/types.hpp"

namespace pregel {

/// How vertices are assigned to ranks.
enum class PartitionKind {
  hash,   ///< mix64(id) scaled to the number of ranks: even whatever the ids look like
  modulo, ///< id mod ranks: the textbook's
  range,  ///< contiguous id ranges with about equal numbers of edge endpoints, from a sample of the edges
  ldg,    ///< linear deterministic greedy: neighbours together (src/io/builder/streaming.cpp)
  fennel, ///< the same with Fennel's objective
  scotch, ///< multilevel, by the Scotch library on rank 0
  file,   ///< as Distribution::partition_file lists them
  blocks, ///< a hash of blocks of ids; as an option, the cheapest of that, `range` and `hash` for the graph
};

/// The kinds that are computed: all but `file`. Local.
[[nodiscard]] std::vector<PartitionKind> computed_partitions();
/// The kind with the name of its enumerator; InputError if there is none. Local.
[[nodiscard]] PartitionKind parse_partition_kind(std::string_view name);
/// The name that parse_partition_kind() takes. Local.
[[nodiscard]] std::string_view partition_name(PartitionKind kind);

/// Whether the option `asked` can give a partition of the kind `made`. Local.
[[nodiscard]] constexpr bool can_result_in(PartitionKind asked, PartitionKind made) noexcept {
  return asked == made ||
         (asked == PartitionKind::blocks && (made == PartitionKind::hash || made == PartitionKind::range));
}

/// Maps every id to the rank that owns it.
class Partitioner {
 public:
  /// Even for any ids (PartitionKind::hash). What a rank owns with one `salt` is spread over all ranks by another. Local.
  [[nodiscard]] static Partitioner hash(int ranks, std::uint64_t salt = 0);
  /// Ids that differ in their lowest `bits` only stay together (PartitionKind::blocks). The hash is Fibonacci's, which
  /// deals any run of consecutive blocks evenly. Local.
  [[nodiscard]] static Partitioner blocks(int ranks, int bits);
  /// Id mod `ranks` (PartitionKind::modulo). Local.
  [[nodiscard]] static Partitioner modulo(int ranks);
  /// `first_ids[r]` is the smallest id of rank r+1 (ranks-1 ascending values).
  [[nodiscard]] static Partitioner range(std::vector<std::uint64_t> first_ids);
  /// Ranges balanced by a sample of every rank's edges and of `contiguous_vertices` ids from
  /// `contiguous_first` on. Collective.
  [[nodiscard]] static Partitioner sampled_range(const core::Communicator& comm, const EdgeBlocks& edges,
                                                 const std::vector<GlobalId>& vertices,
                                                 std::uint64_t contiguous_vertices, std::uint64_t contiguous_first = 0);

  /// Vertex ids[i] belongs to rank owners[i]; each rank lists any share of the vertices, and all get the whole table,
  /// of 1.23 bytes a vertex on up to 256 ranks. Other ids are hashed. `kind`: how the owners were found. Collective.
  [[nodiscard]] static Partitioner listed(const core::Communicator& comm, PartitionKind kind,
                                          std::span<const GlobalId> ids, std::span<const int> owners);
  /// Whether partitioners of this kind are made by listed(). Local.
  [[nodiscard]] static bool is_listed(PartitionKind kind) noexcept {
    return kind > PartitionKind::range && kind != PartitionKind::blocks;
  }

  /// After the ranks `lost` (ascending) have died: the survivors, renumbered in order, keep what they have, and what
  /// the dead owned is dealt out evenly to all of them. Local.
  [[nodiscard]] Partitioner without(std::span<const int> lost) const;

  /// How vertices were assigned before any rank was lost.
  [[nodiscard]] PartitionKind kind() const noexcept { return kind_; }
  /// Of ranges: the smallest id of rank 1, 2, ...; else empty.
  [[nodiscard]] std::span<const std::uint64_t> first_ids() const noexcept { return first_ids_; }
  /// Whether failures have shaped it: by without(), or by a salt.
  [[nodiscard]] bool has_failures() const noexcept { return !failures_.empty() || salt_ != 0; }
  /// As given to hash(); else 0.
  [[nodiscard]] std::uint64_t salt() const noexcept { return salt_; }
  /// As given to blocks(); else 0.
  [[nodiscard]] int block_bits() const noexcept { return block_bits_; }
  /// What each call of without() was given, the first call first.
  [[nodiscard]] std::vector<std::vector<int>> lost_ranks() const;
  /// Number of living ranks: owner() is below it.
  [[nodiscard]] int ranks() const noexcept { return ranks_; }

  /// The rank that owns `id`, whether the graph has such a vertex or not. Local.
  [[nodiscard]] int owner(GlobalId id) const noexcept {
    const int first = first_owner(id);
    return failures_.empty() ? first : owner_after_failures(id, first);
  }

  /// Sets owners[i] to owner(ids[i]), faster than one by one. Local.
  void find_owners(std::span<const GlobalId> ids, int* owners) const noexcept;

  /// Whether both give every vertex the same owner, as far as kind and history tell.
  friend bool operator==(const Partitioner&, const Partitioner&) = default;

 private:
  struct Owners;
  /// What one failure did to the numbering.
  struct Failure {
    std::vector<int> survivor; // new number of each rank, -1 if it died
    int ranks;                 // that were left
    friend bool operator==(const Failure&, const Failure&) = default;
  };

  Partitioner(PartitionKind kind, int ranks) : kind_(kind), ranks_(ranks), first_ranks_(ranks) {}

  [[nodiscard]] int first_owner(GlobalId id) const noexcept {
    const std::uint64_t n = number(id);
    switch (kind_) {
      case PartitionKind::hash:
        return static_cast<int>(
            (static_cast<core::Uint128>(core::mix64(n + salt_)) * static_cast<unsigned>(first_ranks_)) >> 64);
      case PartitionKind::blocks:
        return static_cast<int>(
            ((n >> block_bits_) * 0x9e3779b97f4a7c15ULL >> 32) * static_cast<unsigned>(first_ranks_) >> 32);
      case PartitionKind::modulo: return static_cast<int>(n % static_cast<unsigned>(first_ranks_));
      case PartitionKind::range: break;
      default: return listed_owner(id);
    }
    return static_cast<int>(std::upper_bound(first_ids_.begin(), first_ids_.end(), n) - first_ids_.begin());
  }
  [[nodiscard, gnu::pure]] int listed_owner(GlobalId id) const noexcept;
  [[nodiscard]] int owner_after_failures(GlobalId id, int owner) const noexcept;

  PartitionKind kind_;
  int ranks_;
  int first_ranks_; // before any failure
  std::uint64_t salt_ = 0;
  int block_bits_ = 0;
  std::vector<std::uint64_t> first_ids_;
  std::shared_ptr<const Owners> owners_;
  std::vector<Failure> failures_;
};

} // namespace pregel
