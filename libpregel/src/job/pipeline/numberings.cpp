#include "numberings.hpp"

#include <algorithm>
#include <numeric>
#include <string>

#include "columns/names/id_collector.hpp"
#include "columns/names/name_list.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "io/formats/reading.hpp"
#include "pregel/graph/item_exchange.hpp"
#include "rows_by_key.hpp"

namespace pregel::detail {
namespace {

/// The keys of the groups, but for kNoVertex, which is the last.
std::vector<GlobalId> vertices_among(const RowsByKey& groups) {
  std::vector<GlobalId> ids;
  ids.reserve(groups.size());
  for (std::size_t group = 0; group < groups.size() && groups.key(group) != kNoVertex; ++group)
    ids.push_back(groups.key(group));
  return ids;
}

/// `ids` has one for each of vertices_among().
std::vector<GlobalId> ids_by_row(const RowsByKey& groups, std::span<const GlobalId> ids) {
  return groups.by_row([ids](std::size_t group) { return group < ids.size() ? ids[group] : kNoVertex; });
}

/// 007 is not the vertex 7.
GlobalId number_called(std::string_view name) {
  const std::optional<std::uint64_t> id = parse_count(name);
  return id && std::to_string(*id) == name ? GlobalId{*id} : kNoVertex;
}

} // namespace

PickedStrings words_of(const core::Communicator& comm, std::span<const GlobalId> ids, const NameDirectory* names,
                       core::ThreadTeam& team) {
  if (names != nullptr) return names->packed_names_of(comm, ids, team);
  PickedStrings words{{}, std::vector<std::size_t>(ids.size())};
  std::iota(words.places.begin(), words.places.end(), std::size_t{0});
  for (const GlobalId id : ids) words.pack.add(id == kNoVertex ? "" : std::to_string(number(id)));
  return words;
}

std::vector<GlobalId> translated_ids(const core::Communicator& comm, std::span<const GlobalId> ids,
                                     const NameDirectory* from, const NameDirectory* to, core::ThreadTeam& team) {
  if (from == to) return {ids.begin(), ids.end()};
  const RowsByKey groups(ids);
  const PickedStrings words = words_of(comm, vertices_among(groups), from, team);
  std::vector<GlobalId> found(words.size());
  if (to == nullptr) {
    for (std::size_t i = 0; i < found.size(); ++i) found[i] = number_called(words[i]);
    return ids_by_row(groups, found);
  }
  IdCollector collector(team.size(), *to);
  const auto word_at = [&](std::size_t i) { return words[i]; };
  const auto numbers = core::agree(comm, [&] { return collector.add_all(words.size(), word_at, team); });
  const IdsOfNumbers known = collector.look_up(comm, *to, team);
  for (std::size_t i = 0; i < found.size(); ++i) found[i] = known[numbers[i]];
  return ids_by_row(groups, found);
}

std::shared_ptr<const NameDirectory> keep_names_of(const core::Communicator& comm, std::vector<GlobalId>& ids,
                                                   std::shared_ptr<const NameDirectory> names, core::ThreadTeam& team) {
  if (!names) return names;
  const RowsByKey groups(ids);
  std::vector<GlobalId> distinct = vertices_among(groups);
  const std::span<const std::uint64_t> first_ids = names->first_ids();
  ItemExchange exchange(comm);
  Requests requests(exchange, distinct.size(), [&](std::size_t i) {
    return std::ranges::upper_bound(first_ids, number(distinct[i])) - first_ids.begin() - 1;
  });
  const std::span<const GlobalId> asked = requests.send([&](std::size_t i) { return distinct[i]; });

  const NameList& all = names->local_list();
  const std::uint64_t first_here = first_ids[static_cast<std::size_t>(comm.rank())];
  IdIndex index(all.size(), all.size());
  index.insert_each(asked.size(), [&](std::size_t j) { return number(asked[j]) - first_here; });
  const std::vector<std::uint64_t> kept = index.finish(team);
  if (core::all_reduce_value<std::uint64_t>(comm, kept.size(), core::Reduce::sum) == names->size()) return names;

  NameList mine = core::agree(comm, [&] {
    const core::detail::OnDiskIfShort on_disk;
    return with_key_of(all.form, [&]<class Key>(Key) {
      const auto key_at = [&](std::size_t i) { return all.key_at<Key>(kept[i]); };
      return NameList::of(all.form, kept.size(), key_at, team);
    });
  });
  auto directory = std::make_shared<const NameDirectory>(comm, std::move(mine));
  const std::uint64_t first_new = directory->first_ids()[static_cast<std::size_t>(comm.rank())];
  requests.reply([&](std::size_t j) { return GlobalId{first_new + index.ordinal(number(asked[j]) - first_here)}; },
                 [&](std::size_t i, GlobalId id) { distinct[i] = id; });
  ids = ids_by_row(groups, distinct);
  return directory;
}

} // namespace pregel::detail
