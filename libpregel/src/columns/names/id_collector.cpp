#include "id_collector.hpp"

#include <algorithm>
#include <array>

#include "core/detail/threads/memory_budget.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/phases.hpp"
#include "graph/keys/key_sort.hpp"
#include "numbering.hpp"

namespace pregel {

using detail::NameList;

IdCollector::IdCollector(int threads, NameOrder order) : numbers_(threads), scratch_(threads) {
  if (order == NameOrder::signed_numbers) std::call_once(form_is_chosen_, [&] { form_ = NameForm::signed_number; });
}

IdCollector::IdCollector(int threads, const NameDirectory& known) : numbers_(threads), scratch_(threads) {
  std::call_once(form_is_chosen_, [&] { form_ = known.local_list().form; });
}

IdCollector::~IdCollector() = default;

template <class Key>
void IdCollector::add_in_form(int thread, std::span<const std::string_view> names, KeyTable<Key>& table,
                              std::vector<Key>& keys, std::uint32_t* numbers) {
  Scratch& scratch = scratch_[thread];
  std::vector<std::uint32_t>& misfits = scratch.places_of_texts;
  misfits.clear();
  keys.resize(names.size());
  const NameForm form = form_;
  std::size_t count = 0;
  for (std::uint32_t i = 0; i < names.size(); ++i) {
    if (key_for(names[i], form, keys[count]))
      ++count;
    else
      misfits.push_back(i);
  }
  table.number(thread, std::span(keys).first(count), numbers);
  if (misfits.empty()) return;

  scratch.texts.clear();
  for (const std::uint32_t i : misfits) scratch.texts.push_back(TextKey::of(names[i]));
  scratch.numbers.resize(misfits.size());
  text_table_.number(thread, scratch.texts, scratch.numbers.data());
  for (std::size_t i = names.size(), left = misfits.size(); left != 0;) { // merges the two lists from their ends
    --i;
    numbers[i] = misfits[left - 1] == i ? scratch.numbers[--left] : numbers[--count];
  }
}

void IdCollector::add_names(int thread, std::span<const std::string_view> names, std::uint32_t* numbers) {
  if (names.empty()) return;
  std::call_once(form_is_chosen_, [&] { form_ = usual_form_of(names); });
  const auto lock = lock_tables();
  Scratch& scratch = scratch_[thread];
  if (form_ == NameForm::text)
    add_in_form(thread, names, text_table_, scratch.texts, numbers);
  else if (form_ == NameForm::signed_number)
    add_in_form(thread, names, word_table_, scratch.words, numbers);
  else
    add_in_form(thread, names, wide_table_, scratch.wide_words, numbers);
}

void IdCollector::add_signed(int thread, std::span<const std::int64_t> ids, std::uint32_t* numbers) {
  std::vector<WordKey>& keys = scratch_[thread].words;
  keys.resize(ids.size());
  std::ranges::transform(ids, keys.begin(), key_of_signed);
  const auto lock = lock_tables();
  word_table_.number(thread, keys, numbers);
}

std::shared_lock<std::shared_mutex> IdCollector::lock_tables() {
  constexpr std::size_t kFewestKeys = 256, kMostKeys = 16384; // between two looks
  if (!may_spill_ || core::detail::memory_limit() == core::detail::kNoLimit) return {};
  std::shared_lock shared(tables_mutex_, std::defer_lock);
  if (std::size_t due = next_look_; numbers_.bound() >= due) {
    const std::scoped_lock lock(spill_mutex_); // other threads wait here, and so leave the tables
    if (next_look_ == due && are_tables_too_large()) {
      const std::scoped_lock alone_in_tables(tables_mutex_);
      core::ThreadTeam alone(1);
      take_keys(alone);
      begin_run();
    }
    if (next_look_ == due)
      next_look_ = numbers_.bound() + std::clamp((numbers_.bound() - first_number_) / 8, kFewestKeys, kMostKeys);
  }
  shared.lock();
  return shared;
}

/// A table that doubles stops at half of the room. Longer runs repeat fewer names, so one kind of keys of a fixed size gets
/// all its slots at once.
void IdCollector::begin_run() {
  const std::size_t all = words_.size + wide_words_.size + texts_.size;
  const bool has_words = words_.size == all, has_wide_words = wide_words_.size == all;
  spill_keys();
  const std::uint64_t bytes = core::detail::bytes_for_a_part() / 8 * 7;
  reserved_keys_ = has_words ? word_table_.reserve(bytes) : has_wide_words ? wide_table_.reserve(bytes) : 0;
}

/// A table doubles when it is three quarters full, and asks for all of its new slots at once. Texts grow by an eighth
/// until the next look.
bool IdCollector::are_tables_too_large() const {
  constexpr std::size_t kSlot = sizeof(NumberedKey<WideKey>); // no kind has larger ones
  const std::size_t keys = numbers_.bound() - first_number_;
  if (keys < reserved_keys_ && word_table_.is_used() != wide_table_.is_used() && !text_table_.is_used()) return false;
  const std::uint64_t slots = 2 * kSlot * keys * 4 / 3, texts = text_table_.text_bytes();
  return !core::detail::make_room(slots + texts / 8) && core::detail::is_short_of_memory() &&
         slots + texts >= core::detail::bytes_for_a_part();
}

void IdCollector::spill_keys() {
  const SpilledKeys::Run run{std::exchange(first_number_, numbers_.bound()), numbers_.bound()};
  numbers_.skip_to_bound();
  spilled_.add(std::exchange(words_, {}), NameForm::signed_number, run);
  if (const KeySet<WideKey> keys = std::exchange(wide_words_, {}); keys.size != 0) spilled_.add(keys, form_, run);
  spilled_.add(std::exchange(texts_, {}), NameForm::text, run);
}

bool IdCollector::numbers_on_disk(const core::Communicator& comm, NameForm form) {
  const auto lacks_room = [&] {
    std::uint64_t letters = form == NameForm::text ? wide_words_.size * sizeof(NameBuffer) : 0;
    for (const auto& piece : texts_.pieces)
      for (const NumberedKey<TextKey>& one : piece) letters += one.key.size;
    const std::uint64_t bytes =
        bytes_to_number(words_.size + wide_words_.size + texts_.size, letters, form, comm.size());
    return !core::detail::make_room(bytes) && bytes >= core::detail::bytes_for_a_part();
  };
  const bool is_limited = may_spill_ && core::detail::memory_limit() != core::detail::kNoLimit;
  const int wants = core::agree(comm, [&] { return !spilled_.pieces.empty() || (is_limited && lacks_room()) ? 1 : 0; });
  if (core::all_reduce_value(comm, wants, core::Reduce::max) == 0) return false;
  // Keys that are on disk already leave no choice.
  const bool can = core::agree(comm, [] { return core::detail::use_disk(); });
  return core::all_reduce_value(comm, !spilled_.pieces.empty() ? 2 : can ? 0 : 1, core::Reduce::max) != 1;
}

core::UntouchedVector<std::uint32_t> IdCollector::add_all(std::size_t count,
                                                          core::FunctionRef<std::string_view(std::size_t)> name_at,
                                                          core::ThreadTeam& team) {
  constexpr std::size_t kNamesAtATime = 2048;
  core::UntouchedVector<std::uint32_t> numbers(count);
  team.for_blocks(count, kNamesAtATime, [&](int thread, std::size_t begin, std::size_t end) {
    std::vector<std::string_view> names(end - begin);
    for (std::size_t i = begin; i < end; ++i) names[i - begin] = name_at(i);
    add_names(thread, names, numbers.data() + begin);
  });
  return numbers;
}

void IdCollector::take_keys(core::ThreadTeam& team) {
  words_ = word_table_.take_keys(team);
  wide_words_ = wide_table_.take_keys(team);
  texts_ = text_table_.take_keys(team);
}

std::optional<NameForm> IdCollector::narrowest_form() const {
  if (texts_.size != 0 || spilled_.text) return NameForm::text;
  return wide_words_.size != 0 || spilled_.has_wide_words ? std::optional(form_) : std::nullopt;
}

void IdCollector::convert_to_texts(core::ThreadTeam& team) {
  const KeySet<WideKey> packed = std::exchange(wide_words_, {});
  const auto letters = std::make_shared<Arena<char>>(team.size());
  const auto keys = std::make_shared<core::UntouchedVector<NumberedKey<TextKey>>>(packed.size);
  std::vector<std::size_t> firsts{0};
  for (const auto& piece : packed.pieces) firsts.push_back(firsts.back() + piece.size());
  team.for_blocks(packed.pieces.size(), 1, [&](int thread, std::size_t p, std::size_t) {
    NameBuffer buffer{};
    std::size_t next = firsts[p];
    for (const NumberedKey<WideKey>& one : packed.pieces[p]) {
      const std::string_view name = name_of(one.key, form_, buffer);
      char* const copy = letters->take(thread, name.size());
      (*keys)[next++] = {TextKey::of({copy, name.copy(copy, name.size())}), one.number};
    }
  });
  texts_.add(*keys, keys);
  texts_.texts.push_back(letters);
}

template <class Visit>
decltype(auto) IdCollector::with_keys(NameForm form, const Visit& visit) {
  if (form == NameForm::text) return visit(texts_);
  if (form == NameForm::signed_number) return visit(words_);
  return visit(wide_words_);
}

NameList IdCollector::sort_locally(NameOrder order, core::ThreadTeam& team,
                                   core::UntouchedVector<std::uint32_t>& positions) {
  take_keys(team);
  const NameForm form =
      order == NameOrder::signed_numbers ? NameForm::signed_number : narrowest_form().value_or(NameForm::text);
  if (form == NameForm::text) convert_to_texts(team);
  return with_keys(form, [&]<class Key>(KeySet<Key>& keys) {
    RankedKeys<Key> ranked = rank_keys(std::exchange(keys, {}), team);
    positions = std::move(ranked.positions);
    return NameList::of(form, std::move(ranked.keys), team);
  });
}

NameDirectory IdCollector::make_directory(const core::Communicator& comm, NameOrder order, core::ThreadTeam& team,
                                          IdsOfNumbers& ids) {
  const core::detail::InPhase phase(core::detail::Phase::numbering);
  take_keys(team);
  NameForm form = NameForm::signed_number;
  if (order == NameOrder::bytewise) {
    const std::optional<NameForm> mine = narrowest_form();
    constexpr int kAboveAll = 255;
    std::array<int, 2> least_and_minus_most{kAboveAll, kAboveAll};
    if (mine) least_and_minus_most = {static_cast<int>(*mine), -static_cast<int>(*mine)};
    core::all_reduce(comm, std::span<int>(least_and_minus_most), core::Reduce::min);
    const auto [least, minus_most] = least_and_minus_most;
    form = least == -minus_most ? static_cast<NameForm>(least) : NameForm::text;
  }
  const bool on_disk = numbers_on_disk(comm, form);
  core::agree(comm, [&] {
    if (form == NameForm::signed_number && narrowest_form() == NameForm::text)
      throw core::InputError("'" + (spilled_.text ? *spilled_.text : std::string(texts_.pieces[0][0].key.text())) +
                             "' is no plain integer of 64 bits, as the other ids of the graph are");
    if (on_disk) spill_keys();
    if (!on_disk && form == NameForm::text) convert_to_texts(team);
  });
  if (on_disk) return number_spilled_keys(comm, spilled_, numbers_.bound(), form, team, ids);
  return with_keys(form, [&](auto& keys) { return number_keys(comm, std::exchange(keys, {}), form, team, ids); });
}

IdsOfNumbers IdCollector::look_up(const core::Communicator& comm, const NameDirectory& known, core::ThreadTeam& team) {
  take_keys(team);
  return with_keys(form_, [&](const auto& keys) { return look_up_keys(comm, keys, known, team); });
}

std::string IdCollector::name_of_number(std::uint32_t number) const {
  std::string name;
  const auto search = [&]<class Key>(const KeySet<Key>& keys) {
    NameBuffer buffer{};
    for (const auto& piece : keys.pieces) {
      const auto found = std::ranges::find(piece, number, &NumberedKey<Key>::number);
      if (found != piece.end()) name = name_of(found->key, form_, buffer);
    }
  };
  search(words_);
  search(wide_words_);
  search(texts_);
  return name;
}

} // namespace pregel
