// Counts settle the usual inputs: those that list each edge once in a fixed order of its ends, and
// those that list all edges both ways. Hashes settle those without opposite edges. Otherwise the edges between two
// vertices meet in a bucket that the pair chooses.
#include "opposite_edges.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <optional>
#include <tuple>
#include <vector>

#include <fmt/format.h>
#include <hwy/contrib/sort/vqsort.h>
#include <malloc.h>

#include "core/avx2_dispatch.hpp"
#include "core/detail/threads/memory_budget.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/random.hpp"
#include "core/run/option_name.hpp"
#include "edge_stream.hpp"
#include "graph/keys/dealer.hpp"
#include "graph/keys/per_thread.hpp"
#include "io/formats/plan_subjects.hpp"
#include "pregel/detail/engine/program/algorithm.hpp"
#include "pregel/detail/exchange/deliver.hpp"
#include "pregel/error.hpp"

namespace pregel::detail {
namespace {

constexpr const char* kAllPairs = "one edge, as all are listed both ways";
constexpr const char* kSomePairs = "one edge";
constexpr const char* kUnequalPairs = "two edges, as their weights differ";

/// For ids of 32 bits without weights.
struct ShortEdge {
  std::uint32_t source, target;
  static constexpr double weight = 1; // NOLINT(readability-identifier-naming): as the member of MovingEdge
};

/// The same for both directions.
std::uint64_t hash_of_pair(std::uint64_t source, std::uint64_t target) {
  return core::mix64(core::mix64(std::min(source, target)) + std::max(source, target));
}

/// Those of opposite edges differ in the last bit.
std::uint64_t hash_of_edge(std::uint64_t pair, bool descends) {
  return pair << 1U | (descends ? 1U : 0U);
}

struct Orientation {
  std::uint64_t ascending = 0, descending = 0; ///< edges whose source is below their target, and above it
  std::vector<std::uint64_t> sample{};         ///< hash_of_edge() for this rank's edges between one pair in 256
};

/// Calls visit(thread, position of the first, sources, targets, weights) for some edges at a time, on all threads. Local.
template <class Visit>
void for_pieces(const EdgeBlocks& edges, core::ThreadTeam& team, const Visit& visit) {
  constexpr std::size_t kAtATime = 1024;
  const std::vector<std::size_t> bounds = core::even_bounds(edges.size(), team.size());
  team.run([&](int thread) {
    const auto t = static_cast<std::size_t>(thread);
    std::array<GlobalId, kAtATime> sources{}, targets{};
    std::array<double, kAtATime> weights{};
    for (std::size_t next = bounds[t], count = 0; next < bounds[t + 1]; next += count) {
      count =
          edges.peek(next, std::min(kAtATime, bounds[t + 1] - next), sources.data(), targets.data(), weights.data());
      visit(t, next, std::span(sources).first(count), targets, weights);
    }
  });
}

/// Collective.
Orientation orientation_of(const core::Communicator& comm, const EdgeBlocks& edges, core::ThreadTeam& team) {
  constexpr std::uint64_t kOddMultiplier = 0x9e3779b97f4a7c15ULL;
  std::vector<Orientation> of_threads(static_cast<std::size_t>(team.size()));
  for_pieces(edges, team, [&](std::size_t thread, std::size_t, auto sources, const auto& targets, const auto&) {
    Orientation& found = of_threads[thread];
    core::dispatch([&] {
      std::uint64_t up = 0, down = 0;
      for (std::size_t i = 0; i < sources.size(); ++i) {
        up += std::uint64_t{number(sources[i]) < number(targets[i])};
        down += std::uint64_t{number(sources[i]) > number(targets[i])};
      }
      found.ascending += up;
      found.descending += down;
    });
    for (std::size_t i = 0; i < sources.size(); ++i) {
      const std::uint64_t source = number(sources[i]), target = number(targets[i]);
      if ((source + target + 1) * kOddMultiplier >> 56U == 0) [[unlikely]]
        found.sample.push_back(hash_of_edge(hash_of_pair(source, target), source > target));
    }
  });
  std::array<std::uint64_t, 2> sums{};
  std::vector<std::uint64_t> sample;
  for (const Orientation& found : of_threads) {
    sums = {sums[0] + found.ascending, sums[1] + found.descending};
    sample.insert(sample.end(), found.sample.begin(), found.sample.end());
  }
  core::all_reduce(comm, std::span<std::uint64_t>(sums), core::Reduce::sum);
  return {sums[0], sums[1], std::move(sample)};
}

/// Whether the ascending edges and their weights have the same sum of hashes as the descending ones. Collective.
bool are_balanced(const core::Communicator& comm, const EdgeBlocks& edges, core::ThreadTeam& team) {
  std::atomic<std::uint64_t> imbalance = 0;
  for_pieces(edges, team, [&](std::size_t, std::size_t, auto sources, const auto& targets, const auto& weights) {
    std::uint64_t sum = 0;
    for (std::size_t i = 0; i < sources.size(); ++i) {
      const std::uint64_t up = sources[i] < targets[i] ? 1 : 0, down = sources[i] > targets[i] ? 1 : 0;
      const std::uint64_t pair = hash_of_pair(number(sources[i]), number(targets[i]));
      sum += (up - down) * core::mix64(pair + std::bit_cast<std::uint64_t>(weights[i]));
    }
    imbalance += sum;
  });
  return core::all_reduce_value(comm, imbalance.load(), core::Reduce::sum) == 0;
}

/// Whether two of the `hashes` may differ in their last bit alone. A table of two bits for each leaves few to sort. Local.
bool may_have_twins(std::span<const std::uint64_t> hashes, core::ThreadTeam& team) {
  constexpr std::size_t kBlock = 1 << 14, kAhead = 16;
  std::vector<std::uint32_t> cells(std::bit_ceil(hashes.size() / 2 + 1));
  const auto word_of = [&](std::uint64_t hash) -> std::uint32_t& { return cells[hash >> 5U & (cells.size() - 1)]; };
  const auto for_each_hash = [&](const auto& visit) {
    team.for_blocks(hashes.size(), kBlock, [&](int thread, std::size_t begin, std::size_t end) {
      for (std::size_t i = begin; i < end; ++i) {
        __builtin_prefetch(&word_of(hashes[std::min(i + kAhead, end - 1)]));
        visit(thread, hashes[i]);
      }
    });
  };
  for_each_hash([&](int, std::uint64_t hash) {
    std::atomic_ref(word_of(hash)).fetch_or(1U << (hash & 31U), std::memory_order_relaxed);
  });
  PerThread<std::vector<std::uint64_t>> found(team.size());
  for_each_hash([&](int thread, std::uint64_t hash) {
    if ((word_of(hash) >> ((hash ^ 1U) & 31U) & 1U) != 0) found[thread].push_back(hash);
  });
  std::vector<std::uint64_t>& all = found[0];
  for (int thread = 1; thread < team.size(); ++thread)
    all.insert(all.end(), found[thread].begin(), found[thread].end());
  if (all.size() > hashes.size() / 4 + kAhead) return true; // far more than by chance
  hwy::Sorter()(all.data(), all.size(), hwy::SortAscending());
  return std::ranges::adjacent_find(all, [](std::uint64_t a, std::uint64_t b) { return (a ^ b) == 1; }) != all.end();
}

/// The same for the hashes of all ranks. Collective.
template <class Hashes>
bool may_have_twins(const core::Communicator& comm, Hashes hashes, core::ThreadTeam& team) {
  if (const auto ranks = static_cast<std::uint64_t>(comm.size()); ranks > 1) {
    Hashes mine;
    mine.reserve(hashes.size() + hashes.size() / 16);
    deliver(
        comm, hashes, [ranks](std::uint64_t hash) { return static_cast<int>((hash >> 32U) * ranks >> 32U); },
        [&](std::span<const std::uint64_t> some) { mine.insert(mine.end(), some.begin(), some.end()); });
    hashes = std::move(mine);
  }
  const bool here = core::agree(comm, [&] { return may_have_twins(hashes, team); });
  return core::all_reduce_value(comm, here ? 1 : 0, core::Reduce::max) != 0;
}

/// False if no two edges are opposite. Collective.
bool may_have_opposite_edges(const core::Communicator& comm, const EdgeBlocks& edges, core::ThreadTeam& team) {
  constexpr std::size_t kBytesPerEdge = 28;
  const auto most = core::all_reduce_value<std::uint64_t>(comm, edges.size(), core::Reduce::max);
  if (core::all_reduce_value(comm, core::detail::has_room(most * kBytesPerEdge) ? 0 : 1, core::Reduce::max) != 0)
    return true;
  core::UntouchedVector<std::uint64_t> hashes;
  core::agree(comm, [&] {
    hashes.resize(edges.size());
    for_pieces(edges, team, [&](std::size_t, std::size_t first, auto sources, const auto& targets, const auto&) {
      for (std::size_t i = 0; i < sources.size(); ++i)
        hashes[first + i] = hash_of_edge(hash_of_pair(number(sources[i]), number(targets[i])), sources[i] > targets[i]);
    });
  });
  return may_have_twins(comm, std::move(hashes), team);
}

/// Local.
void drop_descending(EdgeBlocks& edges) {
  EdgeBlocks kept(edges.weighted());
  const auto keep = [&](Edge edge, double weight) {
    if (edge.source <= edge.target) kept.append(edge, weight);
  };
  for (bool has_more = true; has_more;) has_more = edges.consume(EdgeBlocks::kEdgesPerBlock, keep);
  edges = std::move(kept);
}

/// What has become of some edges.
struct PairedEdges {
  explicit PairedEdges(bool weighted) : kept(weighted), copies(weighted) {}

