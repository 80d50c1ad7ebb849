// Whether Boost.Serialization knows a type, so that one without serialize() gets a short error.
#pragma once

#include <type_traits>
#include <vector>

#include <boost/archive/binary_oarchive.hpp>
#include <boost/serialization/serialization.hpp>

namespace pregel::detail {
namespace free_serialize {

/// As general as Boost's default, which calls the member. A call is ambiguous unless there is a better function than both.
template <class Archive, class T>
void serialize(Archive&, T&, unsigned);

template <class T>
concept Exists = requires(boost::archive::binary_oarchive& archive, T& object,
                          const boost::serialization::version_type version) {
  serialize(archive, object, version);
};

} // namespace free_serialize

struct WithSerialize {
  int serialize;
};
template <class T>
struct SerializeProbe : T, WithSerialize {};

/// False in case of doubt. A member of that name, even a private one, makes the probe's ambiguous.
template <class T>
concept LacksSerialize =
    std::is_class_v<T> && !std::is_final_v<T> &&
    (boost::serialization::implementation_level<T>::value > boost::serialization::primitive_type) &&
    !boost::serialization::is_bitwise_serializable<T>::value && requires {
  &SerializeProbe<T>::serialize;
}
&&!free_serialize::Exists<T>;

template <class T>
inline constexpr bool kLacksSerialize = LacksSerialize<T>;
template <class T>
inline constexpr bool kLacksSerialize<std::vector<T>> = kLacksSerialize<T>;
template <class First, class Second>
inline constexpr bool kLacksSerialize<std::pair<First, Second>> = kLacksSerialize<First> || kLacksSerialize<Second>;

/// Is instantiated once, however many types contain the one that lacks it.
template <bool kLacks>
std::string refuse_unserializable() {
  static_assert(
      !kLacks,
      "a Value or Message that is not trivially copyable needs `template <class Archive> void serialize(Archive& "
      "archive, unsigned)`; a standard container needs its header of <boost/serialization/>");
  return {};
}

} // namespace pregel::detail
