// Boost.Serialization writes every enum as an int, which would cut a GlobalId to 32 bits. In binary archives, a value that
// does not fit is written as an escape code and then whole. All others keep their bytes, so earlier archives can be read.
#pragma once

#include <cstdint>
#include <limits>

#include <boost/archive/binary_iarchive.hpp>
#include <boost/archive/binary_oarchive.hpp>

namespace pregel::detail {
inline constexpr int kWideEnumFollows = std::numeric_limits<int>::min();
} // namespace pregel::detail

template <>
struct boost::archive::detail::save_enum_type<boost::archive::binary_oarchive> {
  template <class Enum>
  static void invoke(binary_oarchive& archive, const Enum& value) {
    const auto narrow = static_cast<int>(value);
    const auto wide = static_cast<std::int64_t>(value);
    if (sizeof(Enum) <= sizeof(int) || (wide == narrow && narrow != pregel::detail::kWideEnumFollows))
      archive << narrow;
    else
      archive << pregel::detail::kWideEnumFollows << wide;
  }
};

template <>
struct boost::archive::detail::load_enum_type<boost::archive::binary_iarchive> {
  template <class Enum>
  static void invoke(binary_iarchive& archive, Enum& value) {
    int narrow = 0;
    archive >> narrow;
    std::int64_t wide = narrow;
    if (sizeof(Enum) > sizeof(int) && narrow == pregel::detail::kWideEnumFollows) archive >> wide;
    value = static_cast<Enum>(wide);
  }
};
