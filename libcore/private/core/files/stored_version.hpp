// Versions of stored data. Each kind of file states the version of its format; a reader migrates older versions and
// refuses newer ones. docs/reference/upgrading.md lists the kinds.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/error.hpp"

namespace core {

/// Stored data is of a later release. This is not damage: nothing may skip, replace or remove such data.
class NewerVersionError : public InputError {
 public:
  using InputError::InputError;
};

/// Throws NewerVersionError if `found` is greater than `known`. `kind` names the data in `path`: "tuning table". Local.
inline void require_known_version(std::string_view path, std::string_view kind, std::uint64_t found,
                                  std::uint64_t known) {
  if (found <= known) return;
  throw NewerVersionError(std::string(path) + ": the " + std::string(kind) + " has format version " +
                          std::to_string(found) + "; this program reads versions up to " + std::to_string(known));
}

} // namespace core
