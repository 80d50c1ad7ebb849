#include "known_vertices.hpp"

#include <algorithm>
#include <array>
#include <numeric>

#include "pregel/error.hpp"

namespace pregel {

KnownVertices::KnownVertices(const DistributedGraph& graph, std::vector<GlobalId> more, ItemExchange& exchange)
    : comm_(*graph.comm), exchange_(exchange), partitioner_(graph.partitioner), ids_(graph.slot_ids) {
  std::erase_if(more, [&](GlobalId id) { return graph.index.find(number(id)).has_value(); });
  std::ranges::sort(more);
  std::unique_copy(more.begin(), more.end(), std::back_inserter(ids_));
  index_ = IdIndex(graph.largest_id, ids_.size());
  for (const GlobalId id : ids_) index_.insert(number(id));
  by_ordinal_.resize(index_.finish().size());
  for (std::uint32_t v = 0; v < size(); ++v) by_ordinal_[index_.ordinal(number(ids_[v]))] = v;
  is_owned_.resize(size());
  std::fill_n(is_owned_.begin(), graph.local_count, true);
  first_new_ = announced_ = size();
  if (comm_.size() == 1) return;

  const std::vector<std::pair<std::uint32_t, Mirror>> mirrors = learn_of_mirrors(0);
  auto& offsets = first_mirrors_.offsets;
  offsets.assign(graph.local_count + std::size_t{2}, 0);
  for (const auto& [v, mirror] : mirrors) ++offsets[v + std::size_t{2}];
  std::partial_sum(offsets.begin(), offsets.end(), offsets.begin());
  first_mirrors_.entries.resize(mirrors.size());
  for (const auto& [v, mirror] : mirrors) first_mirrors_.entries[offsets[v + std::size_t{1}]++] = mirror;
  offsets.pop_back();
}

std::uint32_t KnownVertices::find(GlobalId id) const {
  if (const std::optional<std::uint32_t> ordinal = index_.find(number(id))) return by_ordinal_[*ordinal];
  const auto found = added_.find(id);
  return found == added_.end() ? kUnknown : found->second;
}

std::uint32_t KnownVertices::add(GlobalId id) {
  if (const std::uint32_t known = find(id); known != kUnknown) return known;
  if (size() == kUnknown - 1) throw GraphError("more than 2^32-2 vertices meet on one rank; use more ranks");
  added_.emplace(id, size());
  ids_.push_back(id);
  is_owned_.push_back(would_own(id));
  return size() - 1;
}

void KnownVertices::announce_mirrors() {
  first_new_ = std::exchange(announced_, size());
  has_later_mirrors_.resize(size());
  for (const auto& [v, mirror] : learn_of_mirrors(first_new_)) {
    later_mirrors_[v].push_back(mirror);
    has_later_mirrors_[v] = true;
  }
}

std::span<const KnownVertices::Mirror> KnownVertices::later_mirrors_of(std::uint32_t v) const {
  if (v >= has_later_mirrors_.size() || !has_later_mirrors_[v]) return {};
  return later_mirrors_.at(v);
}

std::vector<std::uint32_t> KnownVertices::mirrors_from(std::uint32_t first) const {
  std::vector<std::uint32_t> mirrors;
  for (std::uint32_t v = first; v < size(); ++v)
    if (!is_owned_[v]) mirrors.push_back(v);
  return mirrors;
}

std::vector<std::pair<std::uint32_t, KnownVertices::Mirror>> KnownVertices::learn_of_mirrors(
    std::uint32_t first) const {
  struct Notice {
    GlobalId id;
    Mirror mirror;
  };
  const std::vector<std::uint32_t> mine = mirrors_from(first);
  Requests requests(exchange_, mine.size(), [&](std::size_t i) { return partitioner_.owner(ids_[mine[i]]); });
  std::vector<std::pair<std::uint32_t, Mirror>> mirrors;
  for (const auto& [id, mirror] : requests.send([&](std::size_t i) {
         return Notice{ids_[mine[i]], {comm_.rank(), mine[i]}};
       }))
    mirrors.emplace_back(find(id), mirror);
  return mirrors;
}

std::vector<std::uint64_t> KnownVertices::by_number(std::span<const GlobalId> ids,
                                                    std::span<const std::uint64_t> values) const {
  Requests requests(exchange_, std::min(ids.size(), values.size()),
                    [&](std::size_t i) { return partitioner_.owner(ids[i]); });
  const auto arrived = requests.send([&](std::size_t i) { return std::array{number(ids[i]), values[i]}; });
  std::vector<std::uint64_t> all(size());
  std::vector<bool> is_missing = is_owned_;
  bool fits =
      ids.size() == values.size() && std::ssize(arrived) == std::count(is_owned_.begin(), is_owned_.end(), true);
  for (const auto& [id, value] : arrived) {
    const std::uint32_t v = find(GlobalId{id});
    fits = fits && v != kUnknown && is_missing[v];
    if (!fits) break;
    is_missing[v] = false;
    all[v] = value;
  }
  if (core::all_reduce_value(comm_, fits ? 1 : 0, core::Reduce::min) == 0)
    refuse_on_all_ranks("the earlier result does not match the graph's vertices");
  fill_mirrors(
      0, [&](std::uint32_t v) { return all[v]; }, [&](std::uint32_t v, std::uint64_t value) { all[v] = value; });
  return all;
}

} // namespace pregel
