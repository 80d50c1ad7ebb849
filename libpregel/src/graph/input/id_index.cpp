#include "pregel/detail/graph/input/id_index.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <numeric>
#include <utility>

#include "core/avx2_dispatch.hpp"
#include "core/detail/threads/memory_budget.hpp"
#include "core/random.hpp"
#include "graph/keys/key_sort.hpp"
#include "graph/touched_table.hpp"
#include "pregel/detail/graph/input/edge_blocks.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

// A bitmap word and its count take 16 bytes for 64 ids: at 32 ids of range per id that occurs, 8 bytes an id.
constexpr std::uint64_t kRangePerId = 32;
constexpr std::uint64_t kAlwaysDense = 1 << 20;
constexpr std::size_t kEntriesOfAThread = std::size_t{1} << 16;
constexpr std::size_t kIdsAhead = 16; // whose entries are asked for, so that cache misses overlap

} // namespace

IdIndex::IdIndex(std::uint64_t largest, std::uint64_t expected) {
  const bool small = largest < kAlwaysDense;
  const std::uint64_t bitmap_bytes = largest / 64 * sizeof(Word); // may have a quarter of the room
  dense_ = small || (largest / kRangePerId < expected && bitmap_bytes <= core::detail::bytes_for_a_part() / 4);
  if (dense_) {
    words_.resize(largest / 64 + 1);
  } else {
    constexpr std::uint64_t kLeastEntries = 64;
    table_.assign(std::bit_ceil(std::clamp<std::uint64_t>(expected / 16, kLeastEntries, kEntriesOfAThread)),
                  {kFree, 0, 0}); // most ids repeat; it grows
  }
}

// Homes ascend with the hash, so a table that grows is written from front to back.
std::size_t IdIndex::home_of(std::uint64_t id) const noexcept {
  return static_cast<std::size_t>(core::Uint128{core::mix64(id ^ 0x5bf03635d1c2bd4bULL)} * table_.size() >> 64U);
}

std::size_t IdIndex::probe(std::uint64_t id) const noexcept {
  const std::size_t mask = table_.size() - 1;
  std::size_t position = home_of(id);
  while (table_[position].used != 0 && table_[position].id != id) position = (position + 1) & mask;
  return position;
}

void IdIndex::insert_sparse(std::uint64_t id) {
  std::size_t position = probe(id);
  if (table_[position].used != 0) return;
  if (used_ * 3 >= table_.size() * 2) {
    core::ThreadTeam alone(1);
    resize_table(2 * table_.size(), alone);
    position = probe(id);
  }
  table_[position] = {id, 0, 1};
  ++used_;
}

bool IdIndex::claim_entry(std::uint64_t id) noexcept {
  for (std::size_t position = home_of(id);; position = (position + 1) & (table_.size() - 1)) {
    const std::atomic_ref entry(table_[position].id);
    std::uint64_t found = entry.load(std::memory_order_relaxed);
    if (found == kFree && entry.compare_exchange_strong(found, id, std::memory_order_relaxed)) {
      table_[position].used = 1;
      return true;
    }
    if (found == id) return false;
  }
}

void IdIndex::resize_table(std::size_t entries, core::ThreadTeam& team) {
  const core::UntouchedVector<Entry> old = std::exchange(table_, core::UntouchedVector<Entry>(entries));
  team.for_blocks(entries, kEntriesOfAThread, [&](int, std::size_t begin, std::size_t end) {
    std::fill_n(table_.data() + begin, end - begin, Entry{kFree, 0, 0});
  });
  team.for_blocks(old.size(), kEntriesOfAThread, [&](int, std::size_t begin, std::size_t end) {
    for (const Entry& entry : std::span(old).subspan(begin, end - begin))
      if (entry.used != 0) claim_entry(entry.id);
  });
}

// A hash table is filled in rounds, each of as many ids as could all be new.
void IdIndex::insert_on_threads(std::size_t count, CopyIds copy_ids, core::ThreadTeam& team) {
  constexpr std::size_t kIdsAtATime = 2048;
  for (std::size_t first = 0, round = count; first < count; first += round) {
    if (!dense_) {
      const std::size_t least_round = std::min(count - first, 4 * kIdsAtATime * static_cast<std::size_t>(team.size()));
      const std::size_t needed = std::bit_ceil((used_ + least_round) * 3 / 2 + 1);
      if (needed > table_.size()) resize_table(needed, team);
      round = std::min(count - first, table_.size() * 3 / 4 - used_);
    }
    std::atomic<std::size_t> added{0};
    team.for_blocks(round, kIdsAtATime, [&](int, std::size_t begin, std::size_t end) {
      std::array<std::uint64_t, kIdsAtATime> ids; // NOLINT(*-member-init)
      copy_ids(first + begin, first + end, ids.data());
      const std::size_t size = end - begin;
      if (dense_) {
        if (team.size() == 1) return insert_each(size, [&](std::size_t i) { return ids[i]; });
        for (std::size_t i = 0; i < size; ++i) insert_shared(ids[i]);
        return;
      }
      std::size_t claimed = 0;
      for (std::size_t i = 0; i < size; ++i) {
        if (i + kIdsAhead < size) __builtin_prefetch(&table_[home_of(ids[i + kIdsAhead])]);
        claimed += claim_entry(ids[i]) ? 1 : 0;
      }
      added += claimed;
    });
    used_ += added;
  }
}

