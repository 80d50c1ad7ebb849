// Values, messages and programs as Boost.Serialization archives. A program includes this file if its Value or Message
// is not trivially copyable, or if it has a serialize() of its own; others compile faster without it.
#pragma once

#include <chrono>
#include <concepts>
#include <cstddef>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include <boost/archive/binary_iarchive.hpp>
#include <boost/archive/binary_oarchive.hpp>
#include <boost/serialization/string.hpp>
#include <boost/serialization/utility.hpp>
#include <boost/serialization/vector.hpp>

#include "core/error.hpp"
#include "pregel/detail/engine/delivery/flat_lists.hpp"
#include "pregel/detail/engine/services/serializable.hpp"
#include "pregel/detail/engine/services/wide_enums.hpp"
#include "pregel/detail/engine/worker_state.hpp"

namespace boost::serialization {

/// Ids go as plain integers, so that any kind of archive keeps them whole.
template <class Archive, class Message>
void serialize(Archive& archive, pregel::DirectMessage<Message>& m, unsigned) {
  std::uint64_t target = number(m.target), sender = number(m.sender);
  archive& target& sender& m.message;
  m.target = pregel::GlobalId{target};
  m.sender = pregel::GlobalId{sender};
}

// These two are as general as Boost's default, so that a program's own overload is preferred.

template <class Archive, class T>
requires std::same_as<T, std::chrono::time_point<typename T::clock, typename T::duration>>
void serialize(Archive& archive, T& time, unsigned) {
  auto ticks = time.time_since_epoch().count();
  archive& ticks;
  if constexpr (Archive::is_loading::value) time = T(typename T::duration(ticks));
}

template <class Archive, class T>
requires std::same_as<T, std::optional<typename T::value_type>>
void serialize(Archive& archive, T& optional, unsigned) {
  bool has_value = optional.has_value();
  archive& has_value;
  if constexpr (Archive::is_loading::value) optional = has_value ? T(std::in_place) : T();
  if (optional) archive&* optional;
}

} // namespace boost::serialization

namespace pregel {

/// \cond INTERNAL
template <class Message>
inline constexpr bool detail::kLacksSerialize<DirectMessage<Message>> = detail::kLacksSerialize<Message>;
/// \endcond

/// How objects of type T become bytes. The engine's headers declare it, so that they can do without Boost.
template <class T>
struct Serialized {
  /// `x` as an archive. Local; throws what serialize() of T throws.
  [[nodiscard]] static std::string write(const T& x) {
    if constexpr (!detail::kLacksSerialize<T>) {
      return archived([&](auto& archive) { archive << x; });
    } else if constexpr (detail::FlatList<T>) {
      std::string bytes;
      detail::append_with_length(bytes, std::as_bytes(std::span(x)));
      return bytes;
    } else {
      return detail::refuse_unserializable<detail::kLacksSerialize<T>>();
    }
  }
  /// Makes `x` what write() was given. Local.
  static void read(const std::string& bytes, T& x) {
    if constexpr (!detail::kLacksSerialize<T>) {
      std::stringbuf in(bytes, std::ios::in);
      boost::archive::binary_iarchive(in, kFlags) >> x;
    } else if constexpr (detail::FlatList<T>) {
      std::span<const std::byte> packed = std::as_bytes(std::span(bytes));
      const std::span<const std::byte> elements = detail::take_with_length(packed);
      if (elements.size() % sizeof(typename T::value_type) != 0)
        throw core::InputError("a saved list is from another version of the program");
      detail::assign_bytes(x, elements);
    }
  }

  /// What serialize() of a program saves: the state that its master() changes. Local.
  [[nodiscard]] static std::string write_state(T& program) {
    return archived([&](auto& archive) { program.serialize(archive, 0U); });
  }
  /// The reverse. Local.
  static void read_state(const std::string& bytes, T& program) {
    std::stringbuf in(bytes, std::ios::in);
    boost::archive::binary_iarchive archive(in, kFlags);
    program.serialize(archive, 0U);
  }

 private:
  // A checkpoint makes an archive for each vertex, so archives do without a stream and its locale.
  static constexpr unsigned kFlags = boost::archive::no_header | boost::archive::no_codecvt;

  template <class Write>
  static std::string archived(Write&& write) {
    std::stringbuf out(std::ios::out);
    {
      boost::archive::binary_oarchive archive(out, kFlags);
      write(archive);
    }
    return out.str();
  }
};

/// A vector of reals has the bytes of its archive, its length and its elements, without the cost of making one.
template <std::floating_point Real>
struct Serialized<std::vector<Real>> {
  /// Local.
  [[nodiscard]] static std::string write(const std::vector<Real>& reals) {
    const std::size_t length = reals.size();
    std::string bytes;
    bytes.reserve(sizeof(length) + length * sizeof(Real));
    bytes.append(reinterpret_cast<const char*>(&length), sizeof(length));
    bytes.append(reinterpret_cast<const char*>(reals.data()), length * sizeof(Real));
    return bytes;
  }
  /// Throws core::InputError for other bytes than those of write(). Local.
  static void read(const std::string& bytes, std::vector<Real>& reals) {
    std::size_t length = 0;
    bytes.copy(reinterpret_cast<char*>(&length), sizeof(length));
    if (length > bytes.size() || bytes.size() != sizeof(length) + length * sizeof(Real))
      throw core::InputError("a saved value is no vector of reals: it is from another version of the program");
    reals.resize(length);
    bytes.copy(reinterpret_cast<char*>(reals.data()), length * sizeof(Real), sizeof(length));
  }
};

} // namespace pregel
