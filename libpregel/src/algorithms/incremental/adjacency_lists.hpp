// Sorted lists that change, in one array. A list that outgrows its room moves to the end.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace pregel {

/// For each vertex a list of others, ascending by number and weight. All members are local.
class AdjacencyLists {
 public:
  explicit AdjacencyLists(bool weighted = false) : weighted_(weighted) {}

  void resize(std::size_t vertices);
  /// Until any list grows.
  [[nodiscard]] std::span<const std::uint32_t> operator[](std::uint32_t v) const noexcept {
    return {ends_.data() + lists_[v].begin, lists_[v].size};
  }
  /// Of entry `i` of a list; 1 without weights.
  [[nodiscard]] double weight(std::uint32_t v, std::size_t i) const noexcept {
    return weighted_ ? weights_[lists_[v].begin + i] : 1;
  }
  /// Calls visit(other, weight) for the list of `v`.
  template <class Visit>
  void for_each(std::uint32_t v, Visit&& visit) const {
    const std::span<const std::uint32_t> ends = (*this)[v];
    const double* const weights = weighted_ ? weights_.data() + lists_[v].begin : nullptr;
    for (std::size_t i = 0; i < ends.size(); ++i) visit(ends[i], weights != nullptr ? weights[i] : 1);
  }
  /// Asks for the memory of a list's first entries.
  void prefetch(std::uint32_t v) const noexcept {
    constexpr std::size_t kLine = 16, kMost = 16 * kLine;
    const std::span<const std::uint32_t> ends = (*this)[v];
    for (std::size_t i = 0; i < std::min(ends.size(), kMost); i += kLine) __builtin_prefetch(&ends[i]);
  }
  [[nodiscard]] bool contains(std::uint32_t v, std::uint32_t other) const;

  /// About so many entries of all lists will come.
  void expect(std::size_t entries);
  /// Makes room for so many entries, and some more.
  void reserve(std::uint32_t v, std::size_t entries);
  /// Fastest in ascending order.
  void insert(std::uint32_t v, std::uint32_t other, double weight = 1);
  /// Erases the entry of this weight, or the lightest, and returns its weight; nothing if there is none.
  std::optional<double> erase(std::uint32_t v, std::uint32_t other, std::optional<double> weight = std::nullopt);
  /// With v in the list of each entry of v's list.
  [[nodiscard]] AdjacencyLists transposed() const;

 private:
  struct List {
    std::uint64_t begin = 0;
    std::uint32_t size = 0, room = 0;
  };

  [[nodiscard]] std::size_t position(std::uint32_t v, std::uint32_t other, std::optional<double> weight) const;

  bool weighted_;
  std::vector<List> lists_;
  std::vector<std::uint32_t> ends_;
  std::vector<double> weights_;
};

} // namespace pregel
