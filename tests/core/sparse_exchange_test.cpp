// The announced exchange by each of its transports, and the reduction that announces it.
#include "core/mpi/sparse_exchange.hpp"

#include <array>
#include <bit>
#include <climits>
#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

#include "core/mpi/combined_reduction.hpp"
#include "core/mpi/traffic.hpp"
#include "support/world.hpp"

namespace core {
namespace {

/// The parameter tells whether the ranks use the node's memory.
class SparseExchange : public testing::TestWithParam<bool> {
 protected:
  SparseExchange() {
    if (GetParam()) (void)comm_.use_node_memory();
  }
  void TearDown() override { set_count_limit(INT_MAX); }

  /// length_of(from, to) items go from each rank to each rank, and back.
  void expect_delivery(const auto& length_of) {
    std::vector<int> sent, wanted, received;
    std::vector<std::size_t> lengths;
    for (int peer = 0; peer < comm_.size(); ++peer) {
      lengths.push_back(static_cast<std::size_t>(length_of(comm_.rank(), peer)));
      for (int i = 0; i < length_of(comm_.rank(), peer); ++i) sent.push_back(100 * i + 10 * comm_.rank() + peer);
      for (int i = 0; i < length_of(peer, comm_.rank()); ++i) wanted.push_back(100 * i + 10 * peer + comm_.rank());
    }
    const auto bytes_of = [](std::vector<int>& items) { return std::as_writable_bytes(std::span(items)).data(); };
    const auto make_room = [&](std::size_t count) {
      received.resize(count);
      return bytes_of(received);
    };
    ExchangeCounts counts;
    counts.set_blocks(lengths);
    const std::uint64_t key = comm_.rank() + 1 == comm_.size() ? 7 : ~std::uint64_t{0};
    const detail::Votes votes =
        detail::exchange_sparse(comm_, bytes_of(sent), sizeof(int), counts, make_room, {key, sent.size()});
    EXPECT_TRUE(received == wanted);
    EXPECT_EQ(votes.least, 7U);
    EXPECT_EQ(votes.sum, counts.grand_total);

    counts.send_counts.swap(counts.receive_counts);
    counts.send_offsets.swap(counts.receive_offsets);
    std::vector<int> returned(sent.size());
    detail::exchange_counted(comm_, bytes_of(received), sizeof(int), counts, bytes_of(returned));
    EXPECT_TRUE(returned == sent);
  }

  Communicator comm_ = world().duplicate();
};
INSTANTIATE_TEST_SUITE_P(All, SparseExchange, testing::Bool());

TEST_P(SparseExchange, DeliversSmallAndLargeBlocksBetweenFewAndAllPairs) {
  for (const int limit : {INT_MAX, 30'000}) {
    set_count_limit(static_cast<std::size_t>(limit));
    for (const int length : {0, 1, 50, 600, 20'000}) {
      expect_delivery([&](int from, int to) { return length * (1 + (from + to) % 2); });
      expect_delivery([&](int from, int to) { return to == from + 1 ? length : 0; });
      expect_delivery([&](int, int to) { return to == 0 ? length : 0; });
    }
  }
}

TEST_P(SparseExchange, AnnouncesMoreItemsThanOneCallTakes) {
  set_count_limit(10);
  const auto ranks = static_cast<std::size_t>(comm_.size());
  ExchangeCounts counts;
  counts.set_blocks(std::vector<std::size_t>(ranks, 50));
  detail::exchange_sparse(comm_, nullptr, 0, counts, [](std::size_t) -> std::byte* { return nullptr; });
  EXPECT_EQ(counts.receive_counts, std::vector<std::size_t>(ranks, 50));
  EXPECT_FALSE(counts.fits_int);
}

TEST_P(SparseExchange, AnEmptyOneSendsAFewWordsInEachStage) {
  struct Bytes : TrafficObserver {
    void call_begins(std::uint64_t bytes) noexcept override { total += bytes; }
    void call_ends() noexcept override {}
    std::uint64_t total = 0;
  } observed;
  if (comm_.size() <= 4) GTEST_SKIP() << "few ranks send a message to each other";
  expect_delivery([](int, int) { return 0; });
  EXPECT_LE(observed.total, 88 * static_cast<std::uint64_t>(std::bit_width(static_cast<unsigned>(comm_.size() - 1))));
}

TEST_P(SparseExchange, VotesAndFailuresFollowBusyAndIdleExchanges) {
  for (const int length : {3, 0, 3}) {
    expect_delivery([&](int, int) { return length; });
    const auto ranks = static_cast<std::uint64_t>(comm_.size());
    const detail::Votes votes = detail::vote(comm_, {5 + static_cast<std::uint64_t>(comm_.rank()), 2});
    EXPECT_EQ(std::pair(votes.least, votes.sum), std::pair(std::uint64_t{5}, 2 * ranks));
    if (comm_.rank() == 0) {
      EXPECT_THROW(detail::agree_by_announcement(comm_, LocalFailure{"no luck", ExitCode::bad_input}), InputError);
    } else {
      EXPECT_THROW((void)detail::vote(comm_, {}), InputError);
    }
  }
}

TEST_P(SparseExchange, AFailureMeetsTheExchangeOfTheOthers) {
  const auto any_length = [](int, int) { return 3; };
  if (comm_.rank() == 0) {
    EXPECT_THROW(detail::agree_by_announcement(comm_, LocalFailure{"no luck", ExitCode::bad_input}), InputError);
  } else {
    EXPECT_THROW(expect_delivery(any_length), InputError);
  }
  expect_delivery(any_length); // nothing is left under way
}

TEST_P(SparseExchange, SumsMaximaAndUnionsShareAReduction) {
  const std::int64_t rank = comm_.rank();
  const std::int64_t ranks = comm_.size();
  for (const std::size_t count : {0, 3, 5000}) {
    std::vector<std::int64_t> sums(count, -rank);
    std::array maxima{rank, -1 - rank};
    std::array unions{std::int64_t{1} << rank | 1};
    detail::reduce_together(comm_, sums, maxima, unions);
    EXPECT_EQ(unions.front(), (std::int64_t{1} << ranks) - 1);
    EXPECT_TRUE(sums == std::vector(count, -ranks * (ranks - 1) / 2));
    EXPECT_EQ(maxima, (std::array{ranks - 1, std::int64_t{-1}}));
  }
}

} // namespace
} // namespace core
