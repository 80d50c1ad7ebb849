// A set of vertices or slots: a bitmap, and while it is small also a list of its members, so that walking and clearing
// it cost what it holds and not what it could hold.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace pregel {

/// A set of numbers below a bound, for vertices or slots of one rank. All members are local.
class VertexSet {
 public:
  static constexpr std::size_t kWordBits = 64; ///< members that share a word of the bitmap

  VertexSet() = default;
  /// An empty set of numbers below `universe`.
  explicit VertexSet(std::size_t universe)
      : words_((universe + kWordBits - 1) / kWordBits), list_limit_(std::min(words_.size() / 2 + 64, kLongestList)) {}

  /// `i` must be below the bound.
  [[nodiscard]] bool contains(std::uint32_t i) const noexcept {
    return (words_[i / kWordBits] >> (i % kWordBits) & 1) != 0;
  }
  /// Number of members.
  [[nodiscard]] std::size_t count() const noexcept { return count_; }
  /// True without members.
  [[nodiscard]] bool empty() const noexcept { return count_ == 0; }
  /// Whether members() is valid.
  [[nodiscard]] bool listed() const noexcept { return listed_; }
  /// The members in order of insertion, if listed().
  [[nodiscard]] std::span<const std::uint32_t> members() const noexcept { return list_; }
  /// The bitmap: bit i % kWordBits of word i / kWordBits is member i.
  [[nodiscard]] std::span<const std::uint64_t> words() const noexcept { return words_; }
  /// Longest list kept: walking more members than this costs more than walking the bitmap.
  [[nodiscard]] std::size_t list_limit() const noexcept { return list_limit_; }

  /// Adds a member that may be present already.
  void insert(std::uint32_t i) {
    if (!contains(i)) insert_new(i);
  }
  /// Adds a member that is not present.
  void insert_new(std::uint32_t i) {
    set_bit(i);
    ++count_;
    if (!listed_) return;
    if (list_.size() < list_limit_)
      list_.push_back(i);
    else
      unlist();
  }

  /// Adds first .. first+count-1, none of which is present.
  void insert_range(std::uint32_t first, std::uint32_t count) {
    if (listed_ && list_.size() + count <= list_limit_) {
      for (std::uint32_t i = first; i < first + count; ++i) insert_new(i);
      return;
    }
    if (count != 0 && listed_) unlist();
    set_bits(first, count);
    count_ += count;
  }

  /// Takes its members from a bitmap with as many words as its own.
  void assign(std::span<const std::uint64_t> words) {
    std::copy_n(words.data(), words.size(), words_.data());
    unlist();
    count_ = 0;
    for (const std::uint64_t word : words) count_ += static_cast<std::size_t>(std::popcount(word));
  }

  /// For loops on several threads, each in its own 64-aligned range: sets the bit only; account() follows, once a
  /// thread.
  void set_bit(std::uint32_t i) noexcept { words_[i / kWordBits] |= std::uint64_t{1} << (i % kWordBits); }
  /// set_bit() for `count` numbers from `first` on.
  void set_bits(std::uint32_t first, std::uint32_t count) noexcept {
    for (std::uint32_t i = first; i < first + count;) {
      if (i % kWordBits == 0 && first + count - i >= kWordBits) {
        words_[i / kWordBits] = ~std::uint64_t{0};
        i += kWordBits;
      } else {
        set_bit(i++);
      }
    }
  }
  /// set_bit(first + i) for each bit i of `bits`.
  void set_bits_of_word(std::uint32_t first, std::uint64_t bits) noexcept {
    const std::size_t shift = first % kWordBits;
    words_[first / kWordBits] |= bits << shift;
    if (shift != 0 && bits >> (kWordBits - shift) != 0) words_[first / kWordBits + 1] |= bits >> (kWordBits - shift);
  }
  /// The reverse of set_bit(), where all members of i's word are leaving.
  void clear_word_of(std::uint32_t i) noexcept { words_[i / kWordBits] = 0; }
  /// `count` bits were set by set_bit; `members` lists them, or is ignored unless `list_is_complete`.
  void account(std::size_t count, std::span<const std::uint32_t> members, bool list_is_complete) {
    count_ += count;
    if (!listed_) return;
    if (list_is_complete && list_.size() + members.size() <= list_limit_)
      list_.insert(list_.end(), members.begin(), members.end());
    else if (count != 0)
      unlist();
  }
  /// Makes members() valid again if few remain; costs a walk over the bitmap that is made later in any case.
  void relist_if_few() {
    if (listed_ || count_ > list_limit_) return;
    list_.clear();
    for_each_word([&](std::uint32_t i) { list_.push_back(i); });
    listed_ = true;
  }

  /// Removes all members; costs their number while listed(), else a pass over the bitmap.
  void clear() {
    if (listed_) {
      for (const std::uint32_t i : list_) words_[i / kWordBits] = 0;
    } else {
      std::fill(words_.begin(), words_.end(), 0);
    }
    list_.clear();
    listed_ = true;
    count_ = 0;
  }

  /// Calls visit(i) for each member: in order of insertion while listed(), else ascending.
  template <class Visit>
  void for_each(Visit&& visit) const {
    if (listed_) {
      for (const std::uint32_t i : list_) visit(i);
    } else {
      for_each_word(visit);
    }
  }

 private:
  static constexpr std::size_t kLongestList = std::size_t{1} << 20;

  template <class Visit>
  void for_each_word(Visit&& visit) const {
    for (std::size_t w = 0; w < words_.size(); ++w) {
      for (std::uint64_t bits = words_[w]; bits != 0; bits &= bits - 1) {
        visit(static_cast<std::uint32_t>(w * kWordBits + static_cast<unsigned>(std::countr_zero(bits))));
      }
    }
  }
  void unlist() {
    listed_ = false;
    list_.clear();
  }

  std::vector<std::uint64_t> words_;
  std::vector<std::uint32_t> list_;
  std::size_t list_limit_ = 0;
  std::size_t count_ = 0;
  bool listed_ = true;
};

} // namespace pregel
