#include "changing_names.hpp"

#include <span>

#include "columns/names/name_list.hpp"
#include "core/mpi/collectives.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

/// Of names that all ranks have. Collective.
std::vector<GlobalId> ids_of_common(const core::Communicator& comm, const NameDirectory& directory,
                                    std::span<const std::string> names) {
  const std::vector<std::size_t> bounds = core::even_bounds(names.size(), comm.size());
  const auto rank = static_cast<std::size_t>(comm.rank());
  return core::all_gather_varying<GlobalId>(
      comm, directory.ids_of(comm, names.subspan(bounds[rank], bounds[rank + 1] - bounds[rank])));
}

} // namespace

Renumbering ChangingNames::resolve(const core::Communicator& comm, core::ThreadTeam& team, Batch& batch) {
  Renumbering renumbering;
  if (batch.names.empty()) return renumbering;
  if (current_ == nullptr) refuse_on_all_ranks(batch.name + ": the batch has names, and the graph has numbers as ids");
  std::vector<GlobalId> ids = ids_of_common(comm, *current_, batch.names);
  std::vector<std::size_t> added;
  for (std::size_t i = 0; i < ids.size(); ++i)
    if (ids[i] == kNoVertex && batch.changes[i / 2].inserts) added.push_back(i);
  if (!added.empty()) {
    std::vector<detail::StringPack> packs{current_->local_list().all_names(team)};
    for (const std::size_t i : added)
      if (comm.rank() == 0) packs.front().add(batch.names[i]);
    grown_ = std::make_shared<const NameDirectory>(
        NameDirectory::from_packs(comm, std::move(packs), current_->order(), team, ids));
    current_ = grown_.get();
    ids = ids_of_common(comm, *current_, batch.names);
  }
  for (std::size_t i = 0; i < batch.changes.size(); ++i) batch.changes[i].edge = {ids[2 * i], ids[2 * i + 1]};
  std::vector<std::uint64_t>& before = renumbering.before;
  for (const std::size_t i : added) before.push_back(number(ids[i]));
  std::ranges::sort(before);
  before.erase(std::unique(before.begin(), before.end()), before.end());
  for (std::size_t k = 0; k < before.size(); ++k) before[k] -= k;
  return renumbering;
}

} // namespace pregel
