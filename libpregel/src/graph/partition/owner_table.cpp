#include "owner_table.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <optional>

#include "collectives/detail/routed_exchange.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/random.hpp"

namespace pregel {
namespace {

struct ListedVertex {
  GlobalId id;
  int owner;
};

std::uint64_t scaled_hash(std::uint64_t hash, std::uint64_t range) noexcept {
  return static_cast<std::uint64_t>(static_cast<core::Uint128>(hash) * range >> 64U);
}

/// The hash partition, by which the vertices lie that a streaming partitioner lists.
std::size_t shard_of(GlobalId id, std::size_t shards) noexcept {
  return scaled_hash(core::mix64(number(id)), shards);
}

std::array<std::uint64_t, 3> cells_of_id(GlobalId id, const OwnerTable::Shard& shard) noexcept {
  const std::uint64_t hash = core::mix64(number(id) ^ shard.seed);
  return {scaled_hash(hash, shard.third), shard.third + scaled_hash(std::rotl(hash, 21), shard.third),
          2 * shard.third + scaled_hash(std::rotl(hash, 42), shard.third)};
}

/// Added to the cells, so that those that are 0 favour no rank.
std::uint64_t offset_of_id(GlobalId id) noexcept {
  return core::mix64(number(id)) & 0xffffffffU;
}

/// Takes away vertices that are alone in one of their cells, and sets those cells in the reverse order. Nothing if some
/// vertices are left.
std::optional<std::vector<std::uint32_t>> solve_shard(std::span<const ListedVertex> vertices,
                                                      const OwnerTable::Shard& shard, std::uint32_t ranks) {
  std::vector<std::uint32_t> users(3 * shard.third), values(users.size());
  std::vector<std::uint64_t> sole_user(users.size()), order; // the XOR of the users' positions; cells
  for (std::size_t i = 0; i < vertices.size(); ++i) {
    for (const std::uint64_t cell : cells_of_id(vertices[i].id, shard)) {
      ++users[cell];
      sole_user[cell] ^= i;
    }
  }
  std::vector<std::uint64_t> waiting;
  for (std::uint64_t start = 0; start < users.size(); ++start) {
    for (waiting.push_back(start); !waiting.empty();) {
      const std::uint64_t cell = waiting.back(), user = sole_user[cell];
      waiting.pop_back();
      if (users[cell] != 1) continue;
      order.push_back(cell);
      for (const std::uint64_t other : cells_of_id(vertices[user].id, shard)) {
        if (other != cell) sole_user[other] ^= user;
        if (--users[other] == 1) waiting.push_back(other);
      }
    }
  }
  if (order.size() != vertices.size()) return std::nullopt;
  std::ranges::reverse(order);
  for (const std::uint64_t cell : order) {
    const ListedVertex& vertex = vertices[sole_user[cell]];
    std::uint64_t sum = offset_of_id(vertex.id);
    for (const std::uint64_t other : cells_of_id(vertex.id, shard)) sum += values[other];
    values[cell] = static_cast<std::uint32_t>((static_cast<std::uint64_t>(vertex.owner) + ranks - sum % ranks) % ranks);
  }
  return values;
}

/// Ascending by id, each once. Collective.
std::vector<ListedVertex> vertices_of_shard(const core::Communicator& comm, std::span<const GlobalId> ids,
                                            std::span<const int> owners) {
  std::vector<ListedVertex> mine;
  const auto send = [&](auto& push, const GlobalId& id) {
    push(static_cast<int>(shard_of(id, static_cast<std::size_t>(comm.size()))),
         ListedVertex{id, owners[static_cast<std::size_t>(&id - ids.data())]});
  };
  constexpr std::size_t kVerticesOfARound = std::size_t{1} << 16U;
  collectives::routed_exchange<ListedVertex>(
      comm, collectives::produce_each(ids, send),
      [&](int, std::span<const ListedVertex> arrived) { mine.insert(mine.end(), arrived.begin(), arrived.end()); },
      kVerticesOfARound);
  std::ranges::sort(mine, {}, [](const ListedVertex& vertex) { return std::pair(vertex.id, vertex.owner); });
  mine.erase(std::ranges::unique(mine, {}, &ListedVertex::id).begin(), mine.end());
  return mine;
}

} // namespace

OwnerTable::OwnerTable(const core::Communicator& comm, std::span<const GlobalId> ids, std::span<const int> owners)
    : ranks_(static_cast<std::uint32_t>(comm.size())), cell_bytes_((std::bit_width(ranks_ - 1) + 7U) / 8U) {
  if (ranks_ == 1) return;
  const std::vector<ListedVertex> vertices = vertices_of_shard(comm, ids, owners);
  Shard shard{0, vertices.size() * 41 / 100 + 12, 0};
  const std::vector<std::uint8_t> cells = core::agree(comm, [&] {
    for (core::CounterRandom seeds(0);;) { // most succeed
      shard.seed = seeds.next();
      const std::optional<std::vector<std::uint32_t>> values = solve_shard(vertices, shard, ranks_);
      if (!values) continue;
      std::vector<std::uint8_t> bytes;
      for (const std::uint32_t value : *values)
        for (std::size_t b = 0; b < cell_bytes_; ++b) bytes.push_back(static_cast<std::uint8_t>(value >> 8 * b));
      return bytes;
    }
  });
  shard.first_cell = core::exclusive_scan_sum(comm, 3 * shard.third);
  shards_ = core::all_gather(comm, shard);
  cells_ = core::all_gather_varying<std::uint8_t>(comm, cells);
}

int OwnerTable::owner(GlobalId id) const noexcept {
  if (ranks_ == 1) return 0;
  const Shard& shard = shards_[shard_of(id, shards_.size())];
  std::uint64_t sum = offset_of_id(id);
  for (const std::uint64_t cell : cells_of_id(id, shard)) {
    const std::uint8_t* const bytes = &cells_[(shard.first_cell + cell) * cell_bytes_];
    for (std::size_t b = 0; b < cell_bytes_; ++b) sum += std::uint64_t{bytes[b]} << 8 * b;
  }
  return static_cast<int>(sum % ranks_);
}

} // namespace pregel
