// The saved form of what all ranks of a part program share: the bits of each 8-byte number in decimal, each followed by a
// blank unless it ends the text, and then the bytes of each block. A block of variable size begins with its size, in the
// same form, unless it is the last.
#include <algorithm>
#include <charconv>
#include <cstring>

#include "pregel/part/part_program.hpp"

namespace pregel {
namespace {

std::uint64_t take_saved_number(std::string_view& saved) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(saved.data(), saved.data() + saved.size(), number);
  if (error != std::errc{}) throw GraphError("the checkpoint lacks a number that the program keeps");
  saved.remove_prefix(std::min(saved.size(), static_cast<std::size_t>(end - saved.data()) + 1));
  return number;
}

} // namespace

std::string PartState::save_shared() const {
  std::string saved;
  for (const void* const number : numbers_) {
    std::uint64_t bits = 0;
    std::memcpy(&bits, number, sizeof bits);
    saved += std::to_string(bits) + ' ';
  }
  if (blocks_.empty() && !saved.empty()) saved.pop_back();
  for (const Block& block : blocks_) {
    const std::span<const std::byte> bytes = block.bytes();
    if (block.resize && &block != &blocks_.back()) saved += std::to_string(bytes.size()) + ' ';
    saved.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
  }
  return saved;
}

void PartState::load_shared(std::string_view saved) const {
  for (void* const number : numbers_) {
    const std::uint64_t bits = take_saved_number(saved);
    std::memcpy(number, &bits, sizeof bits);
  }
  for (const Block& block : blocks_) {
    std::size_t size = block.bytes().size();
    if (&block == &blocks_.back())
      size = saved.size();
    else if (block.resize)
      size = take_saved_number(saved);
    if (block.resize && size <= saved.size()) block.resize(size);
    if (size > saved.size() || size != block.bytes().size())
      throw GraphError(
          "the checkpoint's state has another size than this run keeps: it is of other input or another program");
    saved.copy(reinterpret_cast<char*>(block.bytes().data()), size);
    saved.remove_prefix(size);
  }
}

} // namespace pregel
