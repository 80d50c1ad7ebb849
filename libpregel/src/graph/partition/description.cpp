#include "description.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "pregel/error.hpp"

namespace pregel {
namespace {

std::optional<Partitioner> before_failures(const nlohmann::json& description, int ranks) {
  switch (parse_partition_kind(description.at("kind").get<std::string>())) {
    case PartitionKind::hash: return Partitioner::hash(ranks, description.value("salt", std::uint64_t{0}));
    case PartitionKind::blocks: return Partitioner::blocks(ranks, description.at("block_bits").get<int>());
    case PartitionKind::modulo: return Partitioner::modulo(ranks);
    case PartitionKind::range: break;
    default: return std::nullopt;
  }
  auto first_ids = description.at("first_ids").get<std::vector<std::uint64_t>>();
  if (std::ssize(first_ids) + 1 != ranks || !std::ranges::is_sorted(first_ids))
    throw GraphError("the ranges of ids of the saved partition are damaged");
  return Partitioner::range(std::move(first_ids));
}

} // namespace

nlohmann::json describe_partitioner(const Partitioner& partitioner) {
  const std::span<const std::uint64_t> first_ids = partitioner.first_ids();
  nlohmann::json description = {{"kind", partition_name(partitioner.kind())},
                                {"first_ids", std::vector<std::uint64_t>(first_ids.begin(), first_ids.end())}};
  if (partitioner.kind() == PartitionKind::blocks) description["block_bits"] = partitioner.block_bits();
  if (partitioner.has_failures()) {
    description["salt"] = partitioner.salt();
    description["lost"] = partitioner.lost_ranks();
  }
  return description;
}

std::optional<Partitioner> described_partitioner(const nlohmann::json& description, int ranks) {
  constexpr int kMostRanks = 1 << 24;
  if (ranks < 1 || ranks > kMostRanks) throw GraphError("the number of ranks of the saved partition is damaged");
  const auto failures = description.value("lost", std::vector<std::vector<int>>());
  int first_ranks = ranks;
  for (const std::vector<int>& lost : failures) first_ranks += static_cast<int>(lost.size());
  std::optional<Partitioner> partitioner = before_failures(description, first_ranks);
  if (!partitioner) return std::nullopt;
  for (const std::vector<int>& lost : failures) partitioner = partitioner->without(lost);
  if (partitioner->ranks() != ranks) throw GraphError("the lost ranks of the saved partition are damaged");
  return partitioner;
}

} // namespace pregel
