#include "adjacency_lists.hpp"

#include <limits>

#include "pregel/error.hpp"

namespace pregel {

void AdjacencyLists::resize(std::size_t vertices) {
  if (lists_.capacity() < vertices) lists_.reserve(vertices + vertices / 8);
  lists_.resize(vertices);
}

void AdjacencyLists::expect(std::size_t entries) {
  ends_.reserve(2 * entries); // pages that stay unused cost nothing
  if (weighted_) weights_.reserve(ends_.capacity());
}

void AdjacencyLists::reserve(std::uint32_t v, std::size_t entries) {
  constexpr std::size_t kLongest = std::numeric_limits<std::uint32_t>::max();
  List& list = lists_[v];
  if (entries <= list.room) return;
  list.room = static_cast<std::uint32_t>(std::min(entries + entries / 8, kLongest));
  const auto move = [&](auto& cells) {
    cells.resize(cells.size() + list.room);
    std::copy_n(cells.data() + list.begin, list.size, cells.data() + cells.size() - list.room);
  };
  move(ends_);
  if (weighted_) move(weights_);
  list.begin = ends_.size() - list.room;
}

bool AdjacencyLists::contains(std::uint32_t v, std::uint32_t other) const {
  return std::ranges::binary_search((*this)[v], other);
}

std::size_t AdjacencyLists::position(std::uint32_t v, std::uint32_t other, std::optional<double> weight) const {
  const std::span<const std::uint32_t> ends = (*this)[v];
  if (!weighted_ || !weight) return static_cast<std::size_t>(std::ranges::lower_bound(ends, other) - ends.begin());
  const auto [first, last] = std::ranges::equal_range(ends, other);
  const double* const weights = weights_.data() + lists_[v].begin;
  return static_cast<std::size_t>(
      std::lower_bound(weights + (first - ends.begin()), weights + (last - ends.begin()), *weight) - weights);
}

void AdjacencyLists::insert(std::uint32_t v, std::uint32_t other, double weight) {
  List& list = lists_[v];
  if (list.size == list.room) reserve(v, list.size + list.size / std::size_t{2} + 2);
  if (list.size == list.room) throw GraphError("a vertex has more than 2^32-1 edges, which is the largest degree");
  const bool is_last = list.size == 0 || (*this)[v].back() < other;
  const std::size_t i = is_last ? list.size : position(v, other, weight);
  const auto put = [&](auto* cells, auto value) {
    std::copy_backward(cells + i, cells + list.size, cells + list.size + 1);
    cells[i] = value;
  };
  put(ends_.data() + list.begin, other);
  if (weighted_) put(weights_.data() + list.begin, weight);
  ++list.size;
}

std::optional<double> AdjacencyLists::erase(std::uint32_t v, std::uint32_t other, std::optional<double> wanted) {
  List& list = lists_[v];
  const std::size_t i = position(v, other, wanted);
  if (i == list.size || (*this)[v][i] != other) return std::nullopt;
  const double found = weight(v, i);
  if (weighted_ && found != wanted.value_or(found)) return std::nullopt;
  const auto take_out = [&](auto* cells) { std::copy(cells + i + 1, cells + list.size, cells + i); };
  take_out(ends_.data() + list.begin);
  if (weighted_) take_out(weights_.data() + list.begin);
  --list.size;
  return found;
}

AdjacencyLists AdjacencyLists::transposed() const {
  std::vector<std::uint32_t> lengths(lists_.size());
  for (std::uint32_t v = 0; v < lists_.size(); ++v)
    for (const std::uint32_t other : (*this)[v]) ++lengths[other];
  AdjacencyLists result(weighted_);
  result.resize(lists_.size());
  result.expect(ends_.size());
  for (std::uint32_t v = 0; v < lists_.size(); ++v) result.reserve(v, lengths[v]);
  for (std::uint32_t v = 0; v < lists_.size(); ++v) {
    for_each(v, [&](std::uint32_t other, double weight) {
      const std::uint64_t place = result.lists_[other].begin + result.lists_[other].size++;
      result.ends_[place] = v;
      if (weighted_) result.weights_[place] = weight;
    });
  }
  return result;
}

} // namespace pregel
