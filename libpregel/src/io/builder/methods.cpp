#include "methods.hpp"

#include <algorithm>
#include <string>

#include "core/error.hpp"
#include "core/run/option_name.hpp"
#include "io/builder/graph_plan.hpp"

namespace pregel {
namespace {

struct Method {
  PartitionKind kind;
  std::string_view name;
  Partitioner (*make)(const PartitionRequest&);
};

Partitioner partition_by_range(const PartitionRequest& request) {
  const GraphInput& input = request.input;
  return Partitioner::sampled_range(request.comm, input.edges, input.vertices, input.contiguous_vertices,
                                    input.contiguous_first);
}

constexpr Method kMethods[] = {
    {PartitionKind::hash, "hash", [](const PartitionRequest& r) { return Partitioner::hash(r.comm.size()); }},
    {PartitionKind::blocks, "blocks", partition_by_cost},
    {PartitionKind::modulo, "modulo", [](const PartitionRequest& r) { return Partitioner::modulo(r.comm.size()); }},
    {PartitionKind::range, "range", partition_by_range},
    {PartitionKind::ldg, "ldg", partition_by_ldg},
    {PartitionKind::fennel, "fennel", partition_by_fennel},
    {PartitionKind::scotch, "scotch", partition_by_scotch},
    {PartitionKind::file, "file", partition_by_file},
};

const Method& method_of(PartitionKind kind) {
  return *std::ranges::find(kMethods, kind, &Method::kind);
}

} // namespace

std::vector<PartitionKind> computed_partitions() {
  std::vector<PartitionKind> kinds;
  for (const Method& method : kMethods)
    if (method.kind != PartitionKind::file) kinds.push_back(method.kind);
  return kinds;
}

PartitionKind parse_partition_kind(std::string_view name) {
  std::string known;
  for (const Method& method : kMethods) {
    if (method.name == name) return method.kind;
    if (method.kind != PartitionKind::file) known.append(known.empty() ? "" : ", ").append(method.name);
  }
  throw core::InputError(core::option_name("partition") + " " + std::string(name) + ": not one of " + known);
}

std::string_view partition_name(PartitionKind kind) {
  return method_of(kind).name;
}

DistributedGraph PartitionRequest::neighbours() const {
  const BuildOptions plain{.directed = false,
                           .partition = PartitionKind::hash,
                           .needs = {.push = false, .simple = true},
                           .distribution = {.exchange = {Use::off, Use::off, Use::off}}};
  return build_graph(comm, input.copy(), plain, team);
}

Partitioner make_partitioner(const PartitionRequest& request) {
  request.reason = detail::plan_partition(request.options, request.comm.size(), request.spans_hosts).reason;
  if (request.options.partitioner) return *request.options.partitioner;
  return method_of(request.options.partition).make(request);
}

} // namespace pregel
