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
    for (const std::int64_t count : counts_) total_ += count;
    total_ /= 3;
  }

  void before_edge(const ArcChange& edge) override {
    counts_.resize(graph_.size());
    std::span<const std::uint32_t> shorter = graph_.out()[edge.source], longer = graph_.out()[edge.target];
    if (longer.size() < shorter.size()) std::swap(shorter, longer);
    constexpr std::size_t kStepsASearch = 32; // take the same time
    const bool searches = longer.size() > kStepsASearch * shorter.size();
    std::int64_t found = 0;
    auto next = longer.begin();
    for (const std::uint32_t v : shorter) {
      if (searches) next = std::lower_bound(next, longer.end(), v);
      while (next != longer.end() && *next < v) ++next;
      if (next == longer.end() || *next != v) continue;
      counts_[v] += edge.count;
      found += edge.count;
    }
    edges_.push_back(edge);
    found_.push_back(found);
  }

  void update(std::span<const ArcChange> /*changes*/) override {
    counts_.resize(graph_.size());
    core::all_reduce(graph_.comm(), std::span(found_), core::Reduce::sum);
    for (std::size_t i = 0; i < edges_.size(); ++i) {
      counts_[edges_[i].source] += found_[i];
      counts_[edges_[i].target] += found_[i];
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
