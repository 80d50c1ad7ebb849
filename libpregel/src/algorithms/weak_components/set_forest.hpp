// Union-find over sets of all ranks, by hooking and pointer jumping (Shiloach, Vishkin, "An O(log n) parallel connectivity
// algorithm", Journal of Algorithms, 1982).
//
// In a round, every root is hooked to its smallest neighbour, if that is smaller. A root that neither is hooked nor gains
// a child has a smaller neighbour in the next round, so two rounds at least halve the roots that have links.
//
// A node is a set's number on its rank, followed by the bits of that rank. Neither side of an exchange then looks up an id,
// and the small nodes, which remain roots, are spread over all ranks.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "algorithms/slot_sets.hpp"
#include "core/key_numbering.hpp"
#include "pregel/detail/graph/thresholds.hpp"
#include "pregel/part/graph_part.hpp"

namespace pregel {

/// Bits of a node that name its rank. Local.
[[nodiscard]] inline unsigned rank_bits_of(const DistributedGraph& graph) {
  return static_cast<unsigned>(std::bit_width(static_cast<unsigned>(graph.comm->size() - 1)));
}

/// `Node` is an unsigned type whose largest value is no node. Members are collective unless marked.
template <class Node>
class SetForest {
 public:
  /// Two sets that are in one component.
  struct Link {
    Node high, low; ///< in either order
    friend bool operator==(const Link&, const Link&) = default;
  };
  using Links = core::UntouchedVector<Link>;

  /// For so many `sets` of this rank. Exchanges about all of them go in so many `batches`, to bound their memory. Local.
  SetForest(GraphPart& part, std::size_t sets, int batches)
      : part_(part),
        bits_(rank_bits_of(part.graph())),
        rank_(static_cast<Node>(part.graph().comm->rank())),
        batches_(batches),
        requests_(part.items()),
        parents_(sets) {
    for (std::size_t set = 0; set < sets; ++set) parents_[set] = node_of(set);
  }

  /// Local.
  [[nodiscard]] Node node_of(std::size_t set) const noexcept { return static_cast<Node>(set) << bits_ | rank_; }

  /// Afterwards, every set points to its root.
  void join(Links links) {
    constexpr std::uint64_t kFewLinks = 1 << 14; // each rank joins them all sooner than the ranks could do so together
    if (std::exchange(has_joined_, true)) move_to_parents(links);
    std::vector<std::size_t> starts{0}; // in hooked_: of the earlier joins, and of each round
    while (true) {
      drop_repeats(links);
      const std::uint64_t all = part_.reduce<std::uint64_t>(links.size(), core::Reduce::sum);
      if (all == 0) break;
      starts.push_back(hooked_.size());
      if (!detail::exceeds(detail::Threshold::label_forest, all, kFewLinks)) {
        join_on_each_rank(links);
        break;
      }
      hook(links);
      jump_to_roots({hooked_.begin() + static_cast<std::ptrdiff_t>(starts.back()), hooked_.end()});
      move_to_parents(links);
    }
    for (std::size_t round = starts.size() - 1; round-- > 0;) {
      if (round == 0 && batches_ == 1) return;
      in_batches(std::span(hooked_).first(starts[round + 1]).subspan(starts[round]),
                 [&](std::span<const std::uint32_t> sets) { point_to_grandparents(sets); });
    }
  }

  /// Gives each of this rank's sets the smallest of the `labels` in its tree.
  void spread_smallest(std::span<GlobalId> labels) {
    in_batches(hooked_, [&](std::span<const std::uint32_t> sets) {
      address(sets.size(), [&](std::size_t i) { return parents_[sets[i]]; });
      core::UntouchedVector<GlobalId> smallest(asked_.size(), kNoVertex);
      for (std::size_t i = 0; i < sets.size(); ++i)
        smallest[places_[i]] = std::min(smallest[places_[i]], labels[sets[i]]);
      for (const Offer& offer : requests_.send([&](std::size_t i) { return Offer{smallest[i], set_of(asked_[i])}; }))
        labels[offer.set] = std::min(labels[offer.set], GlobalId{offer.label});
    });
    in_batches(hooked_, [&](std::span<const std::uint32_t> sets) {
      look_up(
          sets.size(), [&](std::size_t i) { return parents_[sets[i]]; }, labels,
          [&](std::size_t i, GlobalId label) { labels[sets[i]] = label; });
    });
  }

 private:
  static constexpr Node kNoNode = ~Node{0};
  static constexpr std::uint64_t kOddMultiplier = 0x9e3779b97f4a7c15ULL;

  struct [[gnu::packed, gnu::aligned(4)]] Offer {
    GlobalId label;
    std::uint32_t set;
  };

  [[nodiscard]] std::uint32_t set_of(Node node) const noexcept { return static_cast<std::uint32_t>(node >> bits_); }
  [[nodiscard]] Node rank_of(Node node) const noexcept { return node & ((Node{1} << bits_) - 1); }

  template <class Work>
  void in_batches(std::span<const std::uint32_t> sets, const Work& work) const {
    const std::vector<std::size_t> bounds = core::even_bounds(sets.size(), batches_);
    for (std::size_t b = 0; b + 1 < bounds.size(); ++b) work(sets.first(bounds[b + 1]).subspan(bounds[b]));
  }

