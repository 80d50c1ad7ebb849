// Triangles after a batch. An edge that comes or goes makes or breaks one with each common neighbour of its ends; each
// rank finds those among its own vertices. All ranks change edges in one order, so a triangle with several changed
// edges counts once.
#include <algorithm>

#include "incremental_algorithm.hpp"

namespace pregel {
namespace {

class IncrementalTriangles final : public IncrementalAlgorithm {
 public:
  using IncrementalAlgorithm::IncrementalAlgorithm;

  void begin(Words result) override {
    counts_.assign(result.begin(), result.end());
    total_ = 0;
    for (const std::uint32_t v : graph_.owned()) total_ += counts_[v];
    total_ = core::all_reduce_value(graph_.comm(), total_, core::Reduce::sum) / 3;
  }

  void before_edge(const ArcChange& edge) override {
    counts_.resize(graph_.size());
    edges_.push_back(edge);
    std::int64_t& found = found_.emplace_back();
    if (std::max(edge.source, edge.target) == KnownVertices::kUnknown) return;
    std::span<const std::uint32_t> shorter = graph_.out()[edge.source], longer = graph_.out()[edge.target];
    if (longer.size() < shorter.size()) std::swap(shorter, longer);
    constexpr std::size_t kStepsASearch = 32; // take the same time
    const bool searches = longer.size() > kStepsASearch * shorter.size();
    auto next = longer.begin();
    for (const std::uint32_t v : shorter) {
      if (searches) next = std::lower_bound(next, longer.end(), v);
      while (next != longer.end() && *next < v) ++next;
      if (next == longer.end() || *next != v) continue;
      counts_[v] += edge.count;
      found += edge.count;
    }
  }

  void update(std::span<const ArcChange> /*changes*/) override {
    counts_.resize(graph_.size());
    core::all_reduce(graph_.comm(), std::span(found_), core::Reduce::sum);
    for (std::size_t i = 0; i < edges_.size(); ++i) {
      for (const std::uint32_t v : {edges_[i].source, edges_[i].target})
        if (graph_.owns(v)) counts_[v] += found_[i];
      total_ += found_[i];
    }
    edges_.clear();
    found_.clear();
  }

  [[nodiscard]] Words result() const override {
    return for_owned([&](std::uint32_t v) { return static_cast<std::uint64_t>(counts_[v]); });
  }
  [[nodiscard]] std::vector<std::pair<std::string, double>> aggregates() const override {
    return {{"triangles", static_cast<double>(total_)}};
  }

 private:
  std::vector<std::int64_t> counts_; // right for this rank's vertices
  std::int64_t total_ = 0;
  std::vector<ArcChange> edges_;    // of this batch
  std::vector<std::int64_t> found_; // for each of them: triangles made, less those broken
};

} // namespace

static std::unique_ptr<IncrementalAlgorithm> make_triangles(const DynamicGraph& graph,
                                                            const AlgorithmOptions& /*options*/) {
  return std::make_unique<IncrementalTriangles>(graph);
}
extern const IncrementalForm kIncrementalTriangles{
    GraphView::neighbours, {"triangles", std::vector<std::uint64_t>()}, make_triangles};

} // namespace pregel