  EdgeBlocks kept;
  EdgeBlocks copies; ///< each has an opposite edge of its weight in `kept`
  bool has_unequal_pair = false;
};

/// Pairs the edges between two vertices, which are sorted by weight and then by source. Local.
template <class Item>
void pair_edges(std::span<const Item> edges, PairedEdges& paired) {
  std::array<bool, 2> is_left_over{}; // by direction
  for (auto begin = edges.begin(), end = begin; begin != edges.end(); begin = end) {
    end = std::find_if(begin, edges.end(), [&](const Item& edge) { return edge.weight != begin->weight; });
    const auto middle = std::find_if(begin, end, [](const Item& edge) { return edge.source > edge.target; });
    const auto pairs = std::min(middle - begin, end - middle);
    is_left_over = {is_left_over[0] || middle - begin > pairs, is_left_over[1] || end - middle > pairs};
    for (auto edge = begin; edge != end; ++edge) {
      EdgeBlocks& list = end - edge > pairs ? paired.kept : paired.copies;
      list.append({GlobalId{edge->source}, GlobalId{edge->target}}, edge->weight);
    }
  }
  paired.has_unequal_pair = paired.has_unequal_pair || (is_left_over[0] && is_left_over[1]);
}

/// Sorts only those edges whose hash occurs in both directions. Local.
template <class Item>
void pair_bucket(std::vector<Item> edges, PairedEdges& paired) {
  constexpr std::uint8_t kBothDirections = 3;
  constexpr std::size_t kCellsPerEdge = 8;
  std::vector<std::uint8_t> directions(std::bit_ceil(kCellsPerEdge * edges.size()));
  const auto cell_of = [&](const Item& edge) -> std::uint8_t& {
    return directions[core::mix64(hash_of_pair(edge.source, edge.target)) & (directions.size() - 1)];
  };
  for (const Item& edge : edges) cell_of(edge) |= edge.source > edge.target ? std::uint8_t{2} : std::uint8_t{1};
  std::erase_if(edges, [&](const Item& edge) {
    if (cell_of(edge) == kBothDirections) return false;
    paired.kept.append({GlobalId{edge.source}, GlobalId{edge.target}}, edge.weight);
    return true;
  });
  const auto ends_of = [](const Item& edge) {
    return std::pair(std::min(edge.source, edge.target), std::max(edge.source, edge.target));
  };
  std::ranges::sort(edges, {}, [&](const Item& edge) { return std::tuple(ends_of(edge), edge.weight, edge.source); });
  for (auto begin = edges.begin(), end = begin; begin != edges.end(); begin = end) {
    end = std::find_if(begin, edges.end(), [&](const Item& edge) { return ends_of(edge) != ends_of(*begin); });
    pair_edges(std::span<const Item>(begin, end), paired);
  }
}

/// Edges by the hash of their ends, in lists that fit into the cache. Members are local.
template <class Item>
class EdgeBuckets {
 public:
  explicit EdgeBuckets(std::size_t expected)
      : buckets_(std::bit_ceil(std::min(expected / kEdgesPerBucket + 1, kMostBuckets))) {
    for (std::vector<Item>& bucket : buckets_) bucket.reserve(expected / buckets_.size() * 9 / 8);
  }

