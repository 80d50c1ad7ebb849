// What a program adds to the message that it is out of memory.
#pragma once

namespace core::detail {

/// `advice` must live until the next call; null for none. Local.
void set_memory_advice(const char* advice) noexcept;

} // namespace core::detail
