// Numbers 0, 1, ... for the vertices of all ranks, known to every rank: for algorithms that partition the edges and
// replicate the values of vertices.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <unordered_map>
#include <vector>

#include "core/mpi/collectives.hpp"
#include "pregel/error.hpp"
#include "pregel/graph/distributed_graph.hpp"

namespace pregel {

/// The vertices of a graph by descending degree, so that the values read most share cache lines, and by ascending id;
/// then those that were added. Members are local unless marked.
class VertexNumbers {
 public:
  /// What comes before the degree.
  enum class Groups {
    none,    ///< numbers do not depend on the partition
    by_owner ///< a rank's vertices follow each other, so their values fill cache lines
  };

  /// Collective.
  explicit VertexNumbers(const DistributedGraph& graph, Groups groups = Groups::none)
      : index_(graph.largest_id, graph.vertex_count) {
    std::vector<std::array<std::uint64_t, 2>> keys;
    for (std::uint32_t v = 0; v < graph.local_count; ++v)
      keys.push_back({~graph.in_arcs.length(v), number(graph.slot_ids[v])});
    if (groups == Groups::by_owner) std::ranges::sort(keys);
    keys = core::all_gather_varying<std::array<std::uint64_t, 2>>(*graph.comm, keys);
    if (groups == Groups::none) std::ranges::sort(keys);
    for (const auto& key : keys) index_.insert(ids_.emplace_back(key.back()));
    by_ordinal_.resize(index_.finish().size());
    for (std::uint32_t v = 0; v < size(); ++v) by_ordinal_[index_.ordinal(ids_[v])] = v;
  }

  [[nodiscard]] std::uint32_t size() const noexcept { return static_cast<std::uint32_t>(ids_.size()); }
  [[nodiscard]] GlobalId id(std::uint32_t v) const noexcept { return GlobalId{ids_[v]}; }
  [[nodiscard]] std::optional<std::uint32_t> find(GlobalId id) const {
    if (const std::optional<std::uint32_t> ordinal = index_.find(number(id))) return by_ordinal_[*ordinal];
    const auto found = added_.find(id);
    return found == added_.end() ? std::nullopt : std::optional(found->second);
  }
  /// The numbers of a graph's slots.
  [[nodiscard]] std::vector<std::uint32_t> by_slot(const DistributedGraph& graph) const {
    std::vector<std::uint32_t> numbers;
    numbers.reserve(graph.slot_count());
    for (const GlobalId id : graph.slot_ids) numbers.push_back(by_ordinal_[index_.ordinal(number(id))]);
    return numbers;
  }
  /// Gives the next number to an id that has none.
  void add(GlobalId id) {
    added_.emplace(id, size());
    ids_.push_back(number(id));
  }

  /// The values of all ranks by number. InputError on all ranks unless each vertex has one. Collective.
  template <class T>
  [[nodiscard]] std::vector<T> gather(const core::Communicator& comm, std::span<const GlobalId> ids,
                                      std::span<const T> values) const {
    const std::vector<GlobalId> all_ids = core::all_gather_varying(comm, ids);
    const std::vector<T> all = core::all_gather_varying(comm, values);
    std::vector<T> by_number(size());
    std::vector<bool> seen(size());
    bool fits = all_ids.size() == size() && all.size() == size();
    for (std::size_t i = 0; fits && i < all.size(); ++i) {
      const std::optional<std::uint32_t> v = find(all_ids[i]);
      fits = v && !seen[*v];
      if (!fits) break;
      seen[*v] = true;
      by_number[*v] = all[i];
    }
    if (!fits) refuse_on_all_ranks("the values to go on from are not those of the graph's vertices");
    return by_number;
  }

 private:
  IdIndex index_;
  std::vector<std::uint32_t> by_ordinal_;
  std::unordered_map<GlobalId, std::uint32_t> added_;
  std::vector<std::uint64_t> ids_;
};

} // namespace pregel
