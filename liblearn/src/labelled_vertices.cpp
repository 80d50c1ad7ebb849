#include "labelled_vertices.hpp"

#include <algorithm>
#include <numeric>
#include <optional>

#include <fmt/format.h>

#include "core/error.hpp"
#include "pregel/detail/exchange/deliver.hpp"
#include "vertex_table.hpp"

namespace learn {
namespace {

void deliver_heads(const pregel::DistributedGraph& graph, const std::vector<ReadRows::Head>& read,
                   LabelledVertices& mine) {
  mine.labels.assign(graph.local_count, -1);
  mine.splits.resize(graph.local_count);
  std::vector<char> has_row(graph.local_count);
  const auto owner_of = [&](const ReadRows::Head& head) { return graph.owner(head.vertex); };
  pregel::deliver(*graph.comm, read, owner_of, [&](std::span<const ReadRows::Head> heads) {
    for (const ReadRows::Head& head : heads) {
      const std::optional<pregel::LocalId> v = graph.find(head.vertex);
      if (!v) throw core::InputError("the table of vertices has a row for a vertex that the graph lacks");
      if (std::exchange(has_row[index(*v)], 1) != 0)
        throw core::InputError("the table of vertices has several rows for a vertex");
      mine.labels[index(*v)] = head.label;
      mine.splits[index(*v)] = head.split;
    }
  });
}

VertexRows<double> delivered_features(const pregel::DistributedGraph& graph, std::vector<ReadRows::Feature> read) {
  const auto owner_of = [&](const ReadRows::Feature& feature) { return graph.owner(feature.vertex); };
  std::vector<ReadRows::Feature> features = pregel::delivered(*graph.comm, read, owner_of);
  read = std::vector<ReadRows::Feature>();
  for (ReadRows::Feature& feature : features)
    feature.vertex = pregel::GlobalId{pregel::LocalLookup(graph, feature.vertex).result(graph)};
  std::ranges::sort(features, {}, [](const ReadRows::Feature& f) { return std::pair(f.vertex, f.entry.column); });
  VertexRows<double> rows{std::vector<std::size_t>(graph.local_count + std::size_t{1}), {}};
  for (const ReadRows::Feature& feature : features) {
    ++rows.row_begin[number(feature.vertex) + 1];
    rows.entries.push_back(feature.entry);
  }
  std::partial_sum(rows.row_begin.begin(), rows.row_begin.end(), rows.row_begin.begin());
  return rows;
}

} // namespace

LabelledVertices read_labelled_vertices(const pregel::DistributedGraph& graph, const pregel::AlgorithmOptions& options,
                                        const StoredNetwork* network, core::ThreadTeam& team) {
  const core::Communicator& comm = *graph.comm;
  ReadRows rows = read_vertex_rows(comm, options, network, team);
  LabelledVertices vertices{
      std::move(rows.preparation), std::move(rows.classes), std::move(rows.warnings), {}, {}, {}, {}};
  deliver_heads(graph, rows.heads, vertices);
  const auto to_train =
      core::all_reduce_value(comm, std::ranges::count(vertices.splits, Split::train), core::Reduce::sum);
  if (network == nullptr && (to_train == 0 || vertices.classes.size() < 2))
    throw core::InputError(fmt::format("classify needs two classes and a vertex to train on; there are {} and {}",
                                       vertices.classes.size(), to_train));
  vertices.features = delivered_features(graph, std::move(rows.features));
  return vertices;
}

} // namespace learn
