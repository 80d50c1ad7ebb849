// The default partition. Roads, meshes and crawls give near ids to near vertices, and a hash of single ids would cut
// nearly all their edges. A sample of the edges is therefore tried with a hash of blocks of ids, in descending sizes, and
// with one range of ids for each rank. Ranges cut the fewest edges, which is what counts between hosts. Blocks keep more
// ranks busy in a search, so a single host prefers them, and so does a search between hosts if they cut next to nothing.
#include <algorithm>
#include <bit>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "core/mpi/collectives.hpp"
#include "io/builder/graph_plan.hpp"
#include "methods.hpp"

namespace pregel {
namespace {

constexpr std::uint64_t kBlocksPerRank = 16; // a wave through the graph then keeps all ranks busy
constexpr int kLargerSizes = 2;              // are tried too, and taken where they cut far fewer edges
constexpr int kLeastBlockBits = 6;
constexpr double kLargestLoad = 1.07;        // of blocks, over the mean; the sample's own error is 0.01 per rank
constexpr double kLargestLoadOfRanges = 1.3; // over that of single ids: a range with few vertices gets more arcs
constexpr double kClearlyBetter = 0.95;

/// What a cut edge means where the ranks are.
struct CutCosts {
  double of_edge;     ///< beyond that of another edge, which is 1
  double largest_cut; ///< of a partition that keeps locality, over that of single ids
};
constexpr CutCosts kWithinHost{2, 0.5}, kBetweenHosts{8, 0.8};

/// What a partition does to a sample.
struct Trial {
  Partitioner partitioner;
  double load; ///< the arcs of the fullest rank, over the mean
  double cut;  ///< the share of the edges
  double cost;
};

/// Members are collective.
class PartitionTrials {
 public:
  explicit PartitionTrials(const PartitionRequest& request)
      : comm_(request.comm),
        ranks_(static_cast<std::size_t>(comm_.size())),
        costs_(request.spans_hosts ? kBetweenHosts : kWithinHost) {
    const GraphInput& input = request.input;
    edges_ = sum(input.edges.size());
    listed_vertices_ = sum(input.vertices.size()) + input.contiguous_vertices;
    gap_ = std::max<std::uint64_t>(1, edges_ / (kSampledEdges * ranks_));
    core::CounterRandom random(0); // even gaps could follow a pattern of the file
    const auto take = [&](Edge edge, double) { ends_.insert(ends_.end(), {edge.source, edge.target}); };
    for (EdgeBlocks::Position at; input.edges.visit_some(at, 1, take);)
      input.edges.visit_some(at, random.below(2 * gap_ - 1), [](Edge, double) {});
    least_ =
        core::all_reduce_value(comm_, number(ends_.empty() ? kNoVertex : std::ranges::min(ends_)), core::Reduce::min);
    most_ = core::all_reduce_value(comm_, ends_.empty() ? 0 : number(std::ranges::max(ends_)), core::Reduce::max);
  }

  [[nodiscard]] std::optional<Trial> best_blocks() const {
    for (int bits = bits_of_largest_block(); bits >= kLeastBlockBits; --bits) {
      const Trial trial = try_out(Partitioner::blocks(comm_.size(), bits));
      if (keeps_locality(trial) && trial.load <= kLargestLoad) return with_larger_blocks_if_better(trial);
    }
    return std::nullopt;
  }

  /// A wave through a mesh meets few ranges at a time. With a few blocks per rank, a search in a lattice on 16 simulated
  /// hosts takes 0.4 of the time.
  [[nodiscard]] std::optional<Trial> blocks_for_waves() const {
    constexpr std::uint64_t kFewestBlocksPerRank = 3;
    constexpr double kNegligibleCut = 0.025, kLargestLoadOfFewBlocks = 1.35;
    for (int bits = std::max(kLeastBlockBits, bits_of_largest_block());
         id_span() >> bits >= kFewestBlocksPerRank * ranks_; ++bits) {
      Trial trial = try_out(Partitioner::blocks(comm_.size(), bits));
      if (trial.cut <= kNegligibleCut && trial.load <= kLargestLoadOfFewBlocks) return trial;
    }
    return std::nullopt;
  }

  [[nodiscard]] std::optional<Trial> best_ranges() const {
    constexpr std::uint64_t kLeastEdgesPerRank = 1024; // a smaller graph has nothing to gain
    if (edges_ < kLeastEdgesPerRank * ranks_ || id_span() < kLeastEdgesPerRank / 4 * ranks_) return std::nullopt;
    if (listed_vertices_ > 2 * edges_) return std::nullopt; // the sample does not show where the isolated ones are
    std::vector<GlobalId> sorted = ends_;
    std::ranges::sort(sorted);
    const Trial hashed = try_out(Partitioner::hash(comm_.size()));
    const auto is_even = [&](const Trial& trial) { return trial.load <= kLargestLoadOfRanges * hashed.load; };
    const bool ids_seem_dense = id_span() <= 2 * edges_;
    Trial trial = try_out(even_ranges(sorted, ids_seem_dense ? kVertexLoad : 0));
    if (ids_seem_dense && !is_even(trial)) trial = try_out(even_ranges(sorted, 0));
    if (!keeps_locality(trial) || !is_even(trial) || trial.cost >= kClearlyBetter * hashed.cost) return std::nullopt;
    return trial;
  }

