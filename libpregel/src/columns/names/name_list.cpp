#include "name_list.hpp"

#include <algorithm>
#include <array>
#include <numeric>

#include "core/mpi/collectives.hpp"
#include "exchange/string_exchange.hpp"

namespace pregel {

NameForm usual_form_of(std::span<const std::string_view> names) noexcept {
  constexpr std::size_t kSampledNames = 64;
  names = names.first(std::min(names.size(), kSampledNames));
  NameForm best = NameForm::text;
  std::ptrdiff_t most = std::ssize(names) / 2;
  for (const NameForm form : {NameForm::uuid, NameForm::upper_uuid, NameForm::hex, NameForm::upper_hex}) {
    WideKey key{};
    const std::ptrdiff_t count = std::ranges::count_if(names, [&](auto name) { return key_for(name, form, key); });
    if (count <= most) continue;
    best = form;
    most = count;
  }
  return best;
}

} // namespace pregel

namespace pregel::detail {

void NameList::finish() const {
  core::detail::allow_on_disk(texts.bytes);
  core::detail::allow_on_disk(texts.offsets);
  core::detail::allow_on_disk(words);
  core::detail::allow_on_disk(wide_words);
}

// A loop for each step, so that the cache misses of a batch overlap.
void NameList::copy_names(std::span<const std::uint32_t> positions, StringPack& names) const {
  constexpr std::size_t kAtATime = 64;
  with_key_of(form, [&]<class Key>(Key) {
    std::array<Key, kAtATime> keys{};
    NameBuffer buffer{};
    for (std::size_t first = 0; first < positions.size(); first += kAtATime) {
      const std::span<const std::uint32_t> some =
          positions.subspan(first, std::min(kAtATime, positions.size() - first));
      for (std::size_t i = 0; i < some.size(); ++i) keys[i] = some[i] == kNoNumber ? Key{} : key_at<Key>(some[i]);
      if constexpr (std::same_as<Key, TextKey>) {
        for (std::size_t i = 0; i < some.size(); ++i) __builtin_prefetch(keys[i].data);
      }
      for (std::size_t i = 0; i < some.size(); ++i)
        names.add(some[i] == kNoNumber ? std::string_view() : name_of(keys[i], form, buffer));
    }
  });
}

StringPack NameList::names_at(std::span<const std::uint32_t> positions, core::ThreadTeam& team) const {
  constexpr std::size_t kBlock = 8192;
  const auto for_each_name = [&](const auto& visit) {
    team.for_blocks(positions.size(), kBlock, [&](int, std::size_t begin, std::size_t end) {
      NameBuffer buffer{};
      for (std::size_t i = begin; i < end; ++i)
        visit(i, positions[i] == kNoNumber ? std::string_view() : name_at(positions[i], buffer));
    });
  };
  StringPack pack;
  pack.offsets.resize(positions.size() + 1);
  for_each_name([&](std::size_t i, std::string_view name) { pack.offsets[i + 1] = name.size(); });
  std::partial_sum(pack.offsets.begin(), pack.offsets.end(), pack.offsets.begin());
  pack.bytes.resize(pack.offsets.back());
  for_each_name(
      [&](std::size_t i, std::string_view name) { std::ranges::copy(name, pack.bytes.data() + pack.offsets[i]); });
  return pack;
}

StringPack NameList::all_names(core::ThreadTeam& team) const {
  std::vector<std::uint32_t> positions(size());
  std::iota(positions.begin(), positions.end(), 0U);
  return names_at(positions, team);
}

NameDelivery exchange_names(const core::Communicator& comm, NameList names, std::span<const std::size_t> counts) {
  if (names.form == NameForm::text) {
    StringDelivery delivery = exchange_strings(comm, std::move(names.texts), counts);
    return {{.texts = std::move(delivery.strings)}, std::move(delivery.counts)};
  }
  core::ExchangeCounts exchange;
  exchange.update(comm, counts);
  const auto replace_by_arrivals = [&]<class Key>(core::UntouchedVector<Key>& keys) {
    core::UntouchedVector<Key> arrived(exchange.receive_total);
    core::all_to_all_varying(comm, keys.data(), arrived.data(), exchange);
    keys = std::move(arrived);
  };
  if (names.form == NameForm::signed_number)
    replace_by_arrivals(names.words);
  else
    replace_by_arrivals(names.wide_words);
  return {std::move(names), std::move(exchange.receive_counts)};
}

NameList gather_names(const core::Communicator& comm, const NameList& mine) {
  const auto gathered = [&]<class Key>(const core::UntouchedVector<Key>& keys) {
    const std::vector<Key> all = core::all_gather_varying<Key>(comm, keys);
    return core::UntouchedVector<Key>(all.begin(), all.end());
  };
  if (mine.form == NameForm::text) return {.texts = gather_strings(comm, mine.texts)};
  if (mine.form == NameForm::signed_number) return {.form = mine.form, .words = gathered(mine.words)};
  return {.form = mine.form, .wide_words = gathered(mine.wide_words)};
}

} // namespace pregel::detail
