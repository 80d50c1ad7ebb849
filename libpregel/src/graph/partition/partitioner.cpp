#include "pregel/detail/graph/partition/partitioner.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include "core/avx2_dispatch.hpp"
#include "core/mpi/collectives.hpp"
#include "owner_table.hpp"

namespace pregel {
namespace {

// A rank's sample: enough that a range is within a few percent of its share on 1,000 ranks.
constexpr std::size_t kSamplesPerRank = 4096;

/// Evenly spaced endpoints of this rank's edges, listed vertices and contiguous ids.
std::vector<std::uint64_t> sample_ids(const core::Communicator& comm, const EdgeBlocks& edges,
                                      const std::vector<GlobalId>& vertices, std::uint64_t contiguous,
                                      std::uint64_t first) {
  std::vector<std::uint64_t> sample;
  const std::size_t every_edge = std::max<std::size_t>(1, edges.size() / kSamplesPerRank);
  std::size_t position = 0;
  edges.for_each([&](Edge edge, double) {
    if (position++ % every_edge != 0) return;
    sample.push_back(number(edge.source));
    sample.push_back(number(edge.target));
  });
  const std::size_t every_vertex = std::max<std::size_t>(1, vertices.size() / kSamplesPerRank);
  for (std::size_t i = 0; i < vertices.size(); i += every_vertex) sample.push_back(number(vertices[i]));
  const auto rank = static_cast<std::uint64_t>(comm.rank()), ranks = static_cast<std::uint64_t>(comm.size());
  const std::uint64_t step = std::max<std::uint64_t>(1, contiguous / (kSamplesPerRank * ranks));
  for (std::uint64_t id = rank * step; id < contiguous; id += step * ranks) sample.push_back(first + id);
  return sample;
}

/// Partitioner::first_owner() by hash, in loops that are vectorised.
[[gnu::always_inline]] inline void find_hashed_owners(std::span<const GlobalId> ids, std::uint64_t salt, unsigned ranks,
                                                      int* owners) noexcept {
  if (ranks > 1 && std::has_single_bit(ranks)) { // the product is a shift
    std::ranges::transform(ids, owners, [salt, shift = 64 - std::countr_zero(ranks)](GlobalId id) {
      return static_cast<int>(core::mix64(number(id) + salt) >> shift);
    });
    return;
  }
  std::ranges::transform(ids, owners, [=](GlobalId id) { // the product from two halves
    const std::uint64_t mixed = core::mix64(number(id) + salt);
    return static_cast<int>(((mixed >> 32) * ranks + ((mixed & 0xffffffffU) * ranks >> 32)) >> 32);
  });
}

/// Partitioner::first_owner() by ranges. An id is mostly in the range of the one before.
void find_range_owners(std::span<const GlobalId> ids, std::span<const std::uint64_t> first_ids, int* owners) noexcept {
  std::size_t owner = 0;
  std::uint64_t first = 0, length = 0; // of its range
  for (const GlobalId id : ids) {
    if (number(id) - first >= length) {
      owner = 0;
      for (std::size_t left = first_ids.size() + 1; left > 1; left -= left / 2) // a binary search without a branch
        owner += first_ids[owner + left / 2 - 1] <= number(id) ? left / 2 : 0;
      first = owner == 0 ? 0 : first_ids[owner - 1];
      length = (owner == first_ids.size() ? number(kNoVertex) : first_ids[owner]) - first;
    }
    *owners++ = static_cast<int>(owner);
  }
}

} // namespace

struct Partitioner::Owners : OwnerTable {
  using OwnerTable::OwnerTable;
};

Partitioner Partitioner::hash(int ranks, std::uint64_t salt) {
  Partitioner partitioner(PartitionKind::hash, ranks);
  partitioner.salt_ = salt;
  return partitioner;
}

Partitioner Partitioner::blocks(int ranks, int bits) {
  Partitioner partitioner(PartitionKind::blocks, ranks);
  partitioner.block_bits_ = std::clamp(bits, 0, 63);
  return partitioner;
}

Partitioner Partitioner::modulo(int ranks) {
  return {PartitionKind::modulo, ranks};
}

Partitioner Partitioner::range(std::vector<std::uint64_t> first_ids) {
  Partitioner partitioner(PartitionKind::range, static_cast<int>(first_ids.size()) + 1);
  partitioner.first_ids_ = std::move(first_ids);
  return partitioner;
}

Partitioner Partitioner::sampled_range(const core::Communicator& comm, const EdgeBlocks& edges,
                                       const std::vector<GlobalId>& vertices, std::uint64_t contiguous_vertices,
                                       std::uint64_t contiguous_first) {
  std::vector<std::uint64_t> mine = sample_ids(comm, edges, vertices, contiguous_vertices, contiguous_first);
  std::ranges::sort(mine);
  const auto ranks = static_cast<std::size_t>(comm.size());
  const auto all = core::all_reduce_value<std::uint64_t>(comm, mine.size(), core::Reduce::sum);
  const std::uint64_t largest = core::all_reduce_value(comm, mine.empty() ? 0 : mine.back(), core::Reduce::max);
  // For each rank the largest id with at most its share of the samples before it, bit by bit.
  std::vector<std::uint64_t> first_ids(ranks - 1), before(first_ids.size());
  for (std::uint64_t bit = std::bit_floor(largest); bit != 0; bit >>= 1U) {
    for (std::size_t r = 0; r < before.size(); ++r)
      before[r] = static_cast<std::uint64_t>(std::ranges::lower_bound(mine, first_ids[r] | bit) - mine.begin());
    core::all_reduce(comm, std::span(before), core::Reduce::sum);
    for (std::size_t r = 0; r < before.size(); ++r) first_ids[r] |= before[r] <= (r + 1) * all / ranks ? bit : 0;
  }
  return range(std::move(first_ids));
}

Partitioner Partitioner::listed(const core::Communicator& comm, PartitionKind kind, std::span<const GlobalId> ids,
                                std::span<const int> owners) {
  Partitioner partitioner(kind, comm.size());
  partitioner.owners_ = std::make_shared<const Owners>(comm, ids, owners);
  return partitioner;
}

void Partitioner::find_owners(std::span<const GlobalId> ids, int* owners) const noexcept {
  if (kind_ == PartitionKind::hash)
    core::dispatch([=, this] { find_hashed_owners(ids, salt_, static_cast<unsigned>(first_ranks_), owners); });
  else if (kind_ == PartitionKind::blocks) // the copy tells the compiler its kind
    std::ranges::transform(
        ids, owners, [blocks = blocks(first_ranks_, block_bits_)](GlobalId id) { return blocks.first_owner(id); });
  else if (kind_ == PartitionKind::range)
    find_range_owners(ids, first_ids_, owners);
  else
    std::ranges::transform(ids, owners, [this](GlobalId id) { return first_owner(id); });
  if (failures_.empty()) return;
  for (std::size_t i = 0; i < ids.size(); ++i) owners[i] = owner_after_failures(ids[i], owners[i]);
}

int Partitioner::listed_owner(GlobalId id) const noexcept {
  return owners_->owner(id);
}

Partitioner Partitioner::without(std::span<const int> lost) const {
  Failure failure{std::vector<int>(static_cast<std::size_t>(ranks_), -1), 0};
  for (int rank = 0; rank < ranks_; ++rank) {
    if (!std::ranges::binary_search(lost, rank)) failure.survivor[static_cast<std::size_t>(rank)] = failure.ranks++;
  }
  Partitioner after = *this;
  after.ranks_ = failure.ranks;
  after.failures_.push_back(std::move(failure));
  return after;
}

std::vector<std::vector<int>> Partitioner::lost_ranks() const {
  std::vector<std::vector<int>> all;
  for (const Failure& failure : failures_) {
    std::vector<int>& lost = all.emplace_back();
    for (std::size_t rank = 0; rank < failure.survivor.size(); ++rank)
      if (failure.survivor[rank] < 0) lost.push_back(static_cast<int>(rank));
  }
  return all;
}

int Partitioner::owner_after_failures(GlobalId id, int owner) const noexcept {
  // The orphans of a rank are dealt out by a number that has nothing to do with what made them its own: the quotient of
  // the textbook's division, else a second hash. Blocks are dealt out in sixteenths.
  const std::uint64_t piece = number(id) >> std::max(0, block_bits_ - 4);
  std::uint64_t lot = kind_ == PartitionKind::modulo ? number(id) / static_cast<unsigned>(first_ranks_)
                                                     : core::mix64(core::mix64(piece) ^ 0x6c62272e07bb0142ULL);
  for (const Failure& failure : failures_) {
    const auto ranks = static_cast<unsigned>(failure.ranks);
    const int survivor = failure.survivor[static_cast<std::size_t>(owner)];
    owner = survivor >= 0 ? survivor : static_cast<int>(lot % ranks);
    if (survivor < 0) lot /= ranks;
  }
  return owner;
}

} // namespace pregel
