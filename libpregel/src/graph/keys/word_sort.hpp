// A stable sort by 64-bit words, for as many items as the cache holds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace pregel {

struct SortItem {
  std::uint64_t word;
  std::uint64_t payload;
};

/// Keeps its memory from one sort to the next. Local.
class WordSorter {
 public:
  void sort(std::span<SortItem> items) {
    if (items.size() > kFewItems) return sort_many(items, 0);
    sort_by_insertion(items);
  }

 private:
  static constexpr std::size_t kFewItems = 24;

  static void sort_by_insertion(std::span<SortItem> items) noexcept {
    for (std::size_t next = 1; next < items.size(); ++next) {
      const SortItem item = items[next];
      std::size_t place = next;
      for (; place > 0 && item.word < items[place - 1].word; --place) items[place] = items[place - 1];
      items[place] = item;
    }
  }
  void sort_many(std::span<SortItem> items, std::size_t level);

  std::vector<SortItem> copy_;
  std::vector<std::vector<std::size_t>> bounds_; // for each level of the recursion
};

/// Calls visit(run) for each run of items with the same word. It may change them.
template <class Visit>
void for_each_run(std::span<SortItem> items, const Visit& visit) {
  for (std::size_t begin = 0, end = 0; begin < items.size(); begin = end) {
    while (end < items.size() && items[end].word == items[begin].word) ++end;
    visit(items.subspan(begin, end - begin));
  }
}

} // namespace pregel
