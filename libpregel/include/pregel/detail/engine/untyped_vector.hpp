// The engine's arrays of values and messages. Allocation, growth and reordering work on bytes and are compiled once; only
// the access to an element depends on its type. Large arrays lie on huge pages. All members are local.
#pragma once

#include <cstddef>
#include <new>
#include <span>
#include <type_traits>
#include <utility>

namespace pregel::detail {

/// What an UntypedVector knows of its elements.
struct ElementTraits {
  std::size_t bytes = 0;
  std::size_t alignment = 0;
  /// Constructs elements from `next` up to `end`, and advances `next` past each.
  void (*construct)(std::byte*& next, const std::byte* end) = nullptr;
  void (*move_construct)(std::byte* from, std::byte* to) = nullptr; ///< null: copy the bytes
  void (*destroy)(std::byte* element) = nullptr;                    ///< null: nothing to do
};

template <class T>
[[nodiscard]] constexpr ElementTraits traits_of_elements() {
  ElementTraits traits{sizeof(T), alignof(T)};
  if constexpr (std::is_default_constructible_v<T>) {
    traits.construct = [](std::byte*& next, const std::byte* end) {
      if constexpr (std::is_trivially_destructible_v<T>) { // without a store to `next`, the loop is vectorised
        const std::size_t count = static_cast<std::size_t>(end - next) / sizeof(T);
        T* const first = reinterpret_cast<T*>(next);
        for (std::size_t i = 0; i < count; ++i) ::new (static_cast<void*>(first + i)) T();
        next += count * sizeof(T);
      } else {
        for (; next != end; next += sizeof(T)) ::new (static_cast<void*>(next)) T();
      }
    };
  }
  if constexpr (!std::is_trivially_copyable_v<T>) {
    traits.move_construct = [](std::byte* from, std::byte* to) {
      ::new (static_cast<void*>(to)) T(std::move(*reinterpret_cast<T*>(from)));
    };
    traits.destroy = [](std::byte* element) { reinterpret_cast<T*>(element)->~T(); };
  }
  return traits;
}
template <class T>
inline constexpr ElementTraits kElementTraits = traits_of_elements<T>();

// NOLINTBEGIN(clang-analyzer-core.NullPointerArithm): its three pointers are null together

/// A vector whose type of elements is known at run time.
class UntypedVector {
 public:
  /// `traits` must outlive the vector.
  explicit UntypedVector(const ElementTraits& traits) noexcept : traits_(&traits) {}
  UntypedVector(UntypedVector&& other) noexcept;
  UntypedVector& operator=(UntypedVector&& other) noexcept;
  ~UntypedVector();

  [[nodiscard]] const ElementTraits& traits() const noexcept { return *traits_; }
  [[nodiscard]] bool empty() const noexcept { return first_ == end_; }
  [[nodiscard]] std::size_t count() const noexcept { return static_cast<std::size_t>(end_ - first_) / traits_->bytes; }
  [[nodiscard]] std::size_t capacity() const noexcept {
    return static_cast<std::size_t>(room_end_ - first_) / traits_->bytes;
  }
  [[nodiscard]] std::byte* element(std::size_t i) const noexcept { return first_ + i * traits_->bytes; }

  void reserve(std::size_t count);
  void resize(std::size_t count);
  void clear() noexcept {
    if (traits_->destroy != nullptr) destroy_from(first_);
    end_ = first_;
  }
  /// Moves an element, which is not one of this vector, to the end.
  void append_moved(std::byte* element);
  /// Copies trivially copyable elements to the end.
  void append_bytes(std::span<const std::byte> elements);

  // For callers that know the type.
  template <class T>
  [[nodiscard]] T* begin_as() const noexcept {
    return reinterpret_cast<T*>(first_);
  }
  template <class T>
  [[nodiscard]] T* end_as() const noexcept {
    return reinterpret_cast<T*>(end_);
  }
  template <class T>
  void append(T value) {
    if (end_ == room_end_) [[unlikely]]
      grow(1);
    std::byte* const place = end_;
    ::new (static_cast<void*>(place)) T(std::move(value));
    end_ = place + sizeof(T);
  }
  /// For the caller to fill in. A copy of an element that was just put together would wait for its parts.
  template <class T>
  [[nodiscard]] T& append_unset() {
    if (end_ == room_end_) [[unlikely]]
      grow(1);
    return *::new (static_cast<void*>(std::exchange(end_, end_ + sizeof(T)))) T;
  }
  /// Gives an empty vector `count` trivially copyable elements, for the caller to fill in.
  void resize_unset(std::size_t count) {
    reserve(count);
    end_ = element(count);
  }
  template <class T>
  void drop_last() noexcept {
    end_ -= sizeof(T);
    end_as<T>()->~T();
  }

 private:
  /// Makes room for `more` elements behind the last.
  void grow(std::size_t more);
  void reallocate(std::size_t bytes);
  void destroy_from(std::byte* first) noexcept;

  const ElementTraits* traits_;
  std::byte* first_ = nullptr;
  std::byte* end_ = nullptr;
  std::byte* room_end_ = nullptr;
};

/// The same for callers that know the type.
template <class T>
class TypedVector : public UntypedVector {
 public:
  TypedVector() noexcept : UntypedVector(kElementTraits<T>) {}

  [[nodiscard]] T* data() const noexcept { return begin_as<T>(); }
  [[nodiscard]] T* begin() const noexcept { return begin_as<T>(); }
  [[nodiscard]] T* end() const noexcept { return end_as<T>(); }
  [[nodiscard]] std::size_t size() const noexcept { return static_cast<std::size_t>(end() - begin()); }
  [[nodiscard]] T& operator[](std::size_t i) const noexcept { return begin()[i]; }
  [[nodiscard]] T& back() const noexcept { return *(end() - 1); }

  void push_back(T value) { append<T>(std::move(value)); }
  void pop_back() noexcept { drop_last<T>(); }
};

// NOLINTEND(clang-analyzer-core.NullPointerArithm)

} // namespace pregel::detail
