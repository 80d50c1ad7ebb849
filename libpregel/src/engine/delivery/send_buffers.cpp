#include "pregel/detail/engine/delivery/send_buffers.hpp"

#include <cstring>

#include "core/error.hpp"
#include "pregel/detail/engine/delivery/flat_lists.hpp"

namespace pregel::detail {

void BlockBitmap::resize(std::size_t universe) {
  is_used.resize((universe + kBlock - 1) / kBlock);
  words.resize(is_used.size() * kWordsOfBlock);
}

void CombinedMessages::make_room(std::size_t addresses) {
  messages.reserve(addresses);
  present.resize(addresses);
}

ListPlace ListArena::add(std::span<const std::byte> bytes) {
  constexpr std::size_t kBlockBytes = std::size_t{1} << 21;
  const std::size_t size = bytes.size(), needed = sizeof size + size;
  if (last_.first != nullptr && last_.bytes().size() == size &&
      (size == 0 || std::memcmp(last_.bytes().data(), bytes.data(), size) == 0))
    return last_;
  if (current_ < blocks_.size() && blocks_[current_].size() + needed > kBlockBytes) ++current_;
  if (current_ == blocks_.size()) blocks_.emplace_back();
  TypedVector<std::byte>& block = blocks_[current_];
  if (block.empty()) block.reserve(std::max(kBlockBytes, needed));
  last_ = {block.end()};
  block.append_bytes(std::as_bytes(std::span(&size, 1)));
  block.append_bytes(bytes);
  return last_;
}

void ListArena::clear() noexcept {
  for (TypedVector<std::byte>& block : blocks_) block.clear();
  current_ = 0;
  last_ = {};
}

void append_with_length(std::string& packed, std::span<const std::byte> bytes) {
  const std::size_t length = bytes.size();
  packed.append(reinterpret_cast<const char*>(&length), sizeof length);
  packed.append(reinterpret_cast<const char*>(bytes.data()), length);
}

std::span<const std::byte> take_with_length(std::span<const std::byte>& packed) {
  std::size_t length = 0;
  if (packed.size() >= sizeof length) std::memcpy(&length, packed.data(), sizeof length);
  if (packed.size() < sizeof length || length > packed.size() - sizeof length)
    throw core::InputError("a saved value is no list: it is from another version of the program");
  const std::span<const std::byte> bytes = packed.subspan(sizeof length, length);
  packed = packed.subspan(sizeof length + length);
  return bytes;
}

} // namespace pregel::detail
