// The slots whose arcs a search has yet to follow, by bucket. Lists consist of chunks that are used again and again, so
// the memory that is touched follows the size of the frontier and not that of the graph.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <queue>
#include <utility>
#include <vector>

namespace pregel::detail {

inline constexpr std::uint64_t kNoPendingBucket = ~std::uint64_t{0};

/// One thread's lists. The buckets that follow the floor are in a ring, all others in a heap. All members are local.
template <class Entry>
class PendingSlots {
 public:
  struct Chunk {
    static constexpr std::size_t kEntries = 496 / sizeof(Entry);

    Chunk* next = nullptr;
    std::size_t count = kEntries;
    std::array<Entry, kEntries> entries;
  };

  PendingSlots() { heads_.fill(&end_); }
  PendingSlots(const PendingSlots&) = delete;
  PendingSlots& operator=(const PendingSlots&) = delete;

  /// No bucket below `floor` has entries, or will get any.
  void raise_floor(std::uint64_t floor) { floor_ = floor; }
  [[nodiscard]] std::uint64_t floor() const { return floor_; }

  /// Adds to a bucket.
  void push(std::uint64_t bucket, Entry entry) {
    if (bucket - floor_ >= kRing) [[unlikely]]
      return far_.push({bucket, entry});
    append(bucket % kRing, entry);
  }

  /// The lowest bucket with entries, or kNoPendingBucket.
  [[nodiscard]] std::uint64_t lowest() const {
    const std::uint64_t far = far_.empty() ? kNoPendingBucket : far_.top().bucket;
    for (std::uint64_t bucket = floor_; bucket - floor_ < kRing; bucket += 64 - bucket % 64) {
      if (const std::uint64_t bits = occupied_[bucket % kRing / 64] >> bucket % 64; bits != 0)
        return std::min(far, bucket + static_cast<unsigned>(std::countr_zero(bits)));
    }
    return far;
  }

  /// Calls visit(chunk) for the entries that a bucket has in the ring.
  template <class Visit>
  void for_each_chunk(std::uint64_t bucket, const Visit& visit) const {
    if (bucket - floor_ >= kRing) return;
    for (const Chunk* chunk = heads_[bucket % kRing]; chunk != &end_; chunk = chunk->next) visit(*chunk);
  }

  /// Moves the entries of a bucket to `chunks`. No lower bucket may have any.
  void take(std::uint64_t bucket, std::vector<Chunk*>& chunks) {
    for (; !far_.empty() && far_.top().bucket == bucket; far_.pop()) append(kFromHeap, far_.top().entry);
    take_list(kFromHeap, chunks);
    if (bucket - floor_ < kRing) take_list(bucket % kRing, chunks);
  }
  /// Gives back a chunk that was taken from any thread's lists.
  void release(Chunk* chunk) { chunk->next = std::exchange(free_, chunk); }

 private:
  static constexpr std::size_t kRing = 1024, kFromHeap = kRing, kLists = kRing + 1;

  struct FarEntry {
    std::uint64_t bucket;
    Entry entry;
    bool operator<(const FarEntry& other) const { return bucket > other.bucket; }
  };

  void append(std::size_t list, Entry entry) {
    Chunk* chunk = heads_[list];
    if (chunk->count == Chunk::kEntries) [[unlikely]]
      chunk = add_chunk(list);
    chunk->entries[chunk->count++] = entry;
  }

  [[gnu::noinline]] Chunk* add_chunk(std::size_t list) {
    Chunk* const chunk = free_ != nullptr ? std::exchange(free_, free_->next) : &storage_.emplace_back();
    chunk->next = std::exchange(heads_[list], chunk);
    chunk->count = 0;
    occupied_[list / 64] |= std::uint64_t{1} << list % 64;
    return chunk;
  }

  void take_list(std::size_t list, std::vector<Chunk*>& chunks) {
    for (Chunk* chunk = std::exchange(heads_[list], &end_); chunk != &end_; chunk = chunk->next)
      chunks.push_back(chunk);
    occupied_[list / 64] &= ~(std::uint64_t{1} << list % 64);
  }

  std::uint64_t floor_ = 0;
  std::array<Chunk*, kLists> heads_;
  std::array<std::uint64_t, kLists / 64 + 1> occupied_{}; // a bit per list
  Chunk end_{};                                           // of every list; it counts as full
  Chunk* free_ = nullptr;
  std::deque<Chunk> storage_;
  std::priority_queue<FarEntry> far_;
};

} // namespace pregel::detail
