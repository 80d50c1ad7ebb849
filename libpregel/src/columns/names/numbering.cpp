#include "numbering.hpp"

#include <algorithm>
#include <numeric>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "graph/keys/key_sort.hpp"
#include "graph/sample_count.hpp"
#include "interval_requests.hpp"

namespace pregel {
namespace {

using detail::NameList;

constexpr std::size_t kKeysOfAThread = std::size_t{1} << 14;

/// The same samples on all ranks. Collective.
template <class Key>
NameList samples_of_all_ranks(const core::Communicator& comm, const KeySet<Key>& keys, NameForm form,
                              core::ThreadTeam& team) {
  if (comm.size() == 1) return {.form = form};
  const std::uint64_t total = core::all_reduce_value<std::uint64_t>(comm, keys.size, core::Reduce::sum);
  const std::uint64_t wanted = static_cast<std::uint64_t>(comm.size()) * detail::samples_per_rank(comm.size());
  const std::vector<Key> sample =
      sample_of(keys, std::max<std::uint64_t>(1, total / wanted), static_cast<std::uint64_t>(comm.rank()));
  const auto key_at = [&](std::size_t i) { return sample[i]; };
  return gather_names(comm, NameList::of(form, sample.size(), key_at, team));
}

} // namespace

template <class Key>
NameDirectory number_keys(const core::Communicator& comm, KeySet<Key> keys, NameForm form, core::ThreadTeam& team,
                          IdsOfNumbers& ids) {
  const NameList samples = samples_of_all_ranks(comm, keys, form, team);
  const std::vector<Key> splitters = splitters_of(keys_in<Key>(samples), static_cast<std::size_t>(comm.size()));
  IntervalRequests<Key> requests(comm, std::move(keys), splitters, form, team);
  NameList mine = core::agree(comm, [&] { return NameList::of(form, std::move(requests.arrived.keys), team); });
  requests.arrived.texts.clear();
  NameDirectory directory(comm, std::move(mine));
  ids = requests.ids(directory.first_ids());
  return directory;
}

// Between ranks, the keys that arrive take as much again, and each text is held as it was sent and as it has arrived.
std::uint64_t bytes_to_number(std::uint64_t keys, std::uint64_t letters, NameForm form, int ranks) {
  const std::uint64_t key_bytes = with_key_of(form, []<class Key>(Key) { return sizeof(NumberedKey<Key>); });
  const std::uint64_t alone = keys * (key_bytes + 2 * sizeof(std::uint32_t)) + letters;
  return ranks == 1 ? alone : 2 * alone;
}

template <class Key>
IdsOfNumbers look_up_keys(const core::Communicator& comm, KeySet<Key> keys, const NameDirectory& known,
                          core::ThreadTeam& team) {
  // An interval begins with the first name of its rank. A rank without names has that of the next one, and so gets none.
  const NameList& mine = known.local_list();
  const auto key_at = [&](std::size_t i) { return mine.key_at<Key>(i); };
  const NameList firsts = gather_names(comm, NameList::of(mine.form, mine.size() == 0 ? 0 : 1, key_at, team));
  const std::span<const std::uint64_t> first_ids = known.first_ids();
  std::vector<Key> splitters;
  for (std::size_t rank = 0, next = 0; next < firsts.size(); ++rank) {
    if (rank > 0) splitters.push_back(firsts.key_at<Key>(next));
    if (first_ids[rank] < first_ids[rank + 1]) ++next;
  }

  IntervalRequests<Key> requests(comm, std::move(keys), splitters, mine.form, team);
  RankedKeys<Key>& asked = requests.arrived;
  core::UntouchedVector<std::uint32_t> found(asked.keys.size());
  team.for_blocks(found.size(), kKeysOfAThread, [&](int, std::size_t begin, std::size_t end) {
    for (std::size_t i = begin, position = 0; i < end; ++i) {
      position = position_for(mine, asked.keys[i], position);
      const bool is_known = position < mine.size() && key_at(position) == asked.keys[i];
      found[i] = is_known ? static_cast<std::uint32_t>(position) : kNoNumber;
    }
  });
  team.for_blocks(asked.positions.size(), kKeysOfAThread, [&](int, std::size_t begin, std::size_t end) {
    for (std::uint32_t& position : std::span(asked.positions).subspan(begin, end - begin))
      if (position != kNoNumber) position = found[position];
  });
  return requests.ids(first_ids);
}

#define SUPERSTEP_NUMBERING_OF(Key)                                                                       \
  template NameDirectory number_keys(const core::Communicator&, KeySet<Key>, NameForm, core::ThreadTeam&, \
                                     IdsOfNumbers&);                                                      \
  template IdsOfNumbers look_up_keys(const core::Communicator&, KeySet<Key>, const NameDirectory&, core::ThreadTeam&);
SUPERSTEP_NUMBERING_OF(WordKey)
SUPERSTEP_NUMBERING_OF(WideKey)
SUPERSTEP_NUMBERING_OF(TextKey)
#undef SUPERSTEP_NUMBERING_OF

} // namespace pregel
