// What renaming onto a file or folder would change, or fail on. All functions are local.
#pragma once

#include <string>

#include <sys/types.h>

namespace core {

/// Gives `made` the mode, access list, group and owner of `earlier`, if that exists, as far as the user and the file
/// system allow. `added` are further bits of the mode. Throws UnreadableError.
void copy_permissions(const std::string& earlier, const std::string& made, mode_t added = 0);

/// Why nothing can or should be renamed onto `path`, although its directory is writable; empty if there is no such reason.
[[nodiscard]] std::string why_not_replaceable(const std::string& path);

} // namespace core
