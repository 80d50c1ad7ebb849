// The exchange in two hops, on grids with full and short rows.
#include "core/mpi/grid_exchange.hpp"

#include <climits>
#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

#include "core/mpi/collectives.hpp"
#include "support/world.hpp"

namespace core {
namespace {

std::vector<std::uint32_t> block_between(int from, int to, int scale) {
  std::vector<std::uint32_t> block(static_cast<std::size_t>((from * 7 + to * 3) % 5 * scale));
  for (std::size_t i = 0; i < block.size(); ++i)
    block[i] = static_cast<std::uint32_t>((from * 100 + to) * 100'000) + static_cast<std::uint32_t>(i);
  return block;
}

void expect_delivery(const Communicator& comm, int scale) {
  std::vector<std::uint32_t> sent, wanted;
  std::vector<std::size_t> lengths;
  for (int peer = 0; peer < comm.size(); ++peer) {
    const std::vector<std::uint32_t> out = block_between(comm.rank(), peer, scale),
                                     in = block_between(peer, comm.rank(), scale);
    sent.insert(sent.end(), out.begin(), out.end());
    wanted.insert(wanted.end(), in.begin(), in.end());
    lengths.push_back(out.size());
  }
  ExchangeCounts counts;
  counts.update(comm, lengths);
  std::vector<std::uint32_t> received(counts.receive_total);
  all_to_all_varying(comm, sent.data(), received.data(), counts);
  EXPECT_EQ(received, wanted) << comm.size() << " ranks, scale " << scale;
}

TEST(GridExchange, DeliversEveryBlockOnEveryNumberOfRanks) {
  const int usual = set_least_grid_ranks(2);
  for (int ranks = 1; ranks <= world().size(); ++ranks) {
    const Communicator comm = world().split(world().rank() < ranks ? 0 : 1, world().rank());
    EXPECT_EQ(grid_pays(comm, 4 * 2 * 500), comm.size() > 1);
    for (const int scale : {1, 0, 500}) expect_delivery(comm, scale);
    set_count_limit(64);
    expect_delivery(comm, 20);
    set_count_limit(INT_MAX);
  }
  set_least_grid_ranks(usual);
}

TEST(GridExchange, IsForSmallBlocksOnManyRanks) {
  EXPECT_FALSE(grid_pays(world(), 8));
  const int usual = set_least_grid_ranks(1);
  EXPECT_FALSE(grid_pays(world(), 1e6));
  set_least_grid_ranks(usual);
}

} // namespace
} // namespace core
