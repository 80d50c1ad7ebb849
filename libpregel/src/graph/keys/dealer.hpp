// Divides a stream of items into parts on disk, each of which then fits into memory.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/detail/threads/memory_budget.hpp"
#include "extent_file.hpp"

namespace pregel {

/// For one thread. Part p gets the items whose number is from bounds[p] to bounds[p+1]-1, in their order. Members are
/// local.
template <class Item>
class Dealer {
 public:
  /// One of so many `dealers`, whose buffers take half of the room together. `bounds` and `file` must outlive this.
  Dealer(std::span<const std::size_t> bounds, ExtentFile& file, std::size_t dealers)
      : bounds_(bounds), file_(file), buffers_(bounds.size() - 1), extents_(buffers_.size()) {
    const std::size_t half = core::detail::bytes_for_a_part() / 2;
    const std::size_t bytes = std::max(half / (dealers * buffers_.size()), std::min(kLeastBytes, half));
    items_of_a_buffer_ = std::min(bytes, kMostBytes) / sizeof(Item) + 1;
  }
  static constexpr std::size_t kLeastBytes = std::size_t{64} << 10, kMostBytes = std::size_t{1} << 20; ///< of an extent

  void add(std::size_t number, const Item& item) {
    std::size_t part = 0; // without a branch, which could not be predicted
    for (std::size_t candidates = buffers_.size(); candidates > 1; candidates -= candidates / 2)
      part += number >= bounds_[part + candidates / 2] ? candidates / 2 : 0;
    std::vector<Item>& buffer = buffers_[part];
    if (buffer.empty()) buffer.reserve(items_of_a_buffer_);
    buffer.push_back(item);
    if (buffer.size() == items_of_a_buffer_) write(part);
  }
  /// After the last add().
  void finish() {
    for (std::size_t part = 0; part < buffers_.size(); ++part) write(part);
    buffers_.clear();
  }
  /// After finish(), once for each part.
  [[nodiscard]] std::vector<Extent<Item>> take(std::size_t part) { return std::move(extents_[part]); }

 private:
  void write(std::size_t part) {
    if (!buffers_[part].empty()) extents_[part].push_back(file_.write(buffers_[part]));
    buffers_[part].clear();
  }

  std::span<const std::size_t> bounds_;
  ExtentFile& file_;
  std::size_t items_of_a_buffer_;
  std::vector<std::vector<Item>> buffers_; // by part, as the next
  std::vector<std::vector<Extent<Item>>> extents_;
};

} // namespace pregel