void IdIndex::ordinals_of(std::span<const std::uint64_t> ids, std::uint32_t* ordinals) const noexcept {
  if (!dense_) {
    for (std::size_t i = 0; i < ids.size(); ++i) {
      if (i + kIdsAhead < ids.size()) __builtin_prefetch(&table_[home_of(ids[i + kIdsAhead])]);
      ordinals[i] = ordinal(ids[i]);
    }
    return;
  }
  core::dispatch([=, words = words_.data()] { // for the instruction that counts bits
    for (std::size_t i = 0; i < ids.size(); ++i) {
      const Word& word = words[ids[i] / 64];
      ordinals[i] =
          word.before + static_cast<std::uint32_t>(std::popcount(word.bits & ((std::uint64_t{1} << ids[i] % 64) - 1)));
    }
  });
}

void IdIndex::find_all(std::span<const std::uint64_t> ids, std::uint32_t absent,
                       std::uint32_t* ordinals) const noexcept {
  if (!dense_ || words_.empty()) {
    for (std::size_t i = 0; i < ids.size(); ++i) {
      if (i + kIdsAhead < ids.size()) __builtin_prefetch(table_.data() + home_of(ids[i + kIdsAhead]));
      ordinals[i] = find(ids[i]).value_or(absent);
    }
    return;
  }
  core::dispatch([=, this] { // for the instruction that counts bits; without a branch, so that cache misses overlap
    for (std::size_t i = 0; i < ids.size(); ++i) {
      const Word& word = words_[std::min<std::uint64_t>(ids[i] / 64, words_.size() - 1)];
      const std::uint64_t bit = std::uint64_t{1} << ids[i] % 64;
      const std::uint32_t ordinal = word.before + static_cast<std::uint32_t>(std::popcount(word.bits & (bit - 1)));
      const std::uint32_t known = -(std::uint32_t{(word.bits & bit) != 0} & std::uint32_t{ids[i] / 64 < words_.size()});
      ordinals[i] = (ordinal & known) | (absent & ~known);
    }
  });
}

std::vector<std::uint64_t> IdIndex::finish() {
  core::ThreadTeam alone(1);
  return finish(alone);
}

std::vector<std::uint64_t> IdIndex::finish(core::ThreadTeam& team) {
  std::uint64_t count = used_;
  for (Word& word : words_) {
    word.before = static_cast<std::uint32_t>(count);
    count += count_bits(word.bits);
  }
  if (count > std::numeric_limits<std::uint32_t>::max() - 1) {
    throw GraphError("more than 2^32-2 vertices meet on one rank; use more ranks");
  }
  std::vector<std::uint64_t> ids = touched_table<std::uint64_t>(count, team);
  dense_ ? finish_dense(ids, team) : finish_sparse(ids, team);
  return ids;
}

void IdIndex::finish_dense(std::vector<std::uint64_t>& ids, core::ThreadTeam& team) {
  team.for_blocks(words_.size(), kEntriesOfAThread / 64, [&](int, std::size_t begin, std::size_t end) {
    std::uint64_t* next = ids.data() + words_[begin].before;
    for (std::size_t w = begin; w < end; ++w) {
      for (std::uint64_t bits = words_[w].bits; bits != 0; bits &= bits - 1)
        *next++ = w * 64 + static_cast<unsigned>(std::countr_zero(bits));
    }
  });
}

// The used entries are numbered in the order of the table, and sorted under these numbers.
void IdIndex::finish_sparse(std::vector<std::uint64_t>& ids, core::ThreadTeam& team) {
  const auto for_each_block = [&](const auto& work) {
    team.for_blocks(table_.size(), kEntriesOfAThread, [&](int, std::size_t begin, std::size_t end) {
      work(begin / kEntriesOfAThread, std::span(table_).subspan(begin, end - begin));
    });
  };
  std::vector<std::size_t> firsts(table_.size() / kEntriesOfAThread + 2);
  for_each_block([&](std::size_t block, std::span<const Entry> entries) {
    firsts[block + 1] = static_cast<std::size_t>(std::ranges::count(entries, 1U, &Entry::used));
  });
  std::partial_sum(firsts.begin(), firsts.end(), firsts.begin());
  const auto for_each_used = [&](const auto& visit) {
    for_each_block([&](std::size_t block, std::span<Entry> entries) {
      std::size_t number = firsts[block];
      for (Entry& entry : entries)
        if (entry.used != 0) visit(entry, number++);
    });
  };
  for_each_used([&](const Entry& entry, std::size_t number) { ids[number] = entry.id; });
  const auto key_at = [&](std::size_t number) { return WordKey{ids[number]}; };
  const RankedKeys<WordKey> ranked = rank_keys(numbered_keys<WordKey>(ids.size(), key_at, team), team);
  for_each_used([&](Entry& entry, std::size_t number) {
    entry.ordinal = ranked.positions[number];
    ids[number] = ranked.keys[number].value;
  });
}

std::vector<std::uint64_t> distinct_endpoints(const EdgeBlocks& edges) {
  IdIndex index(edges.largest_id(), 2 * edges.size());
  edges.for_each([&](Edge edge, double) {
    index.insert(number(edge.source));
    index.insert(number(edge.target));
  });
  return index.finish();
}

} // namespace pregel
