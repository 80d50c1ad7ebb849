// What the allocator asks the memory budget about core::detail::OnlyReserving.
#pragma once

namespace core::detail {

/// Whether this thread only reserves, under a memory limit. Such a block may be larger than the machine's memory.
[[nodiscard]] bool is_only_reserving() noexcept;

} // namespace core::detail