 private:
  [[nodiscard]] std::uint64_t sum(std::uint64_t mine) const {
    return core::all_reduce_value(comm_, mine, core::Reduce::sum);
  }
  [[nodiscard]] std::uint64_t id_span() const { return most_ < least_ ? 0 : most_ - least_ + 1; }
  [[nodiscard]] int bits_of_largest_block() const {
    return static_cast<int>(std::bit_width(id_span() / (kBlocksPerRank * ranks_))) - 1;
  }
  [[nodiscard]] bool keeps_locality(const Trial& trial) const {
    return trial.cut <= costs_.largest_cut * (1 - 1.0 / comm_.size());
  }

  [[nodiscard]] Trial try_out(Partitioner partitioner) const {
    std::vector<int> owners(ends_.size());
    partitioner.find_owners(ends_, owners.data());
    std::vector<std::uint64_t> counts(ranks_ + 2); // ends by rank, then cut edges and all edges
    for (const int owner : owners) ++counts[static_cast<std::size_t>(owner)];
    for (std::size_t i = 0; i < owners.size(); i += 2) counts[ranks_] += owners[i] != owners[i + 1] ? 1U : 0U;
    counts.back() = owners.size() / 2;
    core::all_reduce(comm_, std::span(counts), core::Reduce::sum);
    const auto edges = static_cast<double>(counts.back());
    const double load = static_cast<double>(std::ranges::max(std::span(counts).first(ranks_)) * ranks_) / (2 * edges);
    const double cut = static_cast<double>(counts[ranks_]) / edges;
    return {std::move(partitioner), load, cut, load * (1 + costs_.of_edge * cut)};
  }

  [[nodiscard]] Trial with_larger_blocks_if_better(const Trial& usual) const {
    Trial best = usual;
    for (int more = 1; more <= kLargerSizes; ++more) {
      const Trial trial = try_out(Partitioner::blocks(comm_.size(), usual.partitioner.block_bits() + more));
      if (trial.cost < std::min(best.cost, kClearlyBetter * usual.cost) && 2 * trial.cut <= usual.cut) best = trial;
    }
    return best;
  }

  /// Ranges of equal load, where an end of an edge counts 1 and an id `load_of_id`. Their bounds are found bit by bit.
  [[nodiscard]] Partitioner even_ranges(std::span<const GlobalId> sorted_ends, std::uint64_t load_of_id) const {
    const auto load_before = [&](std::uint64_t id, std::uint64_t ends) {
      return ends * gap_ + (std::clamp(id, least_, most_) - least_) * load_of_id;
    };
    const std::uint64_t share = load_before(most_, sum(sorted_ends.size())) / ranks_;
    std::vector<std::uint64_t> first_ids(ranks_ - 1);
    std::vector<std::uint64_t> ends(first_ids.size());
    for (std::uint64_t bit = std::bit_floor(most_); bit != 0; bit >>= 1U) {
      for (std::size_t r = 0; r < ends.size(); ++r)
        ends[r] = static_cast<std::uint64_t>(std::ranges::lower_bound(sorted_ends, GlobalId{first_ids[r] | bit}) -
                                             sorted_ends.begin());
      core::all_reduce(comm_, std::span(ends), core::Reduce::sum);
      for (std::size_t r = 0; r < ends.size(); ++r)
        if (load_before(first_ids[r] | bit, ends[r]) <= (r + 1) * share) first_ids[r] |= bit;
    }
    return Partitioner::range(std::move(first_ids));
  }

  const core::Communicator& comm_;
  std::size_t ranks_;
  CutCosts costs_;
  std::uint64_t edges_ = 0, listed_vertices_ = 0; // of all ranks
  std::uint64_t gap_ = 1;                         // a sampled edge stands for so many
  std::vector<GlobalId> ends_;                    // the source and target of each sampled edge
  std::uint64_t least_ = 0, most_ = 0;            // of the ends of all ranks
};

} // namespace

Partitioner partition_by_cost(const PartitionRequest& request) {
  const detail::PartitionPlan plan = detail::plan_partition(request.options, request.comm.size(), request.spans_hosts);
  if (!plan.samples_edges) return Partitioner::hash(1);
  const auto choose = [&](const Partitioner& partitioner, std::string_view reason) {
    request.reason = reason;
    return partitioner;
  };
  const PartitionTrials trials(request);
  if (const auto few = plan.prefers_blocks && request.spans_hosts ? trials.blocks_for_waves() : std::nullopt)
    return choose(few->partitioner, "a few blocks for each rank cut next to no edges, and keep more ranks busy");
  const std::optional<Trial> blocks = trials.best_blocks();
  if (blocks && !request.spans_hosts) return choose(blocks->partitioner, "near ids are neighbours");
  // At equal cost ranges win: a rank has fewer neighbours, and keeps most of what it reads from a sorted file.
  const std::optional<Trial> ranges = trials.best_ranges();
  if (blocks && (!ranges || blocks->cost < kClearlyBetter * ranges->cost))
    return choose(blocks->partitioner, "near ids are neighbours, and ranges would cost more");
  if (ranges) return choose(ranges->partitioner, "near ids are neighbours, and blocks would cost no less");
  return choose(Partitioner::hash(request.comm.size()), "in a sample of the edges, blocks and ranges were no better");
}

} // namespace pregel
