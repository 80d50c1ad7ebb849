// A table of FlatBuffers, the encoding of the metadata of Arrow's files. Arrow does not install its own readers of these.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <stdexcept>
#include <string_view>
#include <vector>

namespace tables {

/// Fields are given by their numbers in the schema. Those that are absent are zero or empty. Members are local, and throw
/// std::runtime_error for damage.
class FlatTable {
 public:
  /// The root of `bytes`, which must outlive all of its tables.
  explicit FlatTable(std::string_view bytes) : bytes_(bytes), start_(load<std::uint32_t>(0)) {}

  [[nodiscard]] bool exists() const noexcept { return start_ != 0; }
  template <class T>
  [[nodiscard]] T number(std::size_t field) const {
    const std::size_t position = position_of(field);
    return position == 0 ? T{} : load<T>(position);
  }
  [[nodiscard]] FlatTable table(std::size_t field) const { return {bytes_, followed(position_of(field))}; }
  /// A vector of numbers or structs, or a string.
  template <class T>
  [[nodiscard]] std::vector<T> values(std::size_t field) const {
    std::vector<T> all;
    for_each_element(field, sizeof(T), [&](std::size_t position) { all.push_back(load<T>(position)); });
    return all;
  }
  [[nodiscard]] std::vector<FlatTable> tables(std::size_t field) const {
    std::vector<FlatTable> all;
    for_each_element(field, sizeof(std::uint32_t), [&](std::size_t position) {
      all.push_back({bytes_, followed(position)});
    });
    return all;
  }

 private:
  FlatTable(std::string_view bytes, std::size_t start) : bytes_(bytes), start_(start) {}

  template <class T>
  [[nodiscard]] T load(std::size_t position) const {
    if (position > bytes_.size() || bytes_.size() - position < sizeof(T))
      throw std::runtime_error("its metadata are damaged");
    T value{};
    std::memcpy(&value, bytes_.data() + position, sizeof value);
    return value;
  }
  [[nodiscard]] std::size_t followed(std::size_t position) const {
    return position == 0 ? 0 : position + load<std::uint32_t>(position);
  }
  /// 0 if the field is absent. The table begins with the distance to a list of its fields' offsets.
  [[nodiscard]] std::size_t position_of(std::size_t field) const {
    if (!exists()) return 0;
    const std::size_t list = start_ - static_cast<std::size_t>(load<std::int32_t>(start_)), entry = 4 + 2 * field;
    const std::size_t offset = entry < load<std::uint16_t>(list) ? load<std::uint16_t>(list + entry) : 0;
    return offset == 0 ? 0 : start_ + offset;
  }
  template <class Visit>
  void for_each_element(std::size_t field, std::size_t bytes, const Visit& visit) const {
    const std::size_t start = followed(position_of(field));
    const std::size_t count = start == 0 ? 0 : load<std::uint32_t>(start);
    for (std::size_t i = 0; i < count; ++i) visit(start + sizeof(std::uint32_t) + i * bytes);
  }

  std::string_view bytes_;
  std::size_t start_;
};

} // namespace tables
