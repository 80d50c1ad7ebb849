// The table of algorithms that go on from their last result.
#include <algorithm>

#include "incremental_algorithm.hpp"

namespace pregel {
namespace {

const std::vector<IncrementalForm>& incremental_forms() {
  static const std::vector<IncrementalForm> all{
      {"pagerank", GraphView::arcs, {"rank", std::vector<double>()}, incremental_pagerank},
      {"sssp", GraphView::arcs, {"distance", std::vector<double>()}, incremental_sssp},
      {"bfs", GraphView::arcs, {"depth", std::vector<std::int64_t>()}, incremental_bfs},
      {"wcc", GraphView::neighbours, {"component", std::vector<GlobalId>()}, incremental_wcc},
      {"kcore", GraphView::neighbours, {"core", std::vector<std::uint64_t>()}, incremental_kcore},
      {"triangles", GraphView::neighbours, {"triangles", std::vector<std::uint64_t>()}, incremental_triangles},
  };
  return all;
}

} // namespace

const IncrementalForm* find_incremental_form(std::string_view algorithm, const AlgorithmOptions& options) {
  const bool converges = !options.iterations && options.damping < 1 && options.tolerance > 0;
  if (!converges || options.variant != "standard" || options.parents || options.single_precision) return nullptr;
  const auto found = std::ranges::find(incremental_forms(), algorithm, &IncrementalForm::algorithm);
  return found == incremental_forms().end() ? nullptr : &*found;
}

std::string describe_incremental_forms() {
  std::string text;
  for (const IncrementalForm& form : incremental_forms()) text += std::string(form.algorithm) + ", ";
  return text + "in their standard variants, without parents, floats or a number of iterations";
}

} // namespace pregel
