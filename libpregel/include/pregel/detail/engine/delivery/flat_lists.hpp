// Messages that are lists of trivially copyable elements. They travel as their bytes, without an archive.
#pragma once

#include <cstddef>
#include <cstring>
#include <span>
#include <string>
#include <type_traits>
#include <vector>

namespace pregel::detail {

template <class T>
inline constexpr bool kIsFlatList = std::is_same_v<T, std::string>;
template <class Element>
inline constexpr bool kIsFlatList<std::vector<Element>> =
    std::is_trivially_copyable_v<Element>&& std::is_default_constructible_v<Element> && !std::is_pointer_v<Element> &&
    !std::is_same_v<Element, bool>;

template <class T>
concept FlatList = kIsFlatList<T>;

/// Keeps the memory of `list`. Local.
template <FlatList List>
void assign_bytes(List& list, std::span<const std::byte> bytes) {
  list.resize(bytes.size() / sizeof(typename List::value_type));
  if (!bytes.empty()) std::memcpy(static_cast<void*>(list.data()), bytes.data(), bytes.size());
}

/// Appends the number of `bytes`, and then them. Local.
void append_with_length(std::string& packed, std::span<const std::byte> bytes);
/// Takes them from the front of `packed`. InputError if that is too short. Local.
[[nodiscard]] std::span<const std::byte> take_with_length(std::span<const std::byte>& packed);

} // namespace pregel::detail
