// Things that one rank owns and others refer to: the nodes of a level, and their groups. No rank knows of more than its
// own and those that it refers to.
#pragma once

#include <cstdint>
#include <numeric>
#include <span>
#include <vector>

#include "algorithms/on_threads.hpp"
#include "core/key_numbering.hpp"
#include "pregel/graph/item_exchange.hpp"

namespace pregel {

/// The owner's rank, and a number below its count. It depends on the partition, so no result may.
enum class Node : std::uint64_t {};
inline constexpr Node kNoNode{~std::uint64_t{0}};

[[nodiscard]] constexpr Node node_at(int rank, std::uint32_t number) noexcept {
  return Node{static_cast<std::uint64_t>(rank) << 32U | number};
}
[[nodiscard]] constexpr int rank_of(Node node) noexcept {
  return static_cast<int>(static_cast<std::uint64_t>(node) >> 32U);
}
[[nodiscard]] constexpr std::uint32_t number_at_owner(Node node) noexcept {
  return static_cast<std::uint32_t>(node);
}

/// Has an element for each node, and is filled on all threads.
template <class T>
using NodeArray = core::UntouchedVector<T>;

/// Numbers from 0 for the nodes that a rank knows: its own keep theirs, and others follow as they are added. Members are
/// local unless marked.
class KnownNodes {
 public:
  KnownNodes() = default;
  /// `exchange` and `team` must outlive this.
  KnownNodes(ItemExchange& exchange, core::ThreadTeam& team, std::uint32_t own_count)
      : exchange_(&exchange), team_(&team), rank_(exchange.comm().rank()), own_count_(own_count) {}
  /// Other nodes, of the same ranks and threads, of which this rank knows only its own.
  [[nodiscard]] KnownNodes others(std::uint32_t own_count) const { return {*exchange_, *team_, own_count}; }

  [[nodiscard]] ItemExchange& exchange() const noexcept { return *exchange_; }
  [[nodiscard]] core::ThreadTeam& team() const noexcept { return *team_; }
  [[nodiscard]] const core::Communicator& comm() const noexcept { return exchange_->comm(); }
  [[nodiscard]] std::uint32_t own_count() const noexcept { return own_count_; }
  [[nodiscard]] std::uint32_t size() const noexcept {
    return own_count_ + static_cast<std::uint32_t>(others_.keys().size());
  }
  [[nodiscard]] Node operator[](std::uint32_t number) const noexcept {
    return number < own_count_ ? node_at(rank_, number) : Node{others_.keys()[number - own_count_]};
  }
  /// Returns its number. GraphError beyond 2^32-2 nodes on this rank.
  std::uint32_t add(Node node) { return rank_of(node) == rank_ ? number_at_owner(node) : add_other(node); }

  /// Sets the `values` of `numbers`, which are of other ranks, to those that their owners have. Collective.
  template <class T>
  void fetch(std::span<const std::uint32_t> numbers, NodeArray<T>& values) const {
    values.resize(size(), T{});
    Requests requests(*exchange_, numbers.size(), [&](std::size_t i) { return rank_of((*this)[numbers[i]]); });
    const auto asked = requests.send([&](std::size_t i) { return number_at_owner((*this)[numbers[i]]); });
    requests.reply([&](std::size_t j) { return values[asked[j]]; },
                   [&](std::size_t i, const T& value) { values[numbers[i]] = value; });
  }
  /// The values of all known nodes, from those of each rank's own. Collective.
  template <class T>
  [[nodiscard]] NodeArray<T> fetch_all(NodeArray<T> values) const {
    std::vector<std::uint32_t> numbers(others_.keys().size());
    std::iota(numbers.begin(), numbers.end(), own_count_);
    fetch(numbers, values);
    return values;
  }

  /// Owners call combine(own value, other value) for the `values` that other ranks have for their nodes, unless these
  /// are 0. Only the values of this rank's nodes are left. Collective.
  template <class T, class Combine>
  void reduce(NodeArray<T>& values, const Combine& combine) const {
    reduce(values, combine, [](T value) { return value != 0; });
  }
  /// The same for the values for which counts(value) holds.
  template <class T, class Combine, class Counts>
  void reduce(NodeArray<T>& values, const Combine& combine, const Counts& counts) const {
    struct Item {
      std::uint32_t number;
      T value;
    };
    std::vector<std::uint32_t> numbers;
    for (std::uint32_t number = own_count_; number < values.size(); ++number)
      if (counts(values[number])) numbers.push_back(number);
    Requests requests(*exchange_, numbers.size(), [&](std::size_t i) { return rank_of((*this)[numbers[i]]); });
    for (const Item& item : requests.send([&](std::size_t i) {
           return Item{number_at_owner((*this)[numbers[i]]), values[numbers[i]]};
         }))
      combine(values[item.number], item.value);
    values.resize(own_count_);
  }

 private:
  std::uint32_t add_other(Node node);

  ItemExchange* exchange_ = nullptr;
  core::ThreadTeam* team_ = nullptr;
  int rank_ = 0;
  std::uint32_t own_count_ = 0;
  core::detail::KeyNumbering others_;
};

/// A group for each of some things of this rank.
struct Grouping {
  KnownNodes groups;
  NodeArray<std::uint32_t> of; ///< by thing: a number in `groups`

  /// The group of a thing. Local.
  [[nodiscard]] Node operator[](std::size_t thing) const noexcept { return groups[of[thing]]; }
};

/// Each of the first `count` of `nodes` in the group of its own name. Local.
[[nodiscard]] Grouping singletons(const KnownNodes& nodes, std::size_t count);
/// Thing i in groups[i]. `known` has only this rank's own groups. Local.
[[nodiscard]] Grouping grouping_of(KnownNodes known, std::span<const Node> groups);
/// Replaces each group by the one that its owner has for it in `names`, which may be kNoNode for an empty group. This rank
/// owns `own_count` of the new ones. Collective.
[[nodiscard]] Grouping renamed(const Grouping& grouping, NodeArray<Node> names, std::uint32_t own_count);

} // namespace pregel
