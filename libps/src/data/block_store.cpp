#include "data/block_store.hpp"

#include <algorithm>

#include "core/detail/threads/memory_budget.hpp"

namespace ps {

std::size_t BlockStore::put(std::span<const std::byte> bytes) {
  Block& block = blocks_.emplace_back(bytes.size(), on_disk_);
  // Most of the room is left to what the blocks become, and to the buffers of the reader.
  if (bytes.empty() || core::detail::has_room(4 * (in_memory_ + bytes.size())) || !core::detail::use_disk()) {
    block.bytes.resize(bytes.size());
    std::ranges::copy(bytes, block.bytes.begin());
    in_memory_ += bytes.size();
  } else {
    if (!file_) file_ = std::make_unique<core::ScratchFile>();
    file_->append(bytes);
    on_disk_ += bytes.size();
  }
  return blocks_.size() - 1;
}

void BlockStore::take_bytes(std::size_t number, std::span<std::byte> into) {
  const Block block = std::move(blocks_[number]);
  if (block.bytes.size() == block.size)
    std::ranges::copy(block.bytes, into.begin());
  else
    file_->read(block.offset, into);
  in_memory_ -= block.bytes.size();
  if (++taken_ < blocks_.size()) return;
  blocks_.clear();
  file_.reset();
  taken_ = on_disk_ = 0;
}

} // namespace ps
