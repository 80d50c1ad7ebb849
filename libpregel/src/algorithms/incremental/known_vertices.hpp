// The vertices that one rank of a changing graph knows: its own, and mirrors of those that its arcs come from. Each has a
// number on this rank, and an owner knows the numbers of its vertices' mirrors. A mirror stays when its arcs go.
#pragma once

#include <cstdint>
#include <limits>
#include <span>
#include <unordered_map>
#include <vector>

#include "pregel/detail/graph/distributed_graph.hpp"
#include "pregel/graph/item_exchange.hpp"

namespace pregel {

/// Members are local unless marked.
class KnownVertices {
 public:
  /// The number of a vertex that this rank does not know.
  static constexpr std::uint32_t kUnknown = std::numeric_limits<std::uint32_t>::max();

  /// The slots of `graph` keep their numbers; `more` are further mirrors, perhaps repeated. Collective.
  KnownVertices(const DistributedGraph& graph, std::vector<GlobalId> more, ItemExchange& exchange);

  [[nodiscard]] std::uint32_t size() const noexcept { return static_cast<std::uint32_t>(ids_.size()); }
  [[nodiscard]] GlobalId id(std::uint32_t v) const noexcept { return ids_[v]; }
  [[nodiscard]] std::uint32_t find(GlobalId id) const;
  /// False for kUnknown.
  [[nodiscard]] bool owns(std::uint32_t v) const noexcept { return v < is_owned_.size() && is_owned_[v]; }
  [[nodiscard]] bool would_own(GlobalId id) const noexcept { return partitioner_.owner(id) == comm_.rank(); }
  /// Returns its number, which is the next one if it has none.
  std::uint32_t add(GlobalId id);
  /// Tells the owners, who must know them, of the mirrors that were added since the last call. Collective.
  void announce_mirrors();

  /// What tell() brings.
  template <class Item>
  struct News {
    std::vector<Item> items; ///< by the rank of their owner, and in its order
    bool any;                ///< on any rank
  };
  /// Gives each item to this rank and to those that mirror its `vertex`, with the number that this has there.
  /// Collective.
  template <class Item>
  [[nodiscard]] News<Item> tell(std::vector<Item> items) const {
    if (comm_.size() == 1) return {.items = items, .any = !items.empty()};
    struct Copy {
      std::size_t item;
      Mirror to;
    };
    std::vector<Copy> copies;
    for (std::size_t i = 0; i < items.size(); ++i) {
      copies.push_back({i, {comm_.rank(), items[i].vertex}});
      for (const std::span<const Mirror> some : {first_mirrors_of(items[i].vertex), later_mirrors_of(items[i].vertex)})
        for (const Mirror mirror : some) copies.push_back({i, mirror});
    }
    Requests requests(exchange_, copies.size(), [&](std::size_t c) { return copies[c].to.rank; });
    const std::span<const Item> arrived = requests.send([&](std::size_t c) {
      Item item = items[copies[c].item];
      item.vertex = copies[c].to.number;
      return item;
    });
    return {{arrived.begin(), arrived.end()}, requests.any()};
  }

  /// Calls set(v, value) for each mirror of the last announcement, with get(v) of its owner. Collective.
  template <class Get, class Set>
  void fill_new_mirrors(const Get& get, const Set& set) const {
    fill_mirrors(first_new_, get, set);
  }
  /// The values of all known vertices by number, from those of any vertices on each rank. InputError on all ranks
  /// unless each vertex has one. Collective.
  [[nodiscard]] std::vector<std::uint64_t> by_number(std::span<const GlobalId> ids,
                                                     std::span<const std::uint64_t> values) const;

  /// Brings each item to the owner of its `vertex`, with the number that this has there. Collective.
  template <class Item>
  [[nodiscard]] std::vector<Item> to_owners(const std::vector<Item>& items) const {
    Requests requests(exchange_, items.size(),
                      [&](std::size_t i) { return partitioner_.owner(ids_[items[i].vertex]); });
    const std::span<const Item> sent = requests.send([&](std::size_t i) { return items[i]; });
    std::vector<Item> arrived(sent.begin(), sent.end());
    const std::span<const GlobalId> ids = requests.send([&](std::size_t i) { return ids_[items[i].vertex]; });
    for (std::size_t i = 0; i < ids.size(); ++i) arrived[i].vertex = find(ids[i]);
    return arrived;
  }

 private:
  struct Mirror {
    int rank;
    std::uint32_t number;
  };

  [[nodiscard]] std::span<const Mirror> first_mirrors_of(std::uint32_t v) const noexcept {
    return v + std::size_t{1} < first_mirrors_.offsets.size() ? first_mirrors_.row(v) : std::span<const Mirror>();
  }
  [[nodiscard]] std::span<const Mirror> later_mirrors_of(std::uint32_t v) const;
  [[nodiscard]] std::vector<std::uint32_t> mirrors_from(std::uint32_t first) const;
  /// Of this rank's vertices, from the numbers `first` on of all ranks. Collective.
  [[nodiscard]] std::vector<std::pair<std::uint32_t, Mirror>> learn_of_mirrors(std::uint32_t first) const;

  template <class Get, class Set>
  void fill_mirrors(std::uint32_t first, const Get& get, const Set& set) const {
    const std::vector<std::uint32_t> mirrors = mirrors_from(first);
    Requests requests(exchange_, mirrors.size(), [&](std::size_t i) { return partitioner_.owner(ids_[mirrors[i]]); });
    const std::span<const GlobalId> asked = requests.send([&](std::size_t i) { return ids_[mirrors[i]]; });
    requests.reply([&](std::size_t j) { return get(find(asked[j])); },
                   [&](std::size_t i, const auto& value) { set(mirrors[i], value); });
  }

  const core::Communicator& comm_;
  ItemExchange& exchange_;
  Partitioner partitioner_;
  std::vector<GlobalId> ids_;
  std::vector<bool> is_owned_;
  IdIndex index_; // of those at the beginning
  std::vector<std::uint32_t> by_ordinal_;
  std::unordered_map<GlobalId, std::uint32_t> added_;
  Rows<Mirror> first_mirrors_;
  std::unordered_map<std::uint32_t, std::vector<Mirror>> later_mirrors_;
  std::vector<bool> has_later_mirrors_;
  std::uint32_t first_new_ = 0, announced_ = 0; // the numbers of the last announcement
};

} // namespace pregel
