#include "text_buffer.hpp"

#include <fmt/compile.h>

namespace pregel {

void TextBuffer::append_number(double value) {
  if (std::isnan(value)) return append(std::string_view("nan"));
  if (std::isinf(value)) return append(std::string_view(value > 0 ? "infinity" : "-infinity"));
  char* const begin = room(kLongestNumber);
  const char* const end = fmt::format_to(begin, FMT_COMPILE("{}"), value);
  size_ += static_cast<std::size_t>(end - begin);
}

void TextBuffer::grow(std::size_t needed) {
  const std::size_t larger = needed + needed / 2 + 4096;
  auto bytes = std::make_unique_for_overwrite<char[]>(larger);
  if (size_ > 0) std::memcpy(bytes.get(), bytes_.get(), size_);
  bytes_ = std::move(bytes);
  capacity_ = larger;
}

} // namespace pregel
