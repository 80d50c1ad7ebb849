// The sample sort of numbering.hpp for more keys than memory holds. Splitters cut the interval of each rank into one for
// each pass:
//
//   1. The keys are read in batches, and written again by pass.
//   2. Each pass sorts its keys as usual. The distinct ones, and the place of each key among them, go to disk.
//   3. The directory and the table of ids are put together from front to back.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "core/detail/threads/memory_budget.hpp"
#include "interval_requests.hpp"
#include "numbering.hpp"
#include "spilled_keys.hpp"

namespace pregel {
namespace {

/// What a piece takes in a pass, where its keys are held about three times.
std::uint64_t bytes_in_a_pass(const StoredNames& names, NameForm form) {
  const std::uint64_t letters = names.form() == form ? names.letters() : names.size() * sizeof(NameBuffer);
  return 3 * bytes_to_number(names.size(), letters, form, 1);
}

/// Members are collective unless marked.
template <class Key>
class NumberingInPasses {
 public:
  NumberingInPasses(const core::Communicator& comm, NameForm form, core::ThreadTeam& team)
      : comm_(comm),
        form_(form),
        team_(team),
        ranks_(static_cast<std::size_t>(comm.size())),
        room_(core::all_reduce_value(comm, core::detail::bytes_for_a_part(), core::Reduce::min)) {}

  [[nodiscard]] NameDirectory run(SpilledKeys& keys, std::size_t number_bound, IdsOfNumbers& ids) {
    choose_splitters(keys);
    core::agree(comm_, [&] {
      ExtentFile of_names, of_numbers;
      while (!keys.pieces.empty()) deal_batch(keys.pieces, of_names, of_numbers);
    });
    ExtentFile of_places, of_names;
    for (std::size_t pass = 0; pass < passes_; ++pass) sort_pass(pass, of_places, of_names);
    NameDirectory directory(comm_, core::agree(comm_, [&] { return joined_names(); }));
    core::agree(comm_, [&] { ids = joined_ids(number_bound, directory.first_ids()); });
    return directory;
  }

 private:
  /// The keys of one batch in one pass.
  struct Share {
    StoredNames names;
    Extent<std::uint32_t> numbers;
    Extent<GlobalId> places; // a rank, and below it the position there in 32 bits
  };
  struct Batch {
    std::vector<Share> by_pass;
    SpilledKeys::Run runs; // from the beginning of its first one to the end of its last
  };

  void choose_splitters(SpilledKeys& keys) {
    constexpr std::size_t kSamplesOfAnInterval = 256;
    std::uint64_t bytes = 0;
    for (const SpilledKeys::Piece& piece : keys.pieces) bytes += bytes_in_a_pass(piece.names, form_);
    passes_ = core::all_reduce_value(comm_, bytes, core::Reduce::max) / room_ + 1;
    const std::uint64_t all = core::all_reduce_value<std::uint64_t>(comm_, keys.sample.size(), core::Reduce::sum);
    const std::size_t distance = all / (kSamplesOfAnInterval * passes_ * ranks_) + 1;
    const auto key_at = [&](std::size_t i) {
      Key key{};
      (void)key_for(keys.sample[i * distance], form_, key);
      return key;
    };
    const std::size_t count = (keys.sample.size() + distance - 1) / distance;
    samples_ = gather_names(comm_, detail::NameList::of(form_, count, key_at, team_));
    splitters_ = splitters_of(keys_in<Key>(samples_), passes_ * ranks_);
  }

  /// Numbered from 0 on. Local.
  [[nodiscard]] KeySet<Key> read_keys(std::span<const StoredNames* const> stored) const {
    std::size_t names = 0, letters = 0;
    for (const StoredNames* const some : stored) {
      names += some->size();
      letters += some->letters();
    }
    if (names >= kNoNumber) throw core::InputError("a rank has to sort 2^32 ids: use more ranks");
    const auto list = std::make_shared<detail::NameList>(list_with_room(form_, names, letters));
    for (const StoredNames* const some : stored) {
      if (some->form() == form_) {
        some->append_to(*list);
        continue;
      }
      detail::NameList packed{.form = some->form()};
      some->append_to(packed);
      NameBuffer buffer{};
      for (std::size_t i = 0; i < packed.size(); ++i) list->texts.add(packed.name_at(i, buffer));
    }
    const auto key_at = [&](std::size_t i) { return list->key_at<Key>(i); };
    KeySet<Key> keys = numbered_keys<Key>(names, key_at, team_);
    if (form_ == NameForm::text) keys.texts.push_back(list);
    return keys;
  }

