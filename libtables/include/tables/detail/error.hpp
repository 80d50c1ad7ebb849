// The error of a line in an input file.
#pragma once

#include <string>

#include "core/mpi/agreement.hpp"

namespace tables {

/// "FILE:LINE: reason" in an input file. Ranks agree on the smallest line (core/mpi/agreement.hpp).
class FileError : public core::OrderedInputError {
 public:
  /// `line` counts from 1.
  FileError(const std::string& file, unsigned long long line, const std::string& reason)
      : core::OrderedInputError(file + ":" + std::to_string(line) + ": " + reason, line) {}
};

} // namespace tables
