#include "pregel/graph/name_directory.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <mutex>
#include <numeric>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "fetched_names.hpp"
#include "id_collector.hpp"
#include "numbering.hpp"

namespace pregel {
namespace {

using detail::StringPack;

constexpr std::size_t kIdsOfAThread = std::size_t{1} << 14;

void append_ids(std::span<const std::uint32_t> numbers, const IdsOfNumbers& known, core::ThreadTeam& team,
                std::vector<GlobalId>& ids) {
  const std::size_t first = ids.size();
  ids.resize(first + numbers.size());
  team.for_blocks(numbers.size(), kIdsOfAThread, [&](int, std::size_t begin, std::size_t end) {
    for (std::size_t i = begin; i < end; ++i) ids[first + i] = known[numbers[i]];
  });
}

/// Collective.
template <class Names>
std::vector<GlobalId> ids_in(const core::Communicator& comm, const NameDirectory& directory, const Names& names) {
  core::ThreadTeam alone(1);
  IdCollector collector(1, directory);
  const auto name_at = [&](std::size_t i) { return std::string_view(names[i]); };
  const auto numbers = core::agree(comm, [&] { return collector.add_all(names.size(), name_at, alone); });
  std::vector<GlobalId> ids;
  append_ids(numbers, collector.look_up(comm, directory, alone), alone, ids);
  return ids;
}

std::mutex making_copies;

} // namespace

NameDirectory::NameDirectory(const core::Communicator& comm, detail::NameList mine)
    : names_(std::make_shared<const detail::NameList>(std::move(mine))),
      order_(names_->form == NameForm::signed_number ? NameOrder::signed_numbers : NameOrder::bytewise) {
  const std::vector<std::uint64_t> sizes = core::all_gather<std::uint64_t>(comm, names_->size());
  std::partial_sum(sizes.begin(), sizes.end(), std::back_inserter(first_id_)); // after the leading 0
  names_->finish();
}

NameDirectory NameDirectory::build(const core::Communicator& comm, std::span<const std::string> mine,
                                   std::vector<GlobalId>& ids) {
  std::vector<StringPack> packs(1);
  for (const std::string& name : mine) packs.front().add(name);
  core::ThreadTeam alone(1);
  return from_packs(comm, std::move(packs), NameOrder::bytewise, alone, ids);
}

NameDirectory NameDirectory::from_packs(const core::Communicator& comm, std::vector<StringPack> mine, NameOrder order,
                                        core::ThreadTeam& team, std::vector<GlobalId>& ids) {
  IdCollector collector(team.size(), order);
  collector.allow_disk();
  std::vector<core::UntouchedVector<std::uint32_t>> numbers;
  core::agree(comm, [&] {
    for (StringPack& pack : mine) {
      const auto name_at = [&](std::size_t i) { return pack[i]; };
      core::detail::allow_on_disk(numbers.emplace_back(collector.add_all(pack.size(), name_at, team)));
      pack = {};
    }
  });
  IdsOfNumbers known;
  NameDirectory directory = collector.make_directory(comm, order, team, known);
  ids.clear();
  for (const auto& of_pack : numbers) append_ids(of_pack, known, team, ids);
  return directory;
}

std::optional<GlobalId> NameDirectory::find(const core::Communicator& comm, const std::string& name) const {
  const detail::NameList& mine = local_list();
  const GlobalId own = with_key_of(mine.form, [&]<class Key>(Key key) {
    if (!key_for(name, mine.form, key)) return kNoVertex;
    const std::size_t position = position_for(mine, key);
    const bool is_here = position < mine.size() && mine.key_at<Key>(position) == key;
    return is_here ? GlobalId{first_id_[static_cast<std::size_t>(comm.rank())] + position} : kNoVertex;
  });
  const GlobalId id{core::all_reduce_value(comm, number(own), core::Reduce::min)};
  return id == kNoVertex ? std::nullopt : std::optional(id);
}

std::vector<GlobalId> NameDirectory::ids_of(const core::Communicator& comm, std::span<const std::string> names) const {
  return ids_in(comm, *this, names);
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): as it was released
std::vector<GlobalId> NameDirectory::ids_of_pack(const core::Communicator& comm, StringPack names) const {
  return ids_in(comm, *this, names);
}

detail::PickedStrings NameDirectory::packed_names_of(const core::Communicator& comm, std::span<const GlobalId> ids,
                                                     core::ThreadTeam& team) const {
  const FetchedNames fetched(comm, *this, std::array{ids}, team);
  core::UntouchedVector<std::uint32_t> positions(ids.size());
  team.for_blocks(ids.size(), kIdsOfAThread, [&](int, std::size_t begin, std::size_t end) {
    fetched.find(ids.subspan(begin, end - begin), positions.data() + begin);
  });
  detail::PickedStrings names{fetched.list().names_at(positions, team), std::vector<std::size_t>(ids.size())};
  std::iota(names.places.begin(), names.places.end(), std::size_t{0});
  return names;
}

std::vector<std::string> NameDirectory::names_of(const core::Communicator& comm, std::span<const GlobalId> ids) const {
  core::ThreadTeam alone(1);
  const detail::PickedStrings packed = packed_names_of(comm, ids, alone);
  std::vector<std::string> names(ids.size());
  for (std::size_t i = 0; i < ids.size(); ++i) names[i] = packed[i];
  return names;
}

const detail::NameList& NameDirectory::local_list() const noexcept {
  static const detail::NameList none;
  return names_ ? *names_ : none;
}

const StringPack& NameDirectory::local_pack() const noexcept {
  if (local_list().form == NameForm::text) return local_list().texts;
  const std::lock_guard lock(making_copies);
  core::ThreadTeam alone(1);
  if (!pack_) pack_ = std::make_shared<const StringPack>(names_->all_names(alone));
  return *pack_;
}

std::span<const std::string> NameDirectory::local_names() const noexcept {
  const std::lock_guard lock(making_copies);
  if (copies_) return *copies_;
  std::vector<std::string> names(local_list().size());
  NameBuffer buffer{};
  for (std::size_t i = 0; i < names.size(); ++i) names[i] = local_list().name_at(i, buffer);
  return *(copies_ = std::make_shared<const std::vector<std::string>>(std::move(names)));
}

} // namespace pregel
