// Streaming partitioners: each vertex in turn goes to the part with the best score, which grows with the neighbours
// that the part has and falls with its load.
//
//   LDG     neighbours * (1 - load / capacity)             (Stanton, Kliot, KDD 2012, section 4.1)
//   Fennel  neighbours - alpha * 1.5 * sqrt(load)          (Tsourakakis et al., WSDM 2014, section 4)
//
// The stream is repeated with empty parts, and a neighbour counts where it was put last (Nishimura, Ugander,
// "Restreaming graph partitioning", KDD 2013). All ranks stream their own vertices at once, and tell each other their
// choices after each batch: no rank needs more than its share of the edges.
//
// In the first passes most vertices wait until one of their neighbours is placed, so that parts grow from few seeds as
// in a breadth-first stream. Otherwise the first vertices, which know no neighbour, scatter the parts over the graph.
#include <algorithm>
#include <cmath>
#include <limits>
#include <tuple>
#include <utility>

#include "core/mpi/collectives.hpp"
#include "core/random.hpp"
#include "methods.hpp"
#include "pregel/detail/exchange/boundary_exchange.hpp"

namespace pregel {
namespace {

class VertexStream {
 public:
  VertexStream(const DistributedGraph& graph, PartitionKind kind)
      : graph_(graph),
        kind_(kind),
        part_(graph.slot_count(), kUnplaced),
        loads_(static_cast<std::size_t>(graph.comm->size())),
        added_(loads_.size()),
        neighbours_(loads_.size()),
        moved_(graph.slot_count()),
        boundary_(graph, sizeof(int)) {
    std::uint64_t load = 0;
    for (std::uint32_t v = 0; v < graph.local_count; ++v) load += load_of(graph, v);
    const auto total = static_cast<double>(core::all_reduce_value(*graph.comm, load, core::Reduce::sum));
    capacity_ = (1 + kLoadTolerance) * total / ranks();
    alpha_ = static_cast<double>(graph.edge_count) * std::sqrt(ranks()) / std::pow(std::max(total, 1.0), 1.5);
  }

  /// Collective.
  [[nodiscard]] Partitioner run() {
    for (unsigned pass = 0; pass < kPasses; ++pass) {
      std::ranges::fill(loads_, 0);
      for (std::uint32_t batch = 0; batch < kBatches; ++batch) {
        for (std::uint64_t v = batch; v < graph_.local_count; v += kBatches) place(static_cast<std::uint32_t>(v), pass);
        share_choices();
      }
    }
    return Partitioner::listed(*graph_.comm, kind_, std::span(graph_.slot_ids).first(graph_.local_count),
                               std::span(part_).first(graph_.local_count));
  }

 private:
  static constexpr int kUnplaced = -1;
  static constexpr unsigned kPasses = 10, kGrowingPasses = 6;
  static constexpr std::uint32_t kBatches = 32;

  [[nodiscard]] double ranks() const { return graph_.comm->size(); }

  /// One vertex in 4096 may be a seed in the first pass, and four times as many in each later one.
  [[nodiscard]] bool may_seed(std::uint32_t v, unsigned pass) const {
    return pass >= kGrowingPasses ||
           core::mix64(~number(graph_.slot_ids[v])) % (std::uint64_t{1} << 2 * (kGrowingPasses - pass)) == 0;
  }

  void place(std::uint32_t v, unsigned pass) {
    std::ranges::fill(neighbours_, 0);
    for (const Slot neighbour : graph_.in_arcs.row(v)) {
      if (const int part = part_[index(neighbour)]; part != kUnplaced) ++neighbours_[static_cast<std::size_t>(part)];
    }
    if (std::ranges::max(neighbours_) == 0 && !may_seed(v, pass)) return;
    const auto weight = static_cast<double>(load_of(graph_, v));
    const std::size_t best = best_part(weight);
    added_[best] += weight;
    if (std::exchange(part_[v], static_cast<int>(best)) != static_cast<int>(best)) moved_.insert_new(v);
  }

  /// The lightest of those with the best score. Other ranks are assumed to fill the parts as this one does.
  [[nodiscard]] std::size_t best_part(double weight) const {
    constexpr double kWorst = -std::numeric_limits<double>::infinity();
    std::size_t best = 0;
    std::pair best_key{kWorst, kWorst};
    for (std::size_t i = 0; i < loads_.size(); ++i) {
      const std::size_t part = (i + static_cast<std::size_t>(graph_.comm->rank())) % loads_.size();
      const double load = loads_[part] + ranks() * added_[part];
      const std::pair key{load + weight > capacity_ ? kWorst : score(neighbours_[part], load, weight), -load};
      if (key > best_key) std::tie(best, best_key) = std::pair{part, key};
    }
    return best;
  }

  [[nodiscard]] double score(double neighbours, double load, double weight) const {
    if (kind_ == PartitionKind::ldg) return neighbours * (1 - load / capacity_);
    return neighbours - weight * alpha_ * 1.5 * std::sqrt(load);
  }

  /// Collective.
  void share_choices() {
    boundary_.exchange(reinterpret_cast<std::byte*>(part_.data()), moved_, false);
    moved_.clear();
    core::all_reduce(*graph_.comm, std::span(added_), core::Reduce::sum); // whole numbers: exact
    for (std::size_t part = 0; part < loads_.size(); ++part) loads_[part] += std::exchange(added_[part], 0);
  }

  const DistributedGraph& graph_;
  PartitionKind kind_;
  std::vector<int> part_;                 // by slot
  std::vector<double> loads_, added_;     // by part: of all ranks before this batch, and of this rank in it
  std::vector<std::uint32_t> neighbours_; // by part: of the vertex at hand
  VertexSet moved_;                       // in this batch
  BoundaryExchange boundary_;
  double capacity_ = 0, alpha_ = 0;
};

} // namespace

Partitioner partition_by_ldg(const PartitionRequest& request) {
  return VertexStream(request.neighbours(), PartitionKind::ldg).run();
}

Partitioner partition_by_fennel(const PartitionRequest& request) {
  return VertexStream(request.neighbours(), PartitionKind::fennel).run();
}

} // namespace pregel
