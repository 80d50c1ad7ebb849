// From the ids that occur on a rank to ordinals 0 .. n-1 in ascending order of id.
//
// Ids below about 32 times their number (nearly all files, all generators) use a bitmap with a running count per word:
// an ordinal is one count plus a popcount, and the whole table of a million ids fits into the second-level cache.
// Others use an open-addressing hash table.
#pragma once

#include <atomic>
#include <bit>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "core/detail/function_ref.hpp"
#include "core/detail/threads/batches.hpp"
#include "core/threads/thread_team.hpp"

namespace pregel {

/// Maps the ids that occur on a rank to ordinals. All members are local.
class IdIndex {
 public:
  IdIndex() = default;
  /// For ids <= `largest`, of which about `expected` distinct ones will come.
  IdIndex(std::uint64_t largest, std::uint64_t expected);

  /// Before finish(): notes that `id` occurs. Repeats are welcome.
  void insert(std::uint64_t id) {
    if (!dense_) return insert_sparse(id);
    const std::uint64_t bit = std::uint64_t{1} << (id % 64);
    if (std::uint64_t& bits = words_[id / 64].bits; (bits & bit) == 0) bits |= bit; // most ids are repeats: no write
  }
  /// Inserts id_at(i) for each i below `count`; faster than one by one.
  template <class IdAt>
  void insert_each(std::size_t count, IdAt id_at) {
    if (dense_) {
      core::in_batches(0, count, id_at, [words = words_.data()](std::size_t, std::uint64_t id) {
        words[id / 64].bits |= std::uint64_t{1} << (id % 64);
      });
    } else {
      for (std::size_t i = 0; i < count; ++i) insert_sparse(id_at(i));
    }
  }
  /// Gives the ids from `begin` to `end` of some list, at most a few thousand, on any thread.
  using CopyIds = core::FunctionRef<void(std::size_t begin, std::size_t end, std::uint64_t* ids)>;
  /// Inserts a list of `count` ids on all threads.
  void insert_on_threads(std::size_t count, CopyIds copy_ids, core::ThreadTeam& team);
  /// Whether several threads may call insert_shared() at once.
  [[nodiscard]] bool is_shareable() const noexcept { return dense_; }
  /// insert(), if is_shareable().
  void insert_shared(std::uint64_t id) noexcept {
    const std::uint64_t bit = std::uint64_t{1} << (id % 64);
    const std::atomic_ref bits(words_[id / 64].bits);
    if ((bits.load(std::memory_order_relaxed) & bit) == 0) bits.fetch_or(bit, std::memory_order_relaxed);
  }
  /// Ends insertion and assigns ordinals. Returns the ids in ascending order. Throws core::Error beyond 2^32-2 ids.
  std::vector<std::uint64_t> finish();
  /// The same on all threads.
  std::vector<std::uint64_t> finish(core::ThreadTeam& team);

  /// After finish(), for an id that was inserted.
  [[nodiscard]] std::uint32_t ordinal(std::uint64_t id) const noexcept {
    if (dense_) {
      const Word& word = words_[id / 64];
      return word.before + count_bits(word.bits & ((std::uint64_t{1} << (id % 64)) - 1));
    }
    return table_[probe(id)].ordinal;
  }
  /// ordinal() for each of `ids`; faster than one by one.
  void ordinals_of(std::span<const std::uint64_t> ids, std::uint32_t* ordinals) const noexcept;
  /// After finish(), for any id.
  [[nodiscard]] std::optional<std::uint32_t> find(std::uint64_t id) const noexcept {
    if (dense_) {
      if (id / 64 >= words_.size() || (words_[id / 64].bits >> (id % 64) & 1) == 0) return std::nullopt;
      return ordinal(id);
    }
    if (table_.empty()) return std::nullopt;
    const Entry& entry = table_[probe(id)];
    if (entry.used == 0) return std::nullopt;
    return entry.ordinal;
  }
  /// find() for each of `ids`, with `absent` for nothing; faster than one by one.
  void find_all(std::span<const std::uint64_t> ids, std::uint32_t absent, std::uint32_t* ordinals) const noexcept;
  /// The ids inserted so far, in no particular order.
  template <class Visit>
  void for_each(Visit&& visit) const {
    if (dense_) {
      for (std::size_t w = 0; w < words_.size(); ++w) {
        for (std::uint64_t bits = words_[w].bits; bits != 0; bits &= bits - 1)
          visit(w * 64 + static_cast<unsigned>(std::countr_zero(bits)));
      }
    } else {
      // Not from front to back: ids in the order of their hashes would pile up in another table while it grows.
      constexpr std::size_t kRun = 64;
      const std::size_t runs = table_.size() / kRun, stride = (runs * 618 / 1000) | 1U;
      for (std::size_t run = 0; run < runs; ++run) {
        for (const Entry& entry : std::span(table_).subspan((run * stride & (runs - 1)) * kRun, kRun))
          if (entry.used) visit(entry.id);
      }
    }
  }
  /// Memory reserved for the tables.
  [[nodiscard]] std::uint64_t bytes() const noexcept {
    return words_.capacity() * sizeof(Word) + table_.capacity() * sizeof(Entry);
  }

 private:
  struct Word {
    std::uint64_t bits = 0;
    std::uint32_t before = 0; // ids in earlier words
  };
  struct Entry {
    std::uint64_t id;
    std::uint32_t ordinal;
    std::uint32_t used;
  };
  static constexpr std::uint64_t kFree = ~std::uint64_t{0}; // the id of an entry that is not used

  /// A portable build makes a call of std::popcount, which keeps the cache misses of a loop from overlapping. GCC and
  /// Clang turn this form into the instruction where there is one.
  [[nodiscard]] static std::uint32_t count_bits(std::uint64_t bits) noexcept {
    bits -= bits >> 1 & 0x5555555555555555;
    bits = (bits & 0x3333333333333333) + (bits >> 2 & 0x3333333333333333);
    return static_cast<std::uint32_t>(((bits + (bits >> 4)) & 0x0f0f0f0f0f0f0f0f) * 0x0101010101010101 >> 56);
  }
  void insert_sparse(std::uint64_t id);
  /// For several threads at once, in a table with room. Returns whether the id is new.
  bool claim_entry(std::uint64_t id) noexcept;
  void resize_table(std::size_t entries, core::ThreadTeam& team);
  void finish_dense(std::vector<std::uint64_t>& ids, core::ThreadTeam& team);
  void finish_sparse(std::vector<std::uint64_t>& ids, core::ThreadTeam& team);
  [[nodiscard]] std::size_t home_of(std::uint64_t id) const noexcept;
  /// Position of `id` in the table, or of the free entry where it would go.
  [[nodiscard]] std::size_t probe(std::uint64_t id) const noexcept;

  bool dense_ = true;
  std::vector<Word> words_;
  core::UntouchedVector<Entry> table_; // a power of two, at most two thirds full
  std::size_t used_ = 0;
};

class EdgeBlocks;

/// The ids at which `edges` begin or end, ascending, each once. Throws core::Error beyond 2^32-2 ids. Local.
[[nodiscard]] std::vector<std::uint64_t> distinct_endpoints(const EdgeBlocks& edges);

} // namespace pregel
