#include "pregel/detail/engine/untyped_vector.hpp"

#include <algorithm>

#include "core/detail/threads/huge_vector.hpp"

namespace pregel::detail {

UntypedVector::UntypedVector(UntypedVector&& other) noexcept
    : traits_(other.traits_),
      first_(std::exchange(other.first_, nullptr)),
      end_(std::exchange(other.end_, nullptr)),
      room_end_(std::exchange(other.room_end_, nullptr)) {}

UntypedVector& UntypedVector::operator=(UntypedVector&& other) noexcept {
  UntypedVector taken(std::move(other));
  std::swap(traits_, taken.traits_);
  std::swap(first_, taken.first_);
  std::swap(end_, taken.end_);
  std::swap(room_end_, taken.room_end_);
  return *this;
}

UntypedVector::~UntypedVector() {
  clear();
  if (first_ != nullptr)
    core::detail::free_block(first_, static_cast<std::size_t>(room_end_ - first_), traits_->alignment);
}

void UntypedVector::reserve(std::size_t count) {
  const std::size_t bytes = count * traits_->bytes;
  if (bytes > static_cast<std::size_t>(room_end_ - first_)) reallocate(bytes);
}

void UntypedVector::reallocate(std::size_t bytes) {
  UntypedVector moved(*traits_);
  moved.first_ = static_cast<std::byte*>(core::detail::allocate_block(bytes, traits_->alignment));
  moved.end_ = moved.first_;
  moved.room_end_ = moved.first_ + bytes;
  if (traits_->move_construct == nullptr) {
    moved.end_ = std::copy(first_, end_, moved.first_);
  } else {
    for (std::byte* old = first_; old != end_; old += traits_->bytes) moved.append_moved(old);
  }
  *this = std::move(moved);
}

void UntypedVector::resize(std::size_t count) {
  const std::size_t bytes = count * traits_->bytes;
  if (bytes > static_cast<std::size_t>(room_end_ - first_)) grow(count - this->count());
  std::byte* const new_end = first_ + bytes;
  if (new_end > end_) traits_->construct(end_, new_end);
  if (traits_->destroy != nullptr) destroy_from(new_end);
  end_ = new_end;
}

void UntypedVector::append_moved(std::byte* element) {
  if (end_ == room_end_) grow(1);
  if (traits_->move_construct == nullptr)
    std::copy_n(element, traits_->bytes, end_);
  else
    traits_->move_construct(element, end_);
  end_ += traits_->bytes;
}

void UntypedVector::append_bytes(std::span<const std::byte> elements) {
  if (std::ssize(elements) > room_end_ - end_) grow(elements.size() / traits_->bytes);
  end_ = std::copy(elements.begin(), elements.end(), end_);
}

void UntypedVector::grow(std::size_t more) {
  reserve(count() + std::max(count(), more));
}

void UntypedVector::destroy_from(std::byte* first) noexcept {
  for (; first != end_; first += traits_->bytes) traits_->destroy(first);
}

} // namespace pregel::detail
