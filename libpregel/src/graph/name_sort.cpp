// Names are sorted by eight of their bytes at a time, which lie beside their index: comparing the names themselves would
// miss the cache at every step. The eight bytes are the first in which the names differ, so a common beginning, as of
// URLs, costs nothing. Names that tie are sorted again by the next eight.
#include "name_sort.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <span>
#include <vector>

#include "core/threads/interruption.hpp"

namespace pregel {
namespace {

using SortedNames = std::span<SortedName>;

std::string_view suffix_of(std::string_view name, std::size_t depth) noexcept {
  return name.substr(std::min(depth, name.size()));
}

/// The first eight bytes as a number that orders like them.
std::uint64_t prefix_of(std::string_view name) noexcept {
  std::uint64_t prefix = 0;
  if (name.size() >= sizeof prefix && std::endian::native == std::endian::little) {
    std::memcpy(&prefix, name.data(), sizeof prefix);
    return __builtin_bswap64(prefix);
  }
  for (std::size_t i = 0; i < sizeof prefix; ++i)
    prefix = prefix << 8U | (i < name.size() ? static_cast<unsigned char>(name[i]) : 0U);
  return prefix;
}

std::uint64_t key_of_number(std::string_view name) noexcept {
  std::int64_t value = 0;
  std::from_chars(name.data(), name.data() + name.size(), value);
  return static_cast<std::uint64_t>(value) ^ std::uint64_t{1} << 63U;
}

/// In place, by the byte of the keys that begins at their highest differing bit; then the same for each bucket.
void sort_by_key(SortedNames names, core::ThreadTeam* team) {
  constexpr std::size_t kFew = 48, kBuckets = 256;
  if (names.size() <= kFew) return static_cast<void>(std::ranges::sort(names, {}, &SortedName::key));
  std::uint64_t differing = 0;
  for (const SortedName& name : names) differing |= name.key ^ names.front().key;
  if (differing == 0) return;
  const int shift = std::max(0, 56 - std::countl_zero(differing));
  const auto bucket_of = [shift](const SortedName& name) { return name.key >> shift & (kBuckets - 1); };
  std::array<std::size_t, kBuckets + 1> bounds{};
  for (const SortedName& name : names) ++bounds[bucket_of(name) + 1];
  std::partial_sum(bounds.begin(), bounds.end(), bounds.begin());
  std::array<std::size_t, kBuckets + 1> next = bounds;
  // Swaps that do not wait for each other, repeated until all are home, are faster than following each cycle.
  for (bool is_done = false; !std::exchange(is_done, true);) {
    for (std::size_t bucket = 0; bucket < kBuckets; ++bucket) {
      for (std::size_t i = next[bucket]; i < bounds[bucket + 1]; ++i)
        std::swap(names[i], names[next[bucket_of(names[i])]++]);
      is_done = is_done && next[bucket] == bounds[bucket + 1];
    }
  }
  const auto sort_bucket = [&](int, std::size_t bucket, std::size_t) {
    if (const std::size_t size = bounds[bucket + 1] - bounds[bucket]; size > 1)
      sort_by_key(names.subspan(bounds[bucket], size), nullptr);
  };
  if (team != nullptr) return team->for_blocks(kBuckets, 1, sort_bucket);
  for (std::size_t bucket = 0; bucket < kBuckets; ++bucket) sort_bucket(0, bucket, 0);
}

class NameSorter {
 public:
  explicit NameSorter(const detail::StringPack& pack) : pack_(pack) {}

  /// The names are equal before byte `depth`, if they are filled up with zeros. Without a team on this thread.
  void sort(SortedNames names, std::size_t depth, int level, core::ThreadTeam* team) const {
    constexpr std::size_t kFew = 8;
    constexpr int kDeepestLevel = 64;
    const auto is_longer = [&](const SortedName& name) { return pack_[name.index].size() > depth; };
    if (names.size() <= kFew || level == kDeepestLevel || std::ranges::none_of(names, is_longer))
      return compare_whole(names);
    core::interruption_point();
    depth += common_bytes(names, depth);
    in_blocks(names.size(), team, [&](std::size_t begin, std::size_t end) {
      for (SortedName& name : names.subspan(begin, end - begin))
        name.key = prefix_of(suffix_of(pack_[name.index], depth));
    });
    sort_by_key(names, team);
    sort_ties(names, depth + sizeof(std::uint64_t), level + 1, team);
  }

