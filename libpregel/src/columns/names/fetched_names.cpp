#include "fetched_names.hpp"

#include <algorithm>
#include <array>
#include <optional>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"

namespace pregel {

bool FetchedNames::fit_in_memory(const NameDirectory& directory) {
  return !core::detail::is_short_of_memory() || core::detail::has_room(directory.local_list().bytes());
}

std::uint64_t FetchedNames::bytes_for_a_name(const NameDirectory& directory) {
  constexpr std::uint64_t kBytesToAsk = 16;
  const detail::NameList& list = directory.local_list();
  return 2 * list.bytes() / std::max<std::size_t>(1, list.size()) + kBytesToAsk;
}

FetchedNames::FetchedNames(const core::Communicator& comm, const NameDirectory& directory,
                           std::span<const std::span<const GlobalId>> lists, core::ThreadTeam& team)
    : directory_(directory) {
  if ((comm.size() == 1 && fit_in_memory(directory)) || directory.size() == 0) return;
  const std::vector<std::uint64_t> wanted = core::agree(comm, [&] {
    std::size_t count = 0;
    for (const std::span<const GlobalId> ids : lists) count += ids.size();
    IdIndex& index = index_.emplace(directory.size() - 1, count);
    for (const std::span<const GlobalId> ids : lists) {
      const auto copy_ids = [&](std::size_t begin, std::size_t end, std::uint64_t* to) {
        for (std::size_t i = begin; i < end; ++i) to[i - begin] = std::min(number(ids[i]), directory.size() - 1);
      };
      index.insert_on_threads(ids.size(), copy_ids, team);
    }
    return index.finish(team);
  });

  const std::span<const std::uint64_t> first_ids = directory.first_ids();
  std::vector<std::size_t> counts(static_cast<std::size_t>(comm.size()));
  core::UntouchedVector<std::uint32_t> positions(wanted.size());
  for (std::size_t i = 0, rank = 0; i < wanted.size(); ++i) {
    while (wanted[i] >= first_ids[rank + 1]) ++rank;
    positions[i] = static_cast<std::uint32_t>(wanted[i] - first_ids[rank]);
    ++counts[rank];
  }
  core::ExchangeCounts exchange;
  exchange.update(comm, counts);
  core::UntouchedVector<std::uint32_t> asked(exchange.receive_total);
  core::all_to_all_varying(comm, positions.data(), asked.data(), exchange);

  const detail::NameList& mine = directory.local_list();
  detail::NameList answers = core::agree(comm, [&] {
    // One rank may have the names that all others want.
    std::optional<core::detail::OnDiskIfShort> on_disk;
    if (asked.size() > wanted.size() + wanted.size() / 4) on_disk.emplace();
    return with_key_of(mine.form, [&]<class Key>(Key) {
      const auto key_at = [&](std::size_t i) { return mine.key_at<Key>(asked[i]); };
      return detail::NameList::of(mine.form, asked.size(), key_at, team);
    });
  });
  fetched_ = exchange_names(comm, std::move(answers), exchange.receive_counts).names;
}

void FetchedNames::find(std::span<const GlobalId> ids, std::uint32_t* positions) const noexcept {
  const std::uint64_t size = directory_.size();
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const std::uint64_t id = number(ids[i]);
    positions[i] = id >= size ? kNoNumber : index_ ? index_->ordinal(id) : static_cast<std::uint32_t>(id);
  }
}

void FetchedNames::copy_names(std::span<const GlobalId> ids, detail::StringPack& names) const {
  names.bytes.clear();
  names.offsets.resize(1);
  std::array<std::uint32_t, 1024> positions{};
  for (std::size_t first = 0; first < ids.size(); first += positions.size()) {
    const std::size_t count = std::min(positions.size(), ids.size() - first);
    find(ids.subspan(first, count), positions.data());
    list().copy_names(std::span(positions).first(count), names);
  }
}

} // namespace pregel
