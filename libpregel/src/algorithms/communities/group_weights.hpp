// Sums of weights by group, for one node at a time: a hash table that is as large as that node needs.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <utility>
#include <vector>

namespace pregel {

/// All members are local.
class alignas(128) GroupWeights {
 public:
  /// The most that a group takes.
  static constexpr double kBytesOfAGroup = 100;

  /// While it is empty: up to so many groups will come. Only a hint.
  void expect(std::uint64_t groups) {
    resize(static_cast<unsigned>(std::bit_width(std::min(groups, kMostExpected))) + 1);
  }

  void add(std::uint32_t group, std::int64_t weight) {
    Entry& entry = entry_of(group);
    entry.sum += weight;
    if (entry.group == group) return;
    entry.group = group;
    used_.push_back(static_cast<std::size_t>(&entry - table_.data()));
    if (2 * used_.size() >> bits_ != 0) [[unlikely]]
      grow();
  }
  [[nodiscard]] std::int64_t of(std::uint32_t group) noexcept { return entry_of(group).sum; }
  /// Calls visit(group, sum) for the groups in use, and forgets them.
  template <class Visit>
  void drain(Visit&& visit) {
    for (const std::size_t place : used_) {
      const Entry entry = std::exchange(table_[place], {});
      visit(entry.group, entry.sum);
    }
    used_.clear();
  }

 private:
  static constexpr std::uint32_t kFree = ~std::uint32_t{0};
  static constexpr unsigned kLeastBits = 8;
  static constexpr std::uint64_t kMostExpected = 16383;
  struct Entry {
    std::uint32_t group = kFree;
    std::int64_t sum = 0;
  };

  [[nodiscard]] Entry& entry_of(std::uint32_t group) noexcept {
    std::size_t place = group * 0x9e3779b97f4a7c15ULL >> (64 - bits_);
    while ((table_[place].group != group) & (table_[place].group != kFree))
      place = (place + 1) & ((std::size_t{1} << bits_) - 1);
    return table_[place];
  }
  void resize(unsigned bits) {
    bits_ = std::max(kLeastBits, bits);
    if (table_.size() >> bits_ == 0) table_.resize(std::size_t{1} << bits_);
  }
  [[gnu::noinline]] void grow() {
    constexpr unsigned kBitsOfAHub = 16; // its table grows in smaller steps
    std::vector<Entry> entries;
    entries.reserve(used_.size());
    drain([&](std::uint32_t group, std::int64_t sum) { entries.push_back({group, sum}); });
    const unsigned bits = bits_ + (bits_ < kBitsOfAHub ? 2 : 1);
    if (table_.size() >> bits == 0) table_ = std::vector<Entry>();
    resize(bits);
    for (const Entry& entry : entries) add(entry.group, entry.sum);
  }

  unsigned bits_ = kLeastBits; // of the front of the table that is in use
  std::vector<Entry> table_ = std::vector<Entry>(std::size_t{1} << kLeastBits);
  std::vector<std::size_t> used_;
};

} // namespace pregel
