#include "intersect.hpp"

#include <span>

namespace pregel {

std::uint64_t Intersector::intersect(const ListBatch& batch) {
  std::uint64_t total = 0;
  std::size_t at = 0;
  for (const auto [u, length] : batch.heads) {
    if (hits_.size() <= length) hits_.resize(length + std::size_t{1}); // each hit is an entry of the list
    const std::span<const std::uint32_t> list = std::span(batch.entries).subspan(at, length);
    total += lists_.with_widths ? intersect_widths(u, list, &batch.widths[at]) : intersect_plain(u, list);
    at += length;
  }
  return total;
}

/// Every neighbour is written to where the next hit goes and stays only if it is marked, which costs no branch: on
/// Kronecker graphs a third of them are hits, and a branch would be mispredicted for most of these.
std::uint64_t Intersector::intersect_plain(std::uint32_t u, std::span<const std::uint32_t> list) {
  std::uint8_t* const marks = marks_.data();
  std::uint64_t* const counts = counts_.data();
  std::uint32_t* const hits = hits_.data();
  const OrientedLists::Place* const places = lists_.places.data();
  const std::uint32_t* const entries = lists_.entries.data();
  for (const std::uint32_t& x : list) {
    __builtin_prefetch(places + (&x)[ListBatch::kPadding]);
    __builtin_prefetch(marks + (&x)[ListBatch::kPadding], 1);
    marks[x] = 1;
  }
  std::uint64_t total = 0;
  for (const std::uint32_t& v : list) {
    __builtin_prefetch(entries + places[(&v)[ListBatch::kPadding / 2]].first);
    std::size_t found = 0;
    for (const std::uint32_t w : std::span(entries + places[v].first, places[v].length)) {
      hits[found] = w;
      found += marks[w];
    }
    if (found == 0) continue;
    for (std::size_t i = 0; i < found; ++i) ++counts[hits[i]];
    counts[v] += found;
    total += found;
  }
  if (total != 0) counts[u] += total;
  for (const std::uint32_t x : list) marks[x] = 0;
  return total;
}

std::uint64_t Intersector::intersect_widths(std::uint32_t u, std::span<const std::uint32_t> list,
                                            const std::uint8_t* widths) {
  for (std::size_t i = 0; i < list.size(); ++i) marks_[list[i]] = widths[i];
  const std::uint8_t* const marks = marks_.data();
  std::uint32_t* const hits = hits_.data();
  std::uint64_t total = 0;
  for (std::size_t i = 0; i < list.size(); ++i) {
    const std::uint32_t v = list[i];
    const std::span<const std::uint32_t> row = lists_.list(v);
    const std::uint8_t* const row_widths = lists_.widths_of(v);
    std::size_t found = 0;
    for (std::uint32_t j = 0; j < row.size(); ++j) {
      hits[found] = j;
      found += marks[row[j]] != 0 ? 1 : 0;
    }
    for (std::size_t h = 0; h < found; ++h) {
      const std::uint32_t w = row[hits[h]];
      counts_[w] += widths[i];
      counts_[v] += marks[w];
      counts_[u] += row_widths[hits[h]];
    }
    total += found;
  }
  for (const std::uint32_t x : list) marks_[x] = 0;
  return total;
}

} // namespace pregel
