// What programs ask of the files that they read: that no rank waits for a pipe without a writer, that all ranks see the
// same file, and that a file is still what it was.
#pragma once

#include <string>

#include "core/mpi/communicator.hpp"

namespace core {

/// Throws InputError, "cannot open PATH: reason" or "cannot read PATH: ...", unless `path` is a regular file. Call it
/// before opening a file: opening a named pipe waits for its writer, and ranks cannot share a pipe. Local.
void require_regular_file(const std::string& path);

/// The content of a small text file that only one rank reads. Pipes of the shell, `<(command)` and /dev/stdin, can be
/// read too; a named pipe is refused, as opening it may wait for ever. Throws InputError. Local.
[[nodiscard]] std::string read_small_file(const std::string& path);

/// Throws InputError on all ranks unless those that read the file see the same one, by its size and content:
/// files on local disks, or named from different working directories, may differ. Copies with equal modification times
/// are compared by up to 64 KiB only. A rank that does not read the file passes false. Collective.
void require_same_file(const Communicator& comm, const std::string& path, bool reads = true);

/// The size and checksum of a file, or of several (file_list.hpp): "1234 bytes with checksum 89abcdef01234567"; empty if there is no such file. Every
/// byte is read, each by one rank, at the speed of the page cache or the disk. The text does not depend on the number
/// of ranks. Throws InputError on all ranks when the file cannot be read. Collective.
[[nodiscard]] std::string content_in_words(const Communicator& comm, const std::string& path);

// Standard input as a file that every rank can read at any place, as often as it likes.

/// The name under which every rank opens standard input afterwards.
inline constexpr const char* kStandardInput = "/dev/stdin";

/// Reads rank 0's standard input to its end and gives every rank the same regular file as its standard input. The file
/// lies in large_files_directory() and has no name there, so it disappears with the processes, however they end. Input
/// that is a regular file already is not copied. Throws InputError on all ranks when it cannot be read or kept.
/// Collective.
void share_standard_input(const Communicator& comm);

/// The same, where `node` are the ranks of this machine: each machine keeps one file. Collective.
void share_standard_input(const Communicator& comm, const Communicator& node);

} // namespace core
