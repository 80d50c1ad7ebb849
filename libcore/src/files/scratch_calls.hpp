// The system calls behind the temporary files in large_files_directory(). Functions are local.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "file_calls.hpp"

namespace core {

/// A new file without a name. InputError if the directory cannot hold it, or is itself in memory.
[[nodiscard]] Descriptor open_scratch_file();
/// At the end of the file if `offset` is kAtTheEnd. Error if the disk is full.
void write_scratch(int descriptor, std::span<const std::byte> bytes, std::uint64_t offset);
inline constexpr std::uint64_t kAtTheEnd = ~std::uint64_t{0};
/// Before what was written is read: a network's file system reports a full disk only when it is asked. Error if it does.
void confirm_scratch(int descriptor);
/// `reason` is an errno.
[[noreturn]] void throw_scratch_error(int reason);
/// For bytes that reach such a file by other means than write_scratch().
void count_scratch_bytes(std::uint64_t bytes) noexcept;
/// All that this process has written to such files.
[[nodiscard]] std::uint64_t counted_scratch_bytes() noexcept;

} // namespace core