  /// Makes requests for node_at(i), each i below `count`; places_[i] is its request. A small cache catches the nodes that are
  /// named many times, as the root of a large tree is: their owners would get all requests. Local.
  template <class NodeAt>
  void address(std::size_t count, const NodeAt& node_at) {
    constexpr unsigned kCacheBits = 11;
    struct Recent {
      Node node = kNoNode;
      std::uint32_t place = 0;
    };
    std::vector<Recent> cache(std::size_t{1} << kCacheBits);
    asked_.resize(count);
    places_.resize(count);
    std::uint32_t distinct = 0;
    for (std::size_t i = 0; i < count; ++i) {
      const Node node = asked_[distinct] = node_at(i);
      Recent& recent = cache[node * kOddMultiplier >> (64 - kCacheBits)];
      const bool is_new = recent.node != node;
      recent = {node, is_new ? distinct : recent.place};
      places_[i] = recent.place;
      distinct += is_new ? 1U : 0U;
    }
    asked_.resize(distinct);
    requests_.address(distinct, [&](std::size_t i) { return rank_of(asked_[i]); });
  }

  /// Calls take(i, value) with what the owner of node_at(i) has for it in `values`. Returns whether any rank has asked.
  template <class NodeAt, class T, class Take>
  bool look_up(std::size_t count, const NodeAt& node_at, std::span<T> values, const Take& take) {
    address(count, node_at);
    const std::span<const std::uint32_t> sets = requests_.send([&](std::size_t i) { return set_of(asked_[i]); });
    if (!requests_.any()) return false;
    core::UntouchedVector<T> replies(asked_.size());
    requests_.reply([&](std::size_t j) { return values[sets[j]]; },
                    [&](std::size_t i, T value) { replies[i] = value; });
    for (std::size_t i = 0; i < count; ++i) take(i, replies[places_[i]]);
    return true;
  }

  void point_to_grandparents(std::span<const std::uint32_t> sets) {
    look_up(
        sets.size(), [&](std::size_t i) { return parents_[sets[i]]; }, std::span(parents_),
        [&](std::size_t i, Node above) { parents_[sets[i]] = above; });
  }

  void jump_to_roots(std::vector<std::uint32_t> sets) {
    std::size_t moved = 0;
    const auto take = [&](std::size_t i, Node above) {
      const std::uint32_t set = sets[moved] = sets[i];
      moved += std::exchange(parents_[set], above) != above ? 1U : 0U;
    };
    while (look_up(
        sets.size(), [&](std::size_t i) { return parents_[sets[i]]; }, std::span(parents_), take))
      sets.resize(std::exchange(moved, 0));
  }

  void move_to_parents(Links& links) {
    const auto end_at = [&](std::size_t i) -> Node& { return i % 2 == 0 ? links[i / 2].high : links[i / 2].low; };
    look_up(2 * links.size(), end_at, std::span(parents_), [&](std::size_t i, Node parent) { end_at(i) = parent; });
  }

  /// Puts the larger end of each link first, and drops loops and most repeats. Local.
  static void drop_repeats(Links& links) {
    constexpr unsigned kMostCacheBits = 13;
    const unsigned bits = std::min(kMostCacheBits, static_cast<unsigned>(std::bit_width(links.size())) + 1);
    std::vector<Link> cache(std::size_t{1} << bits, Link{kNoNode, kNoNode});
    std::size_t kept = 0;
    for (const Link given : links) {
      const Link link = links[kept] = {std::max(given.high, given.low), std::min(given.high, given.low)};
      Link& recent = cache[(link.high * kOddMultiplier + link.low) * kOddMultiplier >> (64 - bits)];
      kept += std::exchange(recent, link) != link && link.high != link.low ? 1U : 0U;
    }
    links.resize(kept);
  }

  /// Local.
  void hook_set(std::uint32_t set, Node parent) {
    if (parents_[set] == node_of(set)) hooked_.push_back(set);
    parents_[set] = std::min(parents_[set], parent);
  }

  void hook(const Links& links) {
    address(links.size(), [&](std::size_t i) { return links[i].high; });
    core::UntouchedVector<Node> lowest(asked_.size(), kNoNode);
    for (std::size_t i = 0; i < links.size(); ++i) lowest[places_[i]] = std::min(lowest[places_[i]], links[i].low);
    for (const Link& link : requests_.send([&](std::size_t i) { return Link{asked_[i], lowest[i]}; }))
      hook_set(set_of(link.high), link.low);
  }

  /// Every rank gets all links, and hooks its own sets to their roots.
  void join_on_each_rank(const Links& links) {
    std::vector<Link> all;
    part_.together([&] { all = core::all_gather_varying(*part_.graph().comm, std::span<const Link>(links)); });
    core::detail::KeyNumbering nodes;
    nodes.reset(2 * all.size());
    SlotSets sets(static_cast<std::uint32_t>(2 * all.size()));
    for (const Link& link : all) {
      const std::uint32_t high = nodes.number_of(link.high);
      sets.join(high, nodes.number_of(link.low));
    }
    for (std::uint32_t number = 0; number < nodes.keys().size(); ++number) {
      const auto node = static_cast<Node>(nodes.keys()[number]);
      if (rank_of(node) != rank_ || sets.root(number) == number) continue;
      hooked_.push_back(set_of(node));
      parents_[set_of(node)] = static_cast<Node>(nodes.keys()[sets.root(number)]);
    }
  }

  GraphPart& part_;
  unsigned bits_;
  Node rank_;
  int batches_;
  Requests requests_;
  core::UntouchedVector<Node> parents_; // by set
  std::vector<std::uint32_t> hooked_;   // the sets that are no roots, in the order of the rounds
  bool has_joined_ = false;
  core::UntouchedVector<Node> asked_;           // by request
  core::UntouchedVector<std::uint32_t> places_; // of the last address()
};

} // namespace pregel
