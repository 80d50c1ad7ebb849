// The operations of an aggregator whose type is a program's own. All members are local.
#pragma once

#include <cstring>
#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "pregel/error.hpp"

namespace pregel {
template <class T>
struct Serialized; // serialization.hpp
} // namespace pregel

namespace pregel::detail {

/// A total is null until it is fed.
class CustomReduction {
 public:
  virtual ~CustomReduction() = default;
  virtual void feed(std::shared_ptr<void>& total, const void* value) const = 0;
  virtual void feed_bytes(std::shared_ptr<void>& total, const std::string& bytes) const = 0;
  [[nodiscard]] virtual std::string bytes_of(const void* value) const = 0;
};

template <class T, class Combine>
class TypedReduction final : public CustomReduction {
 public:
  explicit TypedReduction(Combine combine) : combine_(std::move(combine)) {}

  void feed(std::shared_ptr<void>& total, const void* value) const override {
    const T& fed = *static_cast<const T*>(value);
    if (T* const so_far = static_cast<T*>(total.get()))
      *so_far = T(combine_(std::move(*so_far), fed));
    else
      total = std::make_shared<T>(fed);
  }
  void feed_bytes(std::shared_ptr<void>& total, const std::string& bytes) const override {
    T value{};
    if constexpr (std::is_trivially_copyable_v<T>) {
      if (bytes.size() != sizeof value) throw GraphError("the checkpoint has other aggregators than the program");
      std::memcpy(static_cast<void*>(&value), bytes.data(), sizeof value);
    } else {
      Serialized<T>::read(bytes, value);
    }
    feed(total, &value);
  }
  [[nodiscard]] std::string bytes_of(const void* value) const override {
    if constexpr (std::is_trivially_copyable_v<T>)
      return {static_cast<const char*>(value), sizeof(T)};
    else
      return Serialized<T>::write(*static_cast<const T*>(value));
  }

 private:
  Combine combine_;
};

} // namespace pregel::detail
