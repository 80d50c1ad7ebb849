// Text that is compressed as its file's name specifies: .gz or .zst.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>

#include "core/mpi/communicator.hpp"

namespace core {

/// How a text file is compressed.
enum class Compression { none, gzip, zstd };

/// What a file of this name is compressed with. Local.
[[nodiscard]] Compression compression_of(std::string_view path) noexcept;

/// The name without the ending that compression_of() knows. Local.
[[nodiscard]] std::string_view without_compression_ending(std::string_view path) noexcept;

/// Most bytes of text in one member of a compressed file. Every reader of these formats joins consecutive members, so
/// ranks can compress independently, and damage stays within one member.
inline constexpr std::size_t kCompressedBlock = std::size_t{4} << 20;

/// `text` as members of the format, one at least. The same text gives the same bytes. Local.
[[nodiscard]] std::string compressed(Compression compression, std::string_view text);

// What the name of a file promises. `--output ranks.parquet` must not give text under that name: a reader would call
// the file damaged, and hours later its content is a guess.

/// The ending of `path` without that of its compression (".json" of "r.json.gz"), if programs know a form of files by
/// it; empty for names that promise nothing. Local.
[[nodiscard]] std::string_view promised_ending(std::string_view path) noexcept;

/// Throws InputError when the name of a file that is not text asks for compression. Local.
void require_plain_name(const std::string& path);

/// Throws InputError, which lists the supported endings, when `path` ends like a format in which `what` ("results")
/// cannot be written. `written`: the endings of the supported formats. Names without a known ending are accepted.
/// Local.
void require_supported_ending(const std::string& path, std::string_view what,
                              std::span<const std::string_view> written);
/// The same for endings in braces.
inline void require_supported_ending(const std::string& path, std::string_view what,
                                     std::initializer_list<std::string_view> written) {
  require_supported_ending(path, what, std::span(written.begin(), written.size()));
}

/// Replaces the text in the file `name`, which all ranks have written and closed, by its compressed form, block after
/// block, each by another rank: the bytes do not depend on their number. `path`, the file's final name, specifies how
/// it is compressed and is named in errors. Collective.
void compress_together(const Communicator& comm, const std::string& name, const std::string& path);

} // namespace core