  void add(std::span<const Item> edges) {
    for (const Item& edge : edges)
      buckets_[hash_of_pair(edge.source, edge.target) >> 16U & (buckets_.size() - 1)].push_back(edge);
  }
  /// Empties the buckets. `paired` has an element for each thread.
  void pair(core::ThreadTeam& team, std::vector<PairedEdges>& paired) {
    team.run([&](int thread) {
      const auto t = static_cast<std::size_t>(thread);
      for (std::size_t b = t; b < buckets_.size(); b += paired.size())
        pair_bucket(std::exchange(buckets_[b], {}), paired[t]);
    });
  }

 private:
  static constexpr std::size_t kEdgesPerBucket = 16384, kMostBuckets = 4096;
  std::vector<std::vector<Item>> buckets_;
};

/// Consumes `edges`, of which a rank gets about `expected`. Returns what each thread has made of them. Collective.
template <class Item>
std::vector<PairedEdges> pair_on_owners(const core::Communicator& comm, EdgeBlocks& edges, std::uint64_t expected,
                                        core::ThreadTeam& team) {
  std::vector<PairedEdges> paired;
  while (std::ssize(paired) < team.size()) paired.emplace_back(edges.weighted());
  const auto make = [](Edge edge, [[maybe_unused]] double weight) {
    if constexpr (std::same_as<Item, ShortEdge>)
      return Item{static_cast<std::uint32_t>(edge.source), static_cast<std::uint32_t>(edge.target)};
    else
      return Item{number(edge.source), number(edge.target), weight};
  };
  const auto owner = [ranks = static_cast<std::uint64_t>(comm.size())](const Item& edge) {
    return static_cast<int>(static_cast<std::uint32_t>(hash_of_pair(edge.source, edge.target)) % ranks);
  };
  const std::vector<std::size_t> bounds = core::agree(comm, [&] { return bounds_of_parts(expected * sizeof(Item)); });
  ExtentFile file;
  std::optional<Dealer<Item>> dealer;
  if (!bounds.empty()) dealer.emplace(bounds, file, 1);
  EdgeBuckets<Item> buckets(dealer ? expected / (bounds.size() - 1) : expected);
  auto produce = produce_edges(edges, make, owner);
  collectives::routed_exchange<Item>(comm, produce, [&](int, std::span<const Item> some) {
    if (!dealer) return buckets.add(some);
    for (const Item& edge : some) dealer->add(hash_of_pair(edge.source, edge.target) >> 32U, edge);
  });
  core::agree(comm, [&] {
    if (!dealer) return buckets.pair(team, paired);
    dealer->finish();
    for (std::size_t part = 0; part + 1 < bounds.size(); ++part) {
      for (const Extent<Item>& extent : dealer->take(part)) buckets.add(extent.read());
      buckets.pair(team, paired);
    }
  });
  malloc_trim(0); // the builder takes its memory from elsewhere
  return paired;
}

} // namespace

std::optional<std::uint64_t> merge_opposite_edges(const core::Communicator& comm, EdgeBlocks& edges,
                                                  OppositeSearch search, ReadNotes& notes, core::ThreadTeam& team) {
  const auto note = [&](const char* outcome) { // arrays are merged again for each form of their graph
    if (chosen_in(notes.plan, kOppositeEdges).empty())
      notes.plan.choose(kOppositeEdges, outcome, tables::Basis::stated);
  };
  const auto on_any_rank = [&](bool here) {
    return core::all_reduce_value(comm, here ? 1 : 0, core::Reduce::max) != 0;
  };
  const Orientation orientation = orientation_of(comm, edges, team);
  if (orientation.ascending == 0 || orientation.descending == 0) return {};
  if (orientation.ascending == orientation.descending && are_balanced(comm, edges, team)) {
    core::agree(comm, [&] { drop_descending(edges); });
    note(kAllPairs);
    return {};
  }
  if (search == OppositeSearch::all_or_none) return {};
  if (!may_have_twins(comm, orientation.sample, team)) {
    if (search == OppositeSearch::if_sampled) return orientation.ascending + orientation.descending;
    if (!may_have_opposite_edges(comm, edges, team)) return {};
  }
  const bool weighted = on_any_rank(edges.weighted());
  const bool is_short = !weighted && !on_any_rank(edges.largest_id() >> 32U != 0);
  if (edges.size() == 0) edges = EdgeBlocks(weighted);
  const std::uint64_t share = (orientation.ascending + orientation.descending) / static_cast<unsigned>(comm.size());
  std::vector<PairedEdges> paired = is_short ? pair_on_owners<ShortEdge>(comm, edges, share, team)
                                             : pair_on_owners<MovingEdge>(comm, edges, share, team);
  const bool are_unequal = on_any_rank(std::ranges::any_of(paired, &PairedEdges::has_unequal_pair));
  const auto has_copies = [](const PairedEdges& some) { return some.copies.size() != 0; };
  if (are_unequal || on_any_rank(std::ranges::any_of(paired, has_copies)))
    note(are_unequal ? kUnequalPairs : kSomePairs);
  edges = EdgeBlocks(weighted);
  for (PairedEdges& some : paired) {
    edges.splice(std::move(some.kept));
    if (are_unequal) edges.splice(std::move(some.copies));
  }
  return {};
}

std::uint64_t count_joined_pairs(const DistributedGraph& graph, core::ThreadTeam& team) {
  constexpr std::size_t kRowsAtATime = 8192;
  std::atomic<std::uint64_t> ends = 0;
  team.for_blocks(graph.local_count, kRowsAtATime, [&](int, std::size_t begin, std::size_t end) {
    std::uint64_t count = 0;
    for (auto v = static_cast<std::uint32_t>(begin); v < end; ++v) {
      const std::span<const Slot> row = graph.in_arcs.row(v);
      count += !row.empty() && row[0] != Slot{v} ? 1U : 0U;
      for (std::size_t a = 1; a < row.size(); ++a)
        count += (row[a] != row[a - 1] ? 1U : 0U) & (row[a] != Slot{v} ? 1U : 0U);
    }
    ends += count;
  });
  return core::all_reduce_value(*graph.comm, ends.load(), core::Reduce::sum) / 2;
}

bool has_some_merged_rows(const ReadNotes& notes) {
  return chosen_in(notes.plan, kOppositeEdges) == kSomePairs;
}

void inherit_opposite_edges(const ReadNotes& whole, ReadNotes& notes) {
  if (std::string found = chosen_in(whole.plan, kOppositeEdges); !found.empty())
    notes.plan.choose(kOppositeEdges, std::move(found), tables::Basis::stated);
}

bool counts_repeated_edges(const Algorithm& algorithm) {
  return algorithm.meaning.counts_repeats || algorithm.meaning.accuracy == Accuracy::unknown;
}

bool has_unequal_opposite_weights(const ReadNotes& notes) {
  return chosen_in(notes.plan, kOppositeEdges) == kUnequalPairs;
}

void require_equal_opposite_weights(const ReadNotes& notes) {
  if (!has_unequal_opposite_weights(notes)) return;
  refuse_on_all_ranks(fmt::format(
      "the graph is undirected, but some edges are listed in both directions with different weights; {} adds these up, "
      "{} takes the smaller one, and {} makes them parallel edges",
      core::option_name("multi-edges sum"), core::option_name("symmetrise"), core::option_name("multi-edges keep")));
}

void require_unmerged_rows(const ReadNotes& notes, const char* reason) {
  if (chosen_in(notes.plan, kOppositeEdges) != kAllPairs && !has_some_merged_rows(notes)) return;
  refuse_on_all_ranks(
      fmt::format("the graph is undirected, edges are listed in both directions, and {}; {} takes "
                  "both rows as one edge, and {} as two",
                  reason, core::option_name("symmetrise"), core::option_name("multi-edges keep")));
}

} // namespace pregel::detail