  /// Takes pieces from the front. Local.
  void deal_batch(std::deque<SpilledKeys::Piece>& pieces, ExtentFile& of_names, ExtentFile& of_numbers) {
    std::vector<const StoredNames*> stored;
    core::UntouchedVector<std::uint32_t> numbers;
    for (std::uint64_t bytes = 0; bytes < room_ && stored.size() < pieces.size();) {
      const SpilledKeys::Piece& piece = pieces[stored.size()];
      stored.push_back(&piece.names);
      bytes += bytes_in_a_pass(piece.names, form_);
      numbers.resize(numbers.size() + piece.numbers.size());
      piece.numbers.read_into(&numbers[numbers.size() - piece.numbers.size()]);
    }
    Batch& batch = batches_.emplace_back(Batch{{}, {pieces.front().run.begin, pieces[stored.size() - 1].run.end}});
    const KeySet<Key> keys = read_keys(stored);
    pieces.erase(pieces.begin(), pieces.begin() + std::ssize(stored));

    const GroupedKeys<Key> grouped = group_by_splitters<Key>(keys, splitters_, team_);
    std::vector<std::uint32_t> chosen; // among the grouped keys
    for (std::size_t pass = 0; pass < passes_; ++pass) {
      chosen.clear();
      for (std::size_t group = pass; group + 1 < grouped.bounds.size(); group += passes_)
        for (std::size_t i = grouped.bounds[group]; i < grouped.bounds[group + 1]; ++i)
          chosen.push_back(static_cast<std::uint32_t>(i));
      const auto key_at = [&](std::size_t i) { return grouped.keys[chosen[i]].key; };
      const StoredNames names(detail::NameList::of(form_, chosen.size(), key_at, team_), of_names);
      for (std::uint32_t& one : chosen) one = numbers[grouped.keys[one].number];
      batch.by_pass.push_back({names, of_numbers.write(chosen), {}});
    }
  }

  void sort_pass(std::size_t pass, ExtentFile& of_places, ExtentFile& of_names) {
    std::vector<const StoredNames*> stored;
    stored.reserve(batches_.size());
    for (const Batch& batch : batches_) stored.push_back(&batch.by_pass[pass].names);
    std::vector<Key> of_ranks; // where their intervals begin
    for (std::size_t next = passes_; next <= splitters_.size(); next += passes_)
      of_ranks.push_back(splitters_[next - 1]);
    IntervalRequests<Key> requests(comm_, core::agree(comm_, [&] { return read_keys(stored); }), of_ranks, form_,
                                   team_);

    std::vector<std::uint64_t> first_places = core::all_gather(comm_, own_names_);
    for (std::size_t rank = 0; rank < ranks_; ++rank) first_places[rank] |= rank << 32U;
    core::agree(comm_, [&] {
      own_names_ += requests.arrived.keys.size();
      if (own_names_ >= kNoNumber) throw core::InputError("a rank has to sort 2^32 ids: use more ranks");
      sorted_.emplace_back(detail::NameList::of(form_, std::move(requests.arrived.keys), team_), of_names);
      requests.arrived.texts.clear();
    });
    const IdsOfNumbers places = requests.ids(first_places);
    core::agree(comm_, [&] {
      for (std::size_t first = 0; Batch & batch : batches_) {
        Share& share = batch.by_pass[pass];
        share.places = of_places.write(std::span(places).subspan(first, share.numbers.size()));
        share.names = {};
        first += share.numbers.size();
      }
    });
  }

  /// Local, as the next.
  [[nodiscard]] detail::NameList joined_names() {
    std::size_t letters = 0;
    for (const StoredNames& names : sorted_) letters += names.letters();
    const core::detail::OnlyReserving reserving;
    detail::NameList list = list_with_room(form_, own_names_, letters);
    for (StoredNames& names : sorted_) {
      std::exchange(names, {}).append_to(list);
      list.finish();
    }
    return list;
  }

  /// A batch has only numbers of its runs, so the table is written in a window that moves on.
  [[nodiscard]] IdsOfNumbers joined_ids(std::size_t number_bound, std::span<const std::uint64_t> first_ids) {
    const core::detail::OnlyReserving reserving;
    IdsOfNumbers ids;
    ids.reserve(number_bound);
    for (Batch& batch : batches_) {
      core::detail::allow_on_disk(ids, std::min(ids.size(), batch.runs.begin));
      ids.resize(batch.runs.end, kNoVertex);
      for (const Share& share : std::exchange(batch.by_pass, {})) {
        const core::UntouchedVector<std::uint32_t> numbers = share.numbers.read();
        const core::UntouchedVector<GlobalId> places = share.places.read();
        for (std::size_t i = 0; i < numbers.size(); ++i) {
          const std::uint64_t place = number(places[i]);
          ids[numbers[i]] = GlobalId{first_ids[place >> 32U] + static_cast<std::uint32_t>(place)};
        }
      }
    }
    ids.resize(number_bound, kNoVertex);
    core::detail::allow_on_disk(ids);
    return ids;
  }

  const core::Communicator& comm_;
  NameForm form_;
  core::ThreadTeam& team_;
  std::size_t ranks_;
  std::uint64_t room_; // of a pass
  std::size_t passes_ = 1;
  detail::NameList samples_;
  std::vector<Key> splitters_; // interval i is that of rank i / passes_ in pass i % passes_
  std::vector<Batch> batches_;
  std::vector<StoredNames> sorted_; // by pass
  std::uint64_t own_names_ = 0;     // in these
};

} // namespace

NameDirectory number_spilled_keys(const core::Communicator& comm, SpilledKeys& keys, std::size_t number_bound,
                                  NameForm form, core::ThreadTeam& team, IdsOfNumbers& ids) {
  return with_key_of(
      form, [&]<class Key>(Key) { return NumberingInPasses<Key>(comm, form, team).run(keys, number_bound, ids); });
}

} // namespace pregel
