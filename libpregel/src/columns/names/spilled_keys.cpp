#include "spilled_keys.hpp"

#include <algorithm>
#include <vector>

namespace pregel {

StoredNames::StoredNames(const detail::NameList& names, ExtentFile& file)
    : form_(names.form),
      letters_(file.write(names.texts.bytes)),
      ends_(file.write(std::span(names.texts.offsets).subspan(1))),
      words_(file.write(names.words)),
      wide_words_(file.write(names.wide_words)) {}

void StoredNames::append_to(detail::NameList& names) const {
  const auto append = [](const auto& extent, auto& items) {
    const std::size_t before = items.size();
    items.resize(before + extent.size());
    extent.read_into(items.data() + before);
    return std::span(items).subspan(before);
  };
  const std::uint64_t letters_before = names.texts.bytes.size();
  append(letters_, names.texts.bytes);
  for (std::uint64_t& end : append(ends_, names.texts.offsets)) end += letters_before;
  append(words_, names.words);
  append(wide_words_, names.wide_words);
}

detail::NameList list_with_room(NameForm form, std::size_t names, std::size_t letters) {
  detail::NameList list{.form = form};
  if (form == NameForm::text) {
    list.texts.bytes.reserve(letters);
    list.texts.offsets.reserve(names + 1);
  } else if (form == NameForm::signed_number) {
    list.words.reserve(names);
  } else {
    list.wide_words.reserve(names);
  }
  return list;
}

/// The first of `keys`: at least one, and no more than are cheap to copy.
template <class Key>
static std::span<const NumberedKey<Key>> front_of(std::span<const NumberedKey<Key>> keys) {
  if constexpr (std::same_as<Key, TextKey>) {
    constexpr std::size_t kMostLetters = std::size_t{2} << 20U;
    std::size_t count = 0;
    for (std::size_t letters = 0; count < keys.size() && letters < kMostLetters; ++count)
      letters += keys[count].key.size;
    return keys.first(count);
  } else {
    return keys;
  }
}

// A piece has the keys of a range of hashes, so its first ones are a random sample.
template <class Key>
void SpilledKeys::add(const KeySet<Key>& keys, NameForm form, Run run) {
  constexpr std::size_t kSamplesOfAPiece = 8;
  core::ThreadTeam alone(1);
  std::vector<std::uint32_t> numbers;
  NameBuffer buffer{};
  for (const std::span<const NumberedKey<Key>> piece : keys.pieces) {
    for (std::size_t done = 0; done < piece.size(); done += numbers.size()) {
      const std::span<const NumberedKey<Key>> some = front_of(piece.subspan(done));
      const auto key_at = [&](std::size_t i) { return some[i].key; };
      numbers.resize(some.size());
      for (std::size_t i = 0; i < some.size(); ++i) numbers[i] = some[i].number;
      pieces.push_back({{detail::NameList::of(form, some.size(), key_at, alone), file_}, file_.write(numbers), run});
    }
    for (std::size_t i = 0; i < std::min(kSamplesOfAPiece, piece.size()); ++i)
      sample.add(name_of(piece[i].key, form, buffer));
    if (form == NameForm::text) text = name_of(piece[0].key, form, buffer);
    has_wide_words = has_wide_words || std::same_as<Key, WideKey>;
  }
}

template void SpilledKeys::add(const KeySet<WordKey>&, NameForm, Run);
template void SpilledKeys::add(const KeySet<WideKey>&, NameForm, Run);
template void SpilledKeys::add(const KeySet<TextKey>&, NameForm, Run);

} // namespace pregel
