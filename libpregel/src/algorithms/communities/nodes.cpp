#include "nodes.hpp"

#include <algorithm>
#include <limits>

#include "pregel/error.hpp"

namespace pregel {

std::uint32_t KnownNodes::add_other(Node node) {
  if (size() >= std::numeric_limits<std::uint32_t>::max() - 1)
    throw GraphError("more than 2^32-2 communities meet on one rank; use more ranks");
  return own_count_ + others_.add(static_cast<std::uint64_t>(node));
}

Grouping singletons(const KnownNodes& nodes, std::size_t count) {
  Grouping grouping{count > nodes.own_count() ? nodes : KnownNodes(nodes.exchange(), nodes.own_count()),
                    std::vector<std::uint32_t>(count)};
  std::iota(grouping.of.begin(), grouping.of.end(), 0U);
  return grouping;
}

Grouping grouping_of(ItemExchange& exchange, std::span<const Node> groups, std::uint32_t own_count) {
  Grouping grouping{{exchange, own_count}, std::vector<std::uint32_t>(groups.size())};
  for (std::size_t i = 0; i < groups.size(); ++i)
    if (groups[i] != kNoNode) grouping.of[i] = grouping.groups.add(groups[i]);
  return grouping;
}

Grouping renamed(const Grouping& grouping, std::vector<Node> names, std::uint32_t own_count) {
  Grouping result = grouping_of(grouping.groups.exchange(), grouping.groups.fetch_all(std::move(names)), own_count);
  const std::vector<std::uint32_t> numbers = std::exchange(result.of, grouping.of);
  for (std::uint32_t& group : result.of) group = numbers[group];
  return result;
}

} // namespace pregel
