// The table and the sort through which ids get their numbers.
#include <algorithm>
#include <map>
#include <numeric>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/random.hpp"
#include "graph/keys/key_sort.hpp"
#include "graph/keys/key_table.hpp"
#include "graph/keys/word_sort.hpp"
#include "pregel/detail/graph/input/id_index.hpp"

namespace pregel {
namespace {

/// So many that several pairs have the same hash of 32 bits.
constexpr std::size_t kDistinctKeys = 300'000;

/// Each key occurs twice, far apart, and on any thread.
template <class Key>
void expect_numbered_and_sorted(const std::vector<Key>& distinct, int threads) {
  std::vector<std::uint32_t> hashes;
  hashes.reserve(distinct.size());
  for (const Key key : distinct) hashes.push_back(hash_of(key));
  std::ranges::sort(hashes);
  ASSERT_NE(std::ranges::adjacent_find(hashes), hashes.end()) << "no two keys share a hash";

  std::vector<Key> keys = distinct;
  keys.insert(keys.end(), distinct.rbegin(), distinct.rend());
  core::ThreadTeam team(threads);
  NumberSource source(threads);
  KeyTable<Key> table(source);
  std::vector<std::uint32_t> numbers(keys.size());
  team.for_blocks(keys.size(), 1000, [&](int thread, std::size_t begin, std::size_t end) {
    table.number(thread, std::span(keys).subspan(begin, end - begin), numbers.data() + begin);
  });
  KeySet<Key> held = table.take_keys(team);
  EXPECT_EQ(held.size, distinct.size()) << "a rank holds each key once, on any number of threads";
  EXPECT_LE(held.number_bound, distinct.size() + 256 * static_cast<std::size_t>(threads));

  const RankedKeys<Key> ranked = rank_keys(std::move(held), team);
  std::vector<Key> sorted = distinct;
  std::sort(sorted.begin(), sorted.end());
  ASSERT_TRUE(std::equal(sorted.begin(), sorted.end(), ranked.keys.begin(), ranked.keys.end()));
  for (std::size_t i = 0; i < keys.size(); ++i) ASSERT_TRUE(ranked.keys[ranked.positions[numbers[i]]] == keys[i]) << i;
}

TEST(Keys, of_64_bits_never_merge) {
  std::vector<WordKey> keys; // random ones, a dense range, and the largest
  keys.reserve(kDistinctKeys);
  for (std::uint64_t i = 0; i < kDistinctKeys; ++i)
    keys.push_back({i % 3 == 0 ? core::mix64(i + 1) : i % 3 == 1 ? i : ~(i - 2)});
  for (const int threads : {1, 32}) expect_numbered_and_sorted(keys, threads);
}

TEST(Keys, of_128_bits_never_merge) {
  std::vector<WideKey> keys; // as UUIDs with a time in front, many have the same upper half
  keys.reserve(kDistinctKeys);
  for (std::uint64_t i = 0; i < kDistinctKeys; ++i)
    keys.push_back({i % 2 == 0 ? core::mix64(i) : i % 1000, core::mix64(i + 7)});
  for (const int threads : {1, 5}) expect_numbered_and_sorted(keys, threads);
}

TEST(Keys, of_text_never_merge) {
  std::vector<std::string> texts{"", std::string(1, '\0'), std::string(9, '\0'), std::string(100'000, 'x')};
  for (std::uint64_t i = 0; i < kDistinctKeys; ++i)
    texts.push_back((i % 4 == 0 ? "" : "https://www.site" + std::to_string(i / 64) + ".example/\xc3\xa9/") +
                    std::to_string(i));
  std::vector<TextKey> keys;
  keys.reserve(texts.size());
  for (const std::string& text : texts) keys.push_back(TextKey::of(text));
  for (const int threads : {1, 32}) expect_numbered_and_sorted(keys, threads);
}

TEST(WordSorter, is_stable) {
  core::CounterRandom random(1);
  WordSorter sorter;
  for (const std::size_t count : {0, 1, 24, 25, 1000, 50'000}) {
    for (const std::uint64_t range : {1, 3, 5000, 1 << 30}) {
      std::vector<SortItem> items;
      items.reserve(count);
      for (std::uint64_t i = 0; i < count; ++i) items.push_back({random.below(range) << (random.below(2) * 33), i});
      std::vector<SortItem> wanted = items;
      std::ranges::stable_sort(wanted, {}, &SortItem::word);
      sorter.sort(items);
      EXPECT_TRUE(std::ranges::equal(items, wanted, {}, &SortItem::payload, &SortItem::payload))
          << count << ' ' << range;
    }
  }
}

TEST(IdIndexOnThreads, gives_ordinals_in_ascending_order) {
  for (const bool is_sparse : {false, true}) {
    std::vector<std::uint64_t> ids;
    ids.reserve(400'000);
    for (std::uint64_t i = 0; i < 400'000; ++i)
      ids.push_back(is_sparse ? core::mix64(i % 150'000) >> 1U : i % 150'000 * 3);
    core::ThreadTeam team(4);
    IdIndex index(std::ranges::max(ids), ids.size());
    const auto copy_ids = [&](std::size_t begin, std::size_t end, std::uint64_t* to) {
      std::copy(ids.data() + begin, ids.data() + end, to);
    };
    index.insert_on_threads(ids.size(), copy_ids, team);
    index.insert(ids.emplace_back(1));
    const std::vector<std::uint64_t> found = index.finish(team);
    std::ranges::sort(ids);
    ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
    ASSERT_EQ(found, ids);
    for (std::uint32_t o = 0; o < ids.size(); ++o) ASSERT_EQ(index.find(ids[o]), o);
    EXPECT_EQ(index.find(2), std::nullopt);
    EXPECT_EQ(index.find(~std::uint64_t{0}), std::nullopt);
  }
}

} // namespace
} // namespace pregel