 private:
  static constexpr std::size_t kBlock = std::size_t{1} << 16;

  template <class Body>
  static void in_blocks(std::size_t count, core::ThreadTeam* team, const Body& body) {
    if (team == nullptr) return body(0, count);
    team->for_blocks(count, kBlock, [&](int, std::size_t begin, std::size_t end) { body(begin, end); });
  }

  void compare_whole(SortedNames names) const {
    std::ranges::sort(names, {}, [&](const SortedName& name) { return pack_[name.index]; });
    for (std::size_t i = 1; i < names.size(); ++i)
      names[i].repeats = pack_[names[i].index] == pack_[names[i - 1].index];
  }

  [[nodiscard]] std::size_t common_bytes(SortedNames names, std::size_t depth) const {
    std::string_view common = suffix_of(pack_[names.front().index], depth);
    for (std::size_t i = 1; i < names.size() && !common.empty(); ++i) {
      const std::string_view other = suffix_of(pack_[names[i].index], depth);
      if (!other.starts_with(common)) common = {common.begin(), std::ranges::mismatch(common, other).in1};
    }
    return common.size();
  }

  void sort_ties(SortedNames names, std::size_t depth, int level, core::ThreadTeam* team) const {
    const auto end_of_tie = [&](std::size_t begin) {
      std::size_t end = begin + 1;
      while (end < names.size() && names[end].key == names[begin].key) ++end;
      return end;
    };
    // Parts that no tie crosses. A large tie is a part by itself, and gets all threads.
    std::vector<SortedNames> parts, large;
    std::size_t first = 0;
    for (std::size_t begin = 0, end = 0; team != nullptr && begin < names.size(); begin = end) {
      end = end_of_tie(begin);
      if (end - first < kBlock) continue;
      const bool is_large = end - begin >= kBlock;
      parts.push_back(names.subspan(first, (is_large ? begin : end) - first));
      if (is_large) large.push_back(names.subspan(begin, end - begin));
      first = end;
    }
    if (team == nullptr) return sort_small_ties(names, depth, level);
    parts.push_back(names.subspan(first));
    team->for_blocks(parts.size(), 1,
                     [&](int, std::size_t part, std::size_t) { sort_small_ties(parts[part], depth, level); });
    for (const SortedNames tie : large) sort(tie, depth, level, team);
  }

  void sort_small_ties(SortedNames names, std::size_t depth, int level) const {
    constexpr std::size_t kAhead = 16;
    const auto ties = [&](std::size_t i) {
      return i + 1 < names.size() && (names[i].key == names[i - 1].key || names[i].key == names[i + 1].key);
    };
    for (std::size_t begin = 0, i = 0; i < names.size(); ++i) {
      if (ties(i + 2 * kAhead)) __builtin_prefetch(&pack_.offsets[names[i + 2 * kAhead].index]);
      if (ties(i + kAhead)) __builtin_prefetch(pack_[names[i + kAhead].index].data());
      if (i + 1 < names.size() && names[i + 1].key == names[i].key) continue;
      if (i > begin) sort(names.subspan(begin, i + 1 - begin), depth, level, nullptr);
      begin = i + 1;
    }
  }

  const detail::StringPack& pack_;
};

} // namespace

core::UntouchedVector<SortedName> sort_names(const detail::StringPack& names, NameOrder order, core::ThreadTeam& team) {
  core::UntouchedVector<SortedName> sorted(names.size());
  const bool by_number = order == NameOrder::signed_numbers;
  team.for_blocks(names.size(), std::size_t{1} << 16, [&](int, std::size_t begin, std::size_t end) {
    for (std::size_t i = begin; i < end; ++i) sorted[i] = {by_number ? key_of_number(names[i]) : 0, i, 0};
  });
  if (!by_number) {
    NameSorter(names).sort(sorted, 0, 0, &team);
    return sorted;
  }
  sort_by_key(sorted, &team);
  for (std::size_t i = 1; i < sorted.size(); ++i) sorted[i].repeats = sorted[i].key == sorted[i - 1].key;
  return sorted;
}

bool precedes(std::string_view a, std::string_view b, NameOrder order) noexcept {
  if (order == NameOrder::signed_numbers) return key_of_number(a) < key_of_number(b);
  const std::uint64_t x = prefix_of(a), y = prefix_of(b);
  return x != y ? x < y : a < b;
}

} // namespace pregel
